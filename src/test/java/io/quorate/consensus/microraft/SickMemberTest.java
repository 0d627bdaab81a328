package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.ClusterConfiguration.Finalization;
import io.quorate.consensus.microraft.MinorityFaultCheck.LastingFault;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.server.QuorateServer;
import io.quorate.server.WriteResult;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.HeapTooSmallException;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One voter of 3 real servers has a lasting local problem, which must not affect the others. */
class SickMemberTest extends SimulatedClusterTestBase implements ServerSetup, ServerSetup.Observer {
  private final Map<Integer, HeapSize> heaps = new HashMap<>();
  private final Map<Long, Digest> digests = new HashMap<>();
  private final List<String> exits = new ArrayList<>();

  @BeforeEach
  void start() {
    simulation.scenario = this;
    startCluster(3, 0, 20_000);
    simulation.runFor(2_000);
  }

  @AfterEach
  void releaseFiles() {
    simulation.members.forEach(SimMember::kill);
  }

  @ParameterizedTest
  @EnumSource
  void requestsCompleteDespiteALastingFaultOfTheLeader(LastingFault fault) {
    write("/first", 30_000);
    simulation.runFor(2_000);

    new MinorityFaultCheck(simulation, simulation.members).runWithSickLeader(fault);
  }

  @Test
  void leaderWhoseCheckpointsFailHandsOverAndIsListedAsStalled() {
    SimMember sick = leader();
    sick.checkpointDisk.failPowerAtStep(1);

    write("/first", 30_000);
    simulation.runFor(3_000);

    assertThat(leader()).isNotSameAs(sick);
    assertThat(serverOf(sick).cluster().isCheckpointFailing()).isTrue();
    assertThat(serverOf(leader()).cluster().view().members())
        .filteredOn(member -> member.health() == ClusterAdmin.Health.STALLED)
        .extracting(ClusterAdmin.MemberView::id)
        .containsExactly(sick.id);
  }

  @Test
  void voterRestartedWithFarTooSmallAHeapStopsAndLimitsNoWrites() {
    write("/data", 800_000);
    SimMember small = follower();
    small.kill();
    heaps.put(small.id, new HeapSize(1 << 20, 0));

    small.start();
    simulation.runFor(10_000);

    assertThat(exits).singleElement().asString().contains("heap=1 MB", "-Xmx16m");
    small.kill();
    write("/more", 100_000);
  }

  @Test
  @Tag("campaign")
  void restartedLeaderWithASlowClockKeepsTheLogTime() {
    SimMember sick = leader();
    SimMember stale = follower();
    stale.kill();
    simulation.runFor(20_000);
    write("/before", 1);
    long logTimeMs = serverOf(sick).coordinator().state().timeMs();
    simulation.members.forEach(SimMember::kill);
    sick.clockOffsetMs -= 20_000;

    sick.start();
    assertThat(serverOf(sick).clock().wallMs()).isLessThan(logTimeMs - 15_000);
    stale.start();
    simulation.await("the member with the newest log leads", 10_000, sick::isLeader);

    assertThat(serverOf(sick).clock().wallMs()).isGreaterThanOrEqualTo(logTimeMs);
  }

  private void write(String path, int bytes) {
    var put =
        new Command.Put(
            ZPath.of(path),
            Bytes.wrap(new byte[bytes]),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED);
    CompletableFuture<WriteResult> result =
        serverOf(leader()).coordinator().submit(Submission.of(Submission.Author.ANYONE, put));
    simulation.await("a write completes", 10_000, result::isDone);
    assertThat(result.join().outcome()).isInstanceOf(Outcome.Created.class);
  }

  private static QuorateServer serverOf(SimMember member) {
    return Objects.requireNonNull(member.running().server).server();
  }

  @Override
  public Options options() {
    return new Options(
        ClusterSettings.DEFAULT,
        RevisionRetention.DEFAULT,
        Duration.ofSeconds(5),
        Finalization.AUTO);
  }

  @Override
  public Observer observer() {
    return this;
  }

  @Override
  public HeapSize heapOf(int id) {
    return heaps.getOrDefault(id, new HeapSize(64 << 20, 0));
  }

  @Override
  public boolean expectsFailure(SimMember member, Throwable failure) {
    exits.add(String.valueOf(failure.getMessage()));
    return failure instanceof HeapTooSmallException;
  }

  @Override
  public void onApplied(long index, List<Submission> applied, List<Outcome> outcomes, State after) {
    checkState(index, after);
  }

  @Override
  public void checkState(long index, State state) {
    assertThat(state.digest()).isEqualTo(digests.computeIfAbsent(index, first -> state.digest()));
  }
}
