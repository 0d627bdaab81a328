package io.quorate.bench;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;

/**
 * A minimal ZooKeeper client that runs thousands of sessions on one thread. The stock client needs
 * 2 threads per session and does not scale that far.
 *
 * <p>The sessions send pings and can watch one znode. The same client is used for every server.
 */
final class RawSessions implements AutoCloseable {
  private static final int MAX_CONCURRENT_CONNECTS = 30; // below a server's accept backlog
  private static final int PING_XID = -2;
  private static final int NOTIFICATION_XID = -1;
  private static final int PING = 11;
  private static final int GET_DATA = 4;
  private static final int CREATE = 1;
  private static final int EXISTS = 3;
  private static final int CLOSE = -11;
  private static final int WATCH_XID = 1;

  private final Selector selector = Selector.open();
  private final List<Session> sessions = new CopyOnWriteArrayList<>();
  private final int timeoutMs;
  private final Thread thread;
  private volatile boolean stopping;
  private volatile CountDownLatch watchesRegistered = new CountDownLatch(0);
  private volatile CountDownLatch notified = new CountDownLatch(0);
  private volatile long latestNotificationNanos;
  private volatile int lostSessions;
  private volatile byte[] watchRequest = new byte[0];

  RawSessions(Transport transport, List<Integer> ports, int count, int timeoutMs)
      throws IOException, InterruptedException {
    this.timeoutMs = timeoutMs;
    // Pings start first, because thousands of TLS handshakes outlast the session timeout.
    thread = Thread.ofPlatform().name("raw-sessions").start(this::run);
    try {
      open(transport, ports, count);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private void open(Transport transport, List<Integer> ports, int count) throws IOException {
    for (int opened = 0; opened < count; ) {
      var connecting = new ArrayList<Session>();
      for (; opened < count && connecting.size() < MAX_CONCURRENT_CONNECTS; opened++) {
        var session = new Session(transport.channel(ports.get(opened % ports.size())));
        session.channel.write(ByteBuffer.wrap(connectRequest(timeoutMs)));
        connecting.add(session);
      }
      for (Session session : connecting) {
        session.awaitHandshake();
        session.channel.register(selector, session);
      }
      sessions.addAll(connecting);
    }
  }

  /** Returns whether the server accepts a session and serves a read. */
  static boolean canRead(Transport transport, int port) throws IOException {
    return succeeds(transport, port, readRequest(1, EXISTS, "/", false));
  }

  /** Returns whether the server accepts a session and acknowledges a create. */
  static boolean canWrite(Transport transport, int port) throws IOException {
    return succeeds(transport, port, createRequest(1, "/first-write-"));
  }

  private static boolean succeeds(Transport transport, int port, byte[] request)
      throws IOException {
    try (var socket = transport.socket(port, 2_000)) {
      var in = new DataInputStream(socket.getInputStream());
      socket.getOutputStream().write(connectRequest(10_000));
      in.readNBytes(in.readInt());
      socket.getOutputStream().write(request);
      byte[] reply = in.readNBytes(in.readInt());
      socket.getOutputStream().write(frame(8).putInt(2).putInt(CLOSE).array());
      in.readNBytes(in.readInt());
      return reply.length >= 16 && ByteBuffer.wrap(reply).getInt(12) == 0;
    } catch (EOFException e) {
      return false;
    }
  }

  /** Sets a watch on the znode from every session and waits until all are registered. */
  void watch(String path) throws InterruptedException {
    watchesRegistered = new CountDownLatch(sessions.size());
    notified = new CountDownLatch(sessions.size());
    watchRequest = readRequest(WATCH_XID, GET_DATA, path, true);
    selector.wakeup();
    if (!watchesRegistered.await(120, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          watchesRegistered.getCount() + " watches were not set within 120 s");
    }
  }

  /**
   * Waits until every session is notified and returns the {@link System#nanoTime()} of the last
   * notification.
   */
  long awaitNotified() throws InterruptedException {
    if (!notified.await(60, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          notified.getCount() + " watchers were not notified within 60 s");
    }
    return latestNotificationNanos;
  }

  /** Returns the number of sessions whose connection the server closed. */
  int lostSessions() {
    return lostSessions;
  }

  private void run() {
    long previousNanos = System.nanoTime();
    double pingsDue = 0;
    int next = 0;
    try {
      while (!stopping) {
        selector.select(20);
        for (SelectionKey key : selector.selectedKeys()) {
          receive(key);
        }
        selector.selectedKeys().clear();
        byte[] request = watchRequest;
        if (request.length > 0) {
          watchRequest = new byte[0];
          send(request);
        }
        // Ping round-robin, 3 times per session timeout, evenly spaced so that pings do not queue
        // behind each other.
        long now = System.nanoTime();
        pingsDue += (now - previousNanos) / 1e6 * 3 * sessions.size() / timeoutMs;
        previousNanos = now;
        for (; pingsDue >= 1; pingsDue--) {
          next = (next + 1) % sessions.size();
          send(sessions.get(next), frame(8).putInt(PING_XID).putInt(PING).array());
        }
      }
    } catch (IOException e) {
      lostSessions = sessions.size();
    }
  }

  private void send(byte[] request) throws IOException {
    for (Session session : sessions) {
      send(session, request);
    }
  }

  private static void send(Session session, byte[] request) throws IOException {
    if (session.channel.isOpen()) {
      session.channel.write(ByteBuffer.wrap(request));
    }
  }

  private void receive(SelectionKey key) {
    var session = (Session) key.attachment();
    try {
      session.channel.read(session.in);
    } catch (IOException e) {
      lostSessions++; // only this thread writes it
      key.cancel();
      session.channel.close();
      return;
    }
    session.in.flip();
    while (session.in.remaining() >= 4
        && session.in.remaining() >= 4 + session.in.getInt(session.in.position())) {
      int length = session.in.getInt();
      int xid = session.in.getInt(session.in.position());
      session.in.position(session.in.position() + length);
      if (xid == NOTIFICATION_XID) {
        latestNotificationNanos = System.nanoTime();
        notified.countDown();
      } else if (xid == WATCH_XID) {
        watchesRegistered.countDown();
      }
    }
    session.in.compact();
  }

  @Override
  public void close() throws IOException, InterruptedException {
    stopping = true;
    selector.wakeup();
    thread.join();
    send(frame(8).putInt(2).putInt(CLOSE).array());
    for (Session session : sessions) {
      session.channel.close();
    }
    selector.close();
  }

  private static ByteBuffer frame(int length) {
    return ByteBuffer.allocate(4 + length).putInt(length);
  }

  private static byte[] connectRequest(int timeoutMs) {
    return frame(45)
        .putInt(0)
        .putLong(0)
        .putInt(timeoutMs)
        .putLong(0)
        .putInt(16)
        .put(new byte[16])
        .put((byte) 0)
        .array();
  }

  /** Encodes a request to create a sequential znode with an open ACL. */
  private static byte[] createRequest(int xid, String path) {
    byte[] name = path.getBytes(StandardCharsets.UTF_8);
    byte[] scheme = "world".getBytes(StandardCharsets.US_ASCII);
    byte[] id = "anyone".getBytes(StandardCharsets.US_ASCII);
    return frame(8 + 4 + name.length + 4 + 8 + 4 + scheme.length + 4 + id.length + 4)
        .putInt(xid)
        .putInt(CREATE)
        .putInt(name.length)
        .put(name)
        .putInt(0)
        .putInt(1)
        .putInt(ZooDefs.Perms.ALL)
        .putInt(scheme.length)
        .put(scheme)
        .putInt(id.length)
        .put(id)
        .putInt(CreateMode.PERSISTENT_SEQUENTIAL.toFlag())
        .array();
  }

  private static byte[] readRequest(int xid, int type, String path, boolean watch) {
    byte[] name = path.getBytes(StandardCharsets.UTF_8);
    return frame(4 + 4 + 4 + name.length + 1)
        .putInt(xid)
        .putInt(type)
        .putInt(name.length)
        .put(name)
        .put((byte) (watch ? 1 : 0))
        .array();
  }

  private static final class Session {
    final ClientChannel channel;
    final ByteBuffer in = ByteBuffer.allocate(8 * 1024); // a TLS session ticket must fit

    Session(ClientChannel channel) {
      this.channel = channel;
    }

    void awaitHandshake() throws IOException {
      while (in.position() < 4 || in.position() < 4 + in.getInt(0)) {
        channel.read(in);
      }
      in.clear();
    }
  }
}
