package io.quorate.server.cluster;

import io.quorate.config.MemberAddress;
import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.Replicator;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.MembershipView;
import io.quorate.consensus.Replicator.Progress;
import io.quorate.consensus.UnknownOutcomeException;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.Failures;
import io.quorate.server.IndeterminateException;
import io.quorate.server.LeaderRpc;
import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.limit.HeapUsage;
import io.quorate.state.FormatLevel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Cluster administration: reports member status, changes membership and transfers leadership.
 * Thread-safe.
 */
public final class ClusterAdmin {
  /** How long {@link #addPending} waits for the cluster to reject an invalid member. */
  private static final long REJECTION_WAIT_MS = 400;

  private static final long POLL_INTERVAL_MS = 20;
  private static final int MAX_POLLS = 150;

  private final Coordinator coordinator;
  private final MemberStatusTable statusTable;

  public ClusterAdmin(Coordinator coordinator, MemberStatusTable statusTable) {
    this.coordinator = coordinator;
    this.statusTable = statusTable;
  }

  /** The role of a member in the cluster. */
  public enum Role {
    LEADER,
    FOLLOWER,
    OBSERVER
  }

  /** Health of a member, as seen by the local member. */
  public enum Health {
    OK,
    UNREACHABLE,
    NO_LEADER,
    STALLED,
    LOW_DISK
  }

  /** The cluster as seen by the local member. */
  public record View(String clusterId, List<MemberView> members) {
    public View {
      members = List.copyOf(members);
    }

    public long unreachableVoterCount() {
      return members.stream()
          .filter(member -> member.role() != Role.OBSERVER && member.health() == Health.UNREACHABLE)
          .count();
    }
  }

  /**
   * Status of one member. A member is unreachable if it has sent no recent status report.
   *
   * @param applied its applied index; if it is unreachable, the index known to be on its disk
   * @param committed its commit index
   * @param lagEntries how far {@code applied} is behind the cluster's commit index
   * @param http its HTTP address, {@code host:port}; empty if it is unreachable
   * @param zookeeper its ZooKeeper client address; empty if it has none or is unreachable
   * @param etcd its etcd client address; empty if it has none or is unreachable
   * @param address its replication address, {@code host:port}; empty in a single-member cluster
   * @param zone its zone; empty if it has none or is unreachable
   * @param roundTripMicros round-trip time from it to other members, by member ID
   */
  public record MemberView(
      int id,
      Role role,
      long term,
      long applied,
      long committed,
      long lagEntries,
      String http,
      String zookeeper,
      String etcd,
      String address,
      Health health,
      String zone,
      Map<Integer, Integer> roundTripMicros) {
    public MemberView {
      roundTripMicros = new TreeMap<>(roundTripMicros);
    }
  }

  public ClusterUpgrade upgrade() {
    return new ClusterUpgrade(coordinator, statusTable);
  }

  public View view() {
    return view(replicator().membership());
  }

  private View view(MembershipView cluster) {
    Leadership leadership = replicator().leadership();
    var members = new ArrayList<MemberView>();
    for (Progress progress : cluster.progress()) {
      members.add(member(progress, cluster, leadership));
    }
    return new View(cluster.clusterId(), members);
  }

  private MemberView member(Progress progress, MembershipView cluster, Leadership leadership) {
    Member member = progress.member();
    StatusReport report =
        member.id() == cluster.localId()
            ? new StatusReport(
                member.id(),
                leadership.term(),
                coordinator.appliedIndex(),
                cluster.commitIndex(),
                replicator().headroom().hasReserve(),
                statusTable.ports(),
                FormatLevel.NEWEST,
                statusTable.localLocation(cluster),
                coordinator.isStalledOrDiverged(),
                statusTable.localUpgrade())
            : statusTable
                .recentReport(member.id())
                .orElse(
                    new StatusReport(
                        member.id(),
                        leadership.term(),
                        progress.matchIndex(),
                        0,
                        true,
                        StatusReport.Ports.UNKNOWN,
                        0,
                        StatusReport.Location.UNKNOWN,
                        false,
                        UpgradeStatus.UNKNOWN));
    AdvertisedAddresses advertised = advertisedBy(member.id());
    return new MemberView(
        member.id(),
        role(member, leadership),
        report.term(),
        report.applied(),
        report.committed(),
        Math.max(0, cluster.commitIndex() - report.applied()),
        address(advertised.httpHost(), member.address(), report.ports().http()),
        address(advertised.host(), member.address(), report.ports().zookeeper()),
        advertised.etcdUrls().isEmpty() || report.ports().etcd() < 0
            ? address(advertised.host(), member.address(), report.ports().etcd())
            : advertised.etcdUrls().getFirst().replaceFirst(".*://", ""),
        member.address(),
        health(report, cluster, leadership),
        report.location().zone(),
        report.location().roundTripMicros());
  }

