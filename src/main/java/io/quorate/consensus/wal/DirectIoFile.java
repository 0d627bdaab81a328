package io.quorate.consensus.wal;

import com.sun.nio.file.ExtendedOpenOption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A file written with O_DIRECT and O_DSYNC. Writes bypass the page cache, cover whole blocks and
 * are durable on return. This takes one system call instead of a write and an fsync, and half the
 * CPU time. The cost is that lagging followers are served without the page cache.
 *
 * <p>The last, partial block stays in the buffer and is rewritten with the next append. Its
 * existing bytes are unchanged, so it does not matter which of its sectors reach the disk before a
 * power failure; the page cache also writes whole pages. The remainder of that block is
 * zero-filled.
 *
 * <p>Not thread-safe.
 */
final class DirectIoFile implements Disk.DiskFile {
  /**
   * Enough blocks for a full {@link WriteAheadLog} buffer plus the partial block in which the write
   * starts.
   */
  private static final int BUFFERED_BLOCKS = WriteAheadLog.BUFFER_BYTES / Disk.BLOCK_BYTES + 1;

  /** Shared by all threads, and never modified. */
  private static final ByteBuffer ZEROS = allocateBuffer();

  private final Disk.DiskFile bufferedFile;
  private final FileChannel directChannel;
  private final ByteBuffer blocks;

  /**
   * The file offset at which the buffer starts. The next write is expected at the end of the
   * buffered bytes.
   */
  private long bufferOffset = -1;

  private boolean forced;

  private DirectIoFile(Disk.DiskFile bufferedFile, FileChannel directChannel, ByteBuffer blocks) {
    this.bufferedFile = bufferedFile;
    this.directChannel = directChannel;
    this.blocks = blocks;
  }

  /** Allocates a block-aligned buffer for {@link #open}. Only one file may use it at a time. */
  static ByteBuffer allocateBuffer() {
    return ByteBuffer.allocateDirect((BUFFERED_BLOCKS + 1) * Disk.BLOCK_BYTES)
        .alignedSlice(Disk.BLOCK_BYTES)
        .limit(BUFFERED_BLOCKS * Disk.BLOCK_BYTES)
        .slice();
  }

  /**
   * Returns whether direct I/O can be used in {@code directory}. Linux only: elsewhere, as on
   * macOS, an O_DSYNC write may stop in the drive's cache.
   */
  static boolean isSupportedIn(Path directory) {
    try {
      return System.getProperty("os.name").equals("Linux")
          && Disk.BLOCK_BYTES % Files.getFileStore(directory).getBlockSize() == 0;
    } catch (IOException | UnsupportedOperationException unknown) {
      return false;
    }
  }

  /**
   * Opens a file for direct I/O.
   *
   * @param bufferedFile the same file, opened normally; closed together with the returned file
   * @return null if the file system does not support direct I/O or the file size is not
   *     block-aligned
   */
  static @Nullable DirectIoFile open(Path path, Disk.DiskFile bufferedFile, ByteBuffer buffer) {
    try {
      if (bufferedFile.size() % Disk.BLOCK_BYTES != 0) {
        return null;
      }
      FileChannel directChannel =
          FileChannel.open(
              path, StandardOpenOption.WRITE, StandardOpenOption.DSYNC, ExtendedOpenOption.DIRECT);
      return new DirectIoFile(bufferedFile, directChannel, buffer);
    } catch (IOException | UnsupportedOperationException unsupported) {
      return null;
    }
  }

  /**
   * Fills an empty file with zeros and syncs it. Bypasses the page cache, from which each append
   * would have to evict its pages.
   *
   * @param bytes a multiple of the block size
   * @return false if the file system does not support direct I/O
   */
  static boolean tryZeroFill(Path path, long bytes) throws IOException {
    FileChannel channel;
    try {
      channel = FileChannel.open(path, StandardOpenOption.WRITE, ExtendedOpenOption.DIRECT);
    } catch (IOException | UnsupportedOperationException unsupported) {
      return false;
    }
    try (channel) {
      for (long remaining = bytes; remaining > 0; ) {
        remaining -= channel.write(ZEROS.slice(0, (int) Math.min(ZEROS.capacity(), remaining)));
      }
      channel.force(false);
    }
    return true;
  }

  @Override
  public long size() throws IOException {
    return bufferedFile.size();
  }

  @Override
  public int read(ByteBuffer destination, long position) throws IOException {
    return bufferedFile.read(destination, position);
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    if (bufferOffset < 0 || bufferOffset + blocks.position() != position) {
      loadPartialBlock(position);
    }
    while (source.hasRemaining()) {
      int count = Math.min(source.remaining(), blocks.remaining());
      blocks.put(source.slice(source.position(), count));
      source.position(source.position() + count);
      writeBlocks();
    }
  }

  /** Loads the bytes that precede {@code position} in its block into the buffer. */
  private void loadPartialBlock(long position) throws IOException {
    bufferOffset = position - position % Disk.BLOCK_BYTES;
    blocks.clear().limit((int) (position - bufferOffset));
    bufferedFile.read(blocks, bufferOffset);
    if (blocks.hasRemaining()) {
      throw new IOException("unexpected end of file before offset " + position);
    }
    blocks.limit(blocks.capacity());
  }

  private void writeBlocks() throws IOException {
    int end = blocks.position();
    int padding = -end & Disk.BLOCK_BYTES - 1;
    blocks.put(ZEROS.slice(0, padding)).flip();
    while (blocks.hasRemaining()) {
      directChannel.write(blocks, bufferOffset + blocks.position());
    }
    blocks.clear();
    int partialBytes = end % Disk.BLOCK_BYTES;
    blocks.put(0, blocks, end - partialBytes, partialBytes).position(partialBytes);
    bufferOffset += end - partialBytes;
  }

  /**
   * Syncs only on the first call, since content written before the file was opened may exist only
   * in the page cache.
   */
  @Override
  public void force() throws IOException {
    if (!forced) {
      bufferedFile.force();
      forced = true;
    }
  }

  @Override
  public void close() throws IOException {
    try (bufferedFile) {
      directChannel.close();
    }
  }
}
