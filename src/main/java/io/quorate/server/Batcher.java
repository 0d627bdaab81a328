package io.quorate.server;

import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.SubmitOptions.Flush;
import io.quorate.server.env.Environment;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.codec.EntryCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements group commit: collects queued writes into batches, each of which is one log entry.
 * {@link BatchPacer} decides when the next batch starts, and whether it may overlap earlier ones.
 *
 * <p>The entry goes to the {@link Proposer}, which is {@code MicroRaftReplicator.propose}. The
 * {@link Applier} reports its results to {@link #onBatchApplied}.
 *
 * <p>Batches have sequence numbers, and the state machine applies only the next one, so they take
 * effect once and in order however they reach the log. The last batch is requeued if it definitely
 * did not reach the log. Any other failed batch is proposed again under the same sequence number,
 * and no new batch starts meanwhile. If no client waits for it any more, a batch fence cancels all
 * batches in flight, and the writes that are still wanted are requeued. An abandoned write does not
 * keep its batch alive, because it could overwrite what its client has since written through
 * another member.
 *
 * <p>Thread-safe. Mutable state is guarded by {@code lock}; futures are completed outside it.
 */
final class Batcher {
  static final int MAX_OPERATIONS = 256;
  static final int MAX_BYTES = 256 * 1024;

  private static final int MAX_BOOT_OFFSET = 1 << 20;

  private final Object lock = new Object();
  private final Environment environment;
  private final Proposer proposer;
  private final Clock clock;
  private final Scheduler scheduler;
  private final BooleanSupplier isSingleVoter;
  private final LongSupplier commitLatencyNanos;
  private final int member;

  /**
   * Identifies this run of the member in its batches. Written under the lock, on the applier
   * thread.
   */
  private volatile long boot;

  private final FairWriteQueue queue = new FairWriteQueue();

  /**
   * Deferred writes. They move to {@link #queue} with the next immediate write or at the next tick.
   */
  private final ArrayDeque<PendingWrite> deferred = new ArrayDeque<>();

  /**
   * Sessions whose writes are currently being failed, with the number of those writes. Their later
   * writes must not be applied.
   */
  private final Map<Long, Integer> failingSessions = new HashMap<>();

  /**
   * The batches that are proposed but not yet applied. They belong to {@link #boot}, and have the
   * consecutive sequence numbers before {@link #nextSequence}. Only the last can carry a fence.
   */
  private final ArrayDeque<InFlightBatch> inFlight = new ArrayDeque<>();

  private final BatchPacer pacer = new BatchPacer();

  /** The sequence number of the next new batch. */
  private long nextSequence;

  private boolean stopped;

  /** Schedules a delayed task. Called on the applier thread, which also runs the task. */
  interface Scheduler {
    void schedule(long delayNanos, Runnable task);
  }

  /** {@link io.quorate.consensus.Replicator#propose(Supplier, long)}. */
  interface Proposer {
    CompletionStage<ProposalResult> propose(Supplier<byte[]> entry, long delayNanos);
  }

  /**
   * @param isSingleVoter whether this member is the only voter. A replication round is then a
   *     single fsync, and batches do not linger.
   * @param commitLatencyNanos see {@link io.quorate.consensus.Replicator#commitLatencyNanos}
   */
  Batcher(
      Environment environment,
      Proposer proposer,
      Clock clock,
      Scheduler scheduler,
      BooleanSupplier isSingleVoter,
      LongSupplier commitLatencyNanos,
      int member,
      long boot) {
    this.environment = environment;
    this.proposer = proposer;
    this.clock = clock;
    this.scheduler = scheduler;
    this.isSingleVoter = isSingleVoter;
    this.commitLatencyNanos = commitLatencyNanos;
    this.member = member;
    this.boot = boot;
  }

  /**
   * A submitted write that has not completed yet.
   *
   * @param session the session whose writes stay in order, a negative ID for a pipelining client
   *     without a session, or 0 for a client that waits for each response
   */
  record PendingWrite(
      byte[] bytes,
      long session,
      SubmitOptions options,
      long deadlineMs,
      CompletableFuture<WriteResult> future) {
    boolean isAbandoned() {
      return options.abandoned().getAsBoolean();
    }
  }

  long boot() {
    return boot;
  }

  int member() {
    return member;
  }

  /** Returns the number of writes that are not yet in a batch. */
  int queuedCount() {
    synchronized (lock) {
      return queue.count() + deferred.size();
    }
  }

  /**
   * Queues a write for a later batch.
   *
   * @param submission the write, encoded by {@link EntryCodec#encodeSubmission}
   * @param session see {@link PendingWrite}
   * @param deadlineMs the deadline, on the monotonic clock
   * @return a future that completes on the applier thread, or fails with {@link
   *     NotAppliedException} or {@link IndeterminateException}
   */
  CompletableFuture<WriteResult> submit(
      byte[] submission, long session, SubmitOptions options, long deadlineMs) {
    var pending =
        new PendingWrite(submission, session, options, deadlineMs, new CompletableFuture<>());
    List<PendingWrite> overflow = List.of();
    synchronized (lock) {
      if (stopped) {
        return CompletableFuture.failedFuture(stopping());
      }
      if (session != 0 && !failingSessions.isEmpty() && failingSessions.containsKey(session)) {
        return CompletableFuture.failedFuture(noQuorum());
      }
      deferred.add(pending);
      if (options.flush() == Flush.IMMEDIATE || deferred.size() >= MAX_OPERATIONS) {
        overflow = flushDeferred();
      }
    }
    rejectOverflow(overflow);
    maybeStartBatch();
    return pending.future;
  }

  /**
   * Moves the deferred writes to the queue in arrival order and returns those that do not fit. The
   * caller must hold the lock.
   */
  private List<PendingWrite> flushDeferred() {
    var overflow = new ArrayList<PendingWrite>();
    for (PendingWrite next = deferred.poll(); next != null; next = deferred.poll()) {
      if (!queue.add(next)) {
        overflow.add(next);
      }
    }
    return overflow;
  }

  private static void rejectOverflow(List<PendingWrite> overflow) {
    for (PendingWrite pending : overflow) {
      pending.future.completeExceptionally(
          new NotAppliedException(
              Reason.OVERLOADED,
              "the write queue of this member is full: it holds "
                  + FairWriteQueue.MAX_COUNT
                  + " writes or "
                  + (FairWriteQueue.MAX_BYTES >> 20)
                  + " MB, and half of that for one session"));
    }
  }

  private static NotAppliedException noQuorum() {
    return new NotAppliedException(Reason.NO_QUORUM, "no quorum committed the write in time");
  }

  private static NotAppliedException stopping() {
    return new NotAppliedException(Reason.STOPPING, "this member is stopping");
  }

  private void maybeStartBatch() {
    InFlightBatch batch;
    long delayNanos;
    synchronized (lock) {
      if (queue.isEmpty() || !pacer.mayStart(inFlight, queue)) {
        return;
      }
      delayNanos = pacer.onStart(inFlight, queue, environment.nanoTime());
      batch = new InFlightBatch(boot, nextSequence++);
      inFlight.add(batch);
      assert checkInvariants();
    }
    propose(batch, delayNanos);
  }

  /**
   * Asserts the invariants that the fields state. Returns true, for use in an assertion. The caller
   * must hold the lock.
   */
  private boolean checkInvariants() {
    long sequence = nextSequence - inFlight.size();
    for (InFlightBatch batch : inFlight) {
      assert batch.sequence == sequence : "batch " + batch.sequence + " in place of " + sequence;
      assert batch.boot == boot : "a batch of an earlier boot is in flight";
      assert batch.fence == null || batch == inFlight.getLast() : "a batch follows a fence";
      sequence++;
    }
    return true;
  }

  private void checkLinger() {
    boolean reschedule;
    synchronized (lock) {
      reschedule = pacer.onLingerCheck();
    }
    maybeStartBatch();
    if (reschedule) {
      scheduler.schedule(BatchPacer.LINGER_CHECK_NANOS, this::checkLinger);
    }
  }

  /**
   * Returns the log entry of a batch, filling the batch from the queue on the first attempt. Called
   * on the replicator thread.
   */
  private byte[] encodeEntry(InFlightBatch batch) {
    List<PendingWrite> writes;
    synchronized (lock) {
      if (batch.fence != null) {
        return batch.fence;
      }
      if (batch.entry != null) {
        return batch.entry;
      }
      writes = inFlight.peekLast() == batch ? queue.take(MAX_OPERATIONS, MAX_BYTES) : List.of();
      batch.fill(writes);
    }
    writes.forEach(pending -> pending.options.trace().onProposed());
    // Encode outside the lock, so that a 1 MB batch does not block threads that only queue a write.
    byte[] entry =
        EntryCodec.encodeBatch(
            member, batch.boot, batch.sequence, writes.stream().map(p -> p.bytes).toList());
    synchronized (lock) {
      batch.entry = entry;
    }
    maybeStartBatch(); // for the writes that did not fit
    return entry;
  }

  private void propose(InFlightBatch batch, long delayNanos) {
    proposer
        .propose(() -> encodeEntry(batch), delayNanos)
        .whenComplete((proposal, failure) -> onProposalResult(batch, proposal));
  }

  private void onProposalResult(InFlightBatch batch, @Nullable ProposalResult proposal) {
    synchronized (lock) {
      batch.onProposalResult(proposal);
      while (!inFlight.isEmpty() && inFlight.getLast().isNotLogged() && !followsTimedOutWrite()) {
        InFlightBatch last = inFlight.removeLast();
        queue.requeue(last.writes);
        nextSequence = last.sequence;
      }
    }
  }

  /**
   * Returns whether a write before the last batch has timed out. That batch then stays in flight,
   * so that a fence cancels the write together with the later writes of its session. The caller
   * must hold the lock.
   */
  private boolean followsTimedOutWrite() {
    long now = clock.monotonicMs();
    return inFlight.stream()
        .limit(inFlight.size() - 1)
        .flatMap(batch -> batch.writes.stream())
        .anyMatch(pending -> pending.deadlineMs <= now);
  }

  /**
   * Fails the writes that have timed out and retries failed proposals. Called on every {@link
   * Ticker} tick.
   */
  void tick() {
    long now = clock.monotonicMs();
    long latencyNanos = commitLatencyNanos.getAsLong();
    List<PendingWrite> overflow;
    List<PendingWrite> notApplied;
    var indeterminate = new ArrayList<PendingWrite>();
    List<InFlightBatch> retries;
    synchronized (lock) {
      assert checkInvariants();
      pacer.tick(latencyNanos);
      overflow = flushDeferred();
      notApplied = queue.takeExpired(now);
      for (InFlightBatch batch : inFlight) {
        for (PendingWrite pending : batch.writes) {
          if (pending.deadlineMs <= now && !pending.future.isDone()) {
            indeterminate.add(pending);
          }
        }
      }
      notApplied.addAll(queue.takeDependents(indeterminate));
      retries = takeRetries(now);
      markFailing(notApplied, indeterminate);
    }
    rejectOverflow(overflow);
    fail(
        notApplied,
        indeterminate,
        "the write timed out after it was proposed; its outcome is unknown");
    retries.forEach(batch -> propose(batch, 0));
    maybeStartBatch();
  }

  /**
   * Returns the batches to propose again, in order, once every proposal has a result. The last
   * batch carries the fence, if there is one. The caller must hold the lock.
   */
  private List<InFlightBatch> takeRetries(long nowMs) {
    if (inFlight.isEmpty() || inFlight.stream().anyMatch(InFlightBatch::isProposing)) {
      return List.of();
    }
    InFlightBatch last = inFlight.getLast();
    if (last.fence == null
        && inFlight.stream()
            .anyMatch(batch -> batch.needsRetry() && !batch.hasWaitingClient(nowMs))) {

      var fence = new Command.Fence(member, boot, last.sequence + 1);
      last.fence =
          EntryCodec.encodeUnsequenced(
              List.of(
                  EntryCodec.encodeSubmission(Submission.of(Submission.Author.CLUSTER, fence))));
      last.onRetry();
      return List.of(last);
    }
    List<InFlightBatch> retries =
        inFlight.stream()
            .filter(batch -> batch.needsRetry() && (batch == last || last.fence == null))
            .toList();
    retries.forEach(InFlightBatch::onRetry);
    return retries;
  }

  /**
   * Rejects new writes of these sessions until {@link #fail} returns. The caller must hold the
   * lock.
   */
  private void markFailing(List<PendingWrite> notApplied, List<PendingWrite> indeterminate) {
    notApplied.forEach(pending -> failingSessions.merge(pending.session, 1, Integer::sum));
    indeterminate.forEach(pending -> failingSessions.merge(pending.session, 1, Integer::sum));
  }

  /** Fails the writes that were passed to {@link #markFailing}. */
  private void fail(
      List<PendingWrite> notApplied, List<PendingWrite> indeterminate, String indeterminateReason) {
    if (notApplied.isEmpty() && indeterminate.isEmpty()) {
      return;
    }
    for (PendingWrite pending : notApplied) {
      pending.future.completeExceptionally(noQuorum());
    }
    for (PendingWrite pending : indeterminate) {
      pending.future.completeExceptionally(new IndeterminateException(indeterminateReason));
    }
    synchronized (lock) {
      for (List<PendingWrite> failed : List.of(notApplied, indeterminate)) {
        for (PendingWrite pending : failed) {
          failingSessions.computeIfPresent(
              pending.session, (session, count) -> count == 1 ? null : count - 1);
        }
      }
    }
  }

  /**
   * Called when the applier starts to apply the local batch {@code sequence}. Returns the positions
   * of its {@linkplain SubmitOptions#isolated isolated} writes.
   */
  BitSet beginApply(long sequence) {
    var isolated = new BitSet();
    synchronized (lock) {
      InFlightBatch batch = inFlight.peekFirst();
      if (batch != null && batch.sequence == sequence) {
        for (int i = 0; i < batch.writes.size(); i++) {
          isolated.set(i, batch.writes.get(i).options.isolated());
          batch.writes.get(i).options.trace().onApplyStarted();
        }
      }
    }
    return isolated;
  }

  /**
   * Completes the writes of the local batch {@code sequence} with {@code results}, which are in
   * batch order, and starts the next batch.
   */
  void onBatchApplied(long sequence, List<WriteResult> results) {
    InFlightBatch batch;
    boolean scheduleCheck;
    synchronized (lock) {
      batch = inFlight.peekFirst();
      if (batch == null || batch.sequence != sequence) {
        return;
      }
      assert results.size() == batch.writes.size() : "another batch was applied as " + sequence;
      inFlight.removeFirst();
      scheduleCheck = pacer.onApplied(batch, queue, isSingleVoter.getAsBoolean());
    }
    maybeStartBatch();
    if (scheduleCheck) {
      scheduler.schedule(BatchPacer.LINGER_CHECK_NANOS, this::checkLinger);
    }
    for (int i = 0; i < results.size(); i++) {
      batch.writes.get(i).future.complete(results.get(i));
    }
  }

  /**
   * Called when a batch fence of the current boot is applied. No batch with a sequence number below
   * {@code next} can be applied after it.
   */
  void onFenceApplied(long next) {
    var notApplied = new ArrayList<PendingWrite>();
    synchronized (lock) {
      var wanted = new ArrayList<PendingWrite>();
      var failedSessions = new HashSet<Long>();
      for (PendingWrite pending : takeWritesBefore(next)) {
        if (pending.future.isDone()) {
          failedSessions.add(pending.session);
        } else if (pending.isAbandoned()
            || (pending.session != 0 && failedSessions.contains(pending.session))) {
          // Failing an abandoned write records its outcome in the audit log.
          failedSessions.add(pending.session);
          notApplied.add(pending);
        } else {
          wanted.add(pending);
        }
      }
      notApplied.addAll(
          queue.takeDependents(
              notApplied.stream().filter(pending -> !pending.isAbandoned()).toList()));
      queue.requeue(wanted);
      markFailing(notApplied, List.of());
    }
    fail(notApplied, List.of(), "");
    maybeStartBatch();
  }

  /**
   * Removes the batches before {@code sequence} and returns their writes. The caller must hold the
   * lock.
   */
  private List<PendingWrite> takeWritesBefore(long sequence) {
    var writes = new ArrayList<PendingWrite>();
    while (!inFlight.isEmpty() && inFlight.getFirst().sequence < sequence) {
      writes.addAll(inFlight.removeFirst().writes);
    }
    return writes;
  }

  /**
   * Called when the state machine skipped the local batch {@code sequence}: it is a duplicate, an
   * earlier batch is missing, or this member's boot ID is outdated.
   */
  void onBatchSkipped(long sequence, State.@Nullable NextBatch nextBatch) {
    reconcile(nextBatch, batch -> batch.sequence == sequence);
  }

  /**
   * Resolves the batches in flight from the state machine's record of this member's batches, after
   * a snapshot that may contain them has replaced the state.
   *
   * @param nextBatch null if the state has no record of a batch from this member
   */
  void reconcile(State.@Nullable NextBatch nextBatch) {
    reconcile(nextBatch, batch -> true);
  }

  /**
   * @param mayBeSkipped the batches to propose again if they have not been applied
   */
  private void reconcile(
      State.@Nullable NextBatch nextBatch, Predicate<InFlightBatch> mayBeSkipped) {
    List<PendingWrite> indeterminate = List.of();
    List<PendingWrite> notApplied = List.of();
    synchronized (lock) {
      if (inFlight.isEmpty()) {
        return;
      }
      if (nextBatch != null && nextBatch.boot() > boot) {
        advanceBoot(nextBatch.boot());
      } else if (nextBatch != null && nextBatch.boot() == boot) {
        boolean mayBeFenced = inFlight.getLast().fence != null;
        indeterminate = takeWritesBefore(nextBatch.next());
        if (mayBeFenced) {
          notApplied =
              queue.takeDependents(
                  indeterminate.stream().filter(pending -> !pending.future.isDone()).toList());
        }
      }
      inFlight.stream().filter(mayBeSkipped).forEach(InFlightBatch::onSkipped);
      markFailing(notApplied, indeterminate);
    }
    fail(
        notApplied,
        indeterminate,
        "the cluster accepted the write, but its result was lost while this member was catching"
            + " up");
    maybeStartBatch();
  }

  /**
   * Moves to a boot ID above {@code previousBoot} and requeues the batches in flight.
   *
   * <p>An earlier run of this member used a higher boot ID because its clock was ahead, and the
   * data directory that recorded that ID is lost. No batch under the current ID has been or will be
   * applied. The new ID has a random offset, because another run may have chosen {@code
   * previousBoot + 1} and exited before it was recorded.
   */
  private void advanceBoot(long previousBoot) {
    boot = previousBoot + 1 + environment.random().nextInt(MAX_BOOT_OFFSET);
    queue.requeue(takeWritesBefore(Long.MAX_VALUE));
    nextSequence = 0;
  }

  /**
   * Rejects new writes and fails the queued ones. Batches in flight continue; see {@link #isIdle}.
   */
  void stop() {
    var remaining = new ArrayList<PendingWrite>();
    synchronized (lock) {
      stopped = true;
      remaining.addAll(flushDeferred());
      remaining.addAll(queue.takeAll());
    }
    for (PendingWrite pending : remaining) {
      pending.future.completeExceptionally(stopping());
    }
  }

  /** Returns whether no write is queued or in flight. */
  boolean isIdle() {
    synchronized (lock) {
      return inFlight.isEmpty() && queue.isEmpty() && deferred.isEmpty();
    }
  }
}
