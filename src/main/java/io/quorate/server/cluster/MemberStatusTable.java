package io.quorate.server.cluster;

import io.quorate.consensus.Replicator;
import io.quorate.consensus.Replicator.MembershipView;
import io.quorate.server.Clock;
import io.quorate.server.cluster.MemberStatusCodec.Row;
import io.quorate.server.cluster.StatusReport.Location;
import io.quorate.server.cluster.StatusReport.Ports;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.MemberHeap;
import io.quorate.state.FormatLevel;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest status report of every member. Every 500 ms each member sends its own report to
 * the leader and receives those of the others in the response. Reports do not go through the log.
 * {@link MemberStatusCodec} defines the messages, and {@link QuorumRules} evaluates the reports.
 *
 * <p>Thread-safe.
 */
public final class MemberStatusTable {
  public static final long PERIOD_MS = 500;
  public static final long MAX_REPORT_AGE_MS = 3_000;

  private final Clock clock;
  private final StopRequest authorizedStop = new StopRequest();
  private final StopRequest unauthorizedStop = new StopRequest();
  private final PendingMembers pendingMembers;
  private final KnownEtcdPorts etcdPorts = new KnownEtcdPorts();
  private final KnownHeaps heaps = new KnownHeaps();
  private final MemberStatusCodec codec;
  private final BitSet exhaustedHeaps = new BitSet();
  private final Map<Integer, ReceivedReport> received = new TreeMap<>();

  /** The addresses that the other members last reported. They are kept while a member is down. */
  private final Map<Integer, AdvertisedAddresses> advertised = new TreeMap<>();

  private AdvertisedAddresses localAdvertised = AdvertisedAddresses.NONE;
  private Ports ports = Ports.UNKNOWN;
  private String zone = "";
  private int localLevel = FormatLevel.NEWEST;
  private UpgradeStatus localUpgrade = UpgradeStatus.UNKNOWN;
  private int localId;
  private boolean stalled;
  private boolean logFull;
  private boolean checkpointFailing;
  private boolean rpcInFlight;

  public MemberStatusTable(Clock clock) {
    this.clock = clock;
    pendingMembers = new PendingMembers(clock);
    codec = new MemberStatusCodec(pendingMembers, etcdPorts, heaps);
  }

  public QuorumRules rules() {
    return new QuorumRules(this, clock);
  }

  record ReceivedReport(StatusReport report, MemberCondition condition, long receivedAtMs) {}

  /** Sets the local HTTP and ZooKeeper ports to report. */
  public synchronized void setPorts(int http, int zookeeper) {
    ports = new Ports(http, zookeeper, ports.etcd());
  }

  synchronized void setAdvertised(int id, AdvertisedAddresses addresses) {
    localId = id;
    localAdvertised = addresses;
  }

  synchronized AdvertisedAddresses advertisedBy(int id) {
    return id == localId ? localAdvertised : advertised.getOrDefault(id, AdvertisedAddresses.NONE);
  }

  /** Sets the local etcd port to report. It may open later than the other ports. */
  public synchronized void setEtcdPort(int port) {
    ports = ports.withEtcd(port);
  }

  /** Sets the local heap to report. See {@link MemberHeap}. */
  public synchronized void setHeap(int id, HeapSize heap, boolean exhausted) {
    localId = id;
    heaps.onReport(id, heap);
    exhaustedHeaps.set(id, exhausted);
  }

  /** Returns the last reported heap of each member that has ever reported one. */
  public synchronized List<MemberHeap> heaps(MembershipView cluster) {
    var known = new ArrayList<MemberHeap>();
    for (Replicator.Progress progress : cluster.progress()) {
      int id = progress.member().id();
      boolean isVoter = progress.member().role() == Replicator.Role.VOTER;
      boolean isExhausted =
          exhaustedHeaps.get(id) && (id == localId || recentReport(id).isPresent());
      heaps.heapOf(id).ifPresent(heap -> known.add(new MemberHeap(id, heap, isVoter, isExhausted)));
    }
    return known;
  }

  synchronized Ports ports() {
    return ports;
  }

  public synchronized void setZone(String localZone) {
    zone = localZone;
  }

  synchronized String zone() {
    return zone;
  }

  synchronized Location localLocation(MembershipView cluster) {
    return new Location(zone, roundTripMicros(cluster));
  }

  /** Returns the known round-trip times from the local member to its peers. */
  private static Map<Integer, Integer> roundTripMicros(MembershipView cluster) {
    var micros = new TreeMap<Integer, Integer>();
    for (Replicator.Progress progress : cluster.progress()) {
      if (progress.roundTripNanos() >= 0) {
        micros.put(progress.member().id(), (int) (progress.roundTripNanos() / 1_000));
      }
    }
    return micros;
  }

  /**
   * Returns the report of member {@code id}, unless it is older than {@link #MAX_REPORT_AGE_MS}.
   */
  public synchronized Optional<StatusReport> recentReport(int id) {
    ReceivedReport report = received.get(id);
    return report == null || clock.monotonicMs() - report.receivedAtMs > MAX_REPORT_AGE_MS
        ? Optional.empty()
        : Optional.of(report.report);
  }

  /** Returns the last report of member {@code id}, however old. */
  synchronized @Nullable ReceivedReport lastReport(int id) {
    return received.get(id);
  }

  synchronized int localId() {
    return localId;
  }

  public synchronized void setStalled(boolean isStalled) {
    stalled = isStalled;
  }

