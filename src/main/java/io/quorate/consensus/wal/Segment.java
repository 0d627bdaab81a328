package io.quorate.consensus.wal;

import io.quorate.storage.encryption.EncryptionKey;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A segment file of the write-ahead log and the highest index that it has ever held. */
final class Segment {
  static final String SUFFIX = ".log";

  final long number;
  long highestIndex;

  /**
   * Whether a payload in this segment resembles records with later sequence numbers. Such a segment
   * is never recycled.
   */
  boolean hasRecordLikeData;

  /** The key of this segment's entries; null if they are in plain text. */
  @Nullable EncryptionKey key;

  /** If the file has been rewritten, the entries' offsets as their locations record them. */
  private int @Nullable [] originalOffsets;

  /** The offsets of the same entries in the rewritten file. */
  private int[] currentOffsets = new int[0];

  Segment(long number) {
    this.number = number;
  }

  /** Parses a segment file name. */
  static Segment fromFileName(String name) {
    return new Segment(Long.parseLong(name, 0, name.length() - SUFFIX.length(), 10));
  }

  /**
   * Packs the segment number and an offset into an entry location for {@link WriteAheadLog#read}.
   */
  long location(long position) {
    return number << Integer.SIZE | position;
  }

  /** Records that {@code copy} has replaced this segment's file. Locations remain valid. */
  void onReplaced(SegmentRewriter.Copy copy) {
    if (originalOffsets == null) {
      originalOffsets = copy.oldOffsets();
    }
    currentOffsets = copy.newOffsets();
    key = copy.key();
    hasRecordLikeData = true; // the new payloads have not been checked
  }

  /** Converts the offset in a location to the entry's offset in the current file. */
  long currentOffset(long offset) {
    int[] original = originalOffsets;
    return original == null ? offset : currentOffsets[Arrays.binarySearch(original, (int) offset)];
  }

  String fileName() {
    return String.format(Locale.ROOT, "%016d", number) + SUFFIX;
  }
}
