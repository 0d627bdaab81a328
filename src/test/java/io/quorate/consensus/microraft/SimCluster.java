package io.quorate.consensus.microraft;

import static io.quorate.consensus.microraft.Simulation.MS;

import io.quorate.config.ClusterConfiguration.Finalization;
import io.quorate.consensus.Replicator;
import io.quorate.consensus.microraft.FaultInjector.Fault;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.server.limit.HeapSize;
import io.quorate.simulation.Node;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.RevisionRetention;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * One simulated cluster of real servers, for scenarios that have several. The scenario advances
 * them in lockstep. Not thread-safe.
 */
public final class SimCluster implements AutoCloseable {
  private static final long EPOCH_MS = 1_800_000_000_000L;
  private static final HeapSize HEAP = new HeapSize(64 << 20, 1 << 20);
  private static final List<Fault> FAULTS =
      List.of(
          Fault.POWER_FAILURE,
          Fault.LEADER_POWER_FAILURE,
          Fault.KILL,
          Fault.ISOLATION,
          Fault.ISOLATED_LEADER,
          Fault.TRANSFER,
          Fault.PAUSE,
          Fault.SLOW_THREAD,
          Fault.CHECKPOINT);

  private final Simulation simulation;
  private final FaultInjector injector;

  /**
   * @param firstId the lowest member ID. Clusters that run at the same time must share no ID.
   */
  public record Config(
      int firstId,
      int voters,
      ClusterSettings settings,
      RevisionRetention retention,
      Finalization finalization) {}

  /** Receives every state that any member applies or loads. */
  public interface Listener {
    void onState(long index, List<Submission> applied, List<Outcome> outcomes, State after);
  }

  /** The disks of all members at one instant, as after a power failure. */
  public static final class Volumes {
    private final List<SimDisk> logs;
    private final List<SimDisk> checkpoints;

    private Volumes(List<SimMember> members) {
      logs = members.stream().map(member -> member.disk.durableCopy()).toList();
      checkpoints = members.stream().map(member -> member.checkpointDisk.durableCopy()).toList();
    }
  }

  /**
   * Creates a cluster whose members are down.
   *
   * @param restored the state of a backup from which it starts, if any
   */
  public SimCluster(
      Random random, long nowMs, Config config, @Nullable State restored, Listener listener) {
    simulation = new Simulation(random.nextLong());
    simulation.nowNanos = nowMs * MS;
    simulation.maxJitterMs = 1 + random.nextInt(5);
    simulation.scenario = new Setup(config, Optional.ofNullable(restored), listener);
    injector = new FaultInjector(simulation);
    List<Replicator.Member> voters =
        simulation.memberList(
            config.firstId, config.firstId + config.voters - 1, Replicator.Role.VOTER);
    for (Replicator.Member voter : voters) {
      SimMember member = simulation.new SimMember(voter.id(), voters);
      member.clockOffsetMs += EPOCH_MS;
      member.snapshotTriggerBytes = 200_000;
      simulation.members.add(member);
    }
  }

  /** Runs {@code task} with the members' logs switched off, unless the run is verbose. */
  public static void withoutLogs(Runnable task) {
    Simulation.RaftErrorAppender errors = Simulation.captureRaftErrors();
    try {
      task.run();
    } finally {
      Simulation.restoreLogging(errors);
    }
  }

  /** Returns the time of a wall clock that is ahead of every member's. */
  public long wallMs() {
    return simulation.trace.nowMs() + EPOCH_MS + 10_000;
  }

  public void runFor(long millis) {
    simulation.runFor(millis);
  }

  /** Returns the members that are up. */
  public List<Node> nodes() {
    return simulation.members.stream()
        .filter(SimMember::isUp)
        .<Node>map(member -> Objects.requireNonNull(member.running().server))
        .toList();
  }

  /** Returns whether the process of a node that is alive is suspended. */
  public boolean isPaused(Node node) {
    return simulation.member(node.id()).running().thread.busyUntil > simulation.nowNanos + 50 * MS;
  }

  /** Injects a random fault that loses no acknowledged write, and returns its name. */
  public String injectFault() {
    Fault fault = FAULTS.get(simulation.random.nextInt(FAULTS.size()));
    injector.inject(fault);
    return fault.name();
  }

  /** Pauses the leader's applier, and returns the leader, if there is one. */
  public @Nullable Node delayLeaderApply(long millis) {
    SimMember leader = simulation.leader();
    if (leader == null) {
      return null;
    }
    SimServer server = Objects.requireNonNull(leader.running().server);
    server.environment.applierThread.pause(millis * MS);
    return server;
  }

  /** Ends all partitions, and starts the members that are down. */
  public void heal() {
    simulation.heal();
    simulation.members.stream().filter(member -> !member.isUp()).forEach(SimMember::start);
  }

  public Volumes copyVolumes() {
    return new Volumes(simulation.members);
  }

  /** Gives the members, which must be down, copies of another cluster's disks. */
  public void mount(Volumes volumes) {
    for (int i = 0; i < simulation.members.size(); i++) {
      simulation.members.get(i).disk = volumes.logs.get(i).durableCopy();
      simulation.members.get(i).checkpointDisk = volumes.checkpoints.get(i).durableCopy();
    }
  }

  /** Kills all members. */
  @Override
  public void close() {
    simulation.members.forEach(SimMember::kill);
  }

  private record Setup(Config config, Optional<State> initialState, Listener listener)
      implements ServerSetup, ServerSetup.Observer {
    @Override
    public Options options() {
      return new Options(
          config.settings, config.retention, Duration.ofSeconds(3), config.finalization);
    }

    @Override
    public Observer observer() {
      return this;
    }

    /** Each batch copies the simulated file, which makes small ones slow after a bulk load. */
    @Override
    public long minUnsavedBytes() {
      return 1 << 20;
    }

    @Override
    public HeapSize heapOf(int id) {
      return HEAP;
    }

    @Override
    public boolean expectsFailure(SimMember member, Throwable failure) {
      return false;
    }

    @Override
    public void onApplied(
        long index, List<Submission> applied, List<Outcome> outcomes, State after) {
      listener.onState(index, applied, outcomes, after);
    }

    @Override
    public void checkState(long index, State state) {
      listener.onState(index, List.of(), List.of(), state);
    }
  }
}
