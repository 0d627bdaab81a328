package io.quorate.backup;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.SortedMap;

/**
 * Storage for the files of one member's archive. Each file is written sequentially, and is written
 * again only to re-encrypt it. Thread-safe.
 */
interface ArchiveStore extends Closeable {

  /** Returns the files in sort order, with their sizes in bytes. */
  SortedMap<ArchiveFileName, Long> list() throws IOException;

  /**
   * Returns whether, as of the last listing, the store may still hold a file's bytes from before it
   * was re-encrypted. Writing the file again deletes them.
   */
  default boolean mayHideOldCopy(ArchiveFileName file) {
    return false;
  }

  /**
   * Opens a buffered stream over a file. The stream throws {@link
   * io.quorate.state.codec.CorruptSnapshotException} at bytes that the store knows to be damaged,
   * and {@link java.nio.file.NoSuchFileException} if the file is deleted or replaced meanwhile.
   */
  InputStream read(ArchiveFileName file) throws IOException;

  /** Returns the first {@code length} bytes of a file, or all of a shorter one. */
  default byte[] readHead(ArchiveFileName file, int length) throws IOException {
    try (InputStream in = read(file)) {
      return in.readNBytes(length);
    }
  }

  /** Returns what remains of a damaged file, including the bytes after the damage. */
  default byte[] salvage(ArchiveFileName file) throws IOException {
    try (InputStream in = read(file)) {
      return in.readAllBytes();
    }
  }

  /**
   * Writes a file atomically and durably, replacing any file of the same name.
   *
   * @param contents may be called twice for a changes file
   */
  void write(ArchiveFileName file, Contents contents) throws IOException;

  /** Creates an append-only file, replacing any file of the same name. */
  AppendableFile createAppendable(ArchiveFileName file) throws IOException;

  void delete(ArchiveFileName file) throws IOException;

  /**
   * Returns the number of bytes that may still be written.
   *
   * @param reservedBytes the space to leave free if the member's data directory is on the same disk
   */
  long availableBytes(long reservedBytes) throws IOException;

  /** Writes the contents of a file. */
  @FunctionalInterface
  interface Contents {
    void writeTo(OutputStream out) throws IOException;
  }

  /** An append-only file. Not thread-safe. */
  interface AppendableFile extends Closeable {
    void append(byte[] bytes) throws IOException;

    /** Makes the appended bytes durable. */
    void force() throws IOException;

    long sizeBytes();
  }
}
