package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.server.env.Environment;
import io.quorate.state.ApplyResult;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.codec.CorruptEntryException;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Clocks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests the {@link Batcher} with several batches in flight, against a log that misbehaves. */
class PipelinedBatcherTest {
  private static final int MEMBER = 1;
  private static final long SLOW_COMMIT_NANOS = 4_000_000;
  private static final ProposalResult COMMITTED = new ProposalResult.Committed(1);
  private static final ProposalResult UNKNOWN = new ProposalResult.Unknown("test");
  private static final ProposalResult REJECTED = new ProposalResult.Rejected("test");

  private record Proposal(Supplier<byte[]> entry, CompletableFuture<ProposalResult> result) {}

  private record Sent(byte[] entry, CompletableFuture<ProposalResult> result) {}

  private record Write(int id, long session, CompletableFuture<WriteResult> future) {}

  private final ArrayDeque<Proposal> untaken = new ArrayDeque<>();
  private final List<Sent> sent = new ArrayList<>();
  private final List<Write> writes = new ArrayList<>();
  private final List<Integer> applied = new ArrayList<>();
  private State state = State.initial(ClusterSettings.DEFAULT);
  private long commitLatencyNanos = SLOW_COMMIT_NANOS;
  private long nowMs;

  private final Batcher batcher =
      new Batcher(
          Environment.SYSTEM,
          (entry, delayNanos) -> {
            untaken.add(new Proposal(entry, new CompletableFuture<>()));
            return untaken.getLast().result;
          },
          Clocks.of(() -> nowMs),
          (nanos, task) -> {},
          () -> false,
          () -> commitLatencyNanos,
          MEMBER,
          1);

  PipelinedBatcherTest() {
    batcher.tick();
  }

  @Test
  void writeDoesNotWaitForTheBatchInFlight() {
    send(1, Long.MAX_VALUE);
    send(2, Long.MAX_VALUE);

    assertThat(sent).hasSize(2);
    commitAll();
    assertThat(applied).containsExactly(0, 1);
    assertThat(writes).allMatch(write -> write.future.isDone());
  }

  @Test
  void oneBatchIsInFlightWhenCommitsAreFast() {
    commitLatencyNanos = BatchPacer.MIN_PIPELINED_LATENCY_NANOS - 1;
    batcher.tick();
    send(1, Long.MAX_VALUE);
    send(2, Long.MAX_VALUE);

    assertThat(sent).hasSize(1);
  }

  @Test
  void writesThatDoNotFitOneBatchFollowItAtOnce() {
    for (int i = 0; i <= Batcher.MAX_OPERATIONS; i++) {
      submit(1, Long.MAX_VALUE, 0);
    }
    takeEntries();

    assertThat(sent).hasSize(2);
  }

  @Test
  void batchesInFlightAreLimited() {
    for (int i = 0; i < 2 * BatchPacer.MAX_BATCHES_IN_FLIGHT; i++) {
      send(i + 1, Long.MAX_VALUE);
    }

    assertThat(sent).hasSize(BatchPacer.MAX_BATCHES_IN_FLIGHT);
  }

  @Test
  void bytesInFlightAreLimited() {
    for (int i = 0; i < 10; i++) {
      submit(i + 1, Long.MAX_VALUE, 1 << 20);
      takeEntries();
    }

    assertThat(sent).hasSize((int) (BatchPacer.MAX_BYTES_IN_FLIGHT >> 20));
  }

  @Test
  void batchAfterALostOneIsProposedAgainInOrder() {
    send(1, Long.MAX_VALUE);
    send(1, Long.MAX_VALUE);

    sent.removeFirst().result.complete(REJECTED);
    commitAll();
    assertThat(applied).isEmpty();
    batcher.tick();
    commitAll();

    assertThat(applied).containsExactly(0, 1);
  }

  @Test
  void fenceRequeuesOnlyTheWritesThatAreStillWanted() {
    Write timedOut = send(1, 1_000);
    Write dependent = send(1, 5_000);
    Write unrelated = send(2, 5_000);
    sent.forEach(lost -> lost.result.complete(UNKNOWN));
    List<Sent> late = List.copyOf(sent);
    sent.clear();

    nowMs = 2_000;
    batcher.tick();
    commitAll();
    late.forEach(lost -> apply(lost.entry, true));

    assertThat(applied).containsExactly(unrelated.id);
    assertThat(timedOut.future.exceptionNow()).isInstanceOf(IndeterminateException.class);
    assertThat(dependent.future.exceptionNow()).isInstanceOf(NotAppliedException.class);
    assertThat(unrelated.future).isCompleted();
  }

  @Test
  void rejectedBatchDoesNotOvertakeATimedOutWriteOfItsSession() {
    send(1, 1_000);
    Write dependent = send(1, 5_000);
    nowMs = 2_000;
    batcher.tick();

    sent.removeLast().result.complete(REJECTED);
    sent.removeFirst().result.complete(UNKNOWN);
    batcher.tick();
    commitAll();

    assertThat(applied).isEmpty();
    assertThat(dependent.future.exceptionNow()).isInstanceOf(NotAppliedException.class);
  }

  @Test
  void writesApplyOnceAndInSessionOrderUnderRandomFaults() {
    long firstSeed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("PipelinedBatcherTest: seeds from " + firstSeed);
    int acknowledged = 0;
    for (long seed = firstSeed; seed < firstSeed + Long.getLong("quorate.seeds", 300); seed++) {
      acknowledged += new PipelinedBatcherTest().runWithFaults(seed);
    }
    assertThat(acknowledged).isGreaterThan(3_000);
  }

