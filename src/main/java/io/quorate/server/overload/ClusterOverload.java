package io.quorate.server.overload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The leader's table of the members' {@link OverloadReport}s, from which {@link HeartbeatRoutes}
 * derives whose timeouts are suspended. Thread-safe.
 */
public final class ClusterOverload {
  private static final Duration DEFAULT_MAX_EXPIRY_DELAY = Duration.ofSeconds(120);

  private final int localId;
  private final Supplier<OverloadReport> localReport;
  private final LongSupplier monotonicMs;
  private final Map<Integer, Peer> peers = new TreeMap<>();
  private volatile long maxExpiryDelayMs = DEFAULT_MAX_EXPIRY_DELAY.toMillis();

  /**
   * The current state of a member.
   *
   * @param contactMs when the leader last heard from it
   */
  public record Member(int id, long contactMs, OverloadReport report) {}

  private static final class Peer {
    long contactMs;
    OverloadReport latest = OverloadReport.HEALTHY;

    /** The latest report of an overload, which a later report does not shorten. */
    OverloadReport overload = latest;

    long overloadedUntilMs = Long.MIN_VALUE;

    OverloadReport reportAt(long nowMs) {
      boolean isOverloaded = nowMs < overloadedUntilMs;
      return new OverloadReport(
          isOverloaded,
          isOverloaded ? overload.causes() : Set.of(),
          latest.protocols(),
          latest.serving());
    }
  }

  public ClusterOverload(
      int localId, Supplier<OverloadReport> localReport, LongSupplier monotonicMs) {
    this.localId = localId;
    this.localReport = localReport;
    this.monotonicMs = monotonicMs;
  }

  public int localId() {
    return localId;
  }

  public OverloadReport localReport() {
    return localReport.get();
  }

  /** Sets {@code quorate.max-expiry-delay}, which applies while this member is the leader. */
  public void setMaxExpiryDelay(Duration delay) {
    maxExpiryDelayMs = delay.toMillis();
  }

  public long maxExpiryDelayMs() {
    return maxExpiryDelayMs;
  }

  /** Records any RPC from a member. Every member sends its status twice per second. */
  public synchronized void onContact(int member) {
    if (member != localId) {
      peers.computeIfAbsent(member, id -> new Peer()).contactMs = monotonicMs.getAsLong();
    }
  }

  /** Records another member's report. An overload stays valid as long as a sign of one does. */
  public synchronized void onReport(int member, OverloadReport report) {
    onContact(member);
    Peer peer = peers.get(member);
    if (peer != null) {
      peer.latest = report;
      if (report.overloaded()) {
        peer.overload = report;
        peer.overloadedUntilMs = peer.contactMs + OverloadState.VALIDITY_MS;
      }
    }
  }

  /** Returns the local member, and those that have contacted it as their leader. */
  public List<Member> members() {
    long nowMs = monotonicMs.getAsLong();
    var members = new ArrayList<Member>();
    members.add(new Member(localId, nowMs, localReport()));
    synchronized (this) {
      peers.forEach(
          (id, peer) -> members.add(new Member(id, peer.contactMs, peer.reportAt(nowMs))));
    }
    return members;
  }
}