  /** Sets the state of the local checkpoints to report. See {@link MemberCondition}. */
  public synchronized void setCheckpointStatus(boolean isLogFull, boolean isFailing) {
    logFull = isLogFull;
    checkpointFailing = isFailing;
  }

  /** Returns the last known condition of a member, however old. */
  synchronized MemberCondition conditionOf(int id) {
    if (id == localId) {
      StopIntent authorized = authorizedStop.intent(clock.monotonicMs());
      StopIntent other = unauthorizedStop.intent(clock.monotonicMs());
      return new MemberCondition(
          other.compareTo(authorized) > 0 ? other : authorized,
          authorized != StopIntent.NONE,
          logFull,
          checkpointFailing);
    }
    ReceivedReport last = received.get(id);
    return last == null ? MemberCondition.UNKNOWN : last.condition;
  }

  /** Starts or renews the local member's request to stop. See {@link StopRequest}. */
  synchronized StopIntent pollStop(MembershipView cluster, StopRequester requester) {
    boolean isAuthorized = requester == StopRequester.AUTHORIZED;
    StopRequest request = isAuthorized ? authorizedStop : unauthorizedStop;
    boolean isUninstall = isAuthorized && rules().arePeersAllStopping(cluster);
    return request.poll(
        rules().isNeededForQuorum(cluster, request) && !isUninstall, clock.monotonicMs());
  }

  /** Reports that the local member stops, whether or not the quorum depends on it. */
  public synchronized void onShutdown() {
    authorizedStop.onShutdown();
  }

  synchronized void setLocalUpgrade(int supportedLevel, UpgradeStatus status) {
    localLevel = supportedLevel;
    localUpgrade = status;
  }

  /** Returns the highest format level that the local member supports. */
  synchronized int localLevel() {
    return localLevel;
  }

  synchronized UpgradeStatus localUpgrade() {
    return localUpgrade;
  }

  /**
   * Sends the local report to the leader and merges the other members' reports from the response.
   */
  public void exchange(Replicator replicator, int id, long applied) {
    if (replicator.leadership().localLeader()) {
      pendingMembers.retryAdds(replicator);
    }
    etcdPorts.save();
    heaps.save();
    byte[] request;
    synchronized (this) {
      if (rpcInFlight) {
        return;
      }
      rpcInFlight = true;
      var localReport =
          new StatusReport(
              id,
              replicator.leadership().term(),
              applied,
              replicator.membership().commitIndex(),
              replicator.headroom().hasReserve(),
              ports,
              localLevel,
              localLocation(replicator.membership()),
              stalled,
              localUpgrade());
      request = encodeMessage(List.of(localReport), 0);
      if (replicator.leadership().localLeader()) {
        // The leader skips the RPC: its own response would make stale reports look fresh.
        rpcInFlight = false;
        merge(request);
        return;
      }
    }
    replicator
        .callLeader(request)
        .whenComplete(
            (response, failure) -> {
              synchronized (this) {
                rpcInFlight = false;
                if (response != null) {
                  long timeMs = merge(response);
                  if (!replicator.leadership().localLeader()) {
                    clock.onLeaderTime(timeMs);
                  }
                }
              }
            });
  }

  /** RPC handler on the leader: records a member's report and returns all recent reports. */
  public synchronized byte[] handleRequest(byte[] request) {
    merge(request);
    return encodeMessage(
        received.keySet().stream().map(this::recentReport).flatMap(Optional::stream).toList(),
        clock.wallMs());
  }

  KnownHeaps knownHeaps() {
    return heaps;
  }

  KnownEtcdPorts etcdPorts() {
    return etcdPorts;
  }

  PendingMembers pendingMembers() {
    return pendingMembers;
  }

  /** Exchanges the pending members with the leader, and merges its latest reports. */
  CompletionStage<?> syncPendingMembers(Replicator replicator) {
    return replicator.leadership().localLeader()
        ? CompletableFuture.completedFuture(null)
        : replicator
            .callLeader(MemberStatusCodec.encodeReports(List.of(), 0, pendingMembers))
            .thenAccept(this::onResponse);
  }

  private synchronized void onResponse(byte[] response) {
    merge(response);
  }

  /** Encodes the reports with all that this member knows about their senders. */
  synchronized byte[] encodeMessage(List<StatusReport> reports, long timeMs) {
    List<Row> rows =
        reports.stream()
            .map(
                report ->
                    new Row(
                        report,
                        heaps.get(report.id()),
                        exhaustedHeaps.get(report.id()),
                        conditionOf(report.id()),
                        Optional.of(advertisedBy(report.id()))))
            .toList();
    return codec.encode(rows, timeMs);
  }

  /**
   * Decodes a status message and merges its contents.
   *
   * @return the sender's wall-clock time in ms, as carried in the message
   */
  private long merge(byte[] message) {
    MemberStatusCodec.Message decoded = codec.decode(message);
    for (Row row : decoded.rows()) {
      StatusReport report = row.report();
      if (report.id() != localId && row.heap() != KnownHeaps.NONE) {
        heaps.put(report.id(), row.heap());
        exhaustedHeaps.set(report.id(), row.heapExhausted());
      }
      received.put(report.id(), new ReceivedReport(report, row.condition(), clock.monotonicMs()));
      etcdPorts.onReport(report.id(), report.ports());
      row.advertised().ifPresent(addresses -> advertised.put(report.id(), addresses));
    }
    return decoded.timeMs();
  }
}
