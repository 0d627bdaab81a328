package io.quorate.server.cluster;

import io.quorate.consensus.Replicator;
import io.quorate.consensus.Replicator.MembershipView;
import io.quorate.server.Clock;
import io.quorate.server.cluster.MemberStatusTable.ReceivedReport;
import io.quorate.server.limit.HeapBudget;
import io.quorate.server.limit.MemberHeap;
import io.quorate.state.FormatLevel;
import io.quorate.state.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The decisions that depend on the reports of a majority: which member may stop or lead, which
 * heaps and disks limit the cluster, and which format level all members support. Thread-safe.
 */
public final class QuorumRules {
  /** Maximum lag of a leadership transfer target, which catches up during the transfer. */
  private static final long MAX_TRANSFER_LAG_ENTRIES = 1_000;

  /** Allows for the entries that a busy cluster commits while a report is relayed. */
  private static final long MAX_CAUGHT_UP_LAG_ENTRIES = 20_000;

  /** The time within which all voters must request to stop for the cluster to count as closing. */
  private static final long UNINSTALL_WINDOW_MS = 30_000;

  private final MemberStatusTable table;
  private final Clock clock;

  QuorumRules(MemberStatusTable table, Clock clock) {
    this.table = table;
    this.clock = clock;
  }

  /**
   * Like {@link MemberStatusTable#heaps}, but without the voters that are far too small for {@code
   * state}, provided that the others are a majority. The local member stops if it is omitted, so
   * that needs a majority which is healthy now.
   *
   * @param isCaughtUp whether {@code state} is recent, and not one that a replay passes through
   */
  public List<MemberHeap> limitingHeaps(MembershipView cluster, State state, boolean isCaughtUp) {
    List<MemberHeap> known = table.heaps(cluster);
    List<MemberHeap> kept =
        known.stream()
            .filter(member -> !member.voter() || !HeapBudget.isUndersized(member.size(), state))
            .toList();
    if (kept.size() == known.size() || !isCaughtUp) {
      return known;
    }
    boolean keepsLocal = kept.stream().anyMatch(member -> member.id() == table.localId());
    long others =
        kept.stream()
            .filter(MemberHeap::voter)
            .filter(
                voter ->
                    keepsLocal
                        || table
                            .recentReport(voter.id())
                            .filter(report -> !report.stalled())
                            .isPresent())
            .count();
    return others > votersOf(cluster).count() / 2 ? kept : known;
  }

  private static Stream<Replicator.Progress> votersOf(MembershipView cluster) {
    return cluster.progress().stream()
        .filter(progress -> progress.member().role() == Replicator.Role.VOTER);
  }

  /** Whether the cluster is being uninstalled, so that waiting would preserve nothing. */
  boolean arePeersAllStopping(MembershipView cluster) {
    return votersOf(cluster)
        .filter(voter -> voter.member().id() != cluster.localId())
        .map(voter -> table.lastReport(voter.member().id()))
        .allMatch(
            last ->
                last != null
                    && last.condition().stopAuthorized()
                    && clock.monotonicMs() - last.receivedAtMs() <= UNINSTALL_WINDOW_MS);
  }

  /**
   * Whether a majority of the voters, without the local member, are not stalled according to
   * reports that were recent at {@code timeMs} or have arrived since.
   */
  public boolean othersHadQuorumAt(long timeMs, MembershipView cluster) {
    int voters = 0;
    int healthy = 0;
    for (Replicator.Progress progress : cluster.progress()) {
      if (progress.member().role() == Replicator.Role.VOTER) {
        voters++;
        ReceivedReport last = table.lastReport(progress.member().id());
        if (last != null
            && last.report().id() != cluster.localId()
            && !last.report().stalled()
            && timeMs - last.receivedAtMs() <= MemberStatusTable.MAX_REPORT_AGE_MS) {
          healthy++;
        }
      }
    }
    return healthy > voters / 2;
  }

  /**
   * Whether the cluster has a quorum that it would lose without the local member and the peers that
   * stop before it. False for fewer than 3 voters, which can never spare one.
   */
  boolean isNeededForQuorum(MembershipView cluster, StopRequest stopRequest) {
    int voters = 0;
    int running = 0;
    int caughtUpPeers = 0;
    boolean isVoter = false;
    for (Replicator.Progress progress : cluster.progress()) {
      if (progress.member().role() != Replicator.Role.VOTER) {
        continue;
      }
      StatusReport report = table.recentReport(progress.member().id()).orElse(null);
      voters++;
      running += progress.reachable() || report != null ? 1 : 0;
      if (progress.member().id() == cluster.localId()) {
        isVoter = true;
      } else if (progress.reachable()
          && report != null
          && keepsServing(report, cluster, stopRequest)) {
        caughtUpPeers++;
      }
    }
    boolean hasQuorum = running > voters / 2;
    boolean peersFormQuorum = caughtUpPeers > voters / 2;
    return isVoter && voters >= 3 && hasQuorum && !peersFormQuorum;
  }