  private int runWithFaults(long seed) {
    var random = new Random(seed);
    var delayed = new ArrayList<byte[]>();
    long[] sessions = {1, 2, 3};
    for (int step = 0; step < 400; step++) {
      switch (random.nextInt(10)) {
        case 0, 1, 2 -> {
          int client = random.nextInt(sessions.length);
          long session = sessions[client];
          // A client that sees a failure continues in a new session.
          submit(session, nowMs + 1_000, 0)
              .future
              .whenComplete(
                  (result, failure) -> {
                    if (failure != null && sessions[client] == session) {
                      sessions[client] += sessions.length;
                    }
                  });
        }
        case 3, 4 -> takeEntries();
        case 5, 6, 7 -> {
          if (!sent.isEmpty()) {
            Sent next = sent.remove(random.nextInt(8) == 0 ? random.nextInt(sent.size()) : 0);
            switch (random.nextInt(16)) {
              case 0 -> next.result.complete(REJECTED);
              case 1 -> next.result.complete(UNKNOWN);
              case 2 -> {
                next.result.complete(UNKNOWN);
                delayed.add(next.entry);
              }
              case 3 -> {
                apply(next.entry, false);
                next.result.complete(COMMITTED);
                batcher.reconcile(state.nextBatches().get(MEMBER));
              }
              case 4, 5, 6 -> {
                next.result.complete(COMMITTED);
                apply(next.entry, true);
              }
              default -> {
                apply(next.entry, true);
                next.result.complete(COMMITTED);
              }
            }
          }
        }
        case 8 -> {
          nowMs += random.nextInt(10) == 0 ? 700 : 20;
          batcher.tick();
        }
        default -> {
          if (!delayed.isEmpty() && random.nextInt(4) == 0) {
            apply(delayed.remove(random.nextInt(delayed.size())), true);
          }
        }
      }
    }
    for (int round = 0; round < 10; round++) {
      batcher.tick();
      commitAll();
    }
    delayed.forEach(entry -> apply(entry, true));
    return checkOutcomes("seed " + seed);
  }

  private int checkOutcomes(String run) {
    assertThat(batcher.isIdle()).as(run).isTrue();
    assertThat(applied).as(run).doesNotHaveDuplicates();
    var previousOfSession = new HashMap<Long, Write>();
    int acknowledged = 0;
    for (Write write : writes) {
      int position = applied.indexOf(write.id);
      assertThat(write.future).as(run).isDone();
      if (!write.future.isCompletedExceptionally()) {
        assertThat(position).as("%s: acknowledged write %d", run, write.id).isNotNegative();
        acknowledged++;
      } else if (write.future.exceptionNow() instanceof NotAppliedException) {
        assertThat(position).as("%s: failed write %d", run, write.id).isNegative();
      }
      Write previous = previousOfSession.put(write.session, write);
      if (previous != null && position >= 0) {
        assertThat(applied.indexOf(previous.id))
            .as("%s: the write before %d", run, write.id)
            .isBetween(0, position);
      }
    }
    return acknowledged;
  }

  private Write send(long session, long deadlineMs) {
    Write write = submit(session, deadlineMs, 0);
    takeEntries();
    return write;
  }

  private Write submit(long session, long deadlineMs, int bytes) {
    int id = writes.size();
    var command =
        new Command.SetData(
            ZPath.of("/" + id), Bytes.wrap(new byte[bytes]), null, Precondition.NONE);
    byte[] submission =
        EntryCodec.encodeSubmission(Submission.of(Submission.Author.ANYONE, command));
    writes.add(
        new Write(
            id, session, batcher.submit(submission, session, SubmitOptions.DEFAULT, deadlineMs)));
    return writes.getLast();
  }

  private void takeEntries() {
    for (Proposal next = untaken.poll(); next != null; next = untaken.poll()) {
      sent.add(new Sent(next.entry.get(), next.result));
    }
  }

  private void commitAll() {
    for (takeEntries(); !sent.isEmpty(); takeEntries()) {
      Sent next = sent.removeFirst();
      next.result.complete(COMMITTED);
      apply(next.entry, true);
    }
  }

  /**
   * Applies an entry as the {@link Applier} does.
   *
   * @param locally false if this member learns of the entry only from a snapshot
   */
  private void apply(byte[] entry, boolean locally) {
    switch (decode(entry)) {
      case EntryCodec.Entry.Unsequenced unsequenced -> {
        Submission fence = unsequenced.readSubmissions().getFirst();
        state = StateMachine.apply(state, fence, new LeaderStamp(nowMs)).state();
        if (locally) {
          batcher.onFenceApplied(((Command.Fence) fence.command()).next());
        }
      }
      case EntryCodec.Entry.Batch batch -> {
        if (StateMachine.checkBatch(state, MEMBER, batch.boot(), batch.sequence())
            != StateMachine.Admission.ADMITTED) {
          if (locally) {
            batcher.onBatchSkipped(batch.sequence(), state.nextBatches().get(MEMBER));
          }
          return;
        }
        state = StateMachine.advanceBatch(state, MEMBER, batch.boot(), batch.sequence());
        var results = new ArrayList<WriteResult>();
        for (Submission submission : batch.readSubmissions()) {
          applied.add(Integer.parseInt(((Command.SetData) submission.command()).path().name()));
          results.add(new WriteResult(new ApplyResult(new Outcome.Done(), 1), state, false));
        }
        if (locally) {
          batcher.onBatchApplied(batch.sequence(), results);
        }
      }
    }
  }

  private static EntryCodec.Entry decode(byte[] entry) {
    try {
      return EntryCodec.decode(entry);
    } catch (CorruptEntryException e) {
      throw new AssertionError(e);
    }
  }
}