  /**
   * Returns the HTTP address that a member last reported, even if the member is down.
   *
   * @return {@code host:port}; empty if it has not reported since the local member started
   */
  public String lastHttpAddress(MemberView member) {
    MemberStatusTable.ReceivedReport last = statusTable.lastReport(member.id());
    return member.http().isEmpty() && last != null
        ? address(
            advertisedBy(member.id()).httpHost(), member.address(), last.report().ports().http())
        : member.http();
  }

  /**
   * Returns the etcd client address that a member last reported, even if the member is down.
   *
   * @return {@code host:port}; empty if it has none or has never reported
   */
  public String lastEtcdAddress(MemberView member) {
    return member.etcd().isEmpty()
        ? address(
            advertisedBy(member.id()).host(),
            member.address(),
            statusTable.etcdPorts().portOf(member.id()))
        : member.etcd();
  }

  /**
   * Estimates the heap usage of the local state on a member; empty if it has never reported its
   * heap.
   */
  public Optional<HeapUsage> heapUsage(int id) {
    return statusTable.knownHeaps().heapOf(id).map(heap -> HeapUsage.of(coordinator.state(), heap));
  }

  /** Persists the members' etcd ports and heaps in {@code directory}. Call before startup. */
  public void persistReportsIn(Path directory) {
    statusTable.etcdPorts().load(directory.resolve("etcd-ports"));
    statusTable.knownHeaps().load(directory.resolve("heaps"));
  }

  /** Sets the addresses at which clients reach the local member. */
  public void advertise(AdvertisedAddresses addresses) {
    statusTable.setAdvertised(replicator().membership().localId(), addresses);
  }

  /** Returns the addresses that a member last reported since the local member started. */
  public AdvertisedAddresses advertisedBy(int id) {
    return statusTable.advertisedBy(id);
  }

  /** Combines the advertised host, or else that of the replication address, with a client port. */
  private static String address(String advertisedHost, String replicationAddress, int port) {
    int colon = replicationAddress.lastIndexOf(':');
    String replicationHost = colon < 0 ? "localhost" : replicationAddress.substring(0, colon);
    return port < 0
        ? ""
        : (advertisedHost.isEmpty() ? replicationHost : advertisedHost) + ":" + port;
  }

  private static Role role(Member member, Leadership leadership) {
    if (leadership.leaderId() == member.id()) {
      return Role.LEADER;
    }
    return member.role() == Replicator.Role.OBSERVER ? Role.OBSERVER : Role.FOLLOWER;
  }

  private Health health(StatusReport report, MembershipView cluster, Leadership leadership) {
    if (report.id() != cluster.localId() && statusTable.recentReport(report.id()).isEmpty()) {
      return Health.UNREACHABLE;
    }
    if (report.stalled() || statusTable.conditionOf(report.id()).checkpointFailing()) {
      return Health.STALLED;
    }
    if (!leadership.hasLeader()) {
      return Health.NO_LEADER;
    }
    return report.hasDiskSpace() ? Health.OK : Health.LOW_DISK;
  }

  /** Whether this member is the leader. */
  public boolean isLeader() {
    return replicator().leadership().localLeader();
  }

  /**
   * Tells the peers that this member is about to stop, and returns whether it may. Must be polled
   * until the result is {@link StopIntent#STOPPING}. The request lapses 10 s after the last poll.
   */
  public StopIntent pollStop(StopRequester requester) {
    return statusTable.pollStop(replicator().membership(), requester);
  }

