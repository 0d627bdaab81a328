package io.quorate.consensus.microraft.node;

import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.report.RaftNodeReport;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the current leader and term as reported by MicroRaft, and notifies leadership listeners.
 *
 * <p>Also detects when this member is the leader and the only voter. No other member can then have
 * committed anything, so a read index needs no quorum round trip.
 *
 * <p>Updated on the Raft thread; readable from any thread.
 */
public final class LeaderTracker {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderTracker.class);
  private static final long NO_INDEX = -1;

  private final List<Consumer<Leadership>> listeners = new CopyOnWriteArrayList<>();
  private volatile Leadership leadership = new Leadership(0, 0, false);
  private volatile long singleVoterReadIndex = NO_INDEX;
  private boolean isSoleVoterLeader;
  private int term;
  private int soleVoterTerm;

  Leadership leadership() {
    return leadership;
  }

  /** Adds a listener that receives every leadership change in order, on the Raft thread. */
  void addListener(Consumer<Leadership> listener) {
    listeners.add(listener);
  }

  /**
   * Returns the read index while this member is the leader and the only voter, or else a negative
   * value.
   */
  long singleVoterReadIndex() {
    return singleVoterReadIndex;
  }

  /**
   * Updates the state from a MicroRaft report and returns whether leadership changed. The caller
   * then calls {@link #notifyListeners}.
   */
  public boolean onReport(RaftNodeReport report) {
    Collection<RaftEndpoint> voters = report.getEffectiveMembers().getVotingMembers();
    boolean isLeader = report.getRole() == RaftRole.LEADER;
    isSoleVoterLeader = isLeader && voters.size() == 1 && voters.contains(report.getEndpoint());
    if (!isSoleVoterLeader) {
      soleVoterTerm = 0;
      singleVoterReadIndex = NO_INDEX;
    }
    RaftEndpoint leader = report.getTerm().getLeaderEndpoint();
    int leaderId = leader == null ? 0 : ((PeerEndpoint) leader).id();
    term = report.getTerm().getTerm();
    return update(new Leadership(term, leaderId, isLeader));
  }

  /**
   * Sets the leader and term and returns whether they changed. The caller then calls {@link
   * #notifyListeners}.
   */
  public boolean update(Leadership current) {
    Leadership previous = leadership;
    leadership = current;
    int leaderId = current.leaderId();
    if (leaderId != 0 && (leaderId != previous.leaderId() || current.term() != previous.term())) {
      LOG.info("Leader elected: leader={}, term={}", leaderId, current.term());
    }
    return !leadership.equals(previous);
  }

  public void notifyListeners() {
    for (Consumer<Leadership> listener : listeners) {
      try {
        listener.accept(leadership);
      } catch (RuntimeException e) {
        LOG.warn("A leadership listener failed", e);
      }
    }
  }

  /**
   * Called when a leader's first entry has been applied. Only then is every previously acknowledged
   * entry known to be applied.
   */
  public void onTermStarted(int startedTerm) {
    soleVoterTerm = isSoleVoterLeader && startedTerm == term ? startedTerm : 0;
  }

  /** Has an effect only on a single voter. The entry at {@code index} must be committed. */
  public void advanceReadIndex(long index) {
    if (soleVoterTerm != 0) {
      singleVoterReadIndex = index;
    }
  }

  /** Disables the single-voter read index when the member stops. */
  public void stop() {
    singleVoterReadIndex = NO_INDEX;
  }

  void clearLeader() {
    leadership = new Leadership(leadership.term(), 0, false);
  }
}
