package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.microraft.RaftRole;
import io.microraft.report.RaftNodeReport;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderTrackerTest {
  private static final PeerEndpoint SELF = new PeerEndpoint(1, 11, "");
  private static final PeerEndpoint OTHER = new PeerEndpoint(2, 22, "");

  private final LeaderTracker tracker = new LeaderTracker();

  private static RaftNodeReport report(int term, PeerEndpoint leader, PeerEndpoint... voters) {
    var report = mock(RaftNodeReport.class, RETURNS_DEEP_STUBS);
    when(report.getEndpoint()).thenReturn(SELF);
    when(report.getRole()).thenReturn(leader.equals(SELF) ? RaftRole.LEADER : RaftRole.FOLLOWER);
    when(report.getEffectiveMembers().getVotingMembers()).thenReturn(List.of(voters));
    when(report.getTerm().getTerm()).thenReturn(term);
    when(report.getTerm().getLeaderEndpoint()).thenReturn(leader);
    return report;
  }

  @Test
  void failingListenerDoesNotBlockOtherListeners() {
    var notifications = new ArrayList<Leadership>();
    tracker.addListener(
        leadership -> {
          throw new IllegalStateException("injected");
        });
    tracker.addListener(notifications::add);

    assertThat(tracker.onReport(report(3, OTHER, SELF, OTHER))).isTrue();
    assertThat(tracker.onReport(report(3, OTHER, SELF, OTHER))).isFalse();
    tracker.notifyListeners();

    assertThat(notifications).containsExactly(new Leadership(3, 2, false));
  }

  /**
   * Until the first entry of the leader's term is applied, acknowledged entries may be unapplied.
   */
  @Test
  void singleVoterUsesAppliedIndexAsReadIndexAfterTermStarts() {
    tracker.onReport(report(4, SELF, SELF));
    tracker.advanceReadIndex(7);
    assertThat(tracker.singleVoterReadIndex()).isNegative();

    tracker.onTermStarted(4);
    tracker.advanceReadIndex(8);
    assertThat(tracker.singleVoterReadIndex()).isEqualTo(8);

    tracker.onReport(report(4, SELF, SELF, OTHER));
    tracker.advanceReadIndex(9);
    assertThat(tracker.singleVoterReadIndex()).isNegative();
  }

  @Test
  void startOfEarlierTermDoesNotEnableSingleVoterReadIndex() {
    tracker.onReport(report(5, SELF, SELF));
    tracker.onTermStarted(4);
    tracker.advanceReadIndex(8);

    assertThat(tracker.singleVoterReadIndex()).isNegative();
  }
}
