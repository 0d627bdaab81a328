package io.quorate.protocol.etcd.rpc;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * A member's identity and its current Raft term and leader.
 *
 * @param leaderId 0 if no leader is known
 */
public record MemberRaftStatus(long clusterId, int memberId, long term, int leaderId) {
  /** Converts a cluster's ID to the number that the etcd protocol reports. */
  public static long numericClusterId(String clusterId) {
    return UUID.nameUUIDFromBytes(clusterId.getBytes(StandardCharsets.UTF_8))
        .getMostSignificantBits();
  }
}
