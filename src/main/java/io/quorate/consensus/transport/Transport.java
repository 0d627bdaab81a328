package io.quorate.consensus.transport;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Sends opaque frames to peers with in-order, at-most-once delivery; frames may be lost.
 * Implemented over TCP in production and by a simulated network in tests.
 */
public interface Transport extends AutoCloseable {

  /**
   * Starts listening and connecting.
   *
   * @param onFrame called with each complete frame, on any thread. The buffer is backed by an
   *     array, and valid only during the call
   * @param onDisconnected called with a peer's ID when the connection to it is lost; frames already
   *     sent may not have arrived
   * @param onPeerExited called with a peer's ID when its host refuses to re-establish a connection
   *     that was up, which means that its process has exited
   */
  void start(
      Consumer<ByteBuffer> onFrame,
      Consumer<Integer> onDisconnected,
      Consumer<Integer> onPeerExited);

  /**
   * Sets the peer addresses by member ID. Connections to peers that are not in the map are closed.
   */
  void setPeerAddresses(Map<Integer, String> addresses);

  /**
   * Sends a frame, best effort. Returns false if the frame was definitely not sent.
   *
   * @param frame may be reused once this method returns
   */
  boolean send(int id, ByteBuffer frame);

  /** Returns whether the connection to this peer is established. */
  boolean isConnected(int id);

  /**
   * Returns the reason why a member at {@code address} cannot be a peer, or empty if it can.
   *
   * @param address {@code host:port}
   */
  default Optional<String> validatePeerAddress(String address) {
    return Optional.empty();
  }

  @Override
  void close();

  /** The transport of a member that has no replication port. */
  Transport NONE =
      new Transport() {
        @Override
        public void start(
            Consumer<ByteBuffer> onFrame,
            Consumer<Integer> onDisconnected,
            Consumer<Integer> onPeerExited) {}

        @Override
        public void setPeerAddresses(Map<Integer, String> addresses) {}

        @Override
        public boolean send(int id, ByteBuffer frame) {
          return false;
        }

        @Override
        public boolean isConnected(int id) {
          return false;
        }

        @Override
        public Optional<String> validatePeerAddress(String address) {
          return Optional.of(
              "this member has no replication port. List all members in quorate.members,"
                  + " identically on each, and restart this member; it then adds the others"
                  + " automatically");
        }

        @Override
        public void close() {}
      };
}
