package io.quorate.migration.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.quorate.security.auth.SessionSecret;
import io.quorate.server.IndeterminateException;
import io.quorate.server.SubmitOptions;
import io.quorate.server.session.SessionService;
import io.quorate.state.Command;
import io.quorate.state.Migration;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.TestServer;
import io.quorate.testing.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member that follows the leader of a {@link FakeEnsemble}, including the cutover. */
class EnsembleFollowerTest {
  @TempDir Path dir;
  private TestServer server;
  private EnsembleFollower follower;
  private MigrationService migrations;
  private FakeEnsemble ensemble;

  @BeforeEach
  void setUp() throws Exception {
    ensemble = new FakeEnsemble(4);
    ensemble.commit(100);
    server = TestServer.start();
    follower = new EnsembleFollower(server.coordinator(), server.sessions(), dir, Optional.empty());
    migrations = new MigrationService(server.server, follower, 1);
    follower.start();
    startMigration(ensemble.addresses());
  }

  private void startMigration(String clients) throws InterruptedException {
    startMigration(clients, ensemble.quorum());
  }

  private void startMigration(String clients, String quorum) throws InterruptedException {
    migrations.start(new Migration.Source(clients, quorum, false, "", "")).join();
    awaitState(state -> state.migration().digestCheck() == DigestCheck.EQUAL);
  }

  @AfterEach
  void tearDown() throws Exception {
    follower.close();
    server.close();
    ensemble.close();
  }

  private State awaitState(Predicate<State> condition) {
    await()
        .untilAsserted(
            () ->
                assertThat(condition.test(server.coordinator().state()))
                    .as("%s", problems())
                    .isTrue());
    return server.coordinator().state();
  }

  private List<String> problems() {
    return migrations.status().join().problems();
  }

  @Test
  void syncWaitsForWritesCommittedByEnsemble() throws Exception {
    long zxid = ensemble.commitWithoutSending();

    State state = server.coordinator().sync().get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);

