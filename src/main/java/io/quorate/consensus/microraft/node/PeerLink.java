package io.quorate.consensus.microraft.node;

import io.quorate.consensus.PeerMetrics;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.PeerFrameCodec;
import io.quorate.consensus.transport.ReusableArray;
import io.quorate.consensus.transport.Transport;
import io.quorate.security.logging.RejectionLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Encodes, sends and receives the frames exchanged with other members. Each frame header names the
 * cluster, the sender and the target incarnation, so that a frame addressed to a member that lost
 * its disk never reaches its next incarnation.
 *
 * <p>Frames can be sent from any thread. Incoming frames and connection events are delivered on the
 * Raft thread.
 */
public final class PeerLink {
  private static final long UNSPECIFIED = 0;
  private static final ThreadLocal<ReusableArray> FRAME_ARRAY =
      ThreadLocal.withInitial(ReusableArray::new);

  private final Transport transport;
  private final RaftExecutor thread;
  private final RejectionLog rejections = new RejectionLog();
  private volatile MemberIdentity identity;
  private volatile boolean stopped;
  private volatile PeerMetrics metrics = PeerMetrics.NONE;

  /** The addresses of the peers that have no route, and receive only {@code Hello} frames. */
  private volatile Map<Integer, String> helloOnly = Map.of();

  /** Handler for incoming frames. */
  public interface Receiver {
    /**
     * @param addressedToSelf whether the frame is addressed to this incarnation and comes from its
     *     cluster; a {@code Hello} is valid for any incarnation
     */
    void onFrame(PeerEndpoint from, PeerFrame frame, boolean addressedToSelf);
  }

  public PeerLink(Transport transport, RaftExecutor thread, MemberIdentity identity) {
    this.transport = transport;
    this.thread = thread;
    this.identity = identity;
  }

  /**
   * Starts receiving frames.
   *
   * @param onConnectionLost called with the ID of a member whose connection was lost; frames sent
   *     to it may not have arrived
   * @param onProcessExit called with the ID of a member whose process has exited
   */
  public void start(
      Receiver receiver, Consumer<Integer> onConnectionLost, Consumer<Integer> onProcessExit) {
    transport.start(
        bytes -> onBytesReceived(bytes, receiver),
        id -> thread.execute(() -> onConnectionLost.accept(id)),
        id -> thread.execute(() -> onProcessExit.accept(id)));
  }

  private void onBytesReceived(ByteBuffer bytes, Receiver receiver) {
    PeerFrameCodec.Decoded decoded;
    try {
      decoded = PeerFrameCodec.decode(bytes, identity.clusterId());
    } catch (IOException | RuntimeException e) {
      rejections.log(
          "Dropping a peer frame that cannot be decoded: error={}. Stop any member that runs a"
              + " version before the last release",
          e);
      return;
    }
    metrics.recordReceived(decoded.header().from(), bytes.remaining());
    thread.dispatch(
        () -> {
          if (!stopped) {
            PeerFrameCodec.Header header = decoded.header();
            receiver.onFrame(
                new PeerEndpoint(header.from(), header.fromIncarnation(), ""),
                decoded.frame(),
                header.cluster() == clusterIdHash(identity)
                    && header.toIncarnation() == identity.self().incarnation());
          }
        });
  }

  /** Updates the identity after this member has joined a cluster. */
  public void setIdentity(MemberIdentity identity) {
    this.identity = identity;
  }

  /** Sends a frame to exactly this incarnation. Returns false only if nothing was sent. */
  boolean send(PeerEndpoint peer, PeerFrame frame) {
    return !stopped
        && !helloOnly.containsKey(peer.id())
        && transmit(
            peer.id(), PeerFrameCodec.encode(header(peer.incarnation()), frame, FRAME_ARRAY.get()));
  }

  /** Sends a {@code Hello} to any incarnation of the member with this ID. */
  void sendHello(int id, PeerFrame.Hello hello) {
    transmit(id, PeerFrameCodec.encode(header(UNSPECIFIED), hello));
  }

  private boolean transmit(int id, ByteBuffer frame) {
    int bytes = frame.remaining();
    boolean sent = transport.send(id, frame);
    if (sent) {
      metrics.recordSent(id, bytes);
    } else {
      metrics.recordSendFailure(id);
    }
    return sent;
  }

  public void setMetrics(PeerMetrics metrics) {
    this.metrics = metrics;
  }

  PeerMetrics metrics() {
    return metrics;
  }

  private PeerFrameCodec.Header header(long targetIncarnation) {
    MemberIdentity current = identity;
    return new PeerFrameCodec.Header(
        clusterIdHash(current),
        current.self().id(),
        current.self().incarnation(),
        targetIncarnation);
  }

  private static long clusterIdHash(MemberIdentity identity) {
    if (!identity.hasJoinedCluster()) {
      return UNSPECIFIED;
    }
    UUID id = UUID.fromString(identity.clusterId());
    return id.getMostSignificantBits() ^ id.getLeastSignificantBits();
  }

  public void setRoutes(Map<Integer, String> addresses) {
    setRoutes(addresses, helloOnly);
  }

  /** Also connects to {@code helloTargets}. An ID in both maps keeps its route. */
  void setRoutes(Map<Integer, String> addresses, Map<Integer, String> helloTargets) {
    Map<Integer, String> connections = new TreeMap<>(helloTargets);
    connections.keySet().removeAll(addresses.keySet());
    helloOnly = Map.copyOf(connections);
    connections.putAll(addresses);
    transport.setPeerAddresses(connections);
  }

  public boolean isConnected(PeerEndpoint peer) {
    return !helloOnly.containsKey(peer.id()) && transport.isConnected(peer.id());
  }

  /**
   * Returns the reason why no member at this address could be connected to, or empty if there is
   * none.
   */
  Optional<String> unreachableReason(String address) {
    return transport.validatePeerAddress(address);
  }

  /** Stops sending and delivering frames. */
  public void stop() {
    stopped = true;
  }
}
