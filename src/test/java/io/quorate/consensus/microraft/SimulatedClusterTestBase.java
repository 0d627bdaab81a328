package io.quorate.consensus.microraft;

import io.microraft.impl.RaftNodeImpl;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.PeerFrameCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;

/** Base class for tests that inject specific faults into a simulated cluster. */
abstract class SimulatedClusterTestBase {
  final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();
  final Simulation simulation = new Simulation(7);

  SimulatedClusterTestBase() {
    errorAppender.current = simulation;
  }

  @AfterEach
  void restoreLogging() {
    Simulation.restoreLogging(errorAppender);
  }

  void startCluster(int voters, int observers) {
    startCluster(voters, observers, 1 << 20);
  }

  void startCluster(int voters, int observers, int snapshotTriggerBytes) {
    simulation.createMembers(voters, observers);
    simulation.members.forEach(m -> m.snapshotTriggerBytes = snapshotTriggerBytes);
    simulation.members.forEach(SimMember::start);
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    simulation.runFor(500);
  }

  SimMember leader() {
    return Objects.requireNonNull(simulation.leader());
  }

  SimMember follower() {
    SimMember leader = leader();
    return simulation.members.stream()
        .filter(m -> m != leader && m.isUp() && m.id <= 3)
        .findFirst()
        .orElseThrow();
  }

  SimMember thirdMember(SimMember first, SimMember second) {
    return simulation.members.stream()
        .filter(m -> m != first && m != second && m.id <= 3)
        .findFirst()
        .orElseThrow();
  }

  List<Integer> otherIds(SimMember member) {
    return simulation.members.stream().filter(m -> m != member).map(m -> m.id).toList();
  }

  List<SimMember> others(SimMember member) {
    return simulation.members.stream().filter(m -> m != member).toList();
  }

  void proposeAt(SimMember member, int count) {
    for (int i = 0; i < count; i++) {
      simulation.propose(member);
    }
  }

  static void deliver(SimMember to, PeerEndpoint from, PeerFrame frame) {
    MicroRaftReplicator target = to.running().replicator;
    UUID clusterId = UUID.fromString(target.member().identity().clusterId());
    PeerFrameCodec.Header header =
        new PeerFrameCodec.Header(
            clusterId.getMostSignificantBits() ^ clusterId.getLeastSignificantBits(),
            from.id(),
            from.incarnation(),
            target.member().identity().self().incarnation());
    to.running().frameListener.accept(PeerFrameCodec.encode(header, frame));
  }

  /** Passes only the frames that {@code filter} accepts to a member's current process. */
  static void filterFrames(SimMember to, Predicate<PeerFrameCodec.Decoded> filter) {
    Consumer<ByteBuffer> listener = to.running().frameListener;
    to.running().frameListener =
        frame -> {
          if (filter.test(decode(frame))) {
            listener.accept(frame);
          }
        };
  }

  static PeerFrameCodec.Decoded decode(ByteBuffer frame) {
    try {
      return PeerFrameCodec.decode(frame.duplicate(), "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static RaftNodeImpl nodeOf(SimMember member) {
    return Objects.requireNonNull(member.running().replicator.member().node());
  }
}
