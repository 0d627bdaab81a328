package io.quorate.consensus.wal;

import static io.quorate.consensus.wal.RecordFormat.CLOSED;
import static io.quorate.consensus.wal.RecordFormat.END;
import static io.quorate.consensus.wal.RecordFormat.ENTRY;
import static io.quorate.consensus.wal.RecordFormat.RECORD_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.RESET;
import static io.quorate.consensus.wal.RecordFormat.SEGMENT_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.TRUNCATE;
import static io.quorate.consensus.wal.RecordFormat.VERSION;
import static io.quorate.consensus.wal.RecordFormat.padded;

import io.quorate.storage.encryption.EncryptionKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Scans all segments when the log is opened, validates their records and finds the end of the log.
 * The scan is read-only: {@link WriteAheadLog} truncates a torn tail. Not thread-safe.
 *
 * <p>Each record carries the sequence number of the last record that was durable when it was
 * written. An unreadable record is therefore either a torn tail, left by a crash, or one that a
 * later record shows to have been durable. In the second case data has been lost, and the member
 * fails to start.
 *
 * <p>Clients control a record's payload, and the checksum is not keyed, so a znode's data can
 * imitate valid records. Such a record is announced by a marker record before it. If it is torn,
 * its payload is not mistaken for later records. Its segment is never recycled.
 *
 * <p>A torn record was never acknowledged if one of its 512-byte sectors, including a partly used
 * last one, is zeroed or holds an older record. If the payload itself has such sectors, the marker
 * says so, and they do not count. Without that evidence, the member votes as if it still had the
 * entry ({@code LostEntry}).
 */
final class LogScanner {
  private static final String REMEDY =
      "This member has lost entries that it acknowledged. " + CorruptLogException.REBUILD_ADVICE;

  private final Disk disk;
  private final RecordFormat format;
  private final List<RecoveredEntry> entries = new ArrayList<>();

  /**
   * The segment read last. The buffer is reused so that heap usage does not grow with the size of
   * the log.
   */
  private ByteBuffer bytes = ByteBuffer.allocate(0);

  private long nextSequence = 1;
  private long lastIndex;
  private int position;
  private PayloadMarker marker = PayloadMarker.NONE;

  /** A live entry. Its payload is left on disk, since a checkpoint may already cover it. */
  record RecoveredEntry(long index, int term, long location) {}

  /** The state of the last segment. */
  enum SegmentState {
    /** Nothing was ever written to the segment. */
    UNINITIALIZED,
    /** More records may be appended after the last valid one. */
    OPEN,
    /** The segment has an {@code END} record, so the log continues in a new segment. */
    SEALED
  }

  LogScanner(Disk disk, RecordFormat format) {
    this.disk = disk;
    this.format = format;
  }

