package io.quorate.migration.etcd.snapshot;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The layout of a bbolt file, a copy-on-write B+tree of little-endian pages. etcd appends a SHA-256
 * of the file to a snapshot.
 *
 * <pre>
 * page header     ID u64, flags u16, element count u16, overflow pages u32
 * meta page       magic, version, page size, flags (u32); root bucket; freelist page, page count,
 *                 transaction ID, FNV-1a of the preceding fields (u64)
 * branch element  offset u32, key size u32, child page u64
 * leaf element    flags u32, offset u32, key size u32, value size u32
 * bucket          root page u64, sequence u64; if the root is 0, a leaf page follows inline
 * </pre>
 *
 * <p>An offset is relative to its element, and a value follows its key.
 */
final class BoltFormat {
  static final int MAGIC = 0xED0CDAED;
  static final int VERSION = 2;

  static final int PAGE_HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;
  static final int BUCKET_BYTES = 16;

  static final int BRANCH_PAGE = 1;
  static final int LEAF_PAGE = 2;
  static final int META_PAGE = 4;
  static final int BUCKET_ELEMENT = 1;

  /** Pages 0 and 1, which transactions overwrite in turn. */
  static final int META_PAGES = 2;

  /** The offset of the checksum in a meta page. */
  static final int META_CHECKSUM_OFFSET = PAGE_HEADER_BYTES + 56;

  static final int MAX_KEY_BYTES = 32_768;

  /** The size of the SHA-256. It is present if the file's size modulo 512 equals it. */
  static final int TRAILER_BYTES = 32;

  static final int TRAILER_ALIGNMENT = 512;

  private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private BoltFormat() {}

  static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  static long metaChecksum(ByteBuffer page) {
    long hash = FNV_OFFSET_BASIS;
    for (int i = PAGE_HEADER_BYTES; i < META_CHECKSUM_OFFSET; i++) {
      hash = (hash ^ Byte.toUnsignedInt(page.get(i))) * FNV_PRIME;
    }
    return hash;
  }

  static MessageDigest newTrailerDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JVM", e);
    }
  }
}
