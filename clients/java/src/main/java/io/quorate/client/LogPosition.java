package io.quorate.client;

import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.ClusterClient;
import java.util.Optional;

/**
 * A zxid in the log of one cluster.
 *
 * @param clusterId empty behind a proxy that removes the header
 */
record LogPosition(Optional<String> clusterId, long zxid) {
  /**
   * Fetches the position with a linearizable read. It is also taken from an error response, because
   * the client may be allowed to read the descendants of a znode that it cannot read.
   */
  static LogPosition fetch(ClusterClient cluster, String path) {
    Response response = cluster.execute(statRequest(path));
    if (!response.isSuccess() && response.headers().firstValue("Quorate-Zxid").isEmpty()) {
      throw Errors.of(response);
    }
    return of(response);
  }

  static Request statRequest(String path) {
    return Znodes.dataRequest(path).with("view", "stat").accept(ErrorCode.NOAUTH, ErrorCode.NONODE);
  }

  static LogPosition of(Response response) {
    return new LogPosition(
        response.headers().firstValue("Quorate-Cluster"), zxidOf(response.header("Quorate-Zxid")));
  }

  /** Parses a zxid, or the position of an event. */
  static long zxidOf(String position) {
    int dot = position.indexOf('.');
    return Long.decode(dot < 0 ? position : position.substring(0, dot));
  }

  boolean isInClusterOf(LogPosition other) {
    return clusterId.isEmpty() || other.clusterId.isEmpty() || clusterId.equals(other.clusterId);
  }

  boolean includes(LogPosition other) {
    return isInClusterOf(other) && zxid >= other.zxid;
  }

  /** Returns the zxid as members write it. */
  @Override
  public String toString() {
    return "0x" + Long.toHexString(zxid);
  }
}
