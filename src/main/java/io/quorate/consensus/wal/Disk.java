package io.quorate.consensus.wal;

import io.quorate.storage.encryption.Encryption;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The file system operations that the write-ahead log needs, within one directory. The interface is
 * small enough to be simulated in tests, including torn writes.
 *
 * <p>Creations, renames and deletions are durable only after {@link #syncDirectory}; written bytes
 * are durable only after {@link DiskFile#force}.
 */
public interface Disk {
  /** The block size for {@link #openToAppend}. */
  int BLOCK_BYTES = 4096;

  /** Returns the file names, in no particular order. */
  List<String> list() throws IOException;

  /** Opens an existing file for reading and writing. */
  DiskFile open(String name) throws IOException;

  /**
   * Opens an existing file for sequential writes, starting at any offset. A write may zero the
   * bytes after it, up to the end of its {@value #BLOCK_BYTES}-byte block. Only one file may be
   * open this way at a time.
   */
  DiskFile openToAppend(String name) throws IOException;

  /** Creates an empty file, replacing any file of that name. */
  DiskFile create(String name) throws IOException;

  /** Creates a zero-filled, fsynced file, replacing any file of that name. */
  default void createZeroFilled(String name, long bytes) throws IOException {
    try (DiskFile file = create(name)) {
      // One page. Larger writes create larger folios in the page cache, and writing one record then
      // counts as writing a whole folio.
      ByteBuffer zeros = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, bytes));
      for (long offset = 0; offset < bytes; offset += zeros.capacity()) {
        zeros.clear().limit((int) Math.min(zeros.capacity(), bytes - offset));
        file.write(zeros, offset);
      }
      file.force();
    }
  }

  /** Renames a file atomically, replacing {@code to}. */
  void rename(String from, String to) throws IOException;

  void delete(String name) throws IOException;

  /** Makes creations, renames and deletions durable. */
  void syncDirectory() throws IOException;

  /** Returns the usable free space reported by the file system. */
  long usableBytes() throws IOException;

  /** Returns the path of a file, for use in messages. */
  String describe(String name);

  /** Returns the keys with which users of this disk encrypt log entries and snapshots. */
  default Encryption encryption() {
    return Encryption.NONE;
  }

  /** A file open for positional reads and writes. */
  interface DiskFile extends Closeable {
    long size() throws IOException;

    /**
     * Reads until {@code destination} is full or the end of the file is reached. Returns the number
     * of bytes read.
     */
    int read(ByteBuffer destination, long position) throws IOException;

    /** Writes all remaining bytes of {@code source}. */
    void write(ByteBuffer source, long position) throws IOException;

    /** Makes everything written so far durable. */
    void force() throws IOException;

    @Override
    void close() throws IOException;
  }
}
