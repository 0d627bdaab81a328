package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a member with a full disk or a slow link is sent little more than it stores, and
 * catches up.
 */
class SlowMemberTest extends SimulatedClusterTestBase {
  private static final int ENTRY_BYTES = 20_000;
  private static final int SNAPSHOT_BYTES = 3_000_000;

  private int written;

  @Test
  void fullFollowerIsProbedWithBackoff() {
    startCluster(3, 0, 64 << 20);
    SimMember full = follower();
    fillDisk(full);
    write(30, 10);
    long before = full.bytesReceived;

    for (int i = 0; i < 200; i++) {
      simulation.propose(leader());
      simulation.runFor(50);
    }

    assertThat(lag(full)).isGreaterThan(200);
    assertThat(full.bytesReceived - before).isLessThan(15L * ENTRY_BYTES);
    full.disk.usableBytes = SimDisk.SIZE_BYTES;
    simulation.await("the follower catches up", 4_000, () -> lag(full) == 0);
  }

  @Test
  void fullFollowerIsSentNoSnapshot() {
    SimMember full = memberInNeedOfSnapshot(3);
    full.disk.usableBytes = 0;
    simulation.isolate(full.id, otherIds(full));
    full.disk.list().stream()
        .filter(name -> name.contains("spare"))
        .forEach(name -> delete(full, name));
    full.start();
    simulation.runFor(2_000);
    simulation.heal();

    simulation.runFor(10_000);

    assertThat(leader().disk.list()).noneMatch(name -> name.startsWith("outgoing"));
    full.disk.usableBytes = SimDisk.SIZE_BYTES;
    simulation.await("the follower catches up", 4_000, () -> lag(full) == 0);
  }

  /** The transfer takes 15 s, during which 15 checkpoints are due. Member 4 is an observer. */
  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void memberOnSlowLinkCatchesUpWithOneSnapshot(int id) {
    SimMember slow = memberInNeedOfSnapshot(id);
    slow.inboundBytesPerSecond = 200_000;
    slow.start();

    write(200, 200);

    assertThat(lag(slow)).isLessThan(3);
    assertThat(simulation.snapshotInstalls).isOne();
    assertThat(slow.bytesReceived).isLessThan((SNAPSHOT_BYTES + 200L * ENTRY_BYTES) * 11 / 10);
  }

  @Test
  @Tag("campaign")
  void observerReceivesEachEntryOnceDespiteAFullLog() {
    startCluster(3, 1);
    SimMember observer = simulation.member(4);
    simulation.runFor(3_000);
    fillDisk(observer);
    observer.bytesReceived = 0;
    write(10, 20);
    assertThat(lag(observer)).isGreaterThanOrEqualTo(9);

    observer.disk.usableBytes = SimDisk.SIZE_BYTES;
    simulation.await("the observer catches up", 10_000, () -> lag(observer) == 0);

    assertThat(observer.bytesReceived).isLessThan(15L * ENTRY_BYTES);
  }

  /** On a slow link, a Hello waits behind the entries. */
  @Test
  @Tag("campaign")
  void observerKeepsASourceThatSendsEntriesButNoHello() {
    startCluster(3, 1);
    simulation.runFor(30_000);
    var sources = new HashSet<Integer>();
    filterFrames(
        simulation.member(4),
        received -> {
          if (received.frame() instanceof PeerFrame.Feed) {
            sources.add(received.header().from());
          }
          return !(received.frame() instanceof PeerFrame.Hello
              && sources.contains(received.header().from()));
        });

    write(8, 1_000); // a Hello is valid for 3 s

    assertThat(sources).hasSize(1);
    assertThat(lag(simulation.member(4))).isZero();
  }

  @Test
  @Tag("campaign")
  void feedResumesForAnObserverThatIsAheadOfIt() {
    SimMember observer = memberInNeedOfSnapshot(4);
    observer.start();
    simulation.runFor(30_000);
    assertThat(lag(observer)).isZero();
    assertThat(simulation.snapshotInstalls).isOne();

    // A late request sets the feed back to entries that only a snapshot has.
    for (SimMember voter : others(observer)) {
      assertThat(nodeOf(voter).state().log().containsLogEntry(2)).isFalse();
      deliver(
          voter,
          observer.running().replicator.member().identity().self(),
          new PeerFrame.FeedRequest(1, true));
    }
    simulation.runFor(2_000);
    write(1, 2_000);

    assertThat(lag(observer)).isZero();
    assertThat(simulation.snapshotInstalls).isOne();
  }

  @Test
  @Tag("campaign")
  void leaderRestartsFromCheckpointTakenWhileLogIsPinned() {
    SimMember slow = startSlowTransfer();
    long snapshotIndex = nodeOf(leader()).state().log().snapshotIndex();
    assertThat(leader().checkpoint.point().index()).isGreaterThan(snapshotIndex + 20);

    simulation.members.forEach(SimMember::crash);
    slow.inboundBytesPerSecond = 0;

    simulation.healAndVerify();
  }

  @Test
  void transferWithoutProgressReleasesTheLog() {
    startSlowTransfer().crash();

    simulation.runFor(31_000);

    assertThat(nodeOf(leader()).state().log().snapshotIndex())
        .isEqualTo(leader().running().logConsumer.lastIndex);
  }

