package io.quorate.consensus;

/**
 * Receives measurements of the traffic between members, by member ID. Called on the Raft thread and
 * on threads that send frames, so implementations must be thread-safe and only count.
 */
public interface PeerMetrics {
  PeerMetrics NONE = new PeerMetrics() {};

  default void recordSent(int peerId, int bytes) {}

  /** Records a frame that was not sent, because the connection is down or its queue is full. */
  default void recordSendFailure(int peerId) {}

  default void recordReceived(int peerId, int bytes) {}

  default void recordRoundTrip(int peerId, long nanos) {}
}
