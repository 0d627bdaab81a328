package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.session.SessionService;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.InMemoryReplicator.ProposalOutcome;
import io.quorate.testing.TestServer;
import io.quorate.testing.Waits;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class CoordinatorTest {
  private static Command.Create create(String name) {
    return new Command.Create(
        ZPath.ROOT,
        name,
        Command.Naming.EXACT,
        Bytes.utf8("x"),
        null,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.REQUIRED);
  }

  private static Submission anonymous(Command command) {
    return Submission.of(Submission.Author.ANYONE, command);
  }

  @Test
  void pipelinedWritesGetConsecutiveZxids() throws Exception {
    try (TestServer server = TestServer.start()) {
      var results = new ArrayList<CompletableFuture<WriteResult>>();
      for (int i = 0; i < 5_000; i++) {
        results.add(server.coordinator().submit(anonymous(create("n" + i))));
      }

      long last = 0;
      for (CompletableFuture<WriteResult> result : results) {
        long zxid = result.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS).zxid();
        assertThat(zxid).isEqualTo(last + 1);
        last = zxid;
      }
    }
  }

  @Test
  void writesQueuedWhileReplicatorIsBusyShareOneBatch() throws Exception {
    try (TestServer server = TestServer.start()) {
      var occupied = new CountDownLatch(1);
      var release = new CountDownLatch(1);
      server.replicator.blockProposalThread(
          () -> {
            occupied.countDown();
            awaitQuietly(release);
          });
      occupied.await();
      var results = new ArrayList<CompletableFuture<WriteResult>>();
      for (int i = 0; i < 10; i++) {
        results.add(server.coordinator().submit(anonymous(create("n" + i))));
      }
      release.countDown();

      var batches = new HashSet<Long>();
      for (CompletableFuture<WriteResult> future : results) {
        WriteResult result = future.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertThat(result.outcome()).isInstanceOf(Outcome.Created.class);
        batches.add(nextBatchSequence(result));
      }
      assertThat(batches).hasSize(1);
    }
  }

  /**
   * Returns the next batch sequence number. Earlier batches may hold the member's own
   * configuration.
   */
  private static long nextBatchSequence(WriteResult result) {
    State.NextBatch nextBatch = result.state().nextBatches().get(1);
    return nextBatch == null ? 0 : nextBatch.next();
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void divergedMemberRejectsReadsAndWrites() throws Exception {
    try (TestServer server = TestServer.start()) {
      server.submit(create("a"));
      State before = server.coordinator().state();
      var check =
          new Command.Audit(
              before.zxid(), FormatLevel.digestFunction(before.level()), new Digest(1, 2));

      assertThat(before.tree().digest()).isNotEqualTo(check.digest());
      server.coordinator().submit(Submission.of(Submission.Author.CLUSTER, check));
      await().until(() -> server.coordinator().divergence().isPresent());

      assertThat(server.coordinator().divergence().orElseThrow()).contains("differs");
      assertThatThrownBy(() -> server.submit(create("b")))
          .isInstanceOfSatisfying(
              NotAppliedException.class,
              e -> assertThat(e.reason()).isEqualTo(NotAppliedException.Reason.DIVERGED));
      assertThat(server.coordinator().read(Consistency.LOCAL)).isCompletedExceptionally();
      assertThat(server.coordinator().state().zxid()).isEqualTo(before.zxid());
    }
  }

  /** After a restart it applies the log again, so its peers would count it towards a quorum. */
  @Test
  void memberThatDivergedBeforeARestartReportsAStall() {
    try (TestServer server = TestServer.start()) {
      ClusterAdmin admin = server.server.cluster();
      assertThat(admin.view().members().getFirst().health()).isEqualTo(ClusterAdmin.Health.OK);

      server.coordinator().markDiverged("found in the data directory");

      await()
          .until(() -> admin.view().members().getFirst().health() == ClusterAdmin.Health.STALLED);
    }
  }

  @Test
  void consistencyCheckInASkippedBatchIsCompared() {
    try (TestServer server = TestServer.start()) {
      State state = server.submit(create("a")).state();
      var check =
          new Command.Audit(
              state.zxid(), FormatLevel.digestFunction(state.level()), new Digest(1, 2));
      byte[] submission =
          EntryCodec.encodeSubmission(Submission.of(Submission.Author.CLUSTER, check));
      long sequenceAfterGap = 7;

      server.replicator.propose(
          () -> EntryCodec.encodeBatch(2, 1, sequenceAfterGap, List.of(submission)));

      await().until(() -> server.coordinator().divergence().isPresent());
      assertThat(server.coordinator().divergence().orElseThrow()).contains("rebuild");
    }
  }

  /** Otherwise the log would never be compacted again and the disk would fill up. */
  @Test
  void divergedMemberCheckpointsInstalledSnapshot() throws Exception {
    try (TestServer server = TestServer.start()) {
      State correct = server.submit(create("a")).state();
      var check =
          new Command.Audit(
              correct.zxid(), FormatLevel.digestFunction(correct.level()), new Digest(1, 2));
      server.coordinator().submit(Submission.of(Submission.Author.CLUSTER, check));
      await().until(() -> server.coordinator().divergence().isPresent());
      var snapshot = new ByteArrayOutputStream();
      SnapshotCodec.write(correct, snapshot);

      server.replicator.installSnapshot(snapshot.toByteArray());

      await().untilAsserted(() -> assertThat(server.replicator.durableIndex()).isPositive());
    }
  }

  @Test
  void writeInFlightDuringDivergenceIsIndeterminate() {
    try (TestServer server = TestServer.start()) {
      server.submit(create("a"));
      var release = new CountDownLatch(1);
      server.replicator.blockProposalThread(() -> awaitQuietly(release));
      State before = server.coordinator().state();
      var check =
          new Command.Audit(
              before.zxid(), FormatLevel.digestFunction(before.level()), new Digest(1, 2));
      server.coordinator().submit(Submission.of(Submission.Author.CLUSTER, check));
      CompletableFuture<WriteResult> inFlight = server.coordinator().submit(anonymous(create("b")));
      release.countDown();

      assertThat(inFlight)
          .failsWithin(Waits.TIMEOUT)
          .withThrowableThat()
          .withCauseInstanceOf(IndeterminateException.class);
    }
  }

  @Test
  void lostBatchIsRetriedAndAppliedOnce() throws Exception {
    try (TestServer server = startPaused()) {
      server.replicator.setProposalOutcome(ProposalOutcome.LOST_UNKNOWN);
      CompletableFuture<WriteResult> result = server.coordinator().submit(anonymous(create("a")));
      await().until(() -> server.replicator.failedProposalCount() > 0);
      assertThat(server.coordinator().queuedWriteCount())
          .as("writes outside the lost batch")
          .isZero();
      assertThat(result).isNotDone();
      assertThat(server.coordinator().state().find(ZPath.of("/a"))).isNull();

      server.replicator.setProposalOutcome(ProposalOutcome.COMMITTED);

      assertThat(result.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS).outcome())
          .isInstanceOf(Outcome.Created.class);
      assertThat(server.coordinator().state().zxid()).isEqualTo(1);
    }
  }

  @Test
  void committedBatchWithLostAckIsAppliedOnce() throws Exception {
    try (TestServer server = TestServer.start()) {
      server.replicator.setProposalOutcome(ProposalOutcome.COMMITTED_UNKNOWN);

      WriteResult result = server.submit(create("a"));
      await().until(() -> server.replicator.failedProposalCount() > 0);
      server.submit(new Command.Check(ZPath.ROOT, -1)); // follows any retry in the log

      assertThat(result.outcome()).isInstanceOf(Outcome.Created.class);
      assertThat(server.coordinator().state().zxid()).isEqualTo(1);
    }
  }

  @Test
  void rejectedProposalFailsWithNoQuorumAndIsNotApplied() {
    try (TestServer server = startPaused()) {
      server.replicator.setProposalOutcome(ProposalOutcome.REJECTED);

      assertThat(failureAtTimeout(server, create("a")))
          .isInstanceOfSatisfying(
              NotAppliedException.class,
              e -> assertThat(e.reason()).isEqualTo(NotAppliedException.Reason.NO_QUORUM));
      server.replicator.setProposalOutcome(ProposalOutcome.COMMITTED);
      assertThat(server.submit(create("b")).zxid()).isEqualTo(1);
      assertThat(server.coordinator().state().find(ZPath.of("/a"))).isNull();
    }
  }

  @Test
  void unacknowledgedWriteIsIndeterminateAndFenced() {
    try (TestServer server = startPaused()) {
      server.replicator.setProposalOutcome(ProposalOutcome.LOST_UNKNOWN);

      assertThat(failureAtTimeout(server, create("a"))).isInstanceOf(IndeterminateException.class);
      server.replicator.setProposalOutcome(ProposalOutcome.COMMITTED);

      assertThat(server.submit(create("b")).outcome()).isInstanceOf(Outcome.Created.class);
      State state = server.coordinator().state();
      assertThat(state.find(ZPath.of("/a"))).isNull();
    }
  }

  /**
   * The client has since written through another member, and that write must not be overwritten.
   */
  @Test
  void abandonedWritesAreNotAppliedWhenLeaderReturns() {
    try (TestServer server = startPaused()) {
      var abandoned = new AtomicBoolean();
      SubmitOptions options = SubmitOptions.ETCD.withAbandonCheck(abandoned::get);
      server.replicator.setProposalOutcome(ProposalOutcome.LOST_UNKNOWN);
      var lost = server.coordinator().submit(anonymous(create("lost")), options);
      await().until(() -> server.coordinator().queuedWriteCount() == 0);
      var waiting = server.coordinator().submit(anonymous(create("waiting")), options);

      abandoned.set(true);
      await().until(waiting::isDone);
      server.replicator.blockProposalThread(
          () -> server.replicator.setProposalOutcome(ProposalOutcome.COMMITTED));

      assertThat(server.submit(create("next")).zxid()).isEqualTo(1);
      assertThat(List.of(lost, waiting))
          .allSatisfy(
              result -> assertThat(result.exceptionNow()).isInstanceOf(NotAppliedException.class));
    }
  }

  /** Retries the write, because the disk status that members exchange is briefly stale. */
  private static WriteResult submitUntilDiskHasSpace(TestServer server) {
    while (true) {
      try {
        return server.submit(create("b"));
      } catch (NotAppliedException rejected) {
        assertThat(rejected.reason()).isEqualTo(NotAppliedException.Reason.DISK_FULL);
        Thread.yield();
      }
    }
  }

  @Test
  void fullDiskRejectsCreatesButAllowsDeletes() {
    try (TestServer server = TestServer.start()) {
      server.submit(create("a"));
      server.replicator.setDiskSpaceAvailable(false);

      assertThatThrownBy(() -> server.submit(create("b")))
          .isInstanceOfSatisfying(
              NotAppliedException.class,
              e -> assertThat(e.reason()).isEqualTo(NotAppliedException.Reason.DISK_FULL));
      assertThat(server.submit(new Command.Delete(ZPath.of("/a"), Precondition.NONE)).outcome())
          .isInstanceOf(Outcome.Deleted.class);
      server.replicator.setDiskSpaceAvailable(true);
      assertThat(submitUntilDiskHasSpace(server).outcome()).isInstanceOf(Outcome.Created.class);
    }
  }

  @Test
  void followerThatIsLowOnDiskForwardsWrites() {
    try (TestServer server = startPaused()) { // no status report, in which it would be the majority
      server.replicator.setLeading(false);
      server.replicator.setDiskSpaceAvailable(false);

      assertThat(server.submit(create("a")).outcome()).isInstanceOf(Outcome.Created.class);
      assertThat(server.server.cluster().view().members().getFirst().health())
          .isEqualTo(ClusterAdmin.Health.LOW_DISK);
    }
  }

  @Test
  void quorumLossFailsLinearizableButNotLocalReads() throws Exception {
    try (TestServer server = startPaused()) {
      server.replicator.setQuorum(false);
      CompletableFuture<State> read = server.coordinator().read(Consistency.LINEARIZABLE);

      server.skipRequestTimeout();

      assertThatThrownBy(() -> read.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(NotAppliedException.class);
      assertThat(server.coordinator().read(Consistency.LOCAL)).isCompleted();
    }
  }

  @Test
  void sessionWithoutHeartbeatsExpiresWithItsEphemerals() throws Exception {
    ClusterSettings defaults = ClusterSettings.DEFAULT;
    var shortSessions =
        new ClusterSettings(
            defaults.maxDataBytes(),
            defaults.historyMaxEvents(),
            defaults.historyMaxBytes(),
            1_500,
            40_000,
            defaults.maxDeleteTree(),
            defaults.keyMinAgeMs(),
            defaults.maxKeys(),
            defaults.maxKeyBytes(),
            false);
    try (TestServer server = TestServer.start(shortSessions)) {
      server.pauseClock();
      SessionService.SessionHandle session =
          server.sessions().open(1).get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
      var author = new Submission.Author(session.id(), Submission.Author.ANY_GENERATION, List.of());
      Command.Create plain = create("e");
      server
          .coordinator()
          .submit(
              Submission.of(
                  author,
                  new Command.Create(
                      plain.parent(),
                      plain.name(),
                      plain.naming(),
                      plain.data(),
                      null,
                      Acl.OPEN,
                      new Lifetime.Ephemeral(session.id()),
                      Command.Parents.REQUIRED)))
          .get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
      assertThat(session.timeoutMs()).isEqualTo(1_500);
      for (int i = 0; i < 20; i++) {
        server.elapse(Duration.ofMillis(100));
        server.sessions().touch(session.id());
      }
      server.elapse(Duration.ofMillis(1_499));
      server.submit(new Command.Check(ZPath.ROOT, -1)); // follows any expiry in the log
      assertThat(server.coordinator().state().find(ZPath.of("/e"))).isNotNull();

      server.elapse(Duration.ofMillis(1));

      await()
          .untilAsserted(
              () -> assertThat(server.coordinator().state().find(ZPath.of("/e"))).isNull());
      assertThat(server.coordinator().state().session(session.id())).isEmpty();
      WriteResult late =
          server
              .coordinator()
              .submit(Submission.of(author, create("late")))
              .get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
      assertThat(late.outcome())
          .isInstanceOfSatisfying(
              Outcome.Rejected.class,
              rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.SESSIONEXPIRED));
    }
  }

  private static TestServer startPaused() {
    TestServer server = TestServer.start();
    server.pauseClock();
    return server;
  }

  /** Submits a write whose proposal fails, and returns its error at the request timeout. */
  private static Throwable failureAtTimeout(TestServer server, Command command) {
    CompletableFuture<WriteResult> result = server.coordinator().submit(anonymous(command));
    await().until(() -> server.replicator.failedProposalCount() > 0);
    assertThat(result).isNotDone();
    server.skipRequestTimeout();
    await().until(result::isDone);
    return result.exceptionNow();
  }
}
