package io.quorate.consensus.microraft;

import static io.quorate.consensus.microraft.Simulation.MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.microraft.Simulation.SimMember;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A random run in which voters are added and removed while a voter, a learner or an observer is
 * down, paused or partitioned. It returns with its old configuration, when an added member leads or
 * needs its vote.
 *
 * <p>Besides the invariants of {@link Simulation}, every member must catch up, and then have no
 * route to a removed member that its configuration does not list.
 */
final class AbsentMemberScenario {
  private static final long TIMEOUT_MS = 120_000;
  private static final long PAUSE_MS = 40_000;

  private enum Absence {
    POWER_FAILURE,
    KILL,
    PAUSE,
    PARTITION
  }

  private final Simulation simulation;
  private final Random random;
  private final int snapshotTriggerBytes;
  private final List<SimMember> voters = new ArrayList<>();
  private final List<SimMember> removed = new ArrayList<>();
  private final List<Integer> isolatedIds = new ArrayList<>();

  AbsentMemberScenario(Simulation simulation) {
    this.simulation = simulation;
    random = simulation.random;
    random.setSeed(new SplittableRandom(simulation.seed).nextLong()); // decorrelates adjacent seeds
    snapshotTriggerBytes = oneIn(2) ? 2_000 : 1 << 20;
    simulation.checksCertificates = oneIn(2);
    simulation.maxJitterMs = 1 + random.nextInt(20);
    simulation.lossRate = oneIn(4) ? 0.02 : 0;
  }

  /** Returns the number of acknowledged writes. */
  int run() {
    SimMember absent = startCluster();
    List<SimMember> known = List.copyOf(voters);
    leave(absent);

    addMember(Role.VOTER);
    for (int changes = random.nextInt(6); changes > 0; changes--) {
      if (voters.size() > 3 && !oneIn(3)) {
        removeVoter(pick(voters.stream().filter(voter -> voter != absent).toList()));
      } else {
        addMember(Role.VOTER);
      }
    }
    SimMember newest = voters.getLast();
    if (newest != absent) {
      request("member " + newest.id + " leads", leader -> leader.transferLeadership(newest.id));
      write();
      if (voters.contains(absent) && oneIn(2)) {
        leaveBareMajority(absent, newest);
      }
    }

    boolean hasKnownPeer =
        known.stream().anyMatch(peer -> peer != absent && peer.isUp() && voters.contains(peer));
    comeBack(absent, hasKnownPeer);
    awaitCatchUp(absent);
    simulation.healAndVerify();
    checkRoutes();
    return simulation.outcome().acknowledged();
  }

  /** Returns the member that will be absent. */
  private SimMember startCluster() {
    int voterCount = oneIn(4) ? 5 : 3;
    simulation.createMembers(voterCount, random.nextInt(2));
    voters.addAll(simulation.members.subList(0, voterCount));
    simulation.members.forEach(this::start);
    if (oneIn(4)) {
      addMember(Role.OBSERVER);
    }
    simulation.members.forEach(this::awaitCatchUp);
    return simulation.randomMember();
  }

  private void start(SimMember member) {
    member.snapshotTriggerBytes = snapshotTriggerBytes;
    member.start();
  }

  private void leave(SimMember member) {
    Absence absence = pick(List.of(Absence.values()));
    simulation.trace.add(
        "member %d is absent: %s, checksCertificates=%s"
            .formatted(member.id, absence, simulation.checksCertificates));
    switch (absence) {
      case POWER_FAILURE -> member.crash();
      case KILL -> member.kill();
      case PAUSE -> member.running().pause(PAUSE_MS * MS);
      case PARTITION -> {}
    }
    simulation.isolate(member.id, simulation.members.stream().map(other -> other.id).toList());
    isolatedIds.add(member.id);
    simulation.runFor(3_000);
  }

  /**
   * @param role {@link Role#OBSERVER} adds a learner that is never promoted
   */
  private void addMember(Role role) {
    int id = simulation.members.size() + 1;
    List<Member> listed = new ArrayList<>(voterList());
    listed.add(entry(id, Role.VOTER));
    SimMember member = simulation.new SimMember(id, listed);
    member.observers = simulation.members.getFirst().observers;
    simulation.members.add(member);
    simulation.transientMembers.add(member);
    simulation.isolate(id, isolatedIds);
    start(member);
    request("member " + id + " is added", leader -> leader.addMember(entry(id, role)));
    if (role == Role.VOTER) {
      voters.add(member);
    }
    write();
  }

