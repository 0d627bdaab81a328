package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.Json;
import java.util.LinkedHashMap;

/**
 * The leader's in-memory, unreplicated status of the mirror: position, lag and last error.
 * Thread-safe.
 */
final class MirrorProgress {
  /** Identifies the mirror by the zxid that created its znode; 0 if there is none. */
  final long mirrorId;

  private long zxid;

  /** Remembers a rollback of the source even if storing that fact fails. */
  private Origin origin = Origin.UNKNOWN;

  /** When the standby was last known to be caught up (monotonic clock), or -1 if never. */
  private long caughtUpAtMs = -1;

  private String problem = "";
  private String keysReason = "";

  MirrorProgress(long mirrorId) {
    this.mirrorId = mirrorId;
  }

  synchronized Origin origin() {
    return origin;
  }

  synchronized void setOrigin(Origin verified) {
    origin = verified;
  }

  /** Returns the source zxid up to which everything is committed on the standby. */
  synchronized long zxid() {
    return zxid;
  }

  synchronized void advanceTo(long sourceZxid) {
    if (sourceZxid > zxid) {
      zxid = sourceZxid;
      problem = "";
    }
  }

  synchronized void markCaughtUp(long monotonicMs) {
    caughtUpAtMs = monotonicMs;
    problem = "";
  }

  synchronized void setProblem(String reason) {
    problem = reason;
  }

  synchronized void setKeysReason(String reason) {
    keysReason = reason;
  }

  /** Returns the time since the standby was last caught up, or else since {@code startedMs}. */
  synchronized long lagMs(long nowMs, long startedMs) {
    return nowMs - (caughtUpAtMs < 0 ? startedMs : caughtUpAtMs);
  }

  synchronized byte[] toJson(long nowMs) {
    var status = new LinkedHashMap<String, Object>();
    status.put("mirrorId", mirrorId);
    origin.writeTo(status);
    status.put("zxid", zxid);
    if (caughtUpAtMs >= 0) {
      status.put("lagMs", nowMs - caughtUpAtMs);
    }
    status.put("problem", problem);
    status.put("keysReason", keysReason);
    return Json.bytes(status);
  }
}
