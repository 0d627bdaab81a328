package io.quorate.consensus.wal;

import static io.quorate.consensus.wal.RecordFormat.RECORD_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.SECTOR_BYTES;
import static io.quorate.consensus.wal.RecordFormat.padded;

import java.nio.ByteBuffer;

/**
 * Describes the next record if its payload, which clients control, could mislead recovery. It is
 * stored as a no-op {@code TRUNCATE} record, of which earlier releases read and write only the
 * first field.
 *
 * @param recordLikeBytes the record's size if its payload resembles later records; otherwise 0
 * @param blankSectors the number of its sectors that could be mistaken for unwritten ones, or
 *     {@link #ANY_SECTOR} if its payload resembles the older records of a recycled segment
 */
record PayloadMarker(int recordLikeBytes, int blankSectors) {
  static final PayloadMarker NONE = new PayloadMarker(0, 0);
  static final int ANY_SECTOR = Integer.MAX_VALUE;
  static final int RECORD_BYTES = RECORD_HEADER_BYTES + 2 * Integer.BYTES;

  /** A sector with fewer bytes other than 0 is blank, since 1 corrupt byte could zero it. */
  private static final int MIN_NONZERO_BYTES = 2;

  /** Returns the marker for a record with this payload, file offset and sequence number. */
  static PayloadMarker of(byte[] payload, long recordOffset, long sequence) {
    ByteBuffer bytes = ByteBuffer.wrap(payload);
    int blankSectors = countBlankSectors(payload, recordOffset + RECORD_HEADER_BYTES);
    if (!RecordFormat.containsRecordLikeData(bytes, 0, payload.length, 1)) {
      return new PayloadMarker(0, blankSectors);
    }
    return new PayloadMarker(
        RecordFormat.containsRecordLikeData(bytes, 0, payload.length, sequence)
            ? padded(RECORD_HEADER_BYTES + payload.length)
            : 0,
        containsOlderRecord(bytes, sequence) ? ANY_SECTOR : blankSectors);
  }

  static PayloadMarker decode(ByteBuffer payload) {
    int recordLikeBytes = payload.hasRemaining() ? payload.getInt() : 0;
    return new PayloadMarker(recordLikeBytes, payload.hasRemaining() ? payload.getInt() : 0);
  }

  byte[] encode() {
    return ByteBuffer.allocate(2 * Integer.BYTES)
        .putInt(recordLikeBytes)
        .putInt(blankSectors)
        .array();
  }

  boolean isNeeded() {
    return recordLikeBytes > 0 || blankSectors > 0;
  }

  private static int countBlankSectors(byte[] payload, long payloadOffset) {
    int count = 0;
    for (int start = Math.floorMod(-payloadOffset, SECTOR_BYTES);
        start < payload.length;
        start += SECTOR_BYTES) {
      int end = Math.min(start + SECTOR_BYTES, payload.length);
      int nonzero = 0;
      for (int i = start; i < end && nonzero < MIN_NONZERO_BYTES; i++) {
        nonzero += payload[i] == 0 ? 0 : 1;
      }
      count += nonzero < MIN_NONZERO_BYTES ? 1 : 0;
    }
    return count;
  }

  private static boolean containsOlderRecord(ByteBuffer payload, long sequence) {
    for (int offset = 0; offset + RECORD_HEADER_BYTES <= payload.limit(); offset += Long.BYTES) {
      if (RecordFormat.looksLikeOlderRecord(payload, offset, sequence)) {
        return true;
      }
    }
    return false;
  }
}