  private void removeVoter(SimMember member) {
    simulation.transientMembers.add(member);
    simulation.trace.add("member " + member.id + " is removed");
    await(
        "member " + member.id + " is removed",
        () -> {
          SimMember leader = leader();
          if (leader != null && simulation.isClusterMember(member)) {
            leader.running().replicator.removeMember(member.id);
            return false;
          }
          return leader != null;
        });
    voters.remove(member);
    removed.add(member);
    if (oneIn(2)) {
      member.kill();
    }
    write();
  }

  /** Stops voters until an election needs the absent member's vote. */
  private void leaveBareMajority(SimMember absent, SimMember survivor) {
    List<SimMember> others = new ArrayList<>(voters);
    others.removeAll(List.of(absent, survivor));
    Collections.shuffle(others, random);
    others.stream().limit((voters.size() - 1) / 2).forEach(SimMember::crash);
    await("the leader steps down", () -> !survivor.isLeader());
  }

  /**
   * With mTLS, only a known peer can introduce an added one. Without any, the operator follows the
   * warning and updates the configuration.
   */
  private void comeBack(SimMember member, boolean hasKnownPeer) {
    simulation.trace.add("member " + member.id + " returns, hasKnownPeer=" + hasKnownPeer);
    if (simulation.checksCertificates && !hasKnownPeer) {
      List<Member> listed = new ArrayList<>(voterList());
      if (!voters.contains(member) && !Simulation.isObserver(member)) {
        listed.add(entry(member.id, Role.VOTER));
      }
      member.kill();
      member.voters = listed;
    }
    simulation.heal();
    isolatedIds.clear();
    if (!member.isUp()) {
      start(member);
    }
  }

  private void awaitCatchUp(SimMember member) {
    int written = simulation.outcome().acknowledged();
    await(
        "member " + member.id + " has a write acknowledged",
        () -> {
          if (simulation.outcome().acknowledged() > written) {
            return true;
          }
          simulation.propose(member);
          return false;
        });
    long index =
        simulation.members.stream()
            .filter(SimMember::isUp)
            .mapToLong(other -> other.running().logConsumer.lastIndex)
            .max()
            .orElseThrow();
    await(
        "member " + member.id + " catches up",
        () -> member.running().logConsumer.lastIndex >= index);
  }

  /** The leader also connects to removed members, to notify them. */
  private void checkRoutes() {
    simulation.runFor(5_000);
    for (SimMember member : voters) {
      List<Integer> unlisted =
          removed.stream()
              .map(former -> former.id)
              .filter(id -> !member.voters.contains(entry(id, Role.VOTER)))
              .toList();
      if (!member.isLeader()) {
        assertThat(member.running().routes.keySet())
            .as("routes of member %d, after the removal of %s", member.id, unlisted)
            .noneMatch(unlisted::contains);
      }
    }
  }

  private void write() {
    for (int count = random.nextInt(20); count > 0; count--) {
      SimMember leader = leader();
      if (leader != null) {
        simulation.propose(leader);
      }
      simulation.runFor(random.nextInt(20));
    }
    simulation.runFor(random.nextInt(2_000));
    simulation.checkLogs();
  }

  /** Repeats an operator's request until it succeeds. */
  private void request(String effect, Function<Replicator, CompletionStage<?>> request) {
    simulation.trace.add(effect);
    await(
        effect,
        () -> {
          SimMember leader = leader();
          if (leader == null) {
            return false;
          }
          CompletableFuture<?> done =
              request.apply(leader.running().replicator).toCompletableFuture();
          simulation.await("the request completes: " + effect, TIMEOUT_MS, done::isDone);
          return !done.isCompletedExceptionally();
        });
  }

  private void await(String description, BooleanSupplier condition) {
    long deadlineMs = simulation.trace.nowMs() + TIMEOUT_MS;
    while (!condition.getAsBoolean()) {
      assertThat(simulation.trace.nowMs())
          .withFailMessage("timed out waiting until %s", description)
          .isLessThan(deadlineMs);
      simulation.runFor(300);
    }
  }

  /** A paused member may still believe that it leads. */
  private @Nullable SimMember leader() {
    SimMember leader = simulation.leader();
    return leader == null || isolatedIds.contains(leader.id) ? null : leader;
  }

  private List<Member> voterList() {
    return voters.stream().map(voter -> entry(voter.id, Role.VOTER)).toList();
  }

  private static Member entry(int id, Role role) {
    return new Member(id, "member" + id + ":1", role);
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
