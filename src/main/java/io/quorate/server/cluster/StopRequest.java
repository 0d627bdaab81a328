package io.quorate.server.cluster;

/**
 * The local member's request to stop without breaking the quorum. The member first claims the stop
 * in its status report, for long enough that two members which claim together learn of each other.
 * The one with the lower ID then yields.
 *
 * <p>Not thread-safe.
 */
final class StopRequest {
  /** Covers the time from the last poll to SIGTERM. */
  static final long LAPSE_MS = 10_000;

  private StopIntent intent = StopIntent.NONE;
  private long claimedAtMs;
  private long polledAtMs;
  private boolean shuttingDown;

  StopIntent intent(long nowMs) {
    if (shuttingDown) {
      return StopIntent.STOPPING;
    }
    return nowMs - polledAtMs < LAPSE_MS ? intent : StopIntent.NONE;
  }

  /** Starts or renews the request, and returns its progress. */
  StopIntent poll(boolean isNeededForQuorum, long nowMs) {
    if (!hasClaim(nowMs)) {
      claimedAtMs = nowMs;
    }
    polledAtMs = nowMs;
    if (isNeededForQuorum) {
      intent = StopIntent.WAITING;
    } else {
      boolean isKnownToPeers = nowMs - claimedAtMs >= MemberStatusTable.MAX_REPORT_AGE_MS;
      intent = isKnownToPeers ? StopIntent.STOPPING : StopIntent.CLAIMED;
    }
    return intent;
  }

  void onShutdown() {
    shuttingDown = true;
  }

  /** Whether a peer with this intent stops before the local member. */
  boolean yieldsTo(StopIntent peer, boolean peerHasHigherId, long nowMs) {
    return switch (peer) {
      case NONE, WAITING -> false;
      case CLAIMED -> peerHasHigherId || !hasClaim(nowMs);
      case STOPPING -> true;
    };
  }

  private boolean hasClaim(long nowMs) {
    return intent(nowMs) == StopIntent.CLAIMED || intent(nowMs) == StopIntent.STOPPING;
  }
}
