package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.ManualTime;
import io.quorate.testing.TestServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the rate at which a member deletes expired znodes, by a clock that the test advances. */
class ReaperTest {
  private static final int ZNODES = 10_000;
  private static final Duration TTL = Duration.ofSeconds(10);

  private final ManualTime time = new ManualTime();

  @Test
  void tenThousandExpiredZnodesTakeOneSecond() {
    try (var member = TestServer.start(ClusterSettings.DEFAULT, time)) {
      createZnodes(member);
      while (remainingCount(member) == ZNODES) {
        tick(member);
      }

      for (long endMs = time.monotonicMs() + 1_000; time.monotonicMs() < endMs; ) {
        tick(member);
      }

      assertThat(remainingCount(member)).isZero();
    }
  }

  @Test
  void backlogWaitsForThePreviousRound() {
    try (var member = TestServer.start(ClusterSettings.DEFAULT, time)) {
      createZnodes(member);
      var resumed = new CompletableFuture<Boolean>();
      member.replicator.blockProposalThread(resumed::join);

      time.advance(TTL.plusSeconds(3).toMillis());
      resumed.complete(true);
      awaitQueuedWrites(member);

      assertThat(remainingCount(member)).isEqualTo(ZNODES - Reaper.MAX_COMMANDS_PER_ROUND);
    }
  }

  @Test
  void emptyContainerGetsNoGracePeriodAboveAQuota() {
    try (var member = TestServer.start(ClusterSettings.DEFAULT, time)) {
      member.submit(new Command.RaiseLevel(FormatLevel.NEWEST));
      for (String team : List.of("/full", "/other")) {
        ZPath holder = ZPath.of(team + "/lock/holder");
        member.submit(put(ZPath.of(team), Lifetime.PERSISTENT));
        member.submit(put(holder.parent(), Lifetime.CONTAINER));
        member.submit(put(holder, Lifetime.PERSISTENT));
        member.submit(new Command.Delete(holder, Precondition.NONE));
      }
      member.submit(
          new Command.SetRules(
              new RuleScope.Subtree(ZPath.of("/full")),
              List.of(Rule.of(new Quota(1, Quota.UNLIMITED)))));

      var reaper = new Reaper(time, Duration.ofMinutes(1));

      assertThat(reaper.findExpired(member.coordinator().state()))
          .containsExactly(new Command.Reap(ZPath.of("/full/lock")));
    }
  }

  private static Command put(ZPath path, Lifetime lifetime) {
    return new Command.Put(
        path, Bytes.EMPTY, null, Precondition.NONE, Acl.OPEN, lifetime, Command.Parents.CREATED);
  }

  private void tick(TestServer member) {
    time.advance(Ticker.PERIOD_MS);
    awaitQueuedWrites(member);
  }

  private static void awaitQueuedWrites(TestServer member) {
    member
        .coordinator()
        .submit(Submission.of(Submission.Author.CLUSTER, new Command.Check(ZPath.ROOT, -1)))
        .join();
  }

  private static int remainingCount(TestServer member) {
    return member.coordinator().state().reapable().size();
  }

  private static void createZnodes(TestServer member) {
    for (int first = 0; first < ZNODES; first += 1_000) {
      member.submit(
          new Command.Multi(
              IntStream.range(first, first + 1_000).mapToObj(ReaperTest::put).toList()));
    }
    assertThat(remainingCount(member)).isEqualTo(ZNODES);
  }

  private static Command.Op put(int number) {
    return new Command.Put(
        ZPath.of("/" + number),
        Bytes.utf8(""),
        null,
        Precondition.NONE,
        Acl.OPEN,
        new Lifetime.Ttl(TTL.toMillis()),
        Command.Parents.REQUIRED);
  }
}
