package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.protocol.zookeeper.jute.OpCode;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An in-process fake of a three-server ensemble. Every server accepts connections, and server 1 is
 * the leader. The leader replicates a {@link DataTreeRig} to its observer and rejects every
 * forwarded write.
 *
 * <p>Mutable state is guarded by this object's monitor.
 */
public final class FakeEnsemble implements AutoCloseable {
  private static final int SIZE = 3;
  private static final int REQUEST = 1;
  private static final int PING = 5;
  private static final int REVALIDATE = 6;
  private static final int SYNC = 7;
  private static final int INFORM = 8;
  private static final int NEW_LEADER = 10;
  private static final int UP_TO_DATE = 12;
  private static final int SNAP = 15;
  private static final int LEADER_INFO = 17;

  private static final int BAD_VERSION = -103;

  private final DataTreeRig rig;
  private final ServerSocket leaderSocket;
  private final List<ServerSocket> servers = new ArrayList<>();

  /** Reserves each server's quorum port, which is bound but refuses connections. */
  private final List<Socket> reservedQuorumPorts = new ArrayList<>();

  private final List<Socket> accepted = new ArrayList<>();
  private @Nullable OutputStream observer;
  private boolean repliesToRevalidations = true;
  private boolean repliesToRequests = true;
  private boolean droppedRequest;
  private boolean reportsMembership = true;
  private boolean hasUncommittedProposal = true;
  private final ScheduledExecutorService pinger = Executors.newSingleThreadScheduledExecutor();

  public FakeEnsemble(long seed) throws IOException {
    rig = new DataTreeRig(new Random(seed));
    leaderSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.ofPlatform().daemon().start(() -> acceptLoop(leaderSocket, true));
    for (int i = 0; i < SIZE; i++) {
      addServer();
    }
    pinger.scheduleWithFixedDelay(this::ping, 0, 20, TimeUnit.MILLISECONDS);
  }

  /** Ends the periodic pings, so that the test decides when the leader's tick begins. */
  public void stopPinging() {
    pinger.close();
  }

  public synchronized void ping() {
    try {
      if (observer != null) {
        send(observer, PING, rig.zxid(), null);
      }
    } catch (IOException e) {
      // The observer disconnected.
    }
  }

  /** Makes the leader reply to syncs. By default a proposal that lacks a majority blocks them. */
  synchronized void becomeIdle() {
    hasUncommittedProposal = false;
  }

  /** Adds a server. The leader reports it only to observers that connect afterwards. */
  final synchronized void addServer() throws IOException {
    var server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    servers.add(server);
    var port = new Socket();
    port.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    reservedQuorumPorts.add(port);
    Thread.ofPlatform().daemon().start(() -> acceptLoop(server, false));
  }

  /** Returns the address that each server keeps open while it runs. */
  public String addresses() {
    return String.join(
        ",", servers.stream().map(server -> "127.0.0.1:" + server.getLocalPort()).toList());
  }

  /** Returns the quorum addresses, of which only the leader's is open. */
  public synchronized String quorum() {
    var ports = new ArrayList<String>();
    for (int id = 1; id <= servers.size(); id++) {
      ports.add("127.0.0.1:" + quorum(id));
    }
    return String.join(",", ports);
  }

  private int quorum(int id) {
    return id == 1 ? leaderSocket.getLocalPort() : reservedQuorumPorts.get(id - 1).getLocalPort();
  }

  /** Returns the membership in ZooKeeper's configuration format. */
  private byte[] configuration() {
    var lines = new StringBuilder();
    for (int id = 1; id <= servers.size(); id++) {
      int electionPort = servers.get(id - 1).getLocalPort();
      lines.append(
          "server.%d=127.0.0.1:%d:%d:participant%n".formatted(id, quorum(id), electionPort));
    }
    return lines.append("version=0").toString().getBytes(StandardCharsets.UTF_8);
  }

  private void acceptLoop(ServerSocket server, boolean isQuorumPort) {
    try {
      while (true) {
        Socket socket = server.accept();
        synchronized (this) {
          accepted.add(socket);
        }
        if (isQuorumPort) {
          Thread.ofPlatform().daemon().start(() -> serveObserver(socket));
        }
      }
    } catch (IOException e) {
      // The server was stopped.
    }
  }

  /** Makes the leader step down while all servers keep running. */
  synchronized void stepDown() throws IOException {
    leaderSocket.close();
    closeConnections();
  }

