package io.quorate.storage.encryption;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Encrypts the numbered blocks of one file. A block's associated data is the file's random ID and
 * the block's number, so blocks cannot be reordered or moved between files. Thread-safe.
 *
 * <p>The file starts with a header, with sizes in bytes: magic (8), key ID (4), file ID (16), key
 * check (45), CRC32C (4). The key check is an empty ciphertext. With the checksum, it distinguishes
 * a wrong key from a corrupt file.
 */
public final class FileCipher {
  private static final long MAGIC = 0x51756f4372797001L; // "QuoCryp" and the version
  private static final int FILE_ID_BYTES = 16;
  private static final int IDENTITY_BYTES = Long.BYTES + Integer.BYTES + FILE_ID_BYTES;
  private static final int CRC_OFFSET = IDENTITY_BYTES + EncryptionKey.OVERHEAD_BYTES;
  public static final int HEADER_BYTES = CRC_OFFSET + Integer.BYTES;

  private final EncryptionKey key;
  private final byte[] header;

  private FileCipher(EncryptionKey key, byte[] header) {
    this.key = key;
    this.header = header;
  }

  /** Creates the cipher of a new file. */
  public static FileCipher create(EncryptionKey key) {
    byte[] fileId = new byte[FILE_ID_BYTES];
    new SecureRandom().nextBytes(fileId);
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    header.putLong(MAGIC).putInt((int) key.id()).put(fileId);
    header.put(key.encrypt(new byte[0], Arrays.copyOf(header.array(), IDENTITY_BYTES)));
    header.putInt(crc(header.array(), CRC_OFFSET));
    return new FileCipher(key, header.array());
  }

  /**
   * Creates the cipher of an existing file that {@linkplain #isEncrypted is encrypted}.
   *
   * @param head the first bytes of the file
   * @param source the file's name, for error messages
   * @throws KeyException if the key is missing or wrong
   * @throws DecryptionException if the header is truncated or corrupt
   */
  public static FileCipher open(byte[] head, Encryption encryption, String source)
      throws IOException {
    EncryptionKey key = encryption.key(keyIdOf(head), source);
    try {
      key.decrypt(
          Arrays.copyOfRange(head, IDENTITY_BYTES, CRC_OFFSET),
          Arrays.copyOf(head, IDENTITY_BYTES));
    } catch (DecryptionException e) {
      throw encryption.wrongKeyError(key.id(), source);
    }
    return new FileCipher(key, Arrays.copyOf(head, HEADER_BYTES));
  }

  /** Returns whether a file that starts with {@code head} is encrypted. */
  public static boolean isEncrypted(byte[] head) {
    return head.length >= Long.BYTES && ByteBuffer.wrap(head).getLong() == MAGIC;
  }

  /**
   * Returns the key ID of a file that starts with {@code head}, or {@link
   * EncryptionKey#PLAIN_TEXT}.
   */
  public static long keyIdOf(byte[] head) throws DecryptionException {
    if (!isEncrypted(head)) {
      return EncryptionKey.PLAIN_TEXT;
    }
    ByteBuffer fields = ByteBuffer.wrap(head);
    if (head.length < HEADER_BYTES || fields.getInt(CRC_OFFSET) != crc(head, CRC_OFFSET)) {
      throw new DecryptionException("the encryption header is truncated or corrupt");
    }
    return Integer.toUnsignedLong(fields.getInt(Long.BYTES));
  }

  static int crc(byte[] bytes, int length) {
    var crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  public long keyId() {
    return key.id();
  }

  public byte[] header() {
    return header.clone();
  }

  public byte[] encrypt(long block, byte[] plaintext) {
    return key.encrypt(plaintext, associatedData(block));
  }

  public byte[] decrypt(long block, byte[] ciphertext) throws DecryptionException {
    return key.decrypt(ciphertext, associatedData(block));
  }

  private byte[] associatedData(long block) {
    return ByteBuffer.allocate(IDENTITY_BYTES + Long.BYTES)
        .put(header, 0, IDENTITY_BYTES)
        .putLong(block)
        .array();
  }
}