  /**
   * Scans the segments, oldest first, and sets the highest index of each.
   *
   * @throws CorruptLogException if a record that was durable is unreadable
   */
  SegmentState read(List<Segment> segments) throws IOException {
    SegmentState state = SegmentState.UNINITIALIZED;
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      if (i > 0 && segment.number != segments.get(i - 1).number + 1) {
        throw new CorruptLogException(
            "The write-ahead log segment after "
                + disk.describe(segments.get(i - 1).fileName())
                + " is missing. "
                + REMEDY);
      }
      boolean newest = i == segments.size() - 1;
      load(segment);
      if (!validateHeader(segment, i == 0, newest)) {
        return SegmentState.UNINITIALIZED;
      }
      state = scan(segment) ? SegmentState.SEALED : SegmentState.OPEN;
      if (!newest && state == SegmentState.OPEN) {
        throw corruptionError(
            disk, segment, position, "no END record although a later segment exists");
      }
    }
    return state;
  }

  /** Returns the live entries, oldest first. */
  List<RecoveredEntry> entries() {
    return entries;
  }

  /** Returns the content of the last segment. */
  ByteBuffer bytes() {
    return bytes;
  }

  /** Returns the offset after the last valid record of the last segment. */
  int position() {
    return position;
  }

  /** Returns the marker of the record at {@link #position}. */
  PayloadMarker marker() {
    return marker;
  }

  /** Returns the sequence number of the next record. */
  long nextSequence() {
    return nextSequence;
  }

  /** Returns the index of the last entry, or the index that the log was reset to. */
  long lastIndex() {
    return lastIndex;
  }

  private void load(Segment segment) throws IOException {
    try (Disk.DiskFile in = disk.open(segment.fileName())) {
      int size = (int) in.size();
      bytes = bytes.capacity() < size ? ByteBuffer.allocate(size) : bytes.clear().limit(size);
      in.read(bytes, 0);
      bytes.flip();
    }
  }

  /**
   * Verifies that the segment continues the previous one. Returns false if nothing was ever written
   * to it.
   */
  private boolean validateHeader(Segment segment, boolean oldest, boolean newest)
      throws IOException {
    if (bytes.remaining() < SEGMENT_HEADER_BYTES) { // zero-filled and synced before its rename
      throw corruptionError(disk, segment, 0, "it has only " + bytes.remaining() + " bytes");
    }
    boolean headerValid = format.isValidHeader(bytes);
    if (headerValid && bytes.getInt(12) != VERSION) {
      throw new CorruptLogException(
          disk.describe(segment.fileName())
              + " was written by another version of Quorate (format "
              + bytes.getInt(12)
              + "; this version reads "
              + VERSION
              + "). Start that version.");
    }
    if (headerValid && oldest) {
      nextSequence = bytes.getLong(16);
      lastIndex = bytes.getLong(24);
    }
    if (headerValid && bytes.getLong(16) == nextSequence) {
      long keyId = RecordFormat.keyIdOf(bytes);
      if (keyId != EncryptionKey.PLAIN_TEXT) {
        segment.key = disk.encryption().key(keyId, disk.describe(segment.fileName()));
      }
      return true;
    }
    // The header never became durable, or is the stale header of a recycled file. In both cases, no
    // record can have been written after it.
    long minSequence = oldest ? Long.MIN_VALUE : nextSequence;
    boolean uninitialized = !headerValid || (!oldest && bytes.getLong(16) < nextSequence);
    if (uninitialized && newest && format.findRecord(bytes, 0, minSequence, Long.MIN_VALUE) < 0) {
      return false;
    }
    throw corruptionError(disk, segment, 0, "the segment header is invalid or out of sequence");
  }

  /**
   * Replays records until one is invalid or out of sequence. Returns whether the segment has an
   * {@code END} record.
   */
  private boolean scan(Segment segment) throws IOException {
    position = SEGMENT_HEADER_BYTES;
    segment.highestIndex = lastIndex;
    for (int length = format.validRecordLength(bytes, position);
        length >= 0 && bytes.getLong(position + 8) == nextSequence;
        length = format.validRecordLength(bytes, position)) {
      nextSequence++;
      int kind = bytes.getInt(position + 36);
      marker =
          kind == TRUNCATE
              ? PayloadMarker.decode(
                  bytes.slice(position + RECORD_HEADER_BYTES, length - RECORD_HEADER_BYTES))
              : PayloadMarker.NONE;
      segment.hasRecordLikeData |=
          RecordFormat.containsRecordLikeData(
              bytes, position + RECORD_HEADER_BYTES, position + length, nextSequence);
      replay(segment, kind);
      position += padded(length);
      if (kind == END) {
        return true;
      }
    }
    if (format.findRecord(
            bytes, position + marker.recordLikeBytes(), nextSequence + 1, nextSequence)
        >= 0) {
      throw corruptionError(
          disk,
          segment,
          position,
          "the record is unreadable, but a later record shows that it was durable");
    }
    return false;
  }

  private void replay(Segment segment, int kind) throws IOException {
    long index = bytes.getLong(position + 24);
    int term = bytes.getInt(position + 32);
    switch (kind) {
      case ENTRY -> {
        if (index != lastIndex + 1) {
          throw corruptionError(
              disk, segment, position, "entry " + index + " does not follow " + lastIndex);
        }
        entries.add(new RecoveredEntry(index, term, segment.location(position)));
        lastIndex = index;
      }
      case TRUNCATE -> {
        while (!entries.isEmpty() && entries.getLast().index() >= index) {
          entries.removeLast();
        }
        lastIndex = Math.min(lastIndex, index - 1);
      }
      case RESET -> {
        entries.clear();
        lastIndex = index;
      }
      case END, CLOSED -> {}
      default -> throw corruptionError(disk, segment, position, "unknown record type " + kind);
    }
    segment.highestIndex = Math.max(segment.highestIndex, lastIndex);
  }

  static CorruptLogException corruptionError(
      Disk disk, Segment segment, long offset, String detail) {
    return new CorruptLogException(
        "Corrupt write-ahead log segment "
            + disk.describe(segment.fileName())
            + " at offset "
            + offset
            + ": "
            + detail
            + ". "
            + REMEDY);
  }
}
