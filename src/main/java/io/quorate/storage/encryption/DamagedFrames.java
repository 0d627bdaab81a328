package io.quorate.storage.encryption;

import static io.quorate.storage.encryption.EncryptingOutputStream.BLOCK_BYTES;
import static io.quorate.storage.encryption.EncryptingOutputStream.FRAME_OVERHEAD_BYTES;
import static io.quorate.storage.encryption.EncryptionKey.OVERHEAD_BYTES;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Finds the intact frames in damaged output of an {@link EncryptingOutputStream}. */
public final class DamagedFrames {
  private DamagedFrames() {}

  /**
   * Returns the plaintext of all intact frames of an encrypted file, with a zero byte in place of
   * each damaged range.
   *
   * @param source the file's name, for error messages
   * @throws DecryptionException if the header is corrupt
   */
  public static byte[] salvage(byte[] file, Encryption encryption, String source)
      throws IOException {
    FileCipher cipher = FileCipher.open(file, encryption, source);
    var plaintext = new ByteArrayOutputStream(file.length);
    long block = 0;
    int decryptedEnd = FileCipher.HEADER_BYTES;
    for (int at = nextFrame(file, decryptedEnd); at >= 0; ) {
      int start = at + Integer.BYTES;
      byte[] ciphertext = Arrays.copyOfRange(file, start, start + ByteBuffer.wrap(file).getInt(at));
      int end = start + ciphertext.length + Integer.BYTES;
      // The number of lost frames is unknown, but only the right block number authenticates.
      long maxBlock = block + (at - decryptedEnd) / FRAME_OVERHEAD_BYTES;
      for (long candidate = block; candidate <= maxBlock; candidate++) {
        try {
          byte[] bytes = cipher.decrypt(candidate, ciphertext);
          plaintext.writeBytes(new byte[at > decryptedEnd ? 1 : 0]);
          plaintext.writeBytes(bytes);
          block = candidate + 1;
          decryptedEnd = end;
          break;
        } catch (DecryptionException wrongNumber) {
          // Try the next one.
        }
      }
      at = nextFrame(file, end);
    }
    plaintext.writeBytes(new byte[decryptedEnd < file.length ? 1 : 0]);
    return plaintext.toByteArray();
  }

  /**
   * Returns whether the bytes between a frame's length and the end of the file hold a complete
   * frame. The length is then corrupt, and the file not merely truncated.
   */
  static boolean holdsCompleteFrame(byte[] rest) {
    var crc = new CRC32C();
    var fields = ByteBuffer.wrap(rest);
    for (int length = 0; length <= rest.length - Integer.BYTES; length++) {
      if (length >= OVERHEAD_BYTES && fields.getInt(length) == (int) crc.getValue()) {
        return true;
      }
      crc.update(rest[length]);
    }
    return nextFrame(rest, 0) >= 0;
  }

  /** Returns the offset of the first frame with a valid checksum from {@code from} on, or -1. */
  private static int nextFrame(byte[] bytes, int from) {
    var fields = ByteBuffer.wrap(bytes);
    for (int at = from; at <= bytes.length - FRAME_OVERHEAD_BYTES; at++) {
      int length = fields.getInt(at);
      if (isValidLength(length) && length <= bytes.length - at - 2 * Integer.BYTES) {
        var crc = new CRC32C();
        crc.update(bytes, at + Integer.BYTES, length);
        if (fields.getInt(at + Integer.BYTES + length) == (int) crc.getValue()) {
          return at;
        }
      }
    }
    return -1;
  }

  static boolean isValidLength(int ciphertextBytes) {
    return ciphertextBytes >= OVERHEAD_BYTES && ciphertextBytes <= BLOCK_BYTES + OVERHEAD_BYTES;
  }
}
