package io.quorate.server;

import java.util.ArrayDeque;

/**
 * Decides when the {@link Batcher} starts a batch, from the measured disk and network latency of a
 * commit.
 *
 * <p>From 1 ms, waiting for the previous batch would double a write's latency, so batches are
 * pipelined. Each entry costs CPU time on every member, so a token bucket limits their rate; writes
 * that exceed it share a batch.
 *
 * <p>Below 1 ms, a commit is mostly CPU time, and fewer batches are faster. One is in flight at a
 * time. Synchronous clients send their next write soon after each response, so the next batch
 * lingers for up to 2 ms until 60 % of the active clients have written again.
 *
 * <p>Not thread-safe; guarded by the lock of its {@link Batcher}.
 */
final class BatchPacer {
  static final long MIN_PIPELINED_LATENCY_NANOS = 1_000_000;
  static final int MAX_BATCHES_IN_FLIGHT = 64;
  static final long MAX_BYTES_IN_FLIGHT = 4L << 20;

  /** The token bucket gains one batch per interval. */
  static final long BATCH_INTERVAL_NANOS = 1_500_000;

  /** The capacity of the token bucket. */
  static final int BURST_BATCHES = 3;

  /** Interval between two calls of {@link #onLingerCheck}. */
  static final long LINGER_CHECK_NANOS = 1_000_000;

  /**
   * Percentage of the active clients (those in the previous batch plus those already queued) whose
   * writes must be queued before the next batch is proposed.
   */
  private static final int LINGER_PERCENT = 60;

  /** With fewer active clients than this, a batch does not linger. */
  private static final int MIN_CLIENTS_TO_LINGER = 8;

  private boolean pipelined;

  /** The time by which the token bucket has refilled. */
  private long bucketFullNanos;

  /** Number of queued writes that ends the linger; 0 if the next batch does not linger. */
  private int targetBatchSize;

  private boolean lingerCheckScheduled;
  private boolean appliedSinceLingerCheck;

  void tick(long commitLatencyNanos) {
    pipelined = commitLatencyNanos >= MIN_PIPELINED_LATENCY_NANOS;
    if (!lingerCheckScheduled) {
      targetBatchSize = 0;
    }
  }

  boolean mayStart(ArrayDeque<InFlightBatch> inFlight, FairWriteQueue queue) {
    if (inFlight.isEmpty()) {
      return isLingerOver(queue);
    }
    if (!pipelined || inFlight.size() >= MAX_BATCHES_IN_FLIGHT) {
      return false;
    }
    long bytes = 0;
    for (InFlightBatch batch : inFlight) {
      if (!batch.allowsPipelining()) {
        return false;
      }
      bytes += batch.bytes;
    }
    return bytes < MAX_BYTES_IN_FLIGHT;
  }

  /** Returns how long the new batch collects writes before it is proposed. */
  long onStart(ArrayDeque<InFlightBatch> inFlight, FairWriteQueue queue, long nowNanos) {
    targetBatchSize = 0;
    if (inFlight.isEmpty() || bucketFullNanos - nowNanos < 0) {
      bucketFullNanos = nowNanos;
    }
    if (queue.count() >= Batcher.MAX_OPERATIONS || queue.bytes() >= Batcher.MAX_BYTES) {
      return 0;
    }
    bucketFullNanos += BATCH_INTERVAL_NANOS;
    return Math.max(0, bucketFullNanos - nowNanos - BURST_BATCHES * BATCH_INTERVAL_NANOS);
  }

  /**
   * Starts the linger of the next batch. Returns whether to schedule {@link #onLingerCheck}.
   *
   * @param isSingleVoter whether a commit is a single fsync, which is not worth lingering for
   */
  boolean onApplied(InFlightBatch batch, FairWriteQueue queue, boolean isSingleVoter) {
    int activeClients = batch.writes.size() + queue.count();
    targetBatchSize =
        pipelined || isSingleVoter || activeClients < MIN_CLIENTS_TO_LINGER
            ? 0
            : Math.min(activeClients * LINGER_PERCENT / 100, Batcher.MAX_OPERATIONS);
    boolean scheduleCheck = !isLingerOver(queue) && !lingerCheckScheduled;
    lingerCheckScheduled |= scheduleCheck;
    appliedSinceLingerCheck = !scheduleCheck;
    return scheduleCheck;
  }

  /**
   * Ends the linger if no batch has been applied since the previous check: clients that have not
   * written again by now may never do so. Returns whether to check again.
   */
  boolean onLingerCheck() {
    lingerCheckScheduled = appliedSinceLingerCheck;
    appliedSinceLingerCheck = false;
    if (!lingerCheckScheduled) {
      targetBatchSize = 0;
    }
    return lingerCheckScheduled;
  }

  private boolean isLingerOver(FairWriteQueue queue) {
    return queue.count() >= targetBatchSize || queue.bytes() >= Batcher.MAX_BYTES;
  }
}