  private void serveObserver(Socket socket) {
    try (socket) {
      var in = new JuteReader(new BufferedInputStream(socket.getInputStream()));
      OutputStream out = socket.getOutputStream();
      read(in);
      send(out, LEADER_INFO, DataTreeRig.EPOCH, JuteWriter.toBytes(info -> info.writeInt(0x10000)));
      read(in);
      synchronized (this) {
        set("/zookeeper/config", configuration()); // each ZooKeeper server sets this locally
        send(out, SNAP, rig.zxid(), null);
        out.write(
            new JuteWriter().writeRaw(rig.consistentSnapshot()).writeString("BenWasHere").drain());
        rig.drainMessages();
        send(out, NEW_LEADER, DataTreeRig.EPOCH, reportsMembership ? configuration() : null);
        send(out, UP_TO_DATE, 0, null);
        observer = out;
      }
      while (true) {
        handlePacket(read(in));
      }
    } catch (IOException e) {
      // The observer disconnected. Connections that only probe the port end here too.
    }
  }

  private record Packet(int type, byte[] data) {}

  private static Packet read(JuteReader in) throws IOException {
    int type = in.readInt();
    in.readLong();
    byte[] data = in.readBuffer();
    for (int i = in.readCount(); i > 0; i--) {
      in.readString();
      in.readString();
    }
    return new Packet(type, data == null ? new byte[0] : data);
  }

  private synchronized void handlePacket(Packet packet) throws IOException {
    var data = new JuteReader(packet.data);
    if (packet.type == REQUEST && !repliesToRequests) {
      droppedRequest = true;
    } else if (packet.type == REQUEST) {
      long session = data.readLong();
      int cxid = data.readInt();
      int type = data.readInt();
      if (type == OpCode.SYNC) {
        replyToSync();
        return;
      }
      if (type == OpCode.CREATE_SESSION) {
        rig.openSession(session, cxid, data.readInt());
      } else {
        rig.commitError(session, cxid, BAD_VERSION);
      }
      sendCommitted();
    } else if (packet.type == REVALIDATE && repliesToRevalidations && observer != null) {
      long session = data.readLong();
      sendCommitted();
      send(
          observer,
          REVALIDATE,
          0,
          JuteWriter.toBytes(out -> out.writeLong(session).writeBoolean(false)));
    }
  }

  private void replyToSync() throws IOException {
    if (!hasUncommittedProposal && observer != null) {
      sendCommitted();
      send(observer, SYNC, 0, null);
    }
  }

  /** Sends the observer the transactions committed since the last call. */
  private void sendCommitted() throws IOException {
    List<EnsembleMessage> messages = rig.drainMessages();
    if (observer != null) {
      for (EnsembleMessage message : messages) {
        send(observer, INFORM, message.number(), message.bytes());
      }
    }
  }

  private static void send(OutputStream out, int type, long zxid, byte @Nullable [] data)
      throws IOException {
    out.write(
        new JuteWriter().writeInt(type).writeLong(zxid).writeBuffer(data).writeInt(0).drain());
  }

  /** Commits random transactions and sends them to the observer. */
  public synchronized void commit(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      rig.commitRandomTransaction();
    }
    sendCommitted();
  }

  /** Commits a random transaction without sending it yet, and returns its zxid. */
  synchronized long commitWithoutSending() throws IOException {
    rig.commitRandomTransaction();
    return rig.zxid();
  }

  /** Opens a session without sending the transaction yet. */
  synchronized void openSessionWithoutSending(long session) throws IOException {
    rig.openSession(session, 0, 10_000);
  }

  /** Changes the ensemble's tree without a transaction, so that the observer's tree diverges. */
  public synchronized void injectDivergence() {
    set("/zookeeper", new byte[] {1});
  }

  private void set(String path, byte[] data) {
    try {
      rig.tree.setData(path, data, 0, 1, 1);
    } catch (org.apache.zookeeper.KeeperException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Stops replying to forwarded requests. */
  synchronized void dropRequests() {
    repliesToRequests = false;
  }

  /** Whether a request has arrived since {@link #dropRequests}. */
  synchronized boolean hasDroppedRequest() {
    return droppedRequest;
  }

  /** Stops replying to session revalidations, so the leader never confirms its last write. */
  synchronized void dropRevalidations() {
    repliesToRevalidations = false;
  }

  synchronized DataTreeRig rig() {
    return rig;
  }

  /**
   * Stops a server.
   *
   * @param id the server's ID, starting at 1, which is the leader
   */
  public synchronized void stop(int id) throws IOException {
    servers.get(id - 1).close();
    if (id == 1) {
      leaderSocket.close();
      closeConnections();
    }
  }

  /** Makes the leader omit the membership, as ZooKeeper 3.4 does. */
  synchronized void omitMembership() {
    reportsMembership = false;
  }

  /** Closes all accepted connections, as a leader does when it loses its majority. */
  synchronized void closeConnections() throws IOException {
    observer = null;
    for (Socket socket : accepted) {
      socket.close();
    }
    accepted.clear();
  }

  @Override
  public void close() throws IOException {
    stopPinging();
    for (int id = 1; id <= servers.size(); id++) {
      stop(id);
      reservedQuorumPorts.get(id - 1).close();
    }
  }
}