    assertThat(state.zxid()).isGreaterThan(zxid);
    MigrationStepBuilderTest.assertSameTree(ensemble.rig(), state);
  }

  @Test
  void sessionJustOpenedOnEnsembleIsNotReportedExpired() throws Exception {
    long session = 0x3000_0000_0000_0007L;
    ensemble.openSessionWithoutSending(session);

    Optional<SessionService.SessionHandle> handle =
        server
            .sessions()
            .attach(session, SessionSecret.ofZooKeeper(session), 10_000)
            .get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);

    assertThat(handle).isPresent();
  }

  /** Otherwise a recipe would miss the znode that it has just created, and create it twice. */
  @Test
  void clientMovingFromEnsembleSeesAllCommittedWrites() throws Exception {
    long session = 0x3000_0000_0000_0008L;
    ensemble.openSessionWithoutSending(session);
    server.coordinator().sync().get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    assertThat(server.coordinator().state().session(session)).isPresent();
    long zxid = ensemble.commitWithoutSending();

    server
        .sessions()
        .attach(session, SessionSecret.ofZooKeeper(session), 10_000)
        .get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);

    assertThat(server.coordinator().state().zxid()).isGreaterThan(zxid);
  }

  @Test
  void abandonResetsZxidBelowEnsembleAndDropsSessions() throws Exception {
    assertThat(migrations.abandon().join().outcome()).isEqualTo(Outcome.DONE);

    // A client that has seen the ensemble presents a higher zxid, so it is rejected and tries the
    // next server.
    State state = server.coordinator().state();
    assertThat(state.zxid()).isPositive().isLessThan(1L << 32);
    assertThat(state.sessions().size()).isZero();
    assertThat(state.migration()).isNotNull().extracting(Migration::stage).isEqualTo(Stage.NONE);
  }

  @Test
  void cutoverLosesNoWritesWhenServersStopOneByOne() throws Exception {
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");
    ensemble.stop(2);
    awaitProblem("stop server 3 ");
    ensemble.commitWithoutSending();
    ensemble.stop(3);
    awaitProblem("stop server 1 ");
    ensemble.stop(1);

    State state = awaitState(current -> current.migration().stage() == Stage.DONE);
    assertThat(state.zxid()).isEqualTo((5L + 65_536) << 32);
    assertThat(state.migration().digest()).isEqualTo(ensemble.rig().tree.getTreeDigest());
  }

  /** The operator supplies only the leader's address. */
  @Test
  @Tag("campaign")
  void cutoverIsBlockedWhileUnlistedServersFormMajority() throws Exception {
    migrations.abandon().join();
    startMigration(ensemble.addresses().replaceFirst(",.*", ""));
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");
    ensemble.stop(1);

    awaitProblem("let its servers run");
    assertThat(server.coordinator().state().migration().stage()).isEqualTo(Stage.TAKING_OVER);
  }

  /**
   * A 3.4 leader does not report the membership, so unknown servers may be running. The cutover has
   * to wait until the leader steps down.
   */
  @Test
  @Tag("campaign")
  void cutoverFromVersion34CompletesAfterLeaderStepsDown() throws Exception {
    migrations.abandon().join();
    ensemble.omitMembership();
    startMigration(ensemble.addresses());
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");
    ensemble.stop(2);
    awaitProblem("stop server 3 ");
    ensemble.stop(3);
    awaitProblem("wait until its leader resigns");
    ensemble.stepDown();
    awaitProblem("stop server 1 ");
    ensemble.stop(1);

    awaitState(current -> current.migration().stage() == Stage.DONE);
  }

  @Test
  @Tag("campaign")
  void cutoverFromVersion34IsBlockedUnlessLeaderStepsDown() throws Exception {
    migrations.abandon().join();
    ensemble.omitMembership();
    startMigration(
        ensemble.addresses().replaceFirst(",[^,]*$", ""),
        ensemble.quorum().replaceFirst(",[^,]*$", ""));
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");
    ensemble.stop(2);
    awaitProblem("wait until its leader resigns");
    ensemble.stop(1);

    awaitProblem("does not report the ensemble's membership");
    assertThat(server.coordinator().state().migration().stage()).isEqualTo(Stage.TAKING_OVER);
  }

  /** Two servers are unreachable from the start, as if firewalled, so their state is unknown. */
  @Test
  @Tag("campaign")
  void cutoverCompletesAfterOperatorConfirmsUnreachableServersStopped() throws Exception {
    ensemble.stop(2);
    ensemble.stop(3);
    migrations.startCutover(false).join();
    awaitProblem("wait until its leader resigns");
    migrations.confirmStopped(List.of(2L, 3L)).join();
    // Wait until neither server is reported as possibly running and the leader's last write is
    // confirmed.
    awaitState(
        current -> problems().stream().anyMatch(problem -> problem.endsWith("other servers run")));
    ensemble.stepDown();
    awaitProblem("stop server 1 ");
    ensemble.stop(1);

    awaitState(current -> current.migration().stage() == Stage.DONE);
  }

  @Test
  void cutoverIsBlockedByUnconfirmedUnreachableServers() throws Exception {
    ensemble.stop(2);
    ensemble.stop(3);
    migrations.startCutover(false).join();
    awaitProblem("wait until its leader resigns");
    ensemble.stop(1);

    awaitProblem("{\"stopped\":[2, 3]}");
    assertThat(server.coordinator().state().migration().stage()).isEqualTo(Stage.TAKING_OVER);
  }

  @Test
  @Tag("campaign")
  void migrationCanRestartImmediatelyAfterAbandon() throws Exception {
    for (int i = 0; i < 5; i++) {
      migrations.abandon().join();
      startMigration(ensemble.addresses());
    }

    assertThat(server.coordinator().state().migration().stage()).isEqualTo(Stage.FOLLOWING);
  }

  @Test
  @Tag("campaign")
  void majorityIsComputedFromLatestMembership() throws Exception {
    ensemble.addServer();
    ensemble.addServer();
    ensemble.closeConnections();
    awaitState(state -> follower.ensemble().servers().size() == 5);
    awaitState(state -> migrations.startCutover(false).join().outcome() == Outcome.DONE);

    awaitProblem("stop server 2 ");
    ensemble.stop(2);
    awaitProblem("stop server 3 ");
    ensemble.stop(3);
    awaitProblem("3 of 5 still run");
    ensemble.stop(4);
    awaitProblem("2 of 5 still run");
    ensemble.stop(5);
    ensemble.stop(1);

    awaitState(current -> current.migration().stage() == Stage.DONE);
  }

  /** Otherwise the write would be applied a second time after the cutover. */
  @Test
  void forwardedWriteIsIndeterminateAfterDisconnect() throws Exception {
    ensemble.dropRequests();
    var write =
        server
            .coordinator()
            .submit(
                Submission.of(
                    Submission.Author.ANYONE,
                    new Command.SetData(ZPath.ROOT, Bytes.EMPTY, null, Precondition.NONE)),
                SubmitOptions.ofTimeout(Duration.ofMinutes(1)));
    awaitState(state -> ensemble.hasDroppedRequest());

    ensemble.closeConnections();

    assertThat(write)
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .withCauseInstanceOf(IndeterminateException.class);
  }

  @Test
  void cutoverAsksToKeepServersRunningWhileOutOfSync() throws Exception {
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");

    ensemble.stepDown();

    awaitProblem("let its servers run");
  }

  /** The follower reconnects only after every step in flight has completed. */
  @Test
  void awaitAppliedReportsRejectionOfStep() {
    var proposer = new MigrationStepProposer(server.coordinator());
    var unknownSnapshot = new Migration.Step.InstallSnapshot(99, 0);
    Throwable rejection =
        catchThrowable(
            () -> {
              while (true) {
                proposer.put(unknownSnapshot, 0);
              }
            });

    assertThatCode(proposer::awaitApplied).hasMessage(rejection.getMessage());
  }

  @Test
  @Tag("campaign")
  void followerReportsErrorAndResumesReplication() throws Exception {
    server.replicator.failReadIndexOn("quorate-migration");
    ensemble.closeConnections();

    awaitProblem("StackOverflowError");
    long zxid = ensemble.commitWithoutSending();

    awaitState(state -> state.zxid() >= zxid);
  }

  @Test
  void cutoverIsBlockedUntilLeaderConfirmsLastWrite() throws Exception {
    ensemble.dropRevalidations();
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");
    ensemble.stop(2);
    awaitProblem("stop server 3 ");
    ensemble.stop(3);
    ensemble.closeConnections();
    awaitProblem("start server 3 (127.0.0.1) again");
    ensemble.stop(1);

    await()
        .during(Duration.ofMillis(300))
        .untilAsserted(
            () -> {
              assertThat(server.coordinator().state().migration().stage())
                  .isEqualTo(Stage.TAKING_OVER);
              assertThat(problems()).singleElement().asString().contains("the cutover is blocked");
            });
  }

  /** The leader may step down at its next ping, so only a new ping leaves time to confirm. */
  @Test
  void instructionThatCostsTheMajorityWaitsForLeadersPing() throws Exception {
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");
    ensemble.stopPinging();
    server.coordinator().sync().join(); // follows the pings in flight

    ensemble.stop(2);

    awaitProblem("waiting for the next heartbeat");
    ensemble.ping();
    awaitProblem("stop server 3 ");
  }

  /** Such a leader never replies to the probe that follows the grace period. */
  @Test
  void idleLeaderThatStepsDownWithinGracePeriodConfirmsLastWrite() throws Exception {
    ensemble.becomeIdle();
    ensemble.dropRevalidations();
    migrations.startCutover(false).join();
    awaitProblem("stop server 2 ");
    ensemble.commitWithoutSending();

    ensemble.stop(2);
    ensemble.stop(3);
    awaitProblem("stop server 1 ");
    ensemble.stop(1);

    State state = awaitState(current -> current.migration().stage() == Stage.DONE);
    assertThat(state.migration().digest()).isEqualTo(ensemble.rig().tree.getTreeDigest());
  }

  private void awaitProblem(String fragment) throws InterruptedException {
    awaitState(state -> problems().stream().anyMatch(problem -> problem.contains(fragment)));
  }
}
