package io.quorate.consensus.wal;

import static io.quorate.consensus.wal.RecordFormat.ENTRY;
import static io.quorate.consensus.wal.RecordFormat.RECORD_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.SEGMENT_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.padded;

import io.quorate.storage.encryption.DecryptionException;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Encryption of the write-ahead log. A segment's header names one key, which encrypts the payload
 * of each entry. Record headers stay in plain text and checksums cover the ciphertext, so recovery
 * classifies a torn tail without decrypting it.
 *
 * <p>A file never holds data under a key other than its header's: a segment is recycled only under
 * the same key.
 */
public final class SegmentEncryption {
  private SegmentEncryption() {}

  /** Encrypts an entry's payload, or returns it unchanged if {@code key} is null. */
  static byte[] encrypt(@Nullable EncryptionKey key, long index, int term, byte[] payload) {
    return key == null ? payload : key.encrypt(payload, associatedData(index, term));
  }

  static byte[] decrypt(@Nullable EncryptionKey key, long index, int term, byte[] stored)
      throws DecryptionException {
    return key == null ? stored : key.decrypt(stored, associatedData(index, term));
  }

  private static byte[] associatedData(long index, int term) {
    return ByteBuffer.allocate(Long.BYTES + Integer.BYTES).putLong(index).putInt(term).array();
  }

  /**
   * Returns the key ID of a segment or spare that starts with {@code head}, or empty if it has no
   * valid header, like a zero-filled spare.
   */
  public static OptionalLong keyIdOf(byte[] head) {
    ByteBuffer header = ByteBuffer.wrap(head);
    return head.length >= SEGMENT_HEADER_BYTES && new RecordFormat().isValidHeader(header)
        ? OptionalLong.of(RecordFormat.keyIdOf(header))
        : OptionalLong.empty();
  }

  /** Returns whether a spare holds old records that are not under key {@code keyId}. */
  static boolean isStale(Disk disk, String spare, long keyId) throws IOException {
    ByteBuffer head = ByteBuffer.allocate(SEGMENT_HEADER_BYTES);
    try (Disk.DiskFile file = disk.open(spare)) {
      file.read(head, 0);
    }
    return keyIdOf(head.array()).orElse(keyId) != keyId;
  }

  /**
   * Checks that {@code encryption} decrypts the first entry of a segment. Corrupt records are left
   * to the log's recovery.
   *
   * @param name the segment's path, for error messages
   * @throws io.quorate.storage.encryption.KeyException if the key is missing or wrong
   */
  public static void requireKey(InputStream segment, String name, Encryption encryption)
      throws IOException {
    long keyId = keyIdOf(segment.readNBytes(SEGMENT_HEADER_BYTES)).orElse(EncryptionKey.PLAIN_TEXT);
    if (keyId == EncryptionKey.PLAIN_TEXT) {
      return;
    }
    EncryptionKey key = encryption.key(keyId, name);
    var format = new RecordFormat();
    while (true) {
      ByteBuffer header = ByteBuffer.wrap(segment.readNBytes(RECORD_HEADER_BYTES));
      int length = header.limit() < RECORD_HEADER_BYTES ? 0 : header.getInt(0);
      if (length < RECORD_HEADER_BYTES) {
        return;
      }
      byte[] payload = segment.readNBytes(length - RECORD_HEADER_BYTES);
      if (format.crcOf(header, payload) != header.getInt(4)) {
        return;
      }
      if (header.getInt(36) == ENTRY) {
        try {
          decrypt(key, header.getLong(24), header.getInt(32), payload);
          return;
        } catch (DecryptionException e) {
          throw encryption.wrongKeyError(keyId, name);
        }
      }
      segment.readNBytes(padded(length) - length);
    }
  }
}