  /** Whether this member's latest attempts to write a checkpoint have failed. */
  public boolean isCheckpointFailing() {
    return statusTable.conditionOf(replicator().membership().localId()).checkpointFailing();
  }

  public boolean knowsLeader() {
    return replicator().leadership().hasLeader();
  }

  /**
   * Sends an RPC without a payload to the leader. The handler for {@code kind} must be registered
   * with the {@code QuorateServer}.
   *
   * @return the response, which is empty if the leader has no such handler; fails if there is no
   *     leader
   */
  public CompletableFuture<byte[]> callLeader(LeaderRpc kind) {
    return replicator().callLeader(new byte[] {kind.id()}).toCompletableFuture();
  }

  /** Whether this member is an observer. */
  public boolean isObserver() {
    MembershipView cluster = replicator().membership();
    for (Progress progress : cluster.progress()) {
      if (progress.member().id() == cluster.localId()) {
        return progress.member().role() == Replicator.Role.OBSERVER;
      }
    }
    return false;
  }

  /**
   * Returns how many entries this member is behind the leader's last reported commit index, or
   * empty if no leader has reported in the last few seconds.
   */
  public OptionalLong lagEntries() {
    Leadership leadership = replicator().leadership();
    if (!leadership.hasLeader()) {
      return OptionalLong.empty();
    }
    long committed =
        leadership.localLeader()
            ? replicator().membership().commitIndex()
            : statusTable
                .recentReport(leadership.leaderId())
                .map(StatusReport::committed)
                .orElse(-1L);
    return committed < 0
        ? OptionalLong.empty()
        : OptionalLong.of(Math.max(0, committed - coordinator.appliedIndex()));
  }

  /**
   * See {@link Replicator#addMember}. Fails with {@link NotAppliedException} if there is no quorum,
   * and with {@link IndeterminateException} if the change has started and its outcome is unknown.
   */
  public CompletableFuture<View> add(int id, String address, Role role) {
    statusTable.pendingMembers().cancel(id);
    Member newMember = member(id, address, role);
    return translateFailures(replicator().addMember(newMember))
        .thenCompose(
            added ->
                awaitView(
                    cluster -> newMember.role() != Replicator.Role.VOTER || isVoter(cluster, id)));
  }

  private static Member member(int id, String address, Role role) {
    return new Member(
        id, address, role == Role.OBSERVER ? Replicator.Role.OBSERVER : Replicator.Role.VOTER);
  }

  private static boolean containsMember(MembershipView cluster, int id) {
    return cluster.progress().stream().anyMatch(progress -> progress.member().id() == id);
  }

  private static boolean isVoter(MembershipView cluster, int id) {
    return cluster.progress().stream()
        .map(Progress::member)
        .anyMatch(member -> member.id() == id && member.role() == Replicator.Role.VOTER);
  }

  /**
   * Adds a member that has not been started yet. The cluster admits it if it starts within 24 h.
   *
   * @return all {@link #pendingMembers}, once the change has started; fails if the cluster rejects
   *     the member immediately
   */
  public CompletableFuture<List<MemberView>> addPending(int id, String address, Role role) {
    Member newMember = member(id, address, role);
    CompletableFuture<Boolean> addition =
        CompletableFuture.runAsync(() -> statusTable.pendingMembers().add(newMember), Runnable::run)
            .thenCompose(registered -> translateFailures(replicator().addMember(newMember)))
            .thenApply(added -> true);
    return coordinator
        .environment()
        .completeOnTimeout(addition, false, REJECTION_WAIT_MS, TimeUnit.MILLISECONDS)
        .exceptionallyCompose(
            failure -> {
              if (Failures.causeOf(failure) instanceof IndeterminateException) {
                return CompletableFuture.completedFuture(false);
              }
              statusTable.pendingMembers().cancel(id);
              return CompletableFuture.failedFuture(failure);
            })
        .thenCompose(completed -> fetchPendingMembers());
  }

