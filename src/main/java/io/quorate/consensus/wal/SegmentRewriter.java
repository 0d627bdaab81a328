package io.quorate.consensus.wal;

import static io.quorate.consensus.wal.RecordFormat.END;
import static io.quorate.consensus.wal.RecordFormat.ENTRY;
import static io.quorate.consensus.wal.RecordFormat.RECORD_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.SEGMENT_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.padded;

import io.quorate.storage.encryption.EncryptionKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Copies a sealed segment under another key, record by record. The copy has the same records with
 * the same sequence numbers, so recovery accepts either file.
 */
final class SegmentRewriter {
  private SegmentRewriter() {}

  /**
   * A durable copy that is ready to replace its segment.
   *
   * @param oldOffsets the offsets of the entries in the segment, in ascending order
   * @param newOffsets the offsets of the same entries in the copy
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Copy(String fileName, @Nullable EncryptionKey key, int[] oldOffsets, int[] newOffsets) {}

  /** Writes the copy to {@code fileName}. A null {@code key} writes plain text. */
  static Copy copy(Disk disk, Segment segment, String fileName, @Nullable EncryptionKey key)
      throws IOException {
    ByteBuffer in;
    try (Disk.DiskFile file = disk.open(segment.fileName())) {
      in = ByteBuffer.allocate((int) file.size());
      file.read(in, 0);
    }
    var format = new RecordFormat();
    if (in.limit() < SEGMENT_HEADER_BYTES || !format.isValidHeader(in)) {
      throw LogScanner.corruptionError(disk, segment, 0, "the segment header is invalid");
    }
    IntStream.Builder oldOffsets = IntStream.builder();
    IntStream.Builder newOffsets = IntStream.builder();
    try (Disk.DiskFile file = disk.create(fileName)) {
      ByteBuffer out = ByteBuffer.allocate(WriteAheadLog.BUFFER_BYTES);
      out.put(format.segmentHeader(in.getLong(16), in.getLong(24), EncryptionKey.idOf(key)));
      int written = 0;
      int kind = 0;
      long sequence = in.getLong(16);
      for (int offset = SEGMENT_HEADER_BYTES; kind != END; sequence++) {
        int length = format.validRecordLength(in, offset);
        if (length < 0 || in.getLong(offset + 8) != sequence) {
          throw LogScanner.corruptionError(disk, segment, offset, "the record is unreadable");
        }
        long index = in.getLong(offset + 24);
        int term = in.getInt(offset + 32);
        kind = in.getInt(offset + 36);
        byte[] payload = new byte[length - RECORD_HEADER_BYTES];
        in.get(offset + RECORD_HEADER_BYTES, payload);
        if (kind == ENTRY) {
          byte[] plaintext = SegmentEncryption.decrypt(segment.key, index, term, payload);
          payload = SegmentEncryption.encrypt(key, index, term, plaintext);
          oldOffsets.add(offset);
          newOffsets.add(written + out.position());
        }
        int recordBytes = padded(RECORD_HEADER_BYTES + payload.length);
        if (recordBytes > out.remaining()) {
          file.write(out.flip(), written);
          written += out.limit();
          out = recordBytes > out.capacity() ? ByteBuffer.allocate(recordBytes) : out.clear();
        }
        format.put(out, sequence, in.getLong(offset + 16), index, term, kind, payload);
        offset += padded(length);
      }
      file.write(out.flip(), written);
      file.force();
    }
    return new Copy(fileName, key, oldOffsets.build().toArray(), newOffsets.build().toArray());
  }
}
