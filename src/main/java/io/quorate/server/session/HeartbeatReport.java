package io.quorate.server.session;

import io.quorate.server.LeaderRpc;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The RPC that reports session heartbeats to the leader.
 *
 * <p>A request is the RPC type, the session IDs and a flag byte, which earlier releases neither
 * send nor read. An empty response acknowledges every session. Any other starts with its type.
 *
 * @param acceptsPartial whether the sender can read a response that rejects single sessions
 * @param hasBacklog whether more heartbeats or keep-alives may be waiting at the sender
 */
record HeartbeatReport(Set<Long> sessionIds, boolean acceptsPartial, boolean hasBacklog) {
  private static final byte ACCEPTS_PARTIAL = 1;
  private static final byte HAS_BACKLOG = 2;

  private static final byte REJECTED = 1;
  private static final byte PARTIAL = 2;

  static byte[] encode(Set<Long> sessionIds, boolean hasBacklog) {
    ByteBuffer out = ByteBuffer.allocate(2 + Long.BYTES * sessionIds.size());
    out.put(LeaderRpc.SESSION_HEARTBEATS.id());
    sessionIds.forEach(out::putLong);
    return out.put((byte) (ACCEPTS_PARTIAL | (hasBacklog ? HAS_BACKLOG : 0))).array();
  }

  static HeartbeatReport decode(byte[] request) {
    int flags = (request.length - 1) % Long.BYTES == 0 ? 0 : request[request.length - 1];
    return new HeartbeatReport(
        readIds(request), (flags & ACCEPTS_PARTIAL) != 0, (flags & HAS_BACKLOG) != 0);
  }

  /** Returns the response that rejects the whole report. */
  static byte[] rejection() {
    return new byte[] {REJECTED};
  }

  /** Returns the response that acknowledges all sessions except these. */
  static byte[] acknowledgement(Set<Long> rejectedIds) {
    if (rejectedIds.isEmpty()) {
      return new byte[0];
    }
    ByteBuffer out = ByteBuffer.allocate(1 + Long.BYTES * rejectedIds.size()).put(PARTIAL);
    rejectedIds.forEach(out::putLong);
    return out.array();
  }

  /**
   * Returns the sessions that an acknowledgement excludes; empty if the whole report was rejected.
   */
  static Optional<Set<Long>> decodeResponse(byte[] response) {
    if (response.length == 0) {
      return Optional.of(Set.of());
    }
    return response[0] == PARTIAL ? Optional.of(readIds(response)) : Optional.empty();
  }

  private static Set<Long> readIds(byte[] message) {
    ByteBuffer in = ByteBuffer.wrap(message, 1, message.length - 1);
    var ids = new HashSet<Long>();
    while (in.remaining() >= Long.BYTES) {
      ids.add(in.getLong());
    }
    return ids;
  }
}
