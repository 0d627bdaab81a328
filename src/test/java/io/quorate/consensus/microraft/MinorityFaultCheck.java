package io.quorate.consensus.microraft;

import static io.quorate.consensus.microraft.Simulation.MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.simulation.RareBranch;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Checks that requests complete while a healthy, connected majority exists, however long the fault
 * of a minority lasts. The faults end only after more writes than a log holds without a checkpoint.
 */
final class MinorityFaultCheck {
  enum LastingFault {
    CRASH,
    PAUSE,
    PARTITION,
    INBOUND_PARTITION,
    OUTBOUND_PARTITION,
    FULL_DISK,
    HUNG_DISK,
    HUNG_APPLIER,
    HUNG_CHECKPOINT,
    FAILING_CHECKPOINTS,
    CHECKPOINT_ROT
  }

  private static final long MAX_OUTAGE_MS = 30_000;
  private static final long FOREVER_MS = 86_400_000;
  private static final int WRITES_PER_CHECKPOINT = 8;
  private static final int CHECKPOINTS = 6;
  private static final int MVSTORE_HEADER_BYTES = 8_192;

  private final Simulation simulation;
  private final Random random;
  private final SimMember leader;
  private final List<SimMember> healthy;
  private final List<SimMember> sick = new ArrayList<>();
  private final List<Runnable> finalChecks = new ArrayList<>();

  /**
   * @param voters at least 3, all running and caught up
   */
  MinorityFaultCheck(Simulation simulation, List<SimMember> voters) {
    this.simulation = simulation;
    random = simulation.random;
    simulation.await("a leader is elected", MAX_OUTAGE_MS, () -> simulation.leader() != null);
    leader = Objects.requireNonNull(simulation.leader());
    healthy = new ArrayList<>(voters);
  }

  /** Leaves the sick members down, and their links blocked. */
  void runWithRandomFaults() {
    for (int left = random.nextInt((healthy.size() - 1) / 2); left >= 0; left--) {
      SimMember victim = healthy.contains(leader) && random.nextInt(4) > 0 ? leader : pick(healthy);
      inject(pick(List.of(LastingFault.values())), victim);
    }
    checkProgress();
  }

  /** Like {@link #runWithRandomFaults}, with one fault of the leader. */
  void runWithSickLeader(LastingFault fault) {
    inject(fault, leader);
    checkProgress();
  }

  private void checkProgress() {
    long checkpointBytes =
        simulation.members.stream().mapToLong(m -> m.snapshotTriggerBytes).max().orElseThrow();
    Submission write = write((int) checkpointBytes / WRITES_PER_CHECKPOINT);
    for (int i = 0; i < CHECKPOINTS * WRITES_PER_CHECKPOINT; i++) {
      complete("write " + i, () -> anyHealthy().submit(write));
    }
    complete("a read", () -> anyHealthy().read(Consistency.LINEARIZABLE));
    if (sick.contains(leader) && leader.isUp() && !leader.isLeader()) {
      simulation.trace.count(RareBranch.SICK_LEADER_REPLACED);
    }
    finalChecks.forEach(Runnable::run);
    for (SimMember member : sick) {
      member.crash();
      member.checkpointDisk.usableBytes = SimDisk.SIZE_BYTES;
    }
  }

  private void inject(LastingFault fault, SimMember member) {
    simulation.trace.add("lasting fault " + fault + " on member " + member.id);
    healthy.remove(member);
    sick.add(member);
    SimMember.SimProcess process = member.running();
    SimEnvironment environment = Objects.requireNonNull(process.server).environment;
    List<Integer> others =
        simulation.members.stream()
            .filter(other -> other != member)
            .map(other -> other.id)
            .toList();
    switch (fault) {
      case CRASH -> member.crash();
      case PAUSE -> process.pause(FOREVER_MS * MS);
      case PARTITION -> simulation.isolate(member.id, others);
      case INBOUND_PARTITION -> others.forEach(other -> simulation.blockLink(other, member.id));
      case OUTBOUND_PARTITION -> others.forEach(other -> simulation.blockLink(member.id, other));
      case FULL_DISK -> {
        member.disk.usableBytes = 0;
        member.checkpointDisk.usableBytes = 0;
      }
      case HUNG_DISK -> FaultInjector.hangDisk(process, FOREVER_MS);
      case HUNG_APPLIER -> environment.applierThread.pause(FOREVER_MS * MS);
      case HUNG_CHECKPOINT -> environment.checkpointThread.thread.pause(FOREVER_MS * MS);
      case FAILING_CHECKPOINTS -> member.checkpointDisk.failPowerAtStep(1);
      case CHECKPOINT_ROT -> rotCheckpoint(member);
    }
  }

  /**
   * Corrupts every page, because the effect of one bit would depend on the real time that MVStore
   * writes into its files. A failed write then makes the store drop its cache, which holds all of a
   * state this small.
   */
  private void rotCheckpoint(SimMember member) {
    SimDisk disk = member.checkpointDisk;
    List<String> rotten = disk.list().stream().filter(name -> name.endsWith(".mv")).toList();
    rotten.forEach(name -> disk.rot(name, MVSTORE_HEADER_BYTES, 16));
    disk.failPowerAtStep(1);
    complete("a write", () -> anyHealthy().submit(write(1)));
    simulation.await(
        "a checkpoint fails",
        MAX_OUTAGE_MS,
        () -> {
          member.running().replicator.requestCheckpoint();
          return disk.hasFailed();
        });
    disk.repair();
    finalChecks.add(
        () -> {
          simulation.await(
              "member " + member.id + " has replaced its corrupt checkpoint",
              MAX_OUTAGE_MS,
              () -> !disk.hasRottenFile());
          simulation.trace.count(RareBranch.CORRUPT_CHECKPOINT_REPLACED);
        });
  }

  /** Repeats a request until it succeeds. */
  private void complete(String name, Supplier<CompletableFuture<?>> request) {
    long deadlineMs = simulation.trace.nowMs() + MAX_OUTAGE_MS;
    while (true) {
      CompletableFuture<?> response = request.get();
      simulation.await(name + " gets a response", MAX_OUTAGE_MS, response::isDone);
      if (!response.isCompletedExceptionally()) {
        return;
      }
      assertThat(simulation.trace.nowMs())
          .withFailMessage(
              "%s still fails after %d ms with a healthy majority: %s",
              name, MAX_OUTAGE_MS, response.exceptionNow())
          .isLessThan(deadlineMs);
      simulation.runFor(100);
    }
  }

  private Coordinator anyHealthy() {
    return Objects.requireNonNull(pick(healthy).running().server).server().coordinator();
  }

  private static Submission write(int bytes) {
    return Submission.of(
        Submission.Author.ANYONE,
        new Command.Put(
            ZPath.of("/progress"),
            Bytes.wrap(new byte[bytes]),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