  @Test
  void lowDiskSpaceReleasesTheLog() {
    startSlowTransfer();

    leader().disk.usableBytes = 25L * ENTRY_BYTES;
    simulation.runFor(2_000);

    assertThat(nodeOf(leader()).state().log().snapshotIndex())
        .isEqualTo(leader().running().logConsumer.lastIndex);
  }

  @Test
  void transferStartsOverAtOnceWhenReceiverRestarts() {
    SimMember slow = startSlowTransfer();

    slow.crash();
    slow.inboundBytesPerSecond = 0;
    slow.start();

    simulation.await("the follower catches up", 10_000, () -> lag(slow) == 0);
  }

  @Test
  void followerKeepsItsLeaderWhileCatchingUpOverSlowLink() {
    startCluster(3, 0, 64 << 20);
    SimMember slow = follower();
    slow.crash();
    for (int i = 0; i < 16; i++) {
      leader().running().replicator.propose(simulation.entry("v-" + i, 200_000));
    }
    simulation.runFor(1_000);
    slow.inboundBytesPerSecond = 1_000_000;
    slow.start();
    simulation.await(
        "the leader is known", 1_500, () -> slow.running().replicator.leadership().hasLeader());

    simulation.await(
        "the follower catches up",
        10_000,
        () -> {
          assertThat(slow.running().replicator.leadership().hasLeader()).isTrue();
          return lag(slow) == 0;
        });
  }

  /** A timeout would make the caller propose the entry again. */
  @Test
  void largeProposalOutlastsSlowQuorum() {
    simulation.createMembers(3, 1);
    simulation.members.forEach(member -> member.proposalTimeout = Duration.ofSeconds(2));
    simulation.members.forEach(member -> member.snapshotTriggerBytes = 64 << 20);
    simulation.healAndVerify();
    simulation.runFor(2_000);
    simulation.members.forEach(member -> member.disk.queueMs = 3_000);

    var results =
        simulation.members.stream()
            .map(
                member ->
                    member
                        .running()
                        .replicator
                        .propose(simulation.entry("v-" + member.id, 80_000))
                        .toCompletableFuture())
            .toList();
    simulation.runFor(10_000);

    assertThat(results).allMatch(result -> result.getNow(null) instanceof ProposalResult.Committed);
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 4_000, 7_000, 12_000, 25_000})
  @Tag("campaign")
  void oneStreamEntersRemoteZoneAfterPartition(int partitionMs) {
    startCluster(3, 3, 64 << 20);
    simulation.runFor(25_000);
    List<SimMember> voters = simulation.members.subList(0, 3);
    voters.forEach(voter -> simulation.isolate(voter.id, List.of(4, 5, 6)));
    simulation.runFor(partitionMs);
    simulation.heal();
    long before = netBytesSent(voters);

    write(100, 250);

    assertThat(simulation.members).allMatch(member -> lag(member) <= 1);
    assertThat(netBytesSent(voters) - before).isLessThan(115L * ENTRY_BYTES);
  }

  @Test
  void observerRequestsLostEntriesOnce() {
    startCluster(1, 1, 64 << 20);
    simulation.runFor(3_000);
    SimMember observer = simulation.member(2);
    observer.inboundBytesPerSecond = 400_000;
    simulation.setLossRate(1);
    write(1, 20);
    simulation.setLossRate(0);

    write(40, 1);
    simulation.runFor(10_000);

    assertThat(lag(observer)).isZero();
    assertThat(observer.bytesReceived).isLessThan(2 * 45L * ENTRY_BYTES);
  }

  private static long netBytesSent(List<SimMember> members) {
    return members.stream()
        .mapToLong(member -> member.running().bytesSent - member.bytesReceived)
        .sum();
  }

  private SimMember startSlowTransfer() {
    SimMember slow = memberInNeedOfSnapshot(3);
    slow.inboundBytesPerSecond = 200_000;
    slow.start();
    write(40, 200);
    return slow;
  }

  /** Returns the stopped member, whose next entry is in no voter's log. */
  private SimMember memberInNeedOfSnapshot(int id) {
    simulation.snapshotPaddingBytes = SNAPSHOT_BYTES;
    startCluster(3, id - 3, 5 * ENTRY_BYTES);
    SimMember member = simulation.member(id);
    member.crash();
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    write(10, 100);
    simulation.runFor(5_000);
    others(member).forEach(SimMember::crash);
    others(member).forEach(SimMember::start);
    simulation.await("a leader is elected", 10_000, () -> simulation.leader() != null);
    return member;
  }

  private void fillDisk(SimMember member) {
    member.disk.usableBytes = 0;
    simulation.await(
        "the spare segments are used up",
        10_000,
        () -> {
          simulation.propose(leader());
          return !member.running().replicator.headroom().canAppend();
        });
  }

  private static void delete(SimMember member, String name) {
    try {
      member.disk.delete(name);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void write(int count, int intervalMs) {
    for (int i = 0; i < count; i++) {
      leader().running().replicator.propose(simulation.entry("v-" + written++, ENTRY_BYTES));
      simulation.runFor(intervalMs);
    }
  }

  private long lag(SimMember member) {
    return leader().running().logConsumer.lastIndex - member.running().logConsumer.lastIndex;
  }
}
