package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Progress;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests observers in simulated time. Members 1 to 3 are voters; members from 4 on are observers in
 * a separate zone.
 */
class ObserverTest {
  private final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();
  private final Simulation simulation = new Simulation(35);

  @BeforeEach
  void attachSimulation() {
    errorAppender.current = simulation;
  }

  @AfterEach
  void restoreLogging() {
    errorAppender.current = null;
    Simulation.restoreLogging(errorAppender);
  }

  private void startCluster(int observers) {
    simulation.createMembers(3, observers);
    simulation.members.forEach(member -> member.snapshotTriggerBytes = 30_000);
    simulation.members.forEach(SimMember::start);
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    write(10);
    awaitCaughtUp();
  }

  private SimMember leader() {
    return Objects.requireNonNull(simulation.leader());
  }

  private void write(int count) {
    for (int i = 0; i < count; i++) {
      simulation.propose(leader());
      simulation.runFor(2);
    }
  }

  /** Waits until every running member has caught up with the leader's applied index. */
  private void awaitCaughtUp() {
    simulation.await(
        "all members catch up", 30_000, () -> isCaughtUp(leader().running().logConsumer.lastIndex));
  }

  private boolean isCaughtUp(long index) {
    return simulation.members.stream()
        .filter(SimMember::isUp)
        .allMatch(member -> member.running().logConsumer.lastIndex >= index);
  }

  private boolean isVoterOrLearner(SimMember member) {
    return PeerEndpoint.find(
            Objects.requireNonNull(leader().running().replicator.member().members()), member.id)
        != null;
  }

  private List<Integer> observersSeenBy(SimMember member) {
    return member.running().replicator.membership().progress().stream()
        .filter(progress -> progress.member().role() == Role.OBSERVER && progress.reachable())
        .map(progress -> progress.member().id())
        .toList();
  }

  @Test
  void tenObserversReplicateAndForwardRequests() {
    startCluster(10);
    SimMember last = simulation.member(13);

    CompletableFuture<ProposalResult> proposal =
        last.running().replicator.propose(simulation.entry("far")).toCompletableFuture();
    simulation.runFor(200);
    CompletableFuture<Long> readIndex = last.running().replicator.readIndex().toCompletableFuture();
    simulation.runFor(200);

    assertThat(proposal.join()).isInstanceOf(ProposalResult.Committed.class);
    assertThat(readIndex.join())
        .isGreaterThanOrEqualTo(((ProposalResult.Committed) proposal.join()).index());
    assertThat(last.running().logConsumer.state()).contains("far");
    assertThat(observersSeenBy(simulation.member(1))).hasSize(10).isEqualTo(observersSeenBy(last));
    assertThat(isVoterOrLearner(last)).isFalse();
  }

  /**
   * Of the 12 observers, 8 have their own zone and 4 share one, in which 3 are fed by the fourth.
   */
  @Test
  @Tag("campaign")
  void twelveObserversKeepUpAndRecoverAfterLogCompaction() {
    List<Integer> far = List.of(12, 13, 14, 15);
    simulation.createMembers(3, 12);
    simulation.members.forEach(member -> member.snapshotTriggerBytes = 30_000);
    for (int id = 4; id <= 15; id++) {
      simulation.member(id).zone = far.contains(id) ? "far" : "zone " + id;
      simulation.setLatency(id, far.contains(id) ? 40 : 15);
    }
    simulation.members.forEach(SimMember::start);
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    simulation.runFor(12_000);

    List<Integer> lagMs = new ArrayList<>();
    for (int round = 0; round < 5; round++) {
      write(50);
      long written = leader().running().logConsumer.lastIndex;
      for (int id = 4; id <= 15; id++) {
        lagMs.add(0);
      }
      for (int ms = 1; !isCaughtUp(written); ms++) {
        simulation.runFor(1);
        for (int id = 4; id <= 15; id++) {
          if (simulation.member(id).running().logConsumer.lastIndex < written) {
            lagMs.set(12 * round + id - 4, ms);
          }
        }
      }
    }
    // Checks p75, because 1 in 200 fsyncs stalls.
    assertThat(lagMs.stream().sorted().toList().get(lagMs.size() * 3 / 4)).isBetween(1, 60);

    for (int nearId = 1; nearId <= 11; nearId++) {
      simulation.isolate(nearId, far);
    }
    write(300);
    for (int id = 1; id <= 3; id++) {
      // A restarted voter has only the entries after its checkpoint.
      simulation.member(id).crash();
      simulation.member(id).start();
      simulation.runFor(3_000);
    }
    int installed = simulation.snapshotInstalls;
    simulation.heal();
    simulation.await(
        "all members catch up", 5_000, () -> isCaughtUp(leader().running().logConsumer.lastIndex));

    assertThat(simulation.snapshotInstalls)
        .as("snapshots installed after log compaction")
        .isGreaterThan(installed);
  }

  @Test
  void observersInOneZoneShareOneFeed() {
    startCluster(3);
    simulation.runFor(15_000);
    for (int far = 5; far <= 6; far++) {
      for (int voter = 1; voter <= 3; voter++) {
        simulation.blockLink(voter, far);
      }
    }
    write(20);

    awaitCaughtUp();
  }

