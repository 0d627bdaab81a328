package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.microraft.impl.RaftNodeImpl;
import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Member 1 is the leader and transfers leadership. RaftWorkaroundsTest covers MicroRaft's part. */
class LeadershipTransferTest {
  private static final PeerEndpoint SELF = new PeerEndpoint(1, 11, "");
  private static final PeerEndpoint SECOND = new PeerEndpoint(2, 22, "");
  private static final PeerEndpoint THIRD = new PeerEndpoint(3, 33, "");

  private final TestContext context = new TestContext();
  private final RaftNodeImpl raft = mock(RaftNodeImpl.class, RETURNS_DEEP_STUBS);
  private final PeerTable peers = context.newPeerTable(List::of);
  private final LeadershipTransfer transfer = new LeadershipTransfer(context, peers, paused -> {});
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  @BeforeEach
  void becomeLeader() {
    context.node = raft;
    context.leadership = new Leadership(5, 1, true);
    when(raft.getLocalEndpoint()).thenReturn(SELF);
    when(raft.getCommittedMembers().getMembers()).thenReturn(List.of(SELF, SECOND, THIRD));
    when(raft.getCommittedMembers().getVotingMembers()).thenReturn(List.of(SELF, SECOND, THIRD));
    when(raft.state().commitIndex()).thenReturn(10L);
    when(raft.state().log().lastLogOrSnapshotIndex()).thenReturn(10L);
    when(raft.transferLeadership(any())).thenReturn(CompletableFuture.completedFuture(null));
    setMatchIndex(SECOND, 10);
    setMatchIndex(THIRD, 7);
  }

  private void setMatchIndex(PeerEndpoint peer, long index) {
    when(raft.state().leaderState().getFollowerStateOrNull(peer).matchIndex()).thenReturn(index);
  }

  @Test
  void choosesReachableVoterWithHighestMatchIndex() {
    assertThat(transfer.chooseSuccessor()).as("no voter has been in contact").isNull();
    peers.recordContact(THIRD);
    assertThat(transfer.chooseSuccessor()).isEqualTo(THIRD);
    peers.recordContact(SECOND);
    assertThat(transfer.chooseSuccessor()).isEqualTo(SECOND);

    context.connected = false;

    assertThat(transfer.chooseSuccessor()).isNull();
  }

  @Test
  void transferWaitsForTargetToCatchUp() {
    transfer.transferTo(raft, 3, done);
    context.thread.advance(100);
    verify(raft, never()).transferLeadership(any());

    setMatchIndex(THIRD, 10);
    context.thread.advance(2);
    verify(raft).transferLeadership(THIRD);
    assertThat(done).isNotDone();

    context.leadership = new Leadership(6, 3, false);
    context.thread.advance(2);
    assertThat(done).isCompleted();
    assertThat(transfer.isInProgress()).isFalse();
  }

  @Test
  void transferToLaggingMemberTimesOut() {
    transfer.transferTo(raft, 3, done);
    assertThat(transfer.isInProgress()).isTrue();

    for (int i = 0; i < 301; i++) {
      context.thread.advance(10);
    }

    assertThatThrownBy(done::join).hasCauseInstanceOf(NoQuorumException.class);
    assertThat(transfer.isInProgress()).isFalse();
    verify(raft, never()).transferLeadership(any());
  }

  @Test
  void rejectsConcurrentTransferAndUnknownTarget() {
    transfer.transferTo(raft, 3, done);
    CompletableFuture<Void> second = new CompletableFuture<>();
    CompletableFuture<Void> toUnknownMember = new CompletableFuture<>();

    transfer.transferTo(raft, 2, second);
    transfer.transferTo(raft, 9, toUnknownMember);

    assertThatThrownBy(second::join).hasMessageContaining("leadership transfer is in progress");
    assertThatThrownBy(toUnknownMember::join).hasMessageContaining("member 9 is not a voter");
    assertThat(done).isNotDone();
  }
}
