package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.ClusterConfiguration.Finalization;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.NotAppliedException;
import io.quorate.server.SubmitOptions;
import io.quorate.server.WriteResult;
import io.quorate.server.limit.HeapSize;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.States;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** 3 real servers start without data or on old data, and serve nothing below the minimum level. */
class MinimumLevelTest extends SimulatedClusterTestBase
    implements ServerSetup, ServerSetup.Observer {
  private static final long SESSION_ID = 7;
  private static final Submission INCREMENT =
      Submission.of(Author.ANYONE, new Command.Count(ZPath.of("/n"), 1, Command.CountMode.ADD));

  private final Map<Integer, Integer> olderBuilds = new HashMap<>();
  private Optional<State> initialState = Optional.empty();
  private Finalization finalization = Finalization.MANUAL;

  @AfterEach
  void releaseFiles() {
    simulation.members.forEach(SimMember::kill);
  }

  @ParameterizedTest
  @EnumSource
  void newClusterServesAtNewestLevelAlthoughAMemberFailsAtOnce(Finalization configured) {
    finalization = configured;
    startMembers();
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    follower().kill();

    WriteResult first = await(coordinatorOf(leader()).submit(INCREMENT));

    assertThat(first.state().level()).isEqualTo(FormatLevel.NEWEST);
    assertThat(first.state().settings().revision()).isPositive();
  }

  @Test
  void writesBeforeTheFirstElectionAreAppliedInOrder() {
    startMembers();
    var results = new ArrayList<CompletableFuture<WriteResult>>();

    for (int i = 0; i < 200; i++) {
      results.add(
          coordinatorOf(simulation.member(1))
              .submit(INCREMENT, SubmitOptions.forPipeliningClient(-1)));
      simulation.runFor(20);
    }

    assertThat(results)
        .extracting(result -> await(result).zxid())
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 4, 9})
  void oldDataGetsMinimumLevelDespiteManualFinalizationAndAnAbsentMember(int level) {
    initialState = Optional.of(dataAt(level));
    startMembers();
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    SimMember absent = follower();
    absent.kill();

    State first = await(coordinatorOf(leader()).read(Consistency.LOCAL));

    assertThat(first.level()).isEqualTo(FormatLevel.MIN_SERVING);
    absent.start();
    simulation.runFor(5_000);
    assertThat(await(coordinatorOf(absent).submit(INCREMENT)).state().level())
        .isEqualTo(FormatLevel.MIN_SERVING);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void runningOlderMemberKeepsUpgradedMembersFromServing(int olderId) {
    initialState = Optional.of(dataAt(9));
    finalization = Finalization.AUTO;
    olderBuilds.put(olderId, 9);
    startMembers();
    simulation.runFor(20_000);
    Coordinator upgraded = coordinatorOf(simulation.member(olderId % 3 + 1));

    for (CompletableFuture<?> request :
        List.of(upgraded.submit(INCREMENT), upgraded.read(Consistency.LOCAL))) {
      simulation.await("the request fails", 10_000, request::isDone);
      assertThat(request.exceptionNow())
          .isInstanceOf(NotAppliedException.class)
          .hasMessageContainingAll("format level 9", "stop all members");
    }
    assertThat(upgraded.isCaughtUp()).isFalse();
    assertThat(upgraded.state().level()).isEqualTo(9);

    simulation.member(olderId).kill();
    simulation.await("the level is raised", 15_000, upgraded::isCaughtUp);

    assertThat(upgraded.state().level()).isEqualTo(FormatLevel.MIN_SERVING);
    assertThat(upgraded.state().sessions().get(SESSION_ID))
        .as("the session, which could not be renewed")
        .isNotNull();
  }

  /** The leader's state is that of a new cluster until it has replayed its log. */
  @Test
  void replayOfTheWholeLogDoesNotFinalizeAnUpgrade() {
    for (int id = 1; id <= 3; id++) {
      olderBuilds.put(id, FormatLevel.MIN_SERVING);
    }
    finalization = Finalization.AUTO;
    startMembers();
    await(coordinatorOf(simulation.member(1)).submit(INCREMENT));
    simulation.members.forEach(SimMember::kill);
    olderBuilds.clear();
    finalization = Finalization.MANUAL;

    for (SimMember member : simulation.members) {
      member.start();
      serverOf(member).environment.applierThread.pause(5_000 * Simulation.MS);
    }
    simulation.runFor(15_000);

    assertThat(await(coordinatorOf(leader()).read(Consistency.LINEARIZABLE)).level())
        .isEqualTo(FormatLevel.MIN_SERVING);
  }

  private void startMembers() {
    simulation.scenario = this;
    simulation.createMembers(3, 0);
    simulation.members.forEach(SimMember::start);
  }

  private static State dataAt(int level) {
    var open = new Command.OpenSession(SESSION_ID, Bytes.EMPTY, 10_000, 1);
    State state = States.atLevel(level);
    for (Submission submission : List.of(INCREMENT, Submission.of(Author.ANYONE, open))) {
      state = StateMachine.apply(state, submission, new LeaderStamp(0)).state();
    }
    return state;
  }

  private <T> T await(CompletableFuture<T> request) {
    simulation.await("the request completes", 15_000, request::isDone);
    return request.join();
  }

  private static SimServer serverOf(SimMember member) {
    return Objects.requireNonNull(member.running().server);
  }

  private static Coordinator coordinatorOf(SimMember member) {
    return serverOf(member).server().coordinator();
  }

  @Override
  public Options options() {
    return new Options(
        ClusterSettings.DEFAULT, RevisionRetention.DEFAULT, Duration.ofSeconds(8), finalization);
  }

  @Override
  public Optional<State> initialState() {
    return initialState;
  }

  @Override
  public int supportedLevelOf(int id) {
    return olderBuilds.getOrDefault(id, FormatLevel.NEWEST);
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
  public void onApplied(long index, List<Submission> applied, List<Outcome> outcomes, State after) {
    assertThat(applied)
        .allSatisfy(
            submission ->
                assertThat(submission.command().requiredLevel())
                    .isLessThanOrEqualTo(after.level()));
  }

  @Override
  public void checkState(long index, State state) {}
}
