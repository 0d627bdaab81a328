package io.quorate.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The operations of an object store that an archive needs. Thread-safe. */
interface Bucket {
  /** An entry of an object listing. */
  record ObjectInfo(String key, long sizeBytes) {}

  /** Lists all objects whose keys start with {@code prefix}. */
  List<ObjectInfo> list(String prefix) throws IOException;

  /**
   * Reads a byte range of an object.
   *
   * @return fewer than {@code length} bytes if the object ends earlier
   * @throws java.nio.file.NoSuchFileException if the object does not exist
   */
  byte[] get(String key, long offset, int length) throws IOException;

  /**
   * Writes an object, which is durable when the call returns.
   *
   * @param bytes must be backed by an array
   */
  void put(String key, ByteBuffer bytes) throws IOException;

  /** Writes an object of any size atomically. */
  void upload(String key, ArchiveStore.Contents contents) throws IOException;

  void delete(String key) throws IOException;

  /** Aborts the incomplete uploads that a process has left under {@code prefix}. */
  void abortUploads(String prefix);
}
