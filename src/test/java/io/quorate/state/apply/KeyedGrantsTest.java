package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.WaitQueue;
import io.quorate.state.codec.InMemoryCheckpoint;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyedGrantsTest {
  private static final ZPath PATH = ZPath.of("/lock");
  private static final long CLIENT = 1;
  private static final long RIVAL = 2;
  private static final String PLAIN = "first";
  private static final String SEQUENCED = "qseq1.0123456789abcdef01234567.1..0123456789abcdef";

  private final StateMachineFixture machine = new StateMachineFixture();

  @ParameterizedTest
  @ValueSource(strings = {PLAIN, SEQUENCED})
  void duplicateJoinKeepsLaterData(String key) {
    start(FormatLevel.NEWEST);

    assertThat(dataAfterLateDuplicate(key, enter(LockNode.Mode.LATCH, "old"), LockNode.Mode.LATCH))
        .isEqualTo("new");
  }

  @Test
  void duplicateJoinWritesAgainAtLevel9() {
    start(FormatLevel.LATE_RETRIES);

    assertThat(
            dataAfterLateDuplicate(PLAIN, enter(LockNode.Mode.LATCH, "old"), LockNode.Mode.LATCH))
        .isEqualTo("old");
  }

  @Test
  void duplicateOfAFencedPeriodicLockKeepsALaterOwner() {
    start(FormatLevel.NEWEST);
    var guarded =
        new Command.Guarded(
            List.of(new Command.Condition(ZPath.ROOT, Precondition.NONE)),
            new Command.EnterOnce(PATH, Bytes.utf8("old"), 60_000));

    assertThat(dataAfterLateDuplicate(PLAIN, guarded, LockNode.Mode.LOCK)).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {PLAIN, SEQUENCED})
  void duplicateOfAWaiterKeepsALaterOwner(String key) {
    start(FormatLevel.NEWEST);
    machine.applyAs(RIVAL, lock("rival"));

    assertThat(dataAfterLateDuplicate(key, lock("old"), LockNode.Mode.LOCK)).isEqualTo("new");
  }

  @Test
  void retryReportsItsGrantAfterItsConditionHasEnded() {
    start(FormatLevel.NEWEST);
    var outer = ZPath.of("/outer");
    var enterOuter =
        new Command.Enter(outer, LockNode.Mode.LOCK, null, null, Command.WaitMode.NONE);
    long token = ((Outcome.Created) machine.applyAs(RIVAL, enterOuter)).stat().czxid();
    var holding = new Command.Condition(outer, new Precondition.Holding(token));
    Submission request = keyed(PLAIN, new Command.Guarded(List.of(holding), lock("holder")));
    machine.apply(request);
    machine.applyAs(RIVAL, new Command.Leave(outer));

    assertThat(machine.apply(request)).isInstanceOf(Outcome.Found.class);
  }

  @Test
  void waiterIsNotRecordedAtLevel9() {
    start(FormatLevel.LATE_RETRIES);
    machine.applyAs(RIVAL, lock("rival"));

    assertThat(dataAfterLateDuplicate(PLAIN, lock("old"), LockNode.Mode.LOCK)).isEqualTo("old");
    assertThat(machine.state.idempotencyCache().waiters().size()).isZero();
  }

  @Test
  void waiterThatLeftCanQueueAgainWithItsKey() {
    start(FormatLevel.NEWEST);
    machine.applyAs(RIVAL, lock("rival"));
    machine.apply(keyed(PLAIN, lock("waiter")));
    machine.applyAs(CLIENT, new Command.Leave(PATH));

    Outcome retried = machine.apply(keyed(PLAIN, lock("waiter")));

    assertThat(retried).isInstanceOf(Outcome.Created.class);
    assertThat(data()).isEqualTo("waiter");
  }

  @Test
  void waiterThatWasGrantedDoesNotAcquireAgain() {
    start(FormatLevel.NEWEST);
    machine.applyAs(RIVAL, lock("rival"));
    machine.apply(keyed(PLAIN, lock("waiter")));
    machine.applyAs(RIVAL, new Command.Leave(PATH));
    machine.apply(keyed(PLAIN, lock("waiter")));
    machine.applyAs(CLIENT, new Command.Leave(PATH));

    Outcome retried = machine.apply(keyed(PLAIN, lock("waiter")));

    assertThat(retried)
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.NOTHELD));
  }

  @ParameterizedTest
  @ValueSource(ints = {FormatLevel.CONSUMED_WHEN_QUEUED - 1, FormatLevel.CONSUMED_WHEN_QUEUED})
  void queueingConsumesASequencedKeyFromItsLevel(int level) {
    start(level);
    machine.applyAs(RIVAL, lock("rival"));
    machine.apply(keyed(SEQUENCED, lock("waiter")));
    machine.applyAs(CLIENT, new Command.Leave(PATH));

    Outcome retried = machine.apply(keyed(SEQUENCED, lock("waiter")));

    assertThat(retried.isRejection()).isEqualTo(level == FormatLevel.CONSUMED_WHEN_QUEUED);
  }

  @ParameterizedTest
  @ValueSource(ints = {FormatLevel.PIPELINED_OPENS - 1, FormatLevel.PIPELINED_OPENS})
  void barrierKeepsItsKeyAfterAMissingSessionFromItsLevel(int level) {
    start(level);
    Submission request = keyed(PLAIN, new Command.Meet(PATH, 2));
    var missing = new Author(99, Author.ANY_GENERATION, List.of());
    machine.apply(new Submission(missing, request.idempotencyKey(), request.command()));

    Outcome repeated = machine.apply(request);

    assertThat(repeated.isRejection()).isEqualTo(level < FormatLevel.PIPELINED_OPENS);
  }

  @ParameterizedTest
  @ValueSource(ints = {FormatLevel.CONSUMED_WHEN_QUEUED - 1, FormatLevel.CONSUMED_WHEN_QUEUED})
  void rejectionConsumesASequencedKeyFromItsLevel(int level) {
    start(level);
    var attempt = new Command.Enter(PATH, LockNode.Mode.LOCK, null, null, Command.WaitMode.NONE);

    assertThat(duplicateAfterRelease(SEQUENCED, attempt).isRejection())
        .isEqualTo(level == FormatLevel.CONSUMED_WHEN_QUEUED);
  }

  @Test
  void duplicateGetsTheOriginalError() {
    start(FormatLevel.NEWEST);

    assertThat(duplicateAfterRelease(SEQUENCED, enter(LockNode.Mode.LATCH, "candidate")))
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.CONFLICT));
  }

  @Test
  void rejectionKeepsAPlainKeyAndThatOfAWaitingPeriodicLock() {
    start(FormatLevel.NEWEST);

    assertThat(duplicateAfterRelease(PLAIN, enter(LockNode.Mode.LATCH, "candidate")))
        .isInstanceOf(Outcome.Created.class);
    machine.applyAs(CLIENT, new Command.Leave(PATH));
    assertThat(duplicateAfterRelease(SEQUENCED, new Command.EnterOnce(PATH, null, 60_000)))
        .isInstanceOf(Outcome.Created.class);
  }

  /** Applies {@code entry} while a rival holds the lock, and again after a release and restart. */
  private Outcome duplicateAfterRelease(String key, Command entry) {
    machine.applyAs(RIVAL, lock("rival"));
    assertThat(machine.apply(keyed(key, entry)).isRejection()).isTrue();
    machine.applyAs(RIVAL, new Command.Leave(PATH));
    var checkpoint = new InMemoryCheckpoint();
    checkpoint.write(machine.state, null);
    machine.state = checkpoint.restore();
    return machine.apply(keyed(key, entry));
  }

  @Test
  void waiterSurvivesACheckpoint() {
    start(FormatLevel.NEWEST);
    machine.applyAs(RIVAL, lock("rival"));
    machine.apply(keyed(PLAIN, lock("waiter")));
    machine.applyAs(RIVAL, new Command.Leave(PATH));
    machine.apply(keyed("second", lock("holder")));

    var checkpoint = new InMemoryCheckpoint();
    checkpoint.write(machine.state, null);
    machine.state = checkpoint.restore();
    machine.apply(keyed(PLAIN, lock("waiter")));

    assertThat(data()).isEqualTo("holder");
  }

  private void start(int level) {
    machine.apply(new Command.RaiseLevel(level));
    machine.openSessions(CLIENT, RIVAL);
  }

  /** Applies {@code first}, a change of its data to "new", and {@code first} again. */
  private String dataAfterLateDuplicate(String key, Command first, LockNode.Mode mode) {
    assertThat(machine.apply(keyed(key, first))).isInstanceOf(Outcome.Created.class);
    assertThat(machine.apply(keyed("second", enter(mode, "new"))))
        .isInstanceOf(Outcome.Updated.class);
    assertThat(machine.apply(keyed(key, first)).isRejection()).isFalse();
    return data();
  }

  private String data() {
    return machine.dataAsString(
        WaitQueue.findBySession(machine.state, PATH, CLIENT).orElseThrow().path());
  }

  private static Command lock(String owner) {
    return enter(LockNode.Mode.LOCK, owner);
  }

  private static Command enter(LockNode.Mode mode, String data) {
    return new Command.Enter(PATH, mode, Bytes.utf8(data), null, Command.WaitMode.WAITS);
  }

  private static Submission keyed(String key, Command command) {
    return new Submission(
        new Author(CLIENT, Author.ANY_GENERATION, List.of()),
        new Submission.IdempotencyKey("scope", key, "fingerprint"),
        command);
  }
}
