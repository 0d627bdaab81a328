package io.quorate.consensus.microraft;

import static io.quorate.consensus.microraft.Simulation.MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.FollowerState;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.Simulation.SimThread;
import io.quorate.consensus.wal.CorruptLogException;
import io.quorate.simulation.RareBranch;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Injects faults into a simulation. Most last until a later step ends them, so they overlap. */
final class FaultInjector {
  enum Fault {
    POWER_FAILURE(2),
    POWER_FAILURE_OF_ALL(1),
    RESTART(3),
    ISOLATION(1),
    ISOLATED_LEADER(1),
    BLOCKED_LINK(1),
    HEAL(2),
    CHECKPOINT(1),
    TRANSFER(1),
    PAUSE(1),
    LEADER_POWER_FAILURE(1),
    CLOCK_JUMP(1),
    SLOW_DISK(1),
    CRASH_DURING_TRANSFER(1),
    MEMBERSHIP_CHANGE(2),
    PARTITION(1),
    KILL(0),
    SHUTDOWN(0),
    CRASH_DURING_WRITE(0),
    FAILED_FSYNC(0),
    FAILED_CHECKPOINT(0),
    FULL_DISK(0),
    HUNG_DISK(0),
    BIT_ROT(0),
    SLOW_THREAD(0),
    LIMITED_BANDWIDTH(0),
    LEADER_IN_MINORITY(0),
    ADDRESS_CHANGE(0);

    /** The frequency in a run without servers. */
    private final int weight;

    Fault(int weight) {
      this.weight = weight;
    }
  }

  private static final List<Fault> CONSENSUS_FAULTS =
      Stream.of(Fault.values())
          .flatMap(fault -> Collections.nCopies(fault.weight, fault).stream())
          .toList();

  private final Simulation simulation;
  private final Random random;
  private final SimThread timer;

  /** Whether a member may have lost acknowledged entries. A cluster tolerates one such member. */
  boolean hasLostData;

  FaultInjector(Simulation simulation) {
    this.simulation = simulation;
    random = simulation.random;
    timer = simulation.new SimThread();
  }

  void injectConsensusFault() {
    inject(CONSENSUS_FAULTS.get(random.nextInt(CONSENSUS_FAULTS.size())));
  }

  void inject(Fault fault) {
    simulation.trace.add("fault " + fault);
    switch (fault) {
      case POWER_FAILURE -> simulation.randomMember().crash();
      case POWER_FAILURE_OF_ALL -> simulation.members.forEach(SimMember::crash);
      case RESTART ->
          simulation.members.stream()
              .filter(m -> !m.isUp() && random.nextBoolean())
              .forEach(SimMember::start);
      case ISOLATION -> separate(List.of(simulation.randomMember()));
      case ISOLATED_LEADER ->
          ifUp(simulation.leader(), process -> separate(List.of(process.member())));
      case BLOCKED_LINK ->
          simulation.blockLink(simulation.randomMember().id, simulation.randomMember().id);
      case HEAL -> simulation.heal();
      case CHECKPOINT ->
          ifUp(simulation.randomMember(), process -> process.replicator.requestCheckpoint());
      case TRANSFER ->
          ifUp(
              simulation.randomMember(),
              process -> process.replicator.transferLeadership(simulation.randomMember().id));
      case PAUSE ->
          ifUp(simulation.randomMember(), process -> process.pause(random.nextInt(3000) * MS));
      case LEADER_POWER_FAILURE -> ifUp(simulation.leader(), process -> process.member().crash());
      case CLOCK_JUMP ->
          simulation.randomMember().clockOffsetMs += random.nextInt(200_000) - 100_000;
      case SLOW_DISK ->
          simulation.randomMember().disk.setExtraLatency(random.nextInt(3) * random.nextInt(60));
      case CRASH_DURING_TRANSFER -> crashDuringTransfer(simulation.randomMember());
      case MEMBERSHIP_CHANGE -> addOrRemoveUnlistedMember();
      case PARTITION ->
          separate(simulation.members.stream().filter(member -> random.nextBoolean()).toList());
      case ADDRESS_CHANGE ->
          ifUp(
              simulation.randomMember(),
              process ->
                  process.replicator.updateAddress(
                      simulation.randomMember().id, "moved" + random.nextInt(1_000) + ":1"));
      case KILL -> simulation.randomMember().kill();
      case SHUTDOWN ->
          ifUp(
              simulation.randomMember(),
              process -> {
                Objects.requireNonNull(process.server).stop();
                process.member().kill();
              });
      case CRASH_DURING_WRITE -> ifUp(simulation.randomMember(), this::crashDuringWrite);
      case FAILED_FSYNC ->
          ifUp(simulation.randomMember(), process -> process.member().disk.failFsyncs());
      case FAILED_CHECKPOINT -> ifUp(simulation.randomMember(), this::failCheckpoint);
      case FULL_DISK -> fillDisk(simulation.randomMember());
      case HUNG_DISK ->
          ifUp(simulation.randomMember(), process -> hangDisk(process, random.nextInt(6_000)));
      case BIT_ROT -> ifUp(simulation.randomMember(), process -> rot(process.member()));
      case SLOW_THREAD -> ifUp(simulation.randomMember(), this::slowThread);
      case LIMITED_BANDWIDTH ->
          simulation.randomMember().inboundBytesPerSecond = random.nextInt(3) * 100_000L;
      case LEADER_IN_MINORITY -> ifUp(simulation.leader(), this::deposeUnnoticed);
    }
  }

