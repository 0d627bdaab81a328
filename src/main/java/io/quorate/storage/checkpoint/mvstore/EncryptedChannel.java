package io.quorate.storage.checkpoint.mvstore;

import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.FileCipher;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.util.UUID;
import java.util.function.Consumer;
import org.h2.mvstore.MVStore;
import org.h2.store.fs.FileBaseDefault;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.disk.FilePathDisk;

/**
 * The file that MVStore sees when a checkpoint is encrypted. Every block of a chunk is encrypted
 * separately, so the garbage in the file is as unreadable as its live pages. MVStore's own
 * encryption is not used, because it is not authenticated.
 *
 * <p>The physical file has a {@link FileCipher} header in its first block, then MVStore's 2 header
 * blocks, then the encrypted blocks. MVStore's header holds only offsets and versions. It stays in
 * plain text because it is overwritten in place, and a torn ciphertext would be unreadable.
 */
final class EncryptedChannel extends FileBaseDefault {
  static final int BLOCK_BYTES = 4096;
  private static final int PLAIN_BLOCKS = 2;
  private static final int ENCRYPTED_BLOCK_BYTES = BLOCK_BYTES + EncryptionKey.OVERHEAD_BYTES;
  private static final long ENCRYPTED_OFFSET = (1L + PLAIN_BLOCKS) * BLOCK_BYTES;
  private static final int MAX_BLOCKS_PER_WRITE = 64;

  private final FileChannel file;
  private final FileCipher cipher;
  private final Consumer<IOException> corruptionListener;

  /** The block that was read last. Consecutive pages often share one. */
  private long cachedNumber = -1;

  private byte[] cachedBlock = new byte[0];

  private EncryptedChannel(
      FileChannel file, FileCipher cipher, Consumer<IOException> corruptionListener) {
    this.file = file;
    this.cipher = cipher;
    this.corruptionListener = corruptionListener;
  }

  /**
   * Opens an MVStore on a file that starts with the header block of {@code cipher}.
   *
   * @param corruptionListener receives the error of each block that fails authentication
   */
  static MVStore openStore(
      MVStore.Builder builder,
      Path path,
      FileCipher cipher,
      Consumer<IOException> corruptionListener) {
    // MVStore takes only a file name, and finds its file system in a global registry by scheme.
    var fileSystem = new EncryptedPath("quorate" + UUID.randomUUID(), cipher, corruptionListener);
    FilePath.register(fileSystem);
    try {
      return builder.fileName(fileSystem.getScheme() + ":" + path).open();
    } finally {
      FilePath.unregister(fileSystem);
    }
  }

  private static final class EncryptedPath extends FilePathDisk {
    private final String scheme;
    private final FileCipher cipher;
    private final Consumer<IOException> corruptionListener;

    EncryptedPath(String scheme, FileCipher cipher, Consumer<IOException> corruptionListener) {
      this.scheme = scheme;
      this.cipher = cipher;
      this.corruptionListener = corruptionListener;
    }

    @Override
    public String getScheme() {
      return scheme;
    }

    @Override
    public FilePathDisk getPath(String path) {
      var resolved = new EncryptedPath(scheme, cipher, corruptionListener);
      resolved.name = path.startsWith(scheme) ? path.substring(scheme.length() + 1) : path;
      return resolved;
    }

    @Override
    public FileChannel open(String mode) throws IOException {
      return new EncryptedChannel(FilePath.get(name).open(mode), cipher, corruptionListener);
    }
  }

  /** Converts one of MVStore's block-aligned offsets to the offset in the physical file. */
  static long physicalOffset(long offset) {
    long block = offset / BLOCK_BYTES;
    return block < PLAIN_BLOCKS
        ? (block + 1) * BLOCK_BYTES
        : ENCRYPTED_OFFSET + (block - PLAIN_BLOCKS) * ENCRYPTED_BLOCK_BYTES;
  }

  /** Excludes a partly written last block. */
  @Override
  public long size() throws IOException {
    long bytes = file.size();
    return BLOCK_BYTES
        * (bytes < ENCRYPTED_OFFSET
            ? Math.max(0, bytes / BLOCK_BYTES - 1)
            : PLAIN_BLOCKS + (bytes - ENCRYPTED_OFFSET) / ENCRYPTED_BLOCK_BYTES);
  }

  @Override
  public synchronized int read(ByteBuffer destination, long position) throws IOException {
    long number = position / BLOCK_BYTES;
    if (number != cachedNumber) {
      cachedBlock = readBlock(number);
      cachedNumber = number;
    }
    int offset = (int) (position % BLOCK_BYTES);
    int count = Math.min(destination.remaining(), BLOCK_BYTES - offset);
    destination.put(cachedBlock, offset, count);
    return count;
  }

  private byte[] readBlock(long number) throws IOException {
    boolean isPlain = number < PLAIN_BLOCKS;
    ByteBuffer stored = ByteBuffer.allocate(isPlain ? BLOCK_BYTES : ENCRYPTED_BLOCK_BYTES);
    long offset = physicalOffset(number * BLOCK_BYTES);
    while (stored.hasRemaining()) {
      if (file.read(stored, offset + stored.position()) < 0) {
        throw new EOFException("block " + number + " is past the end of the file");
      }
    }
    try {
      return isPlain ? stored.array() : cipher.decrypt(number, stored.array());
    } catch (IOException e) {
      corruptionListener.accept(e);
      throw e;
    }
  }

  @Override
  public synchronized int write(ByteBuffer source, long position) throws IOException {
    requireAligned(position);
    requireAligned(source.remaining());
    cachedNumber = -1;
    int blocks = Math.min(source.remaining() / BLOCK_BYTES, MAX_BLOCKS_PER_WRITE);
    ByteBuffer stored = ByteBuffer.allocate(blocks * ENCRYPTED_BLOCK_BYTES);
    byte[] block = new byte[BLOCK_BYTES];
    for (int i = 0; i < blocks; i++) {
      long number = position / BLOCK_BYTES + i;
      source.get(block);
      stored.put(number < PLAIN_BLOCKS ? block : cipher.encrypt(number, block));
    }
    stored.flip();
    while (stored.hasRemaining()) {
      file.write(stored, physicalOffset(position) + stored.position());
    }
    return blocks * BLOCK_BYTES;
  }

  @Override
  protected synchronized void implTruncate(long size) throws IOException {
    requireAligned(size);
    cachedNumber = -1;
    file.truncate(physicalOffset(size));
  }

  private static void requireAligned(long bytes) throws IOException {
    if (bytes % BLOCK_BYTES != 0) {
      throw new IOException("MVStore wrote a partial block: bytes=" + bytes);
    }
  }

  @Override
  public void force(boolean metadata) throws IOException {
    file.force(metadata);
  }

  @Override
  public FileLock tryLock(long position, long size, boolean shared) throws IOException {
    return file.tryLock(position, size, shared);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    file.close();
  }
}
