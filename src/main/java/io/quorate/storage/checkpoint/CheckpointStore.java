package io.quorate.storage.checkpoint;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Optional;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Stores one durable checkpoint: several named, sorted maps of byte arrays, plus metadata. A save
 * is atomic across process and machine crashes.
 *
 * <p>Thread-safe. Calls block one another, so none may be made on the apply thread.
 */
public interface CheckpointStore extends AutoCloseable {

  /** Returns the metadata of the latest durable checkpoint, or empty if there is none. */
  Optional<Meta> latest();

  /** Estimates the total size of the keys and values of the latest checkpoint. */
  default long dataBytes() {
    return sizeBytes();
  }

  /**
   * Reads all entries of one map of the latest durable checkpoint, in unsigned key order. A large
   * value goes to {@code largeEntries}, in chunks.
   *
   * @throws CheckpointUnreadableException if the data on disk is corrupt
   */
  void readChunked(
      String map,
      BiConsumer<byte[], byte[]> entries,
      BiConsumer<byte[], Queue<byte[]>> largeEntries);

  /** Like {@link #readChunked}, but joins the chunks of each value. */
  default void read(String map, BiConsumer<byte[], byte[]> entries) {
    readChunked(
        map,
        entries,
        (key, chunks) -> {
          ByteBuffer value =
              ByteBuffer.allocate(chunks.stream().mapToInt(chunk -> chunk.length).sum());
          chunks.forEach(value::put);
          entries.accept(key, value.array());
        });
  }

  /**
   * Writes the next checkpoint by applying {@code changes} to {@code base}. The function returns
   * the new checkpoint's metadata. Blocks until the checkpoint is durable, which may take long
   * because writes are throttled.
   *
   * <p>Memory use is bounded regardless of the number of changes. Puts in key order are cheapest.
   *
   * <p>An exception from {@code changes} propagates, and an interrupt aborts the save. In both
   * cases the previous checkpoint remains intact.
   *
   * @throws CheckpointFailedException on a disk error; the previous checkpoint is intact
   */
  void save(Base base, Function<Edit, Meta> changes);

  /**
   * Reclaims disk space that the latest checkpoint does not use, if there is enough to be
   * worthwhile. Throttled like a save, and may take as long as a full one. A failure to write is
   * ignored.
   *
   * @throws CheckpointUnreadableException if the latest checkpoint is corrupt. A save on {@link
   *     Base#EMPTY} replaces it
   */
  void compact();

  /**
   * Sets how fast saves write, including a save in progress. Does not block.
   *
   * @param percent from 0, which interferes least with other I/O, to 100, which is unthrottled
   */
  void setUrgency(int percent);

  /**
   * Disables throttling, including for a save in progress, once there is no other work to protect.
   * Does not block.
   */
  void disableThrottling();

  /** Returns the current size on disk, in bytes. */
  long sizeBytes();

  @Override
  void close();

  /** The starting point of a save: the latest checkpoint, or an empty one. */
  enum Base {
    NEWEST,
    EMPTY
  }

  /**
   * Modifies the checkpoint being written. Valid only inside {@link #save}, on the calling thread.
   */
  interface Edit {
    void put(String map, byte[] key, byte[] value);

    /** Puts a value of any size in constant memory. */
    void putStreamed(String map, byte[] key, Content value);

    /** Removes an entry, if it exists. */
    void remove(String map, byte[] key);

    /** Removes all entries of a map. */
    void clear(String map);
  }

  /** A value that is produced while it is written. */
  @FunctionalInterface
  interface Content {
    /** Passes the value to {@code chunks}. A chunk is valid only during that call. */
    void writeTo(Consumer<ByteBuffer> chunks);
  }

  /**
   * A checkpoint's metadata, committed atomically with its data.
   *
   * @param index the last log index that the checkpoint covers
   * @param logMeta the replicated log's own metadata, opaque to the store
   * @param header small named values, opaque to the store
   */
  record Meta(long index, byte[] logMeta, SortedMap<String, byte[]> header) {
    public Meta {
      header = Collections.unmodifiableSortedMap(new TreeMap<>(header));
    }
  }
}
