package io.quorate.storage.encryption;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/**
 * Writes a {@link FileCipher} header and then frames: length of the ciphertext (4 bytes), one
 * encrypted block, CRC32C of the ciphertext (4 bytes). The checksum lets a download be verified
 * without the key. An empty block ends the file, so truncation is detected.
 *
 * <p>A frame holds 64 KiB, except before {@link #endFrame} and {@link #finish}. {@link #flush} and
 * {@link #close} have no effect. Not thread-safe.
 */
public final class EncryptingOutputStream extends OutputStream {
  static final int BLOCK_BYTES = 64 << 10;
  static final int FRAME_OVERHEAD_BYTES = 2 * Integer.BYTES + EncryptionKey.OVERHEAD_BYTES;

  private final FileCipher cipher;
  private final OutputStream out;
  private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
  private long blockNumber;

  public EncryptingOutputStream(FileCipher cipher, OutputStream out) throws IOException {
    this.cipher = cipher;
    this.out = out;
    out.write(cipher.header());
  }

  /** Returns the size of the plaintext in a finished file that was written without endFrame. */
  public static long plaintextBytes(long fileBytes) {
    long frameBytes = fileBytes - FileCipher.HEADER_BYTES - FRAME_OVERHEAD_BYTES;
    long frames = Math.ceilDiv(frameBytes, BLOCK_BYTES + FRAME_OVERHEAD_BYTES);
    return frameBytes - frames * FRAME_OVERHEAD_BYTES;
  }

  @Override
  public void write(int b) throws IOException {
    block.put((byte) b);
    if (!block.hasRemaining()) {
      endFrame();
    }
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    for (int written = 0; written < length; ) {
      int count = Math.min(length - written, block.remaining());
      block.put(bytes, offset + written, count);
      written += count;
      if (!block.hasRemaining()) {
        endFrame();
      }
    }
  }

  /** Passes everything written so far to the underlying stream. */
  public void endFrame() throws IOException {
    if (block.position() > 0) {
      writeFrame();
    }
  }

  /** Ends the file. Neither flushes nor closes the underlying stream. */
  public void finish() throws IOException {
    endFrame();
    writeFrame();
  }

  private void writeFrame() throws IOException {
    byte[] ciphertext =
        cipher.encrypt(blockNumber++, Arrays.copyOf(block.array(), block.position()));
    block.clear();
    out.write(
        ByteBuffer.allocate(ciphertext.length + 2 * Integer.BYTES)
            .putInt(ciphertext.length)
            .put(ciphertext)
            .putInt(FileCipher.crc(ciphertext, ciphertext.length))
            .array());
  }
}
