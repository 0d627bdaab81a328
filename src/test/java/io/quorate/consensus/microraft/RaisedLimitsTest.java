package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.ClusterConfiguration.Finalization;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.server.Coordinator;
import io.quorate.server.QuorateServer;
import io.quorate.server.limit.HeapSize;
import io.quorate.state.ClusterSettings;
import io.quorate.state.ClusterSettings.Access;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.testing.States;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** 3 real servers restart with other values of the cluster-wide keys. */
class RaisedLimitsTest extends SimulatedClusterTestBase
    implements ServerSetup, ServerSetup.Observer {
  private static final String DATA_SIZE = "quorate.max-data-size";
  private static final String HISTORY = "quorate.history.retention";
  private static final int MB = 1 << 20;
  private static final int SETTLE_MS = 6_000;

  private final SimLimits limits = new SimLimits();

  @AfterEach
  void releaseFiles() {
    simulation.members.forEach(SimMember::kill);
  }

  @Test
  void rollingRestartRaisesEachLimitOnceAndLowersNone() {
    startWith(Map.of());
    int revision = settings().revision();

    restartAllWith(Map.of(DATA_SIZE, "2MB", HISTORY, "200000 events, 1MB"));

    assertThat(settings().maxDataBytes()).isEqualTo(2 * MB);
    assertThat(settings().historyMaxEvents()).isEqualTo(200_000);
    assertThat(settings().historyMaxBytes()).isEqualTo(64L * MB);
    assertThat(settings().revision()).isEqualTo(revision + 1);
  }

  @Test
  void concurrentRaisesDoNotUndoEachOther() {
    startMembers();
    limits.configure(1, Map.of(DATA_SIZE, "2MB"));
    limits.configure(2, Map.of(HISTORY, "200000 events, 64MB"));
    limits.configure(3, Map.of(HISTORY, "100000 events, 128MB"));
    simulation.members.forEach(SimMember::crash);
    simulation.members.forEach(SimMember::start);
    simulation.runFor(2 * SETTLE_MS);

    assertThat(settings().maxDataBytes()).isEqualTo(2 * MB);
    assertThat(settings().historyMaxEvents()).isEqualTo(200_000);
    assertThat(settings().historyMaxBytes()).isEqualTo(128L * MB);
  }

  @Test
  void operatorsLoweringOutlastsRestartsUntilTheKeyIsRaised() {
    startWith(Map.of(DATA_SIZE, "4MB"));
    change(ClusterSettings.DEFAULT.withAccess(Access.CLOSED));

    restartAllWith(Map.of(DATA_SIZE, "4MB"));
    assertThat(settings().maxDataBytes()).isEqualTo(MB);

    restartAllWith(Map.of(DATA_SIZE, "5MB"));
    assertThat(settings().maxDataBytes()).isEqualTo(5 * MB);
    assertThat(settings().isClosed()).isTrue();
  }

  @Test
  void defaultOfARemovedKeyRaisesNothing() {
    startWith(Map.of(DATA_SIZE, "1KB", HISTORY, "1 events, 1KB"));
    change(new ClusterSettings(1_024, 1, 1_024, 4_000, 40_000, 1, 1, 100, MB, false));
    ClusterSettings lowered = settings();

    restartAllWith(Map.of());

    assertThat(settings()).isEqualTo(lowered);
  }

  @Test
  void raiseOutlastsACrashBeforeItsCommit() {
    startWith(Map.of());
    change(ClusterSettings.DEFAULT);

    startWithoutQuorumThenCrash(Map.of(DATA_SIZE, "2MB"));
    simulation.members.forEach(SimMember::start);
    simulation.runFor(SETTLE_MS);

    assertThat(settings().maxDataBytes()).isEqualTo(2 * MB);
  }

  @Test
  void startWithoutAQuorumCountsAsTheLastStart() {
    startWith(Map.of(DATA_SIZE, "4MB"));
    change(ClusterSettings.DEFAULT);

    startWithoutQuorumThenCrash(Map.of(DATA_SIZE, "2MB"));
    limits.configure(1, Map.of(DATA_SIZE, "3MB"));
    simulation.members.forEach(SimMember::start);
    simulation.runFor(SETTLE_MS);

    assertThat(settings().maxDataBytes()).isEqualTo(3 * MB);
  }

  @Test
  void firstStartAfterAnUpgradeRaisesUnchangedSettings() {
    startMembers();

    restartAllWith(Map.of(DATA_SIZE, "2MB"));

    assertThat(settings().maxDataBytes()).isEqualTo(2 * MB);
  }

  @Test
  void firstStartAfterAnUpgradeKeepsAnOperatorsSettings() {
    startMembers();
    change(ClusterSettings.DEFAULT);

    restartAllWith(Map.of(DATA_SIZE, "2MB"));
    restartAllWith(Map.of(DATA_SIZE, "2MB"));

    assertThat(settings().maxDataBytes()).isEqualTo(MB);
  }

  private void startWith(Map<String, String> keys) {
    List.of(1, 2, 3).forEach(id -> limits.configure(id, keys));
    startMembers();
  }

  private void startMembers() {
    simulation.scenario = this;
    simulation.createMembers(3, 0);
    simulation.members.forEach(SimMember::start);
    simulation.runFor(SETTLE_MS);
  }

  private void restartAllWith(Map<String, String> keys) {
    for (SimMember member : simulation.members) {
      limits.configure(member.id, keys);
      member.crash();
      member.start();
      simulation.runFor(SETTLE_MS);
    }
  }

  private void startWithoutQuorumThenCrash(Map<String, String> keys) {
    simulation.members.forEach(SimMember::crash);
    limits.configure(1, keys);
    simulation.member(1).start();
    simulation.runFor(SETTLE_MS);
    simulation.member(1).crash();
  }

  /** Changes the settings as an operator does. */
  private void change(ClusterSettings settings) {
    submit(new Command.Configure(settings));
  }

  private void submit(Command command) {
    var result = coordinator().submit(Submission.of(Author.CLUSTER, command));
    simulation.await("the command is applied", SETTLE_MS, result::isDone);
    assertThat(result.join().outcome().isRejection()).isFalse();
  }

  private ClusterSettings settings() {
    return coordinator().state().settings();
  }

  private Coordinator coordinator() {
    return Objects.requireNonNull(leader().running().server).server().coordinator();
  }

  @Override
  public void beforeStart(int id, QuorateServer server) {
    limits.applyTo(id, server);
  }

  @Override
  public Options options() {
    return new Options(
        ClusterSettings.DEFAULT,
        RevisionRetention.DEFAULT,
        Duration.ofSeconds(2),
        Finalization.MANUAL);
  }

  @Override
  public Optional<State> initialState() {
    return Optional.of(States.atLevel(FormatLevel.NEWEST));
  }

  @Override
  public Observer observer() {
    return this;
  }

  @Override
  public HeapSize heapOf(int id) {
    return new HeapSize(64 << 20, 0);
  }

  @Override
  public boolean expectsFailure(SimMember member, Throwable failure) {
    return false;
  }

  @Override
  public void onApplied(
      long index, List<Submission> applied, List<Outcome> outcomes, State after) {}

  @Override
  public void checkState(long index, State state) {}
}
