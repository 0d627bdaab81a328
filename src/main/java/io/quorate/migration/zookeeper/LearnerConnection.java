package io.quorate.migration.zookeeper;

import io.quorate.migration.zookeeper.Ensemble.Server;
import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.state.Migration;
import io.quorate.state.State;
import io.quorate.state.tree.Identity;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An observer's connection to the leader of a ZooKeeper ensemble. It receives every transaction and
 * does not vote.
 *
 * <p>One thread reads into a {@link MessageSpool} without backpressure, because the leader buffers
 * all unread data on its heap. Other threads may call {@link #probe}.
 *
 * <p>Source: ZooKeeper's {@code Learner} and {@code LearnerHandler}.
 */
final class LearnerConnection implements AutoCloseable {
  /** As the last zxid, requests a full snapshot. */
  static final long NO_ZXID = -1;

  private static final int REQUEST = 1;
  private static final int PROPOSAL = 2;
  private static final int ACK = 3;
  private static final int COMMIT = 4;
  private static final int PING = 5;
  private static final int REVALIDATE = 6;
  private static final int SYNC = 7;
  private static final int INFORM = 8;
  private static final int COMMIT_AND_ACTIVATE = 9;
  private static final int NEW_LEADER = 10;
  private static final int UP_TO_DATE = 12;
  private static final int DIFF = 13;
  private static final int TRUNC = 14;
  private static final int SNAP = 15;
  private static final int OBSERVER_INFO = 16;
  private static final int LEADER_INFO = 17;
  private static final int ACK_EPOCH = 18;
  private static final int INFORM_AND_ACTIVATE = 19;

  private static final int PROTOCOL_VERSION = 0x10000;
  private static final int NO_VOTE = -1;

  /** Read timeout. The leader sends a message every half tick. */
  private static final int READ_TIMEOUT_MS = 30_000;

  private static final int CONNECT_TIMEOUT_MS = 1_000;
  private static final int BUFFER_BYTES = 1 << 20;
  private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Limit on the total size of proposed but uncommitted transactions. */
  private static final long MAX_PROPOSED_BYTES = 256L << 20;

  /** This observer's server ID, chosen not to collide with that of any server of the ensemble. */
  private static final long SERVER_ID = 77_000_001;

  private static final String SNAPSHOT_END = "BenWasHere";

  private final ServerAddress address;
  private final List<ServerAddress> clients;
  private final Socket socket;
  private final JuteReader in;
  private final Map<Long, byte[]> pendingProposals = new LinkedHashMap<>();
  private long proposedBytes;

  /** Guarded by {@code out}. */
  private final OutputStream out;

  /**
   * Sessions that this connection owns at the leader, which therefore accepts their writes from it.
   */
  private final Set<Long> ownedSessions = ConcurrentHashMap.newKeySet();

  /** The membership that the leader last reported. */
  private volatile @Nullable Ensemble ensemble;

  private volatile @Nullable Server leader;
  private volatile boolean upToDate;
  private volatile long lastPacketNanos = System.nanoTime();
  private volatile long lastPingNanos = System.nanoTime();

  /** The probe IDs of the syncs in flight. Their replies have no ID, and arrive in order. */
  private final Queue<Long> pendingSyncs = new ConcurrentLinkedQueue<>();

  /** The transactions that precede the reply to a probe. */
  enum ProbeScope {
    /** Those that the leader has committed when it receives the probe. */
    COMMITTED,
    /** Also those that it has proposed by then. The reply waits until they are committed. */
    PROPOSED
  }

  /** Wraps a socket in TLS. */
  interface TlsWrapper {
    Socket wrap(Socket socket, String host) throws IOException;
  }

  /** Supplies the sessions that are active on this cluster, for replies to the leader's pings. */
  interface HeartbeatSource {
    /** Returns the sessions with a heartbeat since the last call, mapped to their timeouts. */
    Map<Long, Integer> drain();
  }

  private LearnerConnection(ServerAddress address, Socket socket, Migration.Source source)
      throws IOException {
    this.address = address;
    this.clients = ServerAddress.parseAll(source.clients(), ServerAddress.DEFAULT_CLIENT_PORT);
    this.socket = socket;
    socket.setSoTimeout(READ_TIMEOUT_MS);
    socket.setTcpNoDelay(true);
    socket.setKeepAlive(true);
    in = new JuteReader(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
    out = socket.getOutputStream();
    if (!source.user().isEmpty()) {
      QuorumSaslLogin.authenticate(source, in, out);
    }
  }

  /**
   * Connects to the leader, trying the configured and known quorum addresses first and then those
   * that the servers report on their client ports.
   *
   * @param known the latest known membership
   */
  static LearnerConnection connectToLeader(State state, Ensemble known, Optional<TlsWrapper> tls)
      throws IOException {
    Migration.Source source = state.migration().source();
    var addresses =
        new LinkedHashSet<ServerAddress>(
            ServerAddress.parseAll(source.quorum(), ServerAddress.DEFAULT_QUORUM_PORT));
    List<ServerAddress> clients =
        ServerAddress.parseAll(source.clients(), ServerAddress.DEFAULT_CLIENT_PORT);
    addresses.addAll(known.quorumAddresses());
    addresses.addAll(Ensemble.assumed(state).quorumAddresses());
    IOException lastFailure = new IOException("no ensemble address was specified");
    if (!addresses.isEmpty()) {
      try {
        return connect(addresses, source, tls);
      } catch (ConnectException e) {
        lastFailure = e;
      }
    }
    for (ServerAddress client : clients) {
      try {
        Set<ServerAddress> discovered = Ensemble.discoverQuorumAddresses(client);
        if (addresses.addAll(discovered)) {
          return connect(discovered, source, tls);
        }
      } catch (ConnectException e) {
        lastFailure = e;
      } catch (IOException e) {
        lastFailure = new IOException(client + ": " + e.getMessage(), e);
      }
    }
    throw lastFailure;
  }

  /**
   * Connects to the leader, which is the only server that listens on its quorum port.
   *
   * @param tls present if the ensemble requires quorum TLS
   * @throws ConnectException if none of the addresses accepts a connection
   */
  static LearnerConnection connect(
      Collection<ServerAddress> addresses, Migration.Source source, Optional<TlsWrapper> tls)
      throws IOException {
    String reason = "";
    for (ServerAddress address : addresses) {
      Socket socket;
      try {
        socket = address.connect(CONNECT_TIMEOUT_MS);
      } catch (IOException e) {
        reason = " (" + e.getMessage() + ")";
        continue;
      }
      try {
        socket.setSoTimeout(READ_TIMEOUT_MS);
        return new LearnerConnection(
            address, tls.isPresent() ? tls.get().wrap(socket, address.host()) : socket, source);
      } catch (IOException | RuntimeException e) {
        socket.close();
        throw new IOException(address + " rejected the observer connection: " + e.getMessage(), e);
      }
    }
    throw new ConnectException(
        "none of "
            + addresses
            + " is the quorum address of a leader that this member can reach"
            + reason);
  }

  ServerAddress address() {
    return address;
  }

  InetAddress ip() {
    return socket.getInetAddress();
  }

  /**
   * Returns the membership; null until the leader reports it, which it never does before version
   * 3.5.
   */
  @Nullable Ensemble ensemble() {
    return ensemble;
  }

  /** Returns the server at the other end; null if the membership does not identify it. */
  @Nullable Server leader() {
    return leader;
  }

  private void updateMembership(String servers) {
    Ensemble reported = Ensemble.parse(servers, address.host(), clients);
    if (!reported.servers().isEmpty()) {
      leader = reported.findServer(address, socket.getInetAddress()).orElse(null);
      ensemble = reported;
    }
  }

  /** Applies a membership change made by a reconfig transaction ({@code reconfigEnabled}). */
  private void applyReconfig(byte[] transaction) throws IOException {
    for (Migration.Op op : TransactionDecoder.decode(transaction).ops()) {
      if (op instanceof Migration.Op.SetData set
          && set.path().equals(Ensemble.CONFIG)
          && set.data() != null) {
        updateMembership(new String(set.data().toArray(), StandardCharsets.UTF_8));
      }
    }
  }

  /**
   * Registers as an observer and reads until the connection closes.
   *
   * @param lastZxid the last zxid that this cluster has, or {@link #NO_ZXID}
   */
  void read(long lastZxid, MessageSpool spool, HeartbeatSource heartbeats) throws IOException {
    send(
        OBSERVER_INFO,
        0,
        JuteWriter.toBytes(
            info -> info.writeLong(SERVER_ID).writeInt(PROTOCOL_VERSION).writeLong(0)));
    Packet info = expect(LEADER_INFO);
    send(ACK_EPOCH, lastZxid, JuteWriter.toBytes(epoch -> epoch.writeInt(NO_VOTE)));
    long epoch = info.zxid;
    while (true) {
      Packet packet = readPacket();
      lastPacketNanos = System.nanoTime();
      switch (packet.type) {
        case SNAP -> {
          spool.put(new EnsembleMessage(EnsembleMessage.Kind.SNAPSHOT, packet.zxid));
          ZooKeeperSnapshotReader.split(in, spool::put);
          if (!in.readString().equals(SNAPSHOT_END)) {
            throw new IOException("the ensemble's snapshot lacks its end marker");
          }
        }
        case DIFF -> {}
        case TRUNC -> throw new HistoryLostException();
        case PROPOSAL -> onProposal(packet);
        case COMMIT, COMMIT_AND_ACTIVATE -> {
          byte[] transaction = pendingProposals.remove(packet.zxid);
          if (transaction != null) {
            proposedBytes -= transaction.length;
            spool.put(
                new EnsembleMessage(EnsembleMessage.Kind.TRANSACTION, packet.zxid, transaction));
            if (packet.type == COMMIT_AND_ACTIVATE) {
              applyReconfig(transaction);
            }
          }
        }
        case INFORM ->
            spool.put(
                new EnsembleMessage(
                    EnsembleMessage.Kind.TRANSACTION, packet.zxid, packet.requireData()));
        case INFORM_AND_ACTIVATE -> {
          var body = new JuteReader(packet.requireData());
          body.readLong(); // the designated leader
          byte[] transaction = body.readBytes(body.remaining());
          spool.put(
              new EnsembleMessage(EnsembleMessage.Kind.TRANSACTION, packet.zxid, transaction));
          applyReconfig(transaction);
        }
        case NEW_LEADER -> {
          epoch = packet.zxid;
          if (packet.data != null) {
            updateMembership(new String(packet.data, StandardCharsets.UTF_8));
            spool.put(new EnsembleMessage(EnsembleMessage.Kind.SERVERS, 0, packet.data));
          }
          send(ACK, epoch, null);
        }
        case UP_TO_DATE -> {
          send(ACK, epoch, null);
          upToDate = true;
          spool.put(new EnsembleMessage(EnsembleMessage.Kind.UP_TO_DATE, epoch));
        }
        case PING -> {
          if (upToDate) { // during the sync, older leaders treat a ping as a missing ACK
            lastPingNanos = lastPacketNanos;
            send(PING, packet.zxid, encodePing(heartbeats.drain()));
          }
        }
        case REVALIDATE ->
            spool.put(
                new EnsembleMessage(
                    EnsembleMessage.Kind.PROBE_REPLY,
                    new JuteReader(packet.requireData()).readLong()));
        case SYNC ->
            spool.put(new EnsembleMessage(EnsembleMessage.Kind.PROBE_REPLY, pendingSyncs.remove()));
        default -> {}
      }
    }
  }

  private void onProposal(Packet packet) throws IOException {
    byte[] transaction = packet.requireData();
    pendingProposals.put(packet.zxid, transaction);
    proposedBytes += transaction.length;
    if (proposedBytes > MAX_PROPOSED_BYTES) {
      throw new IOException("the ensemble's uncommitted proposals exceed the buffer limit");
    }
  }

  /**
   * Sends a probe: a revalidation or a sync for a session that does not exist. The reply is a
   * {@link EnsembleMessage.Kind#PROBE_REPLY} with the same ID.
   */
  void probe(long probeId, ProbeScope scope) throws IOException {
    if (scope == ProbeScope.COMMITTED) {
      send(
          REVALIDATE,
          NO_ZXID,
          JuteWriter.toBytes(session -> session.writeLong(probeId).writeInt(0)));
      return;
    }
    byte[] sync =
        JuteWriter.toBytes(
            request ->
                request.writeLong(probeId).writeInt(0).writeInt(OpCode.SYNC).writeString("/"));
    synchronized (out) {
      pendingSyncs.add(probeId);
      send(REQUEST, NO_ZXID, sync);
    }
  }

  boolean wasPingedAfter(long nanos) {
    return lastPingNanos - nanos > 0;
  }

  private byte[] encodePing(Map<Long, Integer> sessions) {
    return JuteWriter.toBytes(
        out -> {
          for (Map.Entry<Long, Integer> entry : sessions.entrySet()) {
            out.writeLong(entry.getKey()).writeInt(entry.getValue());
          }
          if (ownedSessions.contains(ForwardedRequest.SERVICE_SESSION)) {
            out.writeLong(ForwardedRequest.SERVICE_SESSION)
                .writeInt(ForwardedRequest.SERVICE_TIMEOUT_MS);
          }
        });
  }

  /** Whether the initial sync is complete and the leader has sent a packet recently. */
  boolean isInSync() {
    return upToDate && System.nanoTime() - lastPacketNanos < MAX_IDLE_NANOS;
  }

  /** Records that a session has moved to another server. */
  void onSessionMoved(long sessionId) {
    ownedSessions.remove(sessionId);
  }

  /** Forwards a client's request. May block while the leader is not reading. */
  void forward(ForwardedRequest request) throws IOException {
    long session = request.sessionId();
    if (session == 0) {
      session = ForwardedRequest.SERVICE_SESSION;
      if (ownedSessions.add(session)) {
        forward(ForwardedRequest.openServiceSession(), session);
      }
    } else if (ownedSessions.add(session) && request.type() != OpCode.CREATE_SESSION) {
      long sessionId = session;
      send(
          REVALIDATE,
          NO_ZXID,
          JuteWriter.toBytes(out -> out.writeLong(sessionId).writeInt(request.timeoutMs())));
    }
    forward(request, session);
  }

  private void forward(ForwardedRequest request, long session) throws IOException {
    byte[] data =
        JuteWriter.toBytes(
            out ->
                out.writeLong(session)
                    .writeInt(request.cxid())
                    .writeInt(request.type())
                    .writeRaw(request.body()));
    send(REQUEST, NO_ZXID, data, request.identities());
  }

  private void send(int type, long zxid, byte @Nullable [] data) throws IOException {
    send(type, zxid, data, List.of());
  }

  private void send(int type, long zxid, byte @Nullable [] data, List<Identity> identities)
      throws IOException {
    var packet = new JuteWriter();
    packet.writeInt(type).writeLong(zxid).writeBuffer(data).writeInt(identities.size());
    for (Identity identity : identities) {
      packet.writeString(identity.scheme()).writeString(identity.id());
    }
    synchronized (out) {
      out.write(packet.drain());
    }
  }

  private record Packet(int type, long zxid, byte @Nullable [] data) {
    byte[] requireData() throws IOException {
      if (data == null) {
        throw new IOException("the ensemble sent a packet of type " + type + " without data");
      }
      return data;
    }
  }

  private Packet readPacket() throws IOException {
    var packet = new Packet(in.readInt(), in.readLong(), in.readBuffer());
    for (int i = in.readCount(); i > 0; i--) {
      in.readString();
      in.readString();
    }
    return packet;
  }

  private Packet expect(int type) throws IOException {
    Packet packet = readPacket();
    if (packet.type != type) {
      throw new IOException(
          "the ensemble sent a packet of type " + packet.type + ", expected " + type);
    }
    return packet;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  /**
   * The ensemble lacks transactions that this cluster has, for example after it was restored from a
   * backup.
   */
  static final class HistoryLostException extends IOException {
    private static final long serialVersionUID = 1L;

    HistoryLostException() {
      super("the ensemble's last zxid is behind this cluster's; starting a full resync");
    }
  }
}