  /** Whether a peer can acknowledge writes, and will not stop before the local member. */
  private boolean keepsServing(StatusReport peer, MembershipView cluster, StopRequest stopRequest) {
    boolean stopsFirst =
        stopRequest.yieldsTo(
            table.conditionOf(peer.id()).stop(),
            peer.id() > cluster.localId(),
            clock.monotonicMs());
    boolean isCaughtUp = cluster.commitIndex() - peer.applied() <= MAX_CAUGHT_UP_LAG_ENTRIES;
    return !peer.stalled() && !stopsFirst && isCaughtUp;
  }

  /** Whether so many voters report a full disk that the rest are not a majority. */
  public boolean quorumLacksDiskSpace(Replicator replicator) {
    int voters = 0;
    int full = 0;
    for (Replicator.Progress progress : replicator.membership().progress()) {
      if (progress.member().role() == Replicator.Role.VOTER) {
        voters++;
        full +=
            table
                    .recentReport(progress.member().id())
                    .filter(report -> !report.hasDiskSpace())
                    .isPresent()
                ? 1
                : 0;
      }
    }
    return full > 0 && voters - full < voters / 2 + 1;
  }

  /**
   * Returns the {@link FormatLevel} to which the leader may raise the cluster by itself, which may
   * be its current one.
   *
   * <ul>
   *   <li>Any cluster gets the highest level that all members support, unless a member is absent or
   *       a voter wants manual finalization.
   *   <li>A cluster below the minimum serves no client, so it waits for neither. It gets the
   *       minimum once a majority runs this version and no reachable member runs an older one.
   *   <li>A new cluster has nothing to roll back to, and then gets the newest level instead.
   * </ul>
   *
   * @param state the state with all entries of earlier terms
   */
  int targetLevel(MembershipView cluster, State state) {
    int target = Math.max(state.level(), unanimousLevel(cluster));
    if (state.level() >= FormatLevel.MIN_SERVING || !isRunByThisVersion(cluster)) {
      return target;
    }
    return isNew(state) ? FormatLevel.NEWEST : Math.max(target, FormatLevel.MIN_SERVING);
  }

  private static boolean isNew(State state) {
    return state.zxid() == 0 && state.level() == 0;
  }

  /** Returns 0 unless all members report, and no voter wants manual finalization. */
  private int unanimousLevel(MembershipView cluster) {
    boolean isManual = votersOf(cluster).anyMatch(voter -> isManual(voter, cluster));
    return isManual
        ? 0
        : cluster.progress().stream()
            .mapToInt(member -> supportedLevel(member, cluster))
            .reduce(FormatLevel.NEWEST, Math::min);
  }

  private boolean isRunByThisVersion(MembershipView cluster) {
    long upgradedCount = votersOf(cluster).filter(voter -> isUpgraded(voter, cluster)).count();
    return upgradedCount > votersOf(cluster).count() / 2
        && reachableOlderMembers(cluster).isEmpty();
  }

  /** Returns the IDs of the reachable members that have not reported this version's level. */
  List<Integer> reachableOlderMembers(MembershipView cluster) {
    return cluster.progress().stream()
        .filter(member -> member.reachable() && !isUpgraded(member, cluster))
        .map(member -> member.member().id())
        .toList();
  }

  private boolean isUpgraded(Replicator.Progress member, MembershipView cluster) {
    return supportedLevel(member, cluster) >= FormatLevel.NEWEST;
  }

  /** Returns 0 for a member without a recent report. */
  private int supportedLevel(Replicator.Progress member, MembershipView cluster) {
    int id = member.member().id();
    return id == cluster.localId()
        ? table.localLevel()
        : table.recentReport(id).map(StatusReport::level).orElse(0);
  }

  private boolean isManual(Replicator.Progress member, MembershipView cluster) {
    int id = member.member().id();
    return id == cluster.localId()
        ? table.localUpgrade().manual()
        : table.recentReport(id).filter(report -> report.upgrade().manual()).isPresent();
  }

  /** Returns the voters with their zone and eligibility, as input for {@link LeaderPlacement}. */
  public List<LeaderPlacement.Voter> voters(MembershipView cluster) {
    var voters = new ArrayList<LeaderPlacement.Voter>();
    for (Replicator.Progress progress : cluster.progress()) {
      int id = progress.member().id();
      if (progress.member().role() == Replicator.Role.VOTER) {
        Optional<StatusReport> report = table.recentReport(id);
        voters.add(
            new LeaderPlacement.Voter(
                id,
                id == cluster.localId()
                    ? table.zone()
                    : report.map(status -> status.location().zone()).orElse(""),
                canLead(progress, cluster)));
      }
    }
    return voters;
  }

  /** On the leader: returns the other voter with the longest log among those that can lead. */
  Optional<Integer> successor(MembershipView cluster) {
    return votersOf(cluster)
        .filter(voter -> voter.member().id() != cluster.localId() && canLead(voter, cluster))
        .max(Comparator.comparingLong(Replicator.Progress::matchIndex))
        .map(voter -> voter.member().id());
  }

  private boolean canLead(Replicator.Progress voter, MembershipView cluster) {
    return voter.reachable()
        && cluster.commitIndex() - voter.matchIndex() <= MAX_TRANSFER_LAG_ENTRIES
        && table.recentReport(voter.member().id()).filter(StatusReport::canLead).isPresent()
        && table.conditionOf(voter.member().id()).canLead();
  }
}