  private void ifUp(@Nullable SimMember member, Consumer<SimMember.SimProcess> fault) {
    if (member != null && member.process != null) {
      simulation.trace.add("  on member " + member.id);
      fault.accept(member.process);
    }
  }

  private void separate(List<SimMember> side) {
    List<Integer> others =
        simulation.members.stream()
            .filter(member -> !side.contains(member))
            .map(member -> member.id)
            .toList();
    simulation.trace.add("  members " + others + " are partitioned from the rest");
    side.forEach(member -> simulation.isolate(member.id, others));
  }

  private void crashDuringTransfer(SimMember target) {
    ifUp(
        simulation.leader(),
        process -> {
          process.replicator.transferLeadership(target.id);
          simulation.runFor(random.nextInt(60));
          (random.nextBoolean() ? process.member() : target).crash();
        });
  }

  /**
   * The WAL thread never returns from a disk operation, while the Raft thread runs on until the
   * crash.
   */
  private void crashDuringWrite(SimMember.SimProcess process) {
    SimDisk disk = process.member().disk;
    disk.failPowerAtStep(1 + random.nextInt(12));
    process.walThread.handoffNanos =
        () -> disk.hasFailed() ? 60_000 * MS : random.nextLong(30 * MS);
  }

  private void failCheckpoint(SimMember.SimProcess process) {
    SimDisk disk = process.member().checkpointDisk;
    disk.failPowerAtStep(1 + random.nextInt(14));
    process.replicator.requestCheckpoint();
    timer.schedule(disk::repair, random.nextLong(1_500 * MS));
  }

  /** Ends the processes whose disk has failed, or that have stopped by themselves. */
  void endFailedProcesses() {
    for (SimMember member : simulation.members) {
      if (member.process != null
          && (member.disk.hasFailed()
              || !member.process.thread.alive
              || (member.checkpointDisk.hasFailed() && random.nextBoolean()))) {
        if (member.disk.hasFailed()) {
          simulation.trace.count(RareBranch.CRASH_DURING_WRITE);
        }
        checkAcknowledgementsAreDurable(member);
        if (random.nextBoolean()) {
          member.crash();
        } else {
          member.kill();
        }
      }
    }
  }

  void checkAcknowledgementsAreDurable(SimMember member) {
    SimMember leader = simulation.leader();
    RaftNodeImpl leaderNode = leader == null ? null : leader.running().replicator.member().node();
    RaftNodeImpl node = member.process == null ? null : member.process.replicator.member().node();
    if (hasLostData
        || node == null
        || leaderNode == null
        || leaderNode.state().leaderState() == null
        || leaderNode.state().term() != node.state().term()) {
      return;
    }
    FollowerState follower =
        leaderNode.state().leaderState().getFollowerStateOrNull(node.getLocalEndpoint());
    if (follower != null) {
      assertThat(simulation.isDurable(member, follower.matchIndex()))
          .as("member %d has synced the acknowledged index %d", member.id, follower.matchIndex())
          .isTrue();
    }
  }

  private void fillDisk(SimMember member) {
    simulation.trace.add("  on member " + member.id);
    for (SimDisk disk : List.of(member.disk, member.checkpointDisk)) {
      disk.usableBytes = 0;
      timer.schedule(() -> disk.usableBytes = SimDisk.SIZE_BYTES, random.nextLong(6_000 * MS));
    }
  }

  static void hangDisk(SimMember.SimProcess process, long millis) {
    process.walThread.pause(millis * MS);
    Objects.requireNonNull(process.server).environment.checkpointThread.thread.pause(millis * MS);
  }

