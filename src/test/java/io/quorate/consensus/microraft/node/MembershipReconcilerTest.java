package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.UnknownOutcomeException;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.PeerFrame.ChangeStatus;
import io.quorate.consensus.microraft.frame.PeerFrame.ChangeType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests how a follower forwards membership changes. MembershipWorkaroundsTest covers the leader's
 * side.
 */
class MembershipReconcilerTest {
  private final TestContext context = new TestContext();
  private final RaftAssertions assertions = new RaftAssertions(context, failure -> {});
  private final PeerTable peers = context.newPeerTable(List::of);
  private final LeadershipTransfer transfer = new LeadershipTransfer(context, peers, paused -> {});
  private final MembershipReconciler reconciler =
      new MembershipReconciler(context, peers, transfer, assertions, 0, () -> {});

  private CompletableFuture<Void> submit(ChangeType type, int id) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    reconciler.submitChange(type, id, "", done);
    return done;
  }

  private void respond(ChangeStatus status, String reason) {
    reconciler.onChangeResult(
        new PeerFrame.ChangeResponse(
            context.lastSent(PeerFrame.ChangeRequest.class).requestId(), status, reason));
  }

  @Test
  void forwardedChangeCompletesWithLeadersResponse() {
    context.leadership = new Leadership(1, 2, false);

    CompletableFuture<Void> done = submit(ChangeType.REMOVE, 3);
    respond(ChangeStatus.DONE, "");
    CompletableFuture<Void> invalid = submit(ChangeType.REMOVE, 9);
    respond(ChangeStatus.WRONG, "there is no member 9");

    assertThat(done).isCompleted();
    assertThatThrownBy(invalid::join)
        .hasCauseInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("no member 9");
  }

  @Test
  void leaderChangeCompletesTransferAndLeavesOtherOutcomesUnknown() {
    context.leadership = new Leadership(1, 2, false);
    CompletableFuture<Void> transferred = submit(ChangeType.LEAD, 3);
    CompletableFuture<Void> removed = submit(ChangeType.REMOVE, 3);

    reconciler.onLeaderChange(3);

    assertThat(transferred).isCompleted();
    assertThatThrownBy(removed::join).hasCauseInstanceOf(UnknownOutcomeException.class);
  }

  @Test
  void rejectsChangeWithoutLeader() {
    assertThatThrownBy(submit(ChangeType.REMOVE, 3)::join)
        .hasCauseInstanceOf(NoQuorumException.class);
  }
}
