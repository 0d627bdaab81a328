package io.quorate.storage.checkpoint.mvstore;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.MVMap;

/**
 * Visits a map in key order on the calling thread, while other threads read the following key
 * ranges. Reading and parsing pages thus overlaps with decoding their entries. The map must not
 * change during the scan.
 */
final class ParallelScan {
  private static final int RANGE_BYTES = 1 << 20;

  /** Ranges have equal entry counts. The calling thread reads whatever exceeds this size. */
  private static final int MAX_BUFFERED_RANGE_BYTES = 2 * RANGE_BYTES;

  /** Keeps the buffered ranges small in relation to the heap that the data needs. */
  private static final int BYTES_PER_THREAD = 64 << 20;

  private static final int MAX_THREADS = 8;

  /** Loading larger entries is mostly copying, which a hand-off between threads slows down. */
  private static final int MAX_AVERAGE_ENTRY_BYTES = 1 << 10;

  private ParallelScan() {}

  @FunctionalInterface
  interface Visitor {
    void visit(byte[] key, byte[] value) throws IOException;
  }

  /** Returns the number of threads for a map of this size; 0 if threads would not help. */
  static int threadsFor(long entries, long sizeBytes) {
    return sizeBytes > entries * MAX_AVERAGE_ENTRY_BYTES
        ? 0
        : (int) Math.min(sizeBytes / BYTES_PER_THREAD, MAX_THREADS);
  }

  /** Returns the number of visited entries. No thread reads the map afterwards. */
  static long scan(MVMap<byte[], byte[]> map, long sizeBytes, int threads, Visitor visitor)
      throws IOException {
    if (threads == 0) {
      return new Range(map.cursor(null), Long.MAX_VALUE).visit(visitor);
    }
    long entries = map.sizeAsLong();
    long rangeEntries = Math.max(1, entries * RANGE_BYTES / sizeBytes);
    long visited = 0;
    try (ExecutorService readers =
        Executors.newFixedThreadPool(
            threads, Thread.ofPlatform().name("quorate-load-", 1).daemon().factory())) {
      var pending = new ArrayDeque<CompletableFuture<Range>>();
      for (long next = 0; next < entries || !pending.isEmpty(); ) {
        for (; next < entries && pending.size() <= threads; next += rangeEntries) {
          long first = next;
          pending.add(
              CompletableFuture.supplyAsync(
                  () -> new Range(map.cursor(map.getKey(first)), rangeEntries).prefetch(),
                  readers));
        }
        visited += await(pending.remove()).visit(visitor);
      }
    }
    return visited;
  }

  private static Range await(CompletableFuture<Range> range) {
    try {
      return range.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /** Consecutive entries of the map. Used by one thread at a time. */
  private static final class Range {
    private final Cursor<byte[], byte[]> cursor;
    private final long maxEntries;
    private final Queue<byte[]> keysAndValues = new ArrayDeque<>();
    private long readEntries;

    Range(Cursor<byte[], byte[]> cursor, long maxEntries) {
      this.cursor = cursor;
      this.maxEntries = maxEntries;
    }

    Range prefetch() {
      for (long bytes = 0; bytes < MAX_BUFFERED_RANGE_BYTES && hasNext(); readEntries++) {
        keysAndValues.add(cursor.next());
        keysAndValues.add(cursor.getValue());
        bytes += cursor.getKey().length + cursor.getValue().length;
      }
      return this;
    }

    long visit(Visitor visitor) throws IOException {
      while (!keysAndValues.isEmpty()) {
        visitor.visit(keysAndValues.remove(), keysAndValues.remove());
      }
      for (; hasNext(); readEntries++) {
        visitor.visit(cursor.next(), cursor.getValue());
      }
      return readEntries;
    }

    private boolean hasNext() {
      return readEntries < maxEntries && cursor.hasNext();
    }
  }
}
