package io.quorate.server;

import io.quorate.consensus.Replicator.ProposalResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A batch that is being replicated. Guarded by the lock of its {@link Batcher}. */
final class InFlightBatch {
  final long boot;
  final long sequence;

  /** The writes in the batch. Empty until the replicator requests the entry. */
  List<Batcher.PendingWrite> writes = List.of();

  long bytes;

  byte @Nullable [] entry;

  /**
   * The batch fence that has replaced {@link #entry}. It cancels this batch and all earlier ones.
   */
  byte @Nullable [] fence;

  private Phase phase = Phase.COLLECTING;

  private enum Phase {
    /** The replicator has not yet requested the entry. */
    COLLECTING,
    /** The first proposal waits for its result. */
    PROPOSED,
    /** The first proposal is committed. */
    COMMITTED,
    /** The only proposal did not reach the log. */
    REJECTED,
    /** The batch may be in the log, and has to be proposed again. */
    FAILED,
    /** Like {@link #FAILED}, but a proposal still waits for its result. */
    SKIPPED,
    /** A later proposal waits for its result. */
    RETRYING,
    /** A later proposal is committed. */
    RETRY_COMMITTED
  }

  InFlightBatch(long boot, long sequence) {
    this.boot = boot;
    this.sequence = sequence;
  }

  void fill(List<Batcher.PendingWrite> taken) {
    writes = taken;
    if (phase == Phase.COLLECTING) {
      phase = Phase.PROPOSED;
    }
    for (Batcher.PendingWrite write : taken) {
      bytes += write.bytes().length;
    }
  }

  /**
   * @param result null if the proposal failed with an exception
   */
  void onProposalResult(@Nullable ProposalResult result) {
    boolean isCommitted = result instanceof ProposalResult.Committed;
    phase =
        switch (phase) {
          case COLLECTING, PROPOSED ->
              isCommitted
                  ? Phase.COMMITTED
                  : result instanceof ProposalResult.Rejected ? Phase.REJECTED : Phase.FAILED;
          case RETRYING -> isCommitted ? Phase.RETRY_COMMITTED : Phase.FAILED;
          case SKIPPED -> Phase.FAILED;
          case COMMITTED, REJECTED, FAILED, RETRY_COMMITTED ->
              throw new IllegalStateException("no proposal is in flight: phase=" + phase);
        };
  }

  /** Records that the state machine may have passed the batch without applying it. */
  void onSkipped() {
    phase =
        switch (phase) {
          case PROPOSED, RETRYING -> Phase.SKIPPED;
          case COMMITTED, RETRY_COMMITTED -> Phase.FAILED;
          case COLLECTING, REJECTED, FAILED, SKIPPED -> phase;
        };
  }

  void onRetry() {
    phase = Phase.RETRYING;
  }

  boolean isProposing() {
    return switch (phase) {
      case COLLECTING, PROPOSED, SKIPPED, RETRYING -> true;
      case COMMITTED, REJECTED, FAILED, RETRY_COMMITTED -> false;
    };
  }

  boolean needsRetry() {
    return phase == Phase.REJECTED || phase == Phase.FAILED;
  }

  /** Returns whether another batch may start before this one is applied. */
  boolean allowsPipelining() {
    return phase == Phase.PROPOSED || phase == Phase.COMMITTED;
  }

  /** Returns whether the batch is in no log, so that its sequence number can be reused. */
  boolean isNotLogged() {
    return phase == Phase.REJECTED;
  }

  boolean hasWaitingClient(long nowMs) {
    return writes.stream().anyMatch(write -> write.deadlineMs() > nowMs && !write.isAbandoned());
  }
}