  @Test
  void observerFallsBackToVotersWhenFeedSourceCrashes() {
    startCluster(3);
    simulation.runFor(15_000);
    simulation.member(4).crash();
    write(20);

    awaitCaughtUp();
  }

  @Test
  void forwardedProposalSurvivesAFeedSourceWithoutALeader() {
    startCluster(1);
    SimMember leader = leader();
    SimMember observer = simulation.member(4);
    // Keeps the followers from electing one of themselves.
    simulation.isolate(leader.id % 3 + 1, List.of((leader.id + 1) % 3 + 1));

    leader.running().thread.pause(2_000_000_000L);
    CompletableFuture<ProposalResult> proposal =
        observer.running().replicator.propose(simulation.entry("late")).toCompletableFuture();
    simulation.await(
        "the observer loses its leader",
        1_900,
        () -> !observer.running().replicator.leadership().hasLeader());
    simulation.await("the proposal completes", 2_000, proposal::isDone);

    assertThat(proposal.join()).isInstanceOf(ProposalResult.Committed.class);
  }

  @Test
  void pausedObserverDoesNotBlockWritesAndCatchesUp() {
    startCluster(1);
    SimMember observer = simulation.member(4);
    observer.running().thread.pause(60_000_000_000L);
    int before = leader().running().logConsumer.state().size();

    write(1_000);

    assertThat(leader().running().logConsumer.state()).hasSizeGreaterThanOrEqualTo(before + 990);
    simulation.runFor(50_000);
    awaitCaughtUp();
    simulation.healAndVerify();
  }

  @Test
  void restartedObserverResumesFromItsOwnLog() {
    startCluster(1);
    SimMember observer = simulation.member(4);
    simulation.runFor(2_000);
    observer.crash();
    write(5);
    simulation.isolate(4, List.of(1, 2, 3));
    observer.start();
    simulation.runFor(1_000);

    assertThat(observer.running().logConsumer.state())
        .as("state restored while partitioned")
        .isNotEmpty();
    simulation.heal();
    awaitCaughtUp();
  }

  /** Earlier builds ran observers as Raft learners, at most 2. */
  @Test
  void legacyLearnerBecomesObserver() {
    startCluster(0);
    SimMember learner = simulation.createUnlistedMember();
    Member observer = new Member(learner.id, "member" + learner.id + ":1", Role.OBSERVER);
    learner.start();
    leader().running().replicator.addMember(observer);
    simulation.await("the member is a learner", 10_000, () -> isVoterOrLearner(learner));
    write(20);
    awaitCaughtUp();

    learner.crash();
    learner.voters = simulation.member(1).voters;
    learner.observers = List.of(observer);
    learner.start();

    simulation.await("the learner is removed", 20_000, () -> !isVoterOrLearner(learner));
    write(20);
    awaitCaughtUp();
    assertThat(observersSeenBy(leader())).containsExactly(learner.id);
  }

  @Test
  void removedObserverDoesNotRejoinAfterRestart() {
    startCluster(1);
    SimMember observer = simulation.member(4);

    CompletableFuture<?> removed =
        simulation.member(1).running().replicator.removeMember(4).toCompletableFuture();
    simulation.runFor(1_000);
    assertThat(removed).isCompleted();
    observer.crash();
    observer.start();
    write(20);
    simulation.runFor(10_000);

    assertThat(observersSeenBy(leader())).isEmpty();
    assertThat(observer.running().logConsumer.lastIndex)
        .isLessThan(leader().running().logConsumer.lastIndex);
    var again = leader().running().replicator.removeMember(4).toCompletableFuture();
    simulation.runFor(1_000);
    assertThatThrownBy(again::join).hasMessageContaining("remove it from quorate.observers");
  }

  @Test
  void removedObserverStopsReplicating() {
    startCluster(1);
    SimMember observer = simulation.member(4);

    simulation.member(1).running().replicator.removeMember(4);
    simulation.runFor(1_000);
    long last = observer.running().logConsumer.lastIndex;
    write(20);
    simulation.runFor(1_000);

    assertThat(observer.running().logConsumer.lastIndex).isEqualTo(last);
    assertThat(observer.running().replicator.leadership().hasLeader()).isFalse();
  }

  @Test
  void voterListedAsObserverRemainsVoter() {
    startCluster(0);
    SimMember voter = simulation.member(3);
    voter.crash();
    voter.observers = List.of(new Member(3, "member3:1", Role.OBSERVER));
    voter.voters = voter.voters.subList(0, 2);
    voter.start();
    simulation.runFor(3_000);

    assertThat(leader().running().replicator.membership().progress())
        .filteredOn(progress -> progress.member().role() == Role.VOTER)
        .extracting(Progress::reachable)
        .containsExactly(true, true, true);
  }

  @Test
  void voterRejectsObserverDataDirectory() {
    startCluster(1);
    SimMember observer = simulation.member(4);
    observer.crash();
    observer.observers = List.of();
    observer.voters = simulation.memberList(1, 4, Role.VOTER);
    List<Throwable> failures = new ArrayList<>();
    simulation.onFailure(failures::add);
    observer.start();

    assertThat(failures).singleElement().asString().contains("written by an observer", "empty one");
  }
}
