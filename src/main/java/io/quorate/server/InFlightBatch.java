package io.quorate.server;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A batch that is being replicated. Guarded by the lock of its {@link Batcher}. */
final class InFlightBatch {
  final long boot;
  final long sequence;

  /** The writes in the batch. Empty until the replicator requests the entry. */
  List<Batcher.PendingWrite> writes = List.of();

  long bytes;
  boolean filled;
  byte @Nullable [] entry;

  /** Whether any proposal attempt may have appended the batch to the log. */
  boolean maybeLogged;

  /** Whether {@link #entry} is now a batch fence, which cancels this batch and all earlier ones. */
  boolean fencing;

  /** Whether a proposal attempt is waiting for its result. */
  boolean proposing = true;

  /** Whether the batch has to be proposed again. */
  boolean failed;

  boolean retried;

  InFlightBatch(long boot, long sequence) {
    this.boot = boot;
    this.sequence = sequence;
  }

  void fill(List<Batcher.PendingWrite> taken) {
    writes = taken;
    filled = true;
    for (Batcher.PendingWrite write : taken) {
      bytes += write.bytes().length;
    }
  }

  /** Returns whether every attempt was rejected, so that the sequence number can be reused. */
  boolean isNotLogged() {
    return !proposing && !maybeLogged;
  }

  boolean hasWaitingClient(long nowMs) {
    return writes.stream().anyMatch(write -> write.deadlineMs() > nowMs && !write.isAbandoned());
  }
}
