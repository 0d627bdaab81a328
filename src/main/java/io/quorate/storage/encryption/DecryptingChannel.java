package io.quorate.storage.encryption;

import static io.quorate.storage.encryption.EncryptingOutputStream.BLOCK_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/** Random read access to a file that {@link Encryption#write} wrote. Not thread-safe. */
public final class DecryptingChannel implements SeekableByteChannel {
  private final SeekableByteChannel file;
  private final FileCipher cipher;
  private final long size;
  private long position;

  /** The plaintext of the frame that was read last, which starts at {@link #blockOffset}. */
  private byte[] block = new byte[0];

  private long blockOffset = -1;

  private DecryptingChannel(SeekableByteChannel file, FileCipher cipher) throws IOException {
    this.file = file;
    this.cipher = cipher;
    this.size = EncryptingOutputStream.plaintextBytes(file.size());
  }

  /**
   * Opens the plaintext of a file, which may be encrypted or not.
   *
   * @throws KeyException if the file's key is missing
   */
  public static SeekableByteChannel open(Path path, Encryption encryption) throws IOException {
    SeekableByteChannel file = Files.newByteChannel(path);
    try {
      byte[] head = Channels.newInputStream(file).readNBytes(FileCipher.HEADER_BYTES);
      return FileCipher.isEncrypted(head)
          ? new DecryptingChannel(file, FileCipher.open(head, encryption, path.toString()))
          : file.position(0);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  @Override
  public int read(ByteBuffer destination) throws IOException {
    if (position >= size) {
      return -1;
    }
    int offset = (int) (position % BLOCK_BYTES);
    long start = position - offset;
    if (start != blockOffset) {
      byte[] next = new byte[(int) Math.min(BLOCK_BYTES, size - start)];
      int length =
          DecryptingInputStream.openAt(
                  cipher, start, at -> Channels.newInputStream(file.position(at)))
              .readNBytes(next, 0, next.length);
      if (length < next.length) {
        throw new DecryptionException("the encrypted data ends before the end of its file");
      }
      block = next;
      blockOffset = start;
    }
    int count = Math.min(destination.remaining(), block.length - offset);
    destination.put(block, offset, count);
    position += count;
    return count;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public SeekableByteChannel position(long newPosition) {
    position = newPosition;
    return this;
  }

  @Override
  public long size() {
    return size;
  }

  @Override
  public int write(ByteBuffer source) {
    throw new NonWritableChannelException();
  }

  @Override
  public SeekableByteChannel truncate(long newSize) {
    throw new NonWritableChannelException();
  }

  @Override
  public boolean isOpen() {
    return file.isOpen();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
