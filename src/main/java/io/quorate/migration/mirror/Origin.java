package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.JsonFields;
import java.io.IOException;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * The cluster from which a standby has its data. Any other cluster at the source's address would
 * overwrite that data.
 *
 * @param clusterId empty if it is unknown, as in the mirror of an earlier release
 * @param isRolledBack whether that cluster has lost writes that the standby has. This is
 *     remembered, because the cluster assigns their zxids again.
 */
record Origin(String clusterId, boolean isRolledBack) {
  static final Origin UNKNOWN = new Origin("", false);

  /** The source does not continue the standby's data. Replication stops until a resync. */
  static final class MismatchException extends IOException {
    private static final long serialVersionUID = 1;

    MismatchException(String cause) {
      super(
          cause
              + ". The mirror has stopped and keeps its data: promote it, or replace its data"
              + " with the source's by POST /mirror/resync");
    }
  }

  static Origin of(String clusterId) {
    return new Origin(clusterId, false);
  }

  static Origin read(JsonNode fields) {
    return new Origin(
        JsonFields.text(fields, "sourceId", ""), JsonFields.flag(fields, "rolledBack", false));
  }

  void writeTo(Map<String, Object> fields) {
    fields.put("sourceId", clusterId);
    fields.put("rolledBack", isRolledBack);
  }

  boolean isKnown() {
    return !clusterId.isEmpty();
  }

  /** Adds what the leader has found out about the same mirror, but not stored. */
  Origin merge(Origin unstored) {
    return !isKnown() || unstored.isRolledBack ? unstored : this;
  }

  /**
   * Rejects a response from another cluster.
   *
   * @param responderId empty for a message without one, or a member that is in no cluster yet
   */
  void requireSameCluster(String responderId) throws MismatchException {
    if (isKnown() && !responderId.isEmpty() && !responderId.equals(clusterId)) {
      throw new MismatchException(
          "the source is no longer cluster "
              + clusterId
              + ", as after the loss of its data or a restore");
    }
  }
}
