package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.server.env.Environment;
import io.quorate.state.ApplyResult;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.codec.CorruptEntryException;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Clocks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BatcherTest {
  private static final int CLIENTS = 20;

  private final List<EntryCodec.Entry.Batch> proposed = new ArrayList<>();
  private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
  private final List<CompletableFuture<WriteResult>> results = new ArrayList<>();
  private boolean singleMember;
  private long nowMs;
  private final Batcher batcher =
      new Batcher(
          Environment.SYSTEM,
          (entry, delayNanos) -> {
            proposed.add(decodeBatch(entry.get()));
            return CompletableFuture.completedFuture(new ProposalResult.Committed(proposed.size()));
          },
          Clocks.of(() -> nowMs),
          (nanos, task) -> timers.add(task),
          () -> singleMember,
          () -> 0,
          1,
          1);

  @Test
  void singleWriterNeverLingers() {
    for (int i = 1; i <= CLIENTS; i++) {
      submit(1);
      assertThat(proposed).hasSize(i);
      applyLastBatch();
    }
    assertThat(timers).isEmpty();
  }

  @Test
  void batchLingersFor60PercentOfActiveClients() {
    completeConcurrentWrites();

    submit(CLIENTS * 60 / 100 - 1);
    assertThat(proposed).hasSize(2);
    submit(1);
    assertThat(proposed).hasSize(3);
    assertThat(proposed.getLast().readSubmissions()).hasSize(CLIENTS * 60 / 100);
    applyLastBatch();
    assertThat(results).allMatch(CompletableFuture::isDone);
  }

  @Test
  void singleMemberClusterNeverLingers() {
    singleMember = true;
    submit(1);
    submit(CLIENTS);
    applyLastBatch();
    applyLastBatch();

    submit(1);
    assertThat(proposed).hasSize(3);
    assertThat(timers).isEmpty();
  }

  @Test
  void partialBatchIsProposedWhenLingerExpires() {
    completeConcurrentWrites();

    submit(2);
    assertThat(proposed).hasSize(2);
    runTimers();
    assertThat(proposed).hasSize(3);
    applyLastBatch();
    assertThat(results).allMatch(CompletableFuture::isDone);
    submit(1);
    assertThat(proposed).hasSize(4);
  }

  @Test
  void writeAfterEmptyLingerIsProposedImmediately() {
    completeConcurrentWrites();

    runTimers();
    assertThat(proposed).hasSize(2);
    submit(1);
    assertThat(proposed).hasSize(3);
    assertThat(timers).isEmpty();
  }

  @Test
  void fullBatchIsProposedWithoutLingering() {
    completeConcurrentWrites();

    submit(1, Batcher.MAX_BYTES);
    assertThat(proposed).hasSize(3);
  }

  @Test
  void singleWriteDoesNotQueueBehindBusySessions() {
    submit(1); // Proposed alone; the others queue behind it.
    for (int i = 0; i < 10 * Batcher.MAX_OPERATIONS; i++) {
      submitInSession(1 + i % 10, 0);
      submitInSession(11, Batcher.MAX_BYTES / 2);
    }

    CompletableFuture<WriteResult> small = submitInSession(12, 0);
    applyLastBatch();
    applyLastBatch();

    assertThat(small).isDone();
  }

  @Test
  void batchIsLimitedTo256KbAnd256Writes() {
    singleMember = true;
    submit(1);
    submit(10, 100_000);
    applyLastBatch();
    assertThat(proposed.getLast().readSubmissions()).hasSize(2);
    while (!batcher.isIdle()) {
      applyLastBatch();
    }

    submit(1);
    submit(1_000);
    applyLastBatch();
    assertThat(proposed.getLast().readSubmissions()).hasSize(256);
  }

  @Test
  void writesOfOneSessionCompleteInOrder() {
    singleMember = true;
    submit(1);
    var sessionWrites = new ArrayList<CompletableFuture<WriteResult>>();
    for (int i = 0; i < 2 * Batcher.MAX_OPERATIONS; i++) {
      sessionWrites.add(submitInSession(1, i % 3 == 0 ? Batcher.MAX_BYTES / 8 : 0));
      submitInSession(2 + i % 5, 0);
    }

    for (int batch = 0; batch < sessionWrites.size() && !batcher.isIdle(); batch++) {
      applyLastBatch();

      long completed = sessionWrites.stream().takeWhile(CompletableFuture::isDone).count();
      assertThat(sessionWrites.stream().skip(completed)).noneMatch(CompletableFuture::isDone);
    }
    assertThat(sessionWrites).allMatch(CompletableFuture::isDone);
  }

  @Test
  void busySessionsAreRejectedBeforeTheQueueIsFull() {
    submit(1);
    var busySessionWrites = new ArrayList<CompletableFuture<WriteResult>>();
    for (int i = 0; i < 70_000; i++) {
      busySessionWrites.add(submitInSession(1 + i % 100, 0));
    }
    long rejected =
        busySessionWrites.stream().filter(CompletableFuture::isCompletedExceptionally).count();

    CompletableFuture<WriteResult> small = submitInSession(200, 0);

    assertThat(rejected).isPositive();
    assertThat(small).isNotDone();
    assertThat(busySessionWrites.stream().filter(CompletableFuture::isCompletedExceptionally))
        .hasSize((int) rejected);
    applyLastBatch();
    applyLastBatch();
    assertThat(small).isCompleted();
  }

  /** For example, a client writes a configuration and then the znode that marks it as complete. */
  @Test
  void timedOutWriteFailsLaterWritesOfItsSession() {
    submit(1);
    CompletableFuture<WriteResult> earlier = submitInSession(7, 0, 1_000);
    CompletableFuture<WriteResult> later = submitInSession(7, 0, 2_000);
    CompletableFuture<WriteResult> other = submitInSession(8, 0, 2_000);

    nowMs = 1_500;
    batcher.tick();

    assertThat(List.of(earlier, later)).allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(other).isNotDone();
  }

  @Test
  void timedOutProposalFailsQueuedWritesOfItsSession() {
    CompletableFuture<WriteResult> inFlight = submitInSession(7, 0, 1_000);
    CompletableFuture<WriteResult> queued = submitInSession(7, 0, 2_000);
    assertThat(proposed).hasSize(1);

    nowMs = 1_500;
    batcher.tick();

    assertThat(inFlight).isCompletedExceptionally();
    assertThat(queued.exceptionNow()).isInstanceOf(NotAppliedException.class);
  }

  /** With 10,000 clients, failures are delivered one by one while the clients keep writing. */
  @Test
  void writeSubmittedBeforeEarlierTimeoutIsDeliveredAlsoFails() {
    submit(1);
    var next = new ArrayList<CompletableFuture<WriteResult>>();
    CompletableFuture<WriteResult> failedFirst = submitInSession(8, 0, 1_000);
    CompletableFuture<WriteResult> earlier = submitInSession(7, 0, 1_000);
    failedFirst.whenComplete(
        (result, failure) -> {
          assertThat(earlier).isNotDone();
          next.add(submitInSession(7, 0));
        });

    nowMs = 1_500;
    batcher.tick();

    assertThat(List.of(earlier, next.getFirst()))
        .allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(submitInSession(7, 0))
        .as("write submitted after the failure was delivered")
        .isNotDone();
  }

  @Test
  void deferredWriteWaitsForNextWriteOrTick() {
    results.add(batcher.submit(submission(0), 0, SubmitOptions.DEFERRED, Long.MAX_VALUE));
    assertThat(proposed).isEmpty();
    submit(1);
    assertThat(proposed.getLast().readSubmissions()).hasSize(2);
    applyLastBatch();

    results.add(batcher.submit(submission(0), 0, SubmitOptions.DEFERRED, Long.MAX_VALUE));
    assertThat(batcher.isIdle()).isFalse();
    assertThat(proposed).hasSize(1);
    batcher.tick();
    assertThat(proposed).hasSize(2);
    applyLastBatch();
    assertThat(results).hasSize(3).allMatch(CompletableFuture::isDone);
  }

  @Test
  void beginApplyReturnsPositionsOfIsolatedWrites() {
    submit(1); // Proposed alone.
    for (boolean isolated : List.of(false, true, false, true)) {
      results.add(
          batcher.submit(
              submission(0),
              0,
              isolated ? SubmitOptions.ZOOKEEPER_AFTER_READS : SubmitOptions.DEFAULT,
              Long.MAX_VALUE));
    }
    assertThat(batcher.beginApply(0)).isEqualTo(new BitSet());
    applyLastBatch();

    assertThat(proposed.getLast().sequence()).isEqualTo(1);
    assertThat(batcher.beginApply(1).stream()).containsExactly(1, 3);
    assertThat(batcher.beginApply(0)).isEqualTo(new BitSet());
  }

  @Test
  void rebuiltMemberReproposesAboveItsRecordedBootNumber() {
    submit(1);
    submit(1);
    long yearAhead = proposed.getLast().boot() + 365L * 86_400_000;

    batcher.reconcile(new State.NextBatch(yearAhead, 7));

    assertThat(proposed.getLast().boot()).isGreaterThan(yearAhead);
    assertThat(proposed.getLast().sequence()).isZero();
    assertThat(proposed.getLast().readSubmissions()).hasSize(2);
    applyLastBatch();
    assertThat(results).allMatch(CompletableFuture::isDone);
  }

  /** Proposes one write, queues {@link #CLIENTS} more behind it, and applies both batches. */
  private void completeConcurrentWrites() {
    submit(1);
    submit(CLIENTS);
    applyLastBatch();
    assertThat(proposed).hasSize(2);
    applyLastBatch();
    assertThat(results).hasSize(CLIENTS + 1).allMatch(CompletableFuture::isDone);
    assertThat(timers).hasSize(1);
  }

  private void submit(int count) {
    submit(count, 0);
  }

  private void submit(int count, int bytes) {
    for (int i = 0; i < count; i++) {
      results.add(batcher.submit(submission(bytes), 0, SubmitOptions.DEFAULT, Long.MAX_VALUE));
    }
  }

  private CompletableFuture<WriteResult> submitInSession(long session, int bytes) {
    return submitInSession(session, bytes, Long.MAX_VALUE);
  }

  private CompletableFuture<WriteResult> submitInSession(long session, int bytes, long deadlineMs) {
    return batcher.submit(submission(bytes), session, SubmitOptions.DEFAULT, deadlineMs);
  }

  private static byte[] submission(int bytes) {
    var command =
        new Command.SetData(ZPath.of("/n"), Bytes.wrap(new byte[bytes]), null, Precondition.NONE);
    return EntryCodec.encodeSubmission(Submission.of(Submission.Author.ANYONE, command));
  }

  /** Applies the most recently proposed batch. */
  private void applyLastBatch() {
    EntryCodec.Entry.Batch batch = proposed.getLast();
    WriteResult result =
        new WriteResult(
            new ApplyResult(new Outcome.Done(), 1), State.initial(ClusterSettings.DEFAULT), false);
    batcher.onBatchApplied(
        batch.sequence(), batch.readSubmissions().stream().map(submission -> result).toList());
  }

  private void runTimers() {
    for (int remaining = timers.size(); remaining > 0; remaining--) {
      timers.remove().run();
    }
  }

  private static EntryCodec.Entry.Batch decodeBatch(byte[] entry) {
    try {
      return (EntryCodec.Entry.Batch) EntryCodec.decode(entry);
    } catch (CorruptEntryException e) {
      throw new AssertionError(e);
    }
  }
}