  /** Returns the locally known members that have been added but not started. */
  public List<MemberView> pendingMembers() {
    MembershipView cluster = replicator().membership();
    return statusTable.pendingMembers().list().stream()
        .filter(newMember -> !containsMember(cluster, newMember.id()))
        .map(
            newMember ->
                new MemberView(
                    newMember.id(),
                    newMember.role() == Replicator.Role.OBSERVER ? Role.OBSERVER : Role.FOLLOWER,
                    0,
                    0,
                    0,
                    cluster.commitIndex(),
                    "",
                    "",
                    "",
                    newMember.address(),
                    Health.UNREACHABLE,
                    "",
                    Map.of()))
        .toList();
  }

  /**
   * Like {@link #pendingMembers}, but first syncs with the leader to include members that were
   * added elsewhere. Falls back to the local list if there is no leader.
   */
  public CompletableFuture<List<MemberView>> fetchPendingMembers() {
    return statusTable
        .syncPendingMembers(replicator())
        .toCompletableFuture()
        .handle((ignored, failure) -> pendingMembers());
  }

  /** See {@link Replicator#removeMember}. Also removes a pending member. */
  public CompletableFuture<View> remove(int id) {
    boolean wasPending = statusTable.pendingMembers().cancel(id);
    return translateFailures(replicator().removeMember(id))
        .exceptionallyCompose(
            failure ->
                wasPending && Failures.causeOf(failure) instanceof IllegalArgumentException
                    ? CompletableFuture.completedFuture(replicator().membership())
                    : CompletableFuture.failedFuture(failure))
        .thenCompose(removed -> fetchPendingMembers())
        .thenCompose(
            pending ->
                awaitView(cluster -> id == cluster.localId() || !containsMember(cluster, id)));
  }

  /** See {@link Replicator#updateAddress}. */
  public CompletableFuture<View> updateAddress(int id, String address) {
    if (!MemberAddress.isValid(address)) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException(
              "the address must be host:port, such as host:9641, and not 0.0.0.0"));
    }
    return coordinator
        .read(Consistency.LINEARIZABLE)
        .thenCompose(state -> translateFailures(replicator().updateAddress(id, address)))
        .thenCompose(updated -> awaitView(cluster -> hasAddress(cluster, id, address)));
  }

  private static boolean hasAddress(MembershipView cluster, int id, String address) {
    return cluster.progress().stream()
        .map(Progress::member)
        .anyMatch(member -> member.id() == id && member.address().equals(address));
  }

  /** See {@link Replicator#transferLeadership}. */
  public CompletableFuture<View> transferLeadership(int id) {
    return translateFailures(replicator().transferLeadership(id))
        .thenCompose(done -> awaitView(cluster -> replicator().leadership().leaderId() == id));
  }

  /**
   * Polls until the local view shows a change, which arrives shortly after the leader commits it.
   * Returns the current view after {@link #MAX_POLLS} attempts.
   */
  private CompletableFuture<View> awaitView(Predicate<MembershipView> condition) {
    return awaitView(condition, MAX_POLLS);
  }

  private CompletableFuture<View> awaitView(Predicate<MembershipView> condition, int pollsLeft) {
    MembershipView cluster = replicator().membership();
    return pollsLeft == 0 || condition.test(cluster)
        ? CompletableFuture.completedFuture(view(cluster))
        : CompletableFuture.supplyAsync(
                () -> awaitView(condition, pollsLeft - 1),
                coordinator.environment().delayedExecutor(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS))
            .thenCompose(future -> future);
  }

  static <T> CompletableFuture<T> translateFailures(CompletionStage<T> stage) {
    return stage
        .toCompletableFuture()
        .exceptionallyCompose(
            failure -> {
              Throwable cause = Failures.causeOf(failure);
              String detail = String.valueOf(cause.getMessage());
              return CompletableFuture.failedFuture(
                  switch (cause) {
                    case NoQuorumException e -> new NotAppliedException(Reason.NO_QUORUM, detail);
                    case UnknownOutcomeException e -> new IndeterminateException(detail);
                    default -> cause;
                  });
            });
  }

  private Replicator replicator() {
    return coordinator.replicator();
  }
}
