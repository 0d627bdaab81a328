package io.quorate.consensus.wal;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The binary format of write-ahead log records and segment headers. All fields are big-endian;
 * sizes below are in bytes.
 *
 * <p>A record is padded to a multiple of 8 bytes: length of header and payload (4), CRC32C of the
 * length and all following fields (4), sequence number (8), last durable sequence number (8), index
 * (8), term (4), type (4), payload.
 *
 * <p>A segment starts with a 40-byte header: magic (8), encryption key ID (4), version (4),
 * sequence number of its first record (8), last index before the segment (8), CRC32C (4), padding
 * (4). The key ID is 0 in a plain segment; see {@link SegmentEncryption}.
 *
 * <p>Not thread-safe.
 */
final class RecordFormat {
  static final long MAGIC = 0x51554f524c4f4731L; // "QUORLOG1"
  static final int VERSION = 1;
  static final int SEGMENT_HEADER_BYTES = 40;
  static final int RECORD_HEADER_BYTES = 40;

  /** The unit that a disk writes atomically. */
  static final int SECTOR_BYTES = 512;

  // Record types.
  static final int ENTRY = 1;
  static final int TRUNCATE = 2;
  static final int RESET = 3;
  static final int END = 4;
  static final int CLOSED = 5;

  private final CRC32C crc = new CRC32C();

  static int padded(int length) {
    return Math.addExact(length, 7) & ~7;
  }

  /** Encodes a segment header. */
  ByteBuffer segmentHeader(long firstSequence, long previousIndex, long keyId) {
    ByteBuffer header = ByteBuffer.allocate(SEGMENT_HEADER_BYTES);
    header.putLong(MAGIC).putInt((int) keyId).putInt(VERSION);
    header.putLong(firstSequence).putLong(previousIndex);
    return header.putInt(headerCrcOf(header)).putInt(0).flip();
  }

  boolean isValidHeader(ByteBuffer segment) {
    return segment.getLong(0) == MAGIC
        && segment.getInt(SEGMENT_HEADER_BYTES - 8) == headerCrcOf(segment);
  }

  /**
   * Returns the key ID in a segment's header. Releases without encryption read it as the high half
   * of the version, so they reject an encrypted segment.
   */
  static long keyIdOf(ByteBuffer segment) {
    return Integer.toUnsignedLong(segment.getInt(8));
  }

  /** Writes a complete record, including padding, at the position of {@code out}. */
  void put(
      ByteBuffer out,
      long sequence,
      long durableSequence,
      long index,
      int term,
      int kind,
      byte[] payload) {
    int start = out.position();
    int length = RECORD_HEADER_BYTES + payload.length;
    out.putInt(length).putInt(0).putLong(sequence).putLong(durableSequence);
    out.putLong(index).putInt(term).putInt(kind).put(payload);
    while (out.position() < start + padded(length)) {
      out.put((byte) 0);
    }
    out.putInt(start + 4, crcOf(out, start, length));
  }

  /** Returns the checksum of the record of {@code length} bytes at {@code start}. */
  int crcOf(ByteBuffer bytes, int start, int length) {
    crc.reset();
    crc.update(bytes.slice(start, 4));
    crc.update(bytes.slice(start + 8, length - 8));
    return (int) crc.getValue();
  }

  /** Returns the checksum of a record whose header and payload were read separately. */
  int crcOf(ByteBuffer header, byte[] payload) {
    crc.reset();
    crc.update(header.slice(0, 4));
    crc.update(header.slice(8, RECORD_HEADER_BYTES - 8));
    crc.update(payload);
    return (int) crc.getValue();
  }

  /** Returns the checksum of a segment's header. */
  int headerCrcOf(ByteBuffer segment) {
    crc.reset();
    crc.update(segment.slice(0, SEGMENT_HEADER_BYTES - 8));
    return (int) crc.getValue();
  }

  /** Returns the length of the record at {@code offset}, or -1 if it is incomplete or corrupt. */
  int validRecordLength(ByteBuffer bytes, int offset) {
    if (offset + RECORD_HEADER_BYTES > bytes.limit()) {
      return -1;
    }
    int length = bytes.getInt(offset);
    if (length < RECORD_HEADER_BYTES || length > bytes.limit() - offset) {
      return -1;
    }
    return crcOf(bytes, offset, length) == bytes.getInt(offset + 4) ? length : -1;
  }

  /**
   * Returns whether the payload between {@code from} and {@code to} contains, at an aligned offset,
   * bytes that resemble a record header with at least the given sequence number. Clients control
   * the payload and the checksum is not keyed, so such a record can be forged.
   */
  static boolean containsRecordLikeData(ByteBuffer bytes, int from, int to, long minSequence) {
    for (int offset = from; offset + RECORD_HEADER_BYTES <= to; offset += 8) {
      if (looksLikeRecord(bytes, offset, minSequence)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the bytes at {@code offset} resemble the header of a record before {@code
   * sequence}.
   */
  static boolean looksLikeOlderRecord(ByteBuffer bytes, int offset, long sequence) {
    return looksLikeRecord(bytes, offset, 1)
        && bytes.getLong(offset + 8) < sequence
        && Long.compareUnsigned(bytes.getLong(offset + 16), bytes.getLong(offset + 8)) < 0;
  }

  /** A cheap check that precedes the checksum, which could span an entire segment. */
  private static boolean looksLikeRecord(ByteBuffer bytes, int offset, long minSequence) {
    int kind = bytes.getInt(offset + 36);
    return kind >= ENTRY
        && kind <= CLOSED
        && bytes.getLong(offset + 8) >= minSequence
        && bytes.getInt(offset) >= RECORD_HEADER_BYTES;
  }

  /**
   * Returns the offset of the first valid record at or after {@code from} whose sequence number and
   * durable sequence number reach the given minimums, or -1 if there is none.
   */
  int findRecord(ByteBuffer bytes, int from, long minSequence, long minDurableSequence) {
    for (int offset = from; offset + RECORD_HEADER_BYTES <= bytes.limit(); offset += 8) {
      if (looksLikeRecord(bytes, offset, minSequence)
          && bytes.getLong(offset + 16) >= minDurableSequence
          && validRecordLength(bytes, offset) >= 0) {
        return offset;
      }
    }
    return -1;
  }
}
