package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ApplyResult;
import io.quorate.state.CachedResult;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.ZPath;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class IdempotencyCacheTest {
  private static final ApplyResult DONE = new ApplyResult(Outcome.DONE, 1);

  @Test
  void grantsAreBoundedAndTakeNoCapacity() {
    IdempotencyCache cache = with(IdempotencyCache.NONE, key("write"), DONE, 0);
    for (int i = 1; i <= 100; i++) {
      cache = cache.withGrant(key("k" + i), i, 2, 0);
    }

    assertThat(cache.results().size()).isOne();
    assertThat(cache.find(key("write"))).isPresent();
    assertThat(cache.findGrant(key("k98"))).isEmpty();
    assertThat(cache.findGrant(key("k99"))).contains(99L);
  }

  @Test
  void rejectionDetailCountsTowardsWeight() {
    var longRejection =
        new ApplyResult(Outcome.Rejected.of(ErrorCode.NONODE, null, "x".repeat(10_000)), 1);

    IdempotencyCache cache = with(IdempotencyCache.NONE, key("k"), longRejection, 0);

    assertThat(cache.results().weightBytes()).isGreaterThan(10_000);
  }

  @Test
  void wordingAffectsTheWeightOnlyBelowLevel6() {
    for (String detail : List.of("reworded", "x".repeat(257), "😀".repeat(200), "x😀".repeat(99))) {
      assertThat(cachedWeight(detail, 6)).isEqualTo(cachedWeight("", 6));
      assertThat(cachedWeight(detail, 5)).isEqualTo(cachedWeight("", 5) + detail.length());
    }
  }

  @Test
  void retryGetsTheOriginalDetail() {
    var machine = new StateMachineFixture();
    var delete = new Command.Delete(ZPath.ROOT.child("x".repeat(1_000)), Precondition.NONE);
    var keyed =
        new Submission(Submission.Author.ANYONE, key("k"), new Command.Multi(List.of(delete)));
    Outcome first = machine.apply(keyed);

    assertThat(machine.state.idempotencyCache().results().size()).isOne();
    assertThat(machine.apply(keyed)).isInstanceOf(Outcome.MultiRejected.class).isEqualTo(first);
  }

  private static long cachedWeight(String detail, int level) {
    var result = new ApplyResult(Outcome.Rejected.of(ErrorCode.NONODE, null, detail), 1);
    return new CachedResult(0, key("k"), CachedResults.toCachedForm(result, level)).weightBytes();
  }

  @Test
  void commandWithUncacheablyLargeResultIsRejected() {
    State state = State.initial(ClusterSettings.DEFAULT);
    var raise = new Command.RaiseLevel(FormatLevel.WORK_LIMITS);
    state =
        StateMachine.apply(
                state, Submission.of(Submission.Author.CLUSTER, raise), new LeaderStamp(1))
            .state();
    var reads = Collections.nCopies(200, new Command.Read(ZPath.of("/" + "x".repeat(100))));
    var keyed =
        new Submission(Submission.Author.ANYONE, key("k"), new Command.Multi(List.copyOf(reads)));

    StateMachine.Applied applied = StateMachine.apply(state, keyed, new LeaderStamp(1));

    assertThat(applied.result().outcome())
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.TOOLARGE));
    assertThat(applied.state().idempotencyCache().results().size()).isZero();
  }

  @Test
  void resultLimitsEqualThoseOfReleasedBuilds() {
    Command.Op read = new Command.Read(ZPath.of("/abcd"));
    var transaction = new Command.Transaction(List.of(), List.of(read), List.of(read, read));

    Map<Command, Integer> released =
        Map.of(
            read,
            90,
            new Command.Reap(read.path()),
            80,
            new Command.Multi(List.of()),
            40,
            new Command.Multi(List.of(read)),
            210,
            transaction,
            380,
            new Command.Joint(transaction, Txn.of()),
            460,
            new Command.Guarded(List.of(), transaction),
            80,
            new Command.KeySteps(List.of(read), List.of()),
            80,
            new Command.Promote(1, read),
            80);

    assertThat(released)
        .allSatisfy(
            (command, bytes) ->
                assertThat(IdempotencyCache.maxResultBytes(command)).isEqualTo((long) bytes));
  }

  @Test
  void scopesDoNotShareKeys() {
    var first = new Submission.IdempotencyKey("a", "bc", "f");
    var second = new Submission.IdempotencyKey("ab", "c", "f");

    IdempotencyCache cache = with(IdempotencyCache.NONE, first, DONE, 0);

    assertThat(cache.find(first)).isPresent();
    assertThat(cache.find(second)).isEmpty();
  }

  @Test
  void lowerCapacityKeepsTheGrantsFromLevel10() {
    assertThat(IdempotencyCache.maxGrants(limits(100, 1 << 20), 9)).isEqualTo(12);
    assertThat(IdempotencyCache.maxGrants(limits(100, 1 << 20), 10)).isEqualTo(12_500);
    assertThat(IdempotencyCache.maxGrants(limits(800_000, 1 << 20), 10)).isEqualTo(100_000);
  }

  @Test
  void usageCountsOnlyKeysBelowMinAge() {
    ClusterSettings settings = limits(10, 1 << 20);
    IdempotencyCache cache = IdempotencyCache.NONE;
    for (int i = 0; i < 5; i++) {
      cache = with(cache, key("k" + i), DONE, 10 * i);
    }

    assertThat(cache.results().usagePerMillion(settings, 99)).isEqualTo(500_000);
    assertThat(cache.results().usagePerMillion(settings, 120)).isEqualTo(200_000);
    assertThat(cache.results().usagePerMillion(limits(10, cache.results().weightBytes()), 99))
        .isEqualTo(1_000_000);
  }

  private static IdempotencyCache with(
      IdempotencyCache cache, Submission.IdempotencyKey key, ApplyResult result, long nowMs) {
    return cache.withResult(new CachedResult(nowMs, key, result), UnaryOperator.identity());
  }

  private static Submission.IdempotencyKey key(String key) {
    return new Submission.IdempotencyKey("scope", key, "f");
  }

  private static ClusterSettings limits(int maxKeys, long maxKeyBytes) {
    return new ClusterSettings(1, 1, 1, 1, 1, 1, 100, maxKeys, maxKeyBytes, false);
  }
}
