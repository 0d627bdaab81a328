package io.quorate.storage.encryption;

import static io.quorate.storage.encryption.EncryptingOutputStream.BLOCK_BYTES;
import static io.quorate.storage.encryption.EncryptingOutputStream.FRAME_OVERHEAD_BYTES;
import static io.quorate.storage.encryption.EncryptionKey.OVERHEAD_BYTES;

import io.quorate.storage.files.ZeroFill;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Reads what an {@link EncryptingOutputStream} wrote. It returns only authenticated bytes, and
 * throws {@link DecryptionException} at the first truncated or corrupt frame. Not thread-safe.
 */
public final class DecryptingInputStream extends InputStream {
  private final FileCipher cipher;
  private final InputStream in;
  private ByteBuffer block = ByteBuffer.allocate(0);
  private long nextBlock;
  private boolean ended;

  DecryptingInputStream(FileCipher cipher, InputStream in, long firstBlock) {
    this.cipher = cipher;
    this.in = in;
    this.nextBlock = firstBlock;
  }

  /** Opens an encrypted file at a position. */
  @FunctionalInterface
  public interface Source {
    InputStream openAt(long position) throws IOException;
  }

  /** Reads from a plaintext offset, in a file that was written without {@code endFrame}. */
  public static InputStream openAt(FileCipher cipher, long offset, Source file) throws IOException {
    long block = offset / BLOCK_BYTES;
    long position = FileCipher.HEADER_BYTES + block * (BLOCK_BYTES + FRAME_OVERHEAD_BYTES);
    var stream = new DecryptingInputStream(cipher, file.openAt(position), block);
    stream.skipNBytes(offset % BLOCK_BYTES);
    return stream;
  }

  /**
   * Verifies, without the key, that an encrypted file is complete and has valid checksums.
   *
   * @return the ID of the file's key
   */
  public static long verifyChecksums(InputStream in) throws IOException {
    long keyId = FileCipher.keyIdOf(readFully(in, FileCipher.HEADER_BYTES));
    byte[] ciphertext;
    do {
      ciphertext = readFrame(in);
    } while (ciphertext.length > OVERHEAD_BYTES);
    return keyId;
  }

  private static byte[] readFrame(InputStream in) throws IOException {
    int length = ByteBuffer.wrap(readFully(in, Integer.BYTES)).getInt();
    if (!DamagedFrames.isValidLength(length)) {
      in.readNBytes(OVERHEAD_BYTES); // too few for a frame with content
      throw new DecryptionException(
          "an encrypted frame has an invalid length", ZeroFill.isRestOf(in));
    }
    byte[] frame = new byte[length + Integer.BYTES];
    int count = in.readNBytes(frame, 0, frame.length);
    if (count < frame.length) {
      throw new DecryptionException(
          "the encrypted data is truncated",
          !DamagedFrames.holdsCompleteFrame(Arrays.copyOf(frame, count)));
    }
    int crc = ByteBuffer.wrap(frame).getInt(length);
    if (crc != FileCipher.crc(frame, length)) {
      throw new DecryptionException(
          "checksum mismatch in an encrypted frame",
          crc == 0 && !DamagedFrames.holdsCompleteFrame(frame) && ZeroFill.isRestOf(in));
    }
    return Arrays.copyOf(frame, length);
  }

  private static byte[] readFully(InputStream in, int length) throws IOException {
    byte[] bytes = new byte[length];
    if (in.readNBytes(bytes, 0, length) < length) {
      throw new DecryptionException("the encrypted data is truncated", true);
    }
    return bytes;
  }

  private boolean fill() throws IOException {
    if (!block.hasRemaining() && !ended) {
      block = ByteBuffer.wrap(cipher.decrypt(nextBlock, readFrame(in)));
      nextBlock++;
      ended = !block.hasRemaining();
    }
    return !ended;
  }

  @Override
  public int read() throws IOException {
    return fill() ? block.get() & 0xff : -1;
  }

  @Override
  public int read(byte[] destination, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, block.remaining());
    block.get(destination, offset, count);
    return count;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
