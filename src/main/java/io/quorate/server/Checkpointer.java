package io.quorate.server;

import io.quorate.server.env.Environment;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.HeapUsage;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.state.State;
import io.quorate.state.codec.CheckpointCodec;
import io.quorate.state.codec.CheckpointCodec.Baseline;
import io.quorate.state.codec.StreamedValue;
import io.quorate.state.history.Change;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.tree.Znode;
import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.checkpoint.CheckpointUnreadableException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes checkpoints of the state on a dedicated thread. A checkpoint is incremental: it contains
 * the changes since the previous one. Pending requests are coalesced, so only the newest is
 * written.
 *
 * <p>The stored checkpoint may be corrupt, so an incremental one that fails is written in full from
 * memory. If that fails too, both are retried in turn: the disk may have space only for the first.
 */
final class Checkpointer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

  private static final long RETRY_DELAY_SECONDS = 5;

  private final CheckpointStore store;
  private final ServerMetrics metrics;
  private final Environment environment;
  private final HeapSize heap;
  private final ScheduledExecutorService executor;
  private final Object lock = new Object();
  private @Nullable Request pendingRequest;
  private volatile LongConsumer durableListener = index -> {};

  /**
   * The state in the store, which is the base of the next incremental checkpoint; {@code NOTHING}
   * forces a full checkpoint. Confined to the checkpoint thread after construction.
   */
  private Baseline saved = Baseline.EMPTY;

  /** Whether the trees of {@link #saved} have been released. */
  private boolean savedTreesReleased;

  /** Limit on the replaced or deleted data that the tree in {@link #saved} may retain. */
  private final long maxRetainedBytes;

  /** Data size of the state in {@link #saved}. */
  private volatile long savedBytes;

  /** Data size of the state that is being written; 0 between checkpoints. */
  private volatile long writingBytes;

  private volatile long newestBytes;

  /** Size of the key history of the state that is being written. */
  private volatile long writingHistoryBytes;

  /** Total bytes of data replaced or deleted since startup. Written by the applier thread. */
  private volatile long replacedBytes;

  /** The value of {@link #replacedBytes} when the state in {@link #saved} was current. */
  private volatile long replacedBytesAtSaved;

  /** The value of {@link #replacedBytes} when the state that is being written was current. */
  private volatile long replacedBytesAtWriting;

  /** Whether the checkpoint in progress retains more obsolete data than the limit allows. */
  private volatile boolean retainsTooMuch;

  /** Whether the applier thread waits for the checkpoint thread. */
  private volatile boolean isAwaited;

  /** Whether the next attempt ignores {@link #saved}. Confined to the checkpoint thread. */
  private boolean retriesInFull;

  private volatile boolean failing;
  private volatile boolean storeCorrupt;

  private record Request(State state, long replacedBytes, long index, byte[] logMeta) {}

  /**
   * @param maxRetainedBytes see {@link #limitRetainedData}
   */
  Checkpointer(
      Environment environment,
      CheckpointStore store,
      RestoredState restored,
      ServerMetrics metrics,
      long maxRetainedBytes) {
    this.maxRetainedBytes = maxRetainedBytes;
    this.environment = environment;
    heap = environment.heap();
    executor = environment.newScheduler("quorate-checkpoint");
    this.store = store;
    this.metrics = metrics;
    restore(restored);
  }

  /** Sets the state that the store holds. Must be called before the first checkpoint request. */
  void restore(RestoredState restored) {
    if (restored.incremental()) {
      saved = Baseline.of(restored.state());
      savedBytes = dataBytes(restored.state());
    }
  }

  /** Sets the listener that receives the log index of each durable checkpoint. */
  void setDurableListener(LongConsumer listener) {
    durableListener = listener;
  }

  /** Whether a full checkpoint has failed, and none has succeeded since. Thread-safe. */
  boolean isFailing() {
    return failing;
  }

  /** Whether the stored checkpoint is corrupt, and no new one has been requested. Thread-safe. */
  boolean needsRequest() {
    synchronized (lock) {
      return storeCorrupt && pendingRequest == null && writingBytes == 0;
    }
  }

  /** Returns the data size at the last call of {@link #limitRetainedData}. Thread-safe. */
  long newestBytes() {
    return newestBytes;
  }

  /** Turns off the throttling of checkpoint writes permanently. */
  void disableThrottle() {
    store.disableThrottling();
  }

  /** Sets the urgency of the next checkpoint, in percent. Thread-safe. */
  void setUrgency(int percent) {
    store.setUrgency(retainsTooMuch || isAwaited ? 100 : percent);
  }

  /**
   * Records the data that has left the state between {@code before} and {@code after}. A value that
   * has become a kept version, or is in the key history, still counts as part of the state. Called
   * on the applier thread.
   */
  void recordChanges(State before, List<HistoryEntry> changes, State after) {
    long bytes = droppedZnodeBytes(before, changes, after) + droppedKeyBytes(before, after);
    if (bytes > 0) {
      replacedBytes += bytes;
    }
  }

  private long droppedZnodeBytes(State before, List<HistoryEntry> changes, State after) {
    long bytes = keptBytes(before.kept().znodes()) - keptBytes(after.kept().znodes());
    for (HistoryEntry entry : changes) {
      for (Change change : entry.changes()) {
        Znode old = change.before();
        bytes += old == null ? 0 : HeapUsage.arrayBytes(old.dataLength(), heap);
      }
    }
    return Math.max(0, bytes);
  }

  private long droppedKeyBytes(State before, State after) {
    long bytes = Math.max(0, keptBytes(before.kept().keys()) - keptBytes(after.kept().keys()));
    long oldest = after.keys().compactRevision();
    if (oldest > before.keys().compactRevision()) {
      KeySpace.RevisionCursor revisions = before.keys().eventsFrom(0);
      while (revisions.next() && revisions.revision() < oldest) {
        bytes += HeapUsage.revisionBytes(revisions, heap);
      }
    }
    return bytes;
  }

  private long keptBytes(VersionStore<?> versions) {
    return versions.weightBytes() + versions.padding().bytes(heap.regionBytes());
  }

  /** Returns the size of the parts of {@code state} that a {@link Baseline} references. */
  private long dataBytes(State state) {
    HeapUsage usage = HeapUsage.of(state, heap);
    return usage.dataBytes() + usage.keptBytes();
  }

  /**
   * Estimates the bytes of replaced and deleted data that are still reachable from the trees of the
   * last checkpoint and of the checkpoint in progress.
   */
  long retainedBytes() {
    long saved = savedBytes;
    long replacedSince =
        replacedBytes - (saved > 0 ? replacedBytesAtSaved : replacedBytesAtWriting);
    long writing = writingBytes;
    long ofWriting =
        writing == 0
            ? 0
            : Math.min(writing + writingHistoryBytes, replacedBytes - replacedBytesAtWriting);
    return Math.min(saved + ofWriting, replacedSince);
  }

  /**
   * Releases the tree of the last checkpoint if it retains too much obsolete data, because that
   * heap is budgeted for new data. The next checkpoint is then a full one. If a checkpoint is in
   * progress, it runs unthrottled instead. Must be called from a single thread, at least every few
   * seconds.
   */
  void limitRetainedData(State newest) {
    long writing = writingBytes;
    newestBytes = dataBytes(newest);
    long shrunkBytes = Math.max(writing, savedBytes) - newestBytes;
    boolean overLimit = Math.max(retainedBytes(), shrunkBytes) > maxRetainedBytes;
    retainsTooMuch = writing > 0 && overLimit;
    if (retainsTooMuch) {
      store.setUrgency(100);
    } else if (writing == 0 && overLimit) {
      savedBytes = 0;
      executor.execute(
          () -> {
            if (savedBytes == 0) { // no smaller checkpoint was saved in the meantime
              saved = Baseline.EMPTY;
            }
          });
    }
  }

  /**
   * Frees the retained data: completes the requested checkpoints unthrottled, and releases the last
   * one's tree. Blocks.
   */
  void freeRetainedData() throws InterruptedException {
    if (executor.isShutdown()) {
      return;
    }
    var freed = new CompletableFuture<Boolean>();
    isAwaited = true;
    store.setUrgency(100);
    executor.execute(
        () -> {
          saved = Baseline.EMPTY;
          savedBytes = 0;
          freed.complete(true);
        });
    environment.await(freed, Long.MAX_VALUE);
    isAwaited = false;
  }

  /**
   * Drops every reference to a state. The caller must request a newer checkpoint afterwards.
   * Blocks.
   */
  void releaseStates() throws InterruptedException {
    synchronized (lock) {
      pendingRequest = null;
    }
    freeRetainedData();
  }

  /**
   * Requests an asynchronous checkpoint of {@code state}. History that newer states have dropped by
   * the time of writing is left out.
   */
  void requestCheckpoint(State state, long index, byte[] logMeta) {
    synchronized (lock) {
      boolean queued = pendingRequest != null;
      pendingRequest = new Request(state, replacedBytes, index, logMeta);
      if (!queued) {
        executor.execute(this::writePending);
      }
    }
  }

  private void writePending() {
    // Compact last, because it may copy the entire checkpoint and must delay neither the release of
    // the log that this checkpoint covers, nor that of its state.
    if (trySavePending() && !isAwaited) {
      compact();
    }
  }

  private void compact() {
    try {
      store.compact();
    } catch (CheckpointUnreadableException e) {
      saved = Baseline.EMPTY;
      savedBytes = 0;
      storeCorrupt = true;
      LOG.error(
          "The stored checkpoint is corrupt; writing a new one from memory: error={}. Check the disk",
          String.valueOf(e.getCause()));
    }
  }

  private boolean trySavePending() {
    Request request;
    synchronized (lock) {
      request = pendingRequest;
      pendingRequest = null;
    }
    if (request == null) {
      return false;
    }
    long start = environment.nanoTime();
    replacedBytesAtWriting = request.replacedBytes;
    writingHistoryBytes = HeapUsage.of(request.state, heap).keyHistoryBytes();
    writingBytes = dataBytes(request.state);
    boolean isFull = retriesInFull || saved == Baseline.EMPTY;
    try {
      var written =
          new Object() {
            Baseline value = Baseline.EMPTY;
          };
      store.save(
          isFull ? CheckpointStore.Base.EMPTY : CheckpointStore.Base.NEWEST,
          edit -> {
            written.value = write(request.state, isFull, sink(edit));
            return new CheckpointStore.Meta(
                request.index,
                request.logMeta,
                CheckpointCodec.header(request.state, written.value.history()));
          });
      saved = written.value;
      savedTreesReleased = false;
      replacedBytesAtSaved = request.replacedBytes;
      savedBytes = writingBytes;
      retriesInFull = false;
      failing = false;
      storeCorrupt = false;
      writingBytes = 0;
      metrics.onCheckpoint(environment.nanoTime() - start);
      durableListener.accept(request.index);
      return true;
    } catch (RuntimeException | OutOfMemoryError e) {
      if (savedTreesReleased) {
        saved = Baseline.EMPTY;
        savedTreesReleased = false;
      }
      retriesInFull = !isFull;
      if (isFull) {
        failing = true;
      }
      // The log after the previous checkpoint is retained, so no data is lost, but it keeps
      // growing.
      LOG.warn("Checkpoint failed and will be retried: index={}", request.index, e);
      synchronized (lock) {
        if (pendingRequest == null && !executor.isShutdown()) {
          pendingRequest = request;
          executor.schedule(
              this::writePending, failing ? RETRY_DELAY_SECONDS : 0, TimeUnit.SECONDS);
        }
      }
      return false;
    } finally {
      writingBytes = 0;
    }
  }

  /**
   * Writes everything, or the difference from {@link #saved}. If its trees retain too much obsolete
   * data, they are released as soon as they have been compared.
   */
  private Baseline write(State state, boolean isFull, CheckpointCodec.Sink sink) {
    CheckpointCodec.writeTrees(state, isFull ? Baseline.EMPTY : saved, sink);
    if (retainedBytes() > maxRetainedBytes) {
      saved = saved.withoutTrees();
      savedTreesReleased = true;
      savedBytes = 0;
    }
    return CheckpointCodec.writeRest(state, isFull ? Baseline.EMPTY : saved, sink);
  }

  static CheckpointCodec.Sink sink(CheckpointStore.Edit edit) {
    return new CheckpointCodec.Sink() {
      @Override
      public void put(String map, byte[] key, byte[] value) {
        edit.put(map, key, value);
      }

      @Override
      public void putStreamed(String map, byte[] key, StreamedValue value) {
        edit.putStreamed(map, key, value::writeTo);
      }

      @Override
      public void remove(String map, byte[] key) {
        edit.remove(map, key);
      }

      @Override
      public void clear(String map) {
        edit.clear(map);
      }
    };
  }

  @Override
  public void close() {
    executor.shutdown();
    try {
      // Aborting a checkpoint is safe: the previous one is intact and the log after it is retained.
      if (!executor.awaitTermination(1, TimeUnit.SECONDS)) {
        executor.shutdownNow();
        executor.awaitTermination(1, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