  private void slowThread(SimMember.SimProcess process) {
    SimEnvironment environment = Objects.requireNonNull(process.server).environment;
    SimThread any = environment.threads.get(random.nextInt(environment.threads.size()));
    (random.nextBoolean() ? any : environment.applierThread).pause(random.nextLong(3_000 * MS));
  }

  /** Corrupts the log. If the member then refuses to start, the bit is repaired. */
  private void rot(SimMember member) {
    if (hasLostData || simulation.members.getFirst().voters.size() < 3) {
      return;
    }
    member.crash();
    Runnable flip = member.disk.bitFlip(random.nextBoolean() ? 40 : 2_000);
    flip.run();
    simulation.onFailure(failure -> assertThat(failure).isInstanceOf(CorruptLogException.class));
    member.start();
    simulation.onFailure(null);
    hasLostData = member.isUp();
    if (!member.isUp()) {
      simulation.trace.count(RareBranch.CORRUPT_LOG_DETECTED);
      flip.run();
    }
  }

  /**
   * Partitions the leader with one other member, and pauses both while the rest elect a successor.
   * Both then request a read index, before they can have noticed.
   */
  private void deposeUnnoticed(SimMember.SimProcess leader) {
    SimMember learner = learnerOf(leader);
    SimMember companion =
        learner != null && random.nextInt(4) > 0 ? learner : simulation.randomMember();
    if (companion == learner) {
      simulation.trace.count(RareBranch.DEPOSED_WITH_LEARNER);
    }
    List<SimMember> side = Stream.of(leader.member(), companion).distinct().toList();
    long pauseNanos = random.nextLong(1_500 * MS, 4_000 * MS);
    separate(side);
    if (companion == learner) {
      rejectConnections(leader.member(), companion);
      return;
    }
    for (SimMember member : side) {
      ifUp(
          member,
          process -> {
            process.pause(pauseNanos);
            timer.schedule(() -> checkReadIndex(process), pauseNanos - 1);
          });
    }
  }

  /**
   * A firewall that rejects connections looks like an exit of the leader. The others then elect a
   * successor long before it steps down, and its companion keeps reading meanwhile.
   */
  private void rejectConnections(SimMember leader, SimMember companion) {
    for (SimMember member : simulation.members) {
      if (member != leader && member != companion) {
        ifUp(member, peer -> peer.thread.schedule(() -> peer.onPeerExit(leader.id), 50 * MS));
      }
    }
    for (long ms = 100; ms <= 1_000; ms += 100) {
      timer.schedule(() -> ifUp(companion, this::checkReadIndex), ms * MS);
    }
  }

  private @Nullable SimMember learnerOf(SimMember.SimProcess leader) {
    SimMember subject = simulation.unlistedMember;
    boolean isLearner =
        subject != null
            && leader.replicator.membership().progress().stream()
                .anyMatch(p -> p.member().id() == subject.id && p.member().role() == Role.OBSERVER);
    return isLearner ? subject : null;
  }

  private void checkReadIndex(SimMember.SimProcess process) {
    if (!process.thread.alive) {
      return; // a sole voter responds without its thread, so even after a simulated crash
    }
    long committed =
        simulation.members.stream()
            .filter(SimMember::isUp)
            .mapToLong(member -> member.running().replicator.membership().commitIndex())
            .max()
            .orElse(0);
    process
        .replicator
        .readIndex()
        .thenAccept(
            index -> {
              if (index < committed) {
                simulation.reportViolation(
                    "read index " + index + " is stale: index " + committed + " was committed");
              }
            });
  }

  /** Requests the addition of the unlisted member as a learner that is never promoted. */
  void ensureLearner() {
    int id = Objects.requireNonNull(simulation.unlistedMember).id;
    SimMember leader = simulation.leader();
    if (leader != null && learnerOf(leader.running()) == null) {
      leader.running().replicator.addMember(new Member(id, "member" + id + ":1", Role.OBSERVER));
    }
  }

  /** Requests the addition of the unlisted member or, once it has joined, its removal. */
  private void addOrRemoveUnlistedMember() {
    SimMember subject = simulation.unlistedMember;
    SimMember coordinator = random.nextBoolean() ? simulation.leader() : simulation.randomMember();
    if (subject == null || coordinator == null || coordinator.process == null) {
      return;
    }
    boolean joined = subject.process != null && subject.process.replicator.member().node() != null;
    if (joined) {
      coordinator.process.replicator.removeMember(subject.id);
    } else {
      Role role = random.nextInt(3) == 0 ? Role.OBSERVER : Role.VOTER;
      coordinator.process.replicator.addMember(
          new Member(subject.id, "member" + subject.id + ":1", role));
    }
  }
}
