package io.quorate.consensus.microraft.store;

import io.quorate.consensus.microraft.node.RaftExecutor;
import io.quorate.consensus.wal.WriteAheadLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues appends to the {@link WriteAheadLog} and makes them durable in groups. After {@link
 * #syncInBackground}, the WAL thread writes and syncs everything that is queued, again and again,
 * so that the Raft thread keeps handling messages during an fsync.
 *
 * <p>Rare operations, such as a truncation or a read, wait for the fsync in progress and run on the
 * Raft thread. So does an append once 16 MB are waiting for the disk.
 *
 * <p>Confined to the Raft thread. Both threads use the log only under {@code logLock}.
 */
final class LogWriter {
  static final long MAX_UNSYNCED_BYTES = 16L << 20;

  private static final long NOT_DURABLE = -1;

  /**
   * The latency estimate drops at once, and rises by this fraction of the difference. It thus stays
   * near the recent minimum: on a busy machine, most samples include a wait for the CPU.
   */
  private static final int LATENCY_RISE_DIVISOR = 128;

  private final WriteAheadLog log;
  private final Consumer<Throwable> onFailure;
  private final Object logLock = new Object();

  /** Appends that have not been written to the log. */
  private final Queue<Append> unwritten = new ConcurrentLinkedQueue<>();

  /** Appends that the Raft thread has not yet seen to be durable. */
  private final ArrayDeque<Append> unsynced = new ArrayDeque<>();

  private final AtomicBoolean syncSubmitted = new AtomicBoolean();
  private @Nullable WalThread background;
  private long unsyncedBytes;
  private boolean syncRequested;

  /** Set while a Raft task reads the log, so that it waits for one fsync, not for one per read. */
  private volatile boolean reading;

  private volatile long syncLatencyNanos;

  /** Guarded by {@code logLock}. */
  private boolean closed;

  private static final class Append {
    final long index;
    final int term;
    final byte[] payload;
    final LongConsumer onDurable;
    volatile long location = NOT_DURABLE;

    Append(long index, int term, byte[] payload, LongConsumer onDurable) {
      this.index = index;
      this.term = term;
      this.payload = payload;
      this.onDurable = onDurable;
    }
  }

  private record WalThread(Executor executor, RaftExecutor raftThread, Runnable onSynced) {}

  interface IoAction {
    void run() throws IOException;
  }

  /**
   * @param onFailure receives failures of the WAL thread, on the Raft thread
   */
  LogWriter(WriteAheadLog log, Consumer<Throwable> onFailure) {
    this.log = log;
    this.onFailure = onFailure;
  }

  /** See {@link DiskRaftStore#syncInBackground}. */
  void syncInBackground(Executor walThread, RaftExecutor raftThread, Runnable onSynced) {
    background = new WalThread(walThread, raftThread, onSynced);
  }

  /** Returns the index of the last appended entry, durable or not. */
  long lastIndex() {
    return unsynced.isEmpty() ? log.lastIndex() : unsynced.getLast().index;
  }

  /** Returns the index up to which all entries are durable. */
  long durableIndex() {
    return unsynced.isEmpty() ? log.lastIndex() : unsynced.getFirst().index - 1;
  }

  /** Returns the latency of the faster recent background syncs, which waited least for the CPU. */
  long syncLatencyNanos() {
    return syncLatencyNanos;
  }

  /**
   * Queues an entry.
   *
   * @param onDurable receives the entry's location in the log
   */
  void append(long index, int term, byte[] payload, LongConsumer onDurable) throws IOException {
    var append = new Append(index, term, payload, onDurable);
    unsynced.add(append);
    unwritten.add(append);
    unsyncedBytes += payload.length;
    WalThread thread = background;
    if (unsyncedBytes >= (thread == null ? MAX_UNSYNCED_BYTES / 16 : MAX_UNSYNCED_BYTES)) {
      sync();
    } else if (thread != null && !syncRequested) {
      // Entries from the frames that have already arrived join this sync.
      syncRequested = true;
      thread.raftThread.execute(
          () -> {
            syncRequested = false;
            submitSync(thread);
          });
    }
  }

  /** Blocks until all entries are durable. */
  void sync() throws IOException {
    syncAfter(() -> {});
  }

  /** Applies a change to the log after the queued entries, and blocks until both are durable. */
  void syncAfter(IoAction change) throws IOException {
    synchronized (logLock) {
      writeAndSync(change);
    }
    WalThread thread = background;
    if (collectDurable() && thread != null) {
      thread.raftThread.execute(thread.onSynced); // the caller is inside a MicroRaft task
    }
  }

  byte[] read(long location, long index) throws IOException {
    WalThread thread = background;
    if (thread != null && !reading) {
      reading = true;
      thread.raftThread.execute(
          () -> {
            reading = false;
            submitSync(thread);
          });
    }
    synchronized (logLock) {
      return log.read(location, index);
    }
  }

  /**
   * Discards the segments that hold no entry above {@code index}, in the background if possible.
   */
  void discardUntil(long index) throws IOException {
    WalThread thread = background;
    if (thread == null) {
      syncAfter(() -> log.discardUntil(index));
    } else {
      thread.executor.execute(() -> runInBackground(thread, () -> log.discardUntil(index)));
    }
  }

  /**
   * Closes the log.
   *
   * @param failed whether the log has failed, in which case the queued entries are dropped
   */
  void close(boolean failed) throws IOException {
    synchronized (logLock) {
      closed = true;
      try (log) {
        if (!failed) {
          writeAndSync(() -> {});
        }
      }
    }
  }

  private void submitSync(WalThread thread) {
    if (!unwritten.isEmpty() && !syncSubmitted.getAndSet(true)) {
      thread.executor.execute(() -> syncOnWalThread(thread));
    }
  }

  private void syncOnWalThread(WalThread thread) {
    syncSubmitted.set(false);
    if (reading || unwritten.isEmpty()) {
      return;
    }
    long startNanos = thread.raftThread.nanoTime();
    runInBackground(thread, () -> writeAndSync(() -> {}));
    long excessNanos = thread.raftThread.nanoTime() - startNanos - syncLatencyNanos;
    syncLatencyNanos += excessNanos < 0 ? excessNanos : excessNanos / LATENCY_RISE_DIVISOR;
    thread.raftThread.execute(
        () -> {
          if (collectDurable()) {
            thread.onSynced.run();
          }
        });
  }

  private void runInBackground(WalThread thread, IoAction action) {
    try {
      synchronized (logLock) {
        if (!closed) {
          action.run();
        }
      }
    } catch (Throwable t) {
      thread.raftThread.execute(() -> onFailure.accept(t));
    }
  }

  /** The caller must hold {@code logLock}. */
  private void writeAndSync(IoAction change) throws IOException {
    var group = new ArrayList<Append>();
    for (Append append = unwritten.poll(); append != null; append = unwritten.poll()) {
      group.add(append);
    }
    long[] locations = new long[group.size()];
    for (int i = 0; i < locations.length; i++) {
      Append append = group.get(i);
      locations[i] = log.append(append.index, append.term, append.payload);
    }
    change.run();
    log.flush();
    for (int i = 0; i < locations.length; i++) {
      group.get(i).location = locations[i];
    }
  }

  /** Returns whether {@link #durableIndex} advanced. */
  private boolean collectDurable() {
    int before = unsynced.size();
    while (!unsynced.isEmpty() && unsynced.getFirst().location != NOT_DURABLE) {
      Append append = unsynced.removeFirst();
      unsyncedBytes -= append.payload.length;
      append.onDurable.accept(append.location);
    }
    return unsynced.size() < before;
  }
}
