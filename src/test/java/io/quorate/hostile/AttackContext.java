package io.quorate.hostile;

import io.quorate.cluster.LocalCluster;
import io.quorate.protocol.zookeeper.RawClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The environment of one attack: the test cluster, connections from many loopback addresses, and a
 * deadline. Closing it closes every connection that it opened.
 */
final class AttackContext implements AutoCloseable {
  private static final byte[] NO_PASSWORD = new byte[16];

  final LocalCluster cluster;
  private final long deadlineNanos;
  private final Random random;
  private final AtomicInteger addressCounter = new AtomicInteger();
  private final ConcurrentLinkedQueue<AutoCloseable> connections = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();
  private volatile boolean closed;

  AttackContext(LocalCluster cluster, long seed, long seconds) {
    this.cluster = cluster;
    this.random = new Random(seed);
    this.deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
  }

  /** Returns whether the context is open and its deadline has not passed. */
  boolean isActive() {
    return !closed && System.nanoTime() - deadlineNanos < 0;
  }

  /** Waits for the deadline, keeping the connections open. */
  void awaitDeadline() throws InterruptedException {
    while (isActive()) {
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  synchronized int random(int bound) {
    return random.nextInt(bound);
  }

  synchronized byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  /** Returns the ID of a random member. */
  int randomMember() {
    return 1 + random(cluster.size());
  }

  /** Records a violation that only the attack itself can detect. */
  void reportViolation(String violation) {
    violations.add(violation);
  }

  List<String> violations() {
    return violations.stream().distinct().toList();
  }

  // Connections

  /** Returns the next loopback source address, so that per-address limits do not apply. */
  private InetSocketAddress nextSourceAddress() {
    int n = addressCounter.getAndIncrement() % 60_000;
    return new InetSocketAddress("127.7." + n / 250 + "." + (1 + n % 250), 0);
  }

  private <T extends AutoCloseable> T track(T connection) {
    connections.add(connection);
    return connection;
  }

  /** Connects to the ZooKeeper port without a handshake. */
  RawClient zooKeeper(int member) throws IOException {
    return track(new RawClient(nextSourceAddress(), cluster.zooKeeperPort(member)));
  }

  /** Connects to the ZooKeeper port and creates a session. */
  RawClient session(int member) throws IOException {
    return session(member, 4_000);
  }

  RawClient session(int member, int timeoutMs) throws IOException {
    RawClient client = zooKeeper(member);
    if (client.handshake(0, timeoutMs, 0, NO_PASSWORD) == null) {
      throw new IOException("session creation failed");
    }
    return client;
  }

  UntrustedConnection http(int member) throws IOException {
    return track(untrackedHttp(member));
  }

  /** Returns a connection that stays open after the deadline. The caller closes it. */
  UntrustedConnection untrackedHttp(int member) throws IOException {
    return new UntrustedConnection(nextSourceAddress(), cluster.httpPort(member));
  }

  UntrustedConnection replication(int member) throws IOException {
    return track(new UntrustedConnection(nextSourceAddress(), cluster.replicationPort(member)));
  }

  /** Connects to the given port on the loopback address. */
  UntrustedConnection connect(int port) throws IOException {
    return track(new UntrustedConnection(nextSourceAddress(), port));
  }

  /** Like {@link #connect}, but returns a plain socket. */
  Socket socket(int port) throws IOException {
    var socket = track(new Socket());
    socket.bind(nextSourceAddress());
    socket.connect(new InetSocketAddress("127.0.0.1", port), 20_000);
    socket.setSoTimeout(20_000);
    return socket;
  }

  /** Sends one HTTP request on a new connection. */
  UntrustedConnection.Response request(int member, String method, String target, String... headers)
      throws IOException {
    return request(member, method, target, new byte[0], headers);
  }

  UntrustedConnection.Response request(
      int member, String method, String target, byte[] body, String... headers) throws IOException {
    try (var connection = untrackedHttp(member)) {
      return connection.sendRequest(method, target, body, headers).readResponse();
    }
  }

  // Concurrency

  /** The work of one worker, run once or repeatedly. */
  interface Step {
    void run(int worker) throws Exception;
  }

  /** Repeats {@code step} on {@code count} workers until the deadline. Failures are expected. */
  void repeat(int count, Step step) throws InterruptedException {
    runConcurrently(
        count,
        worker -> {
          while (isActive()) {
            try {
              step.run(worker);
            } catch (IOException e) {
              TimeUnit.MILLISECONDS.sleep(5); // expected: the member rejected the connection
            }
          }
        });
  }

  /**
   * Runs {@code step} once on each of {@code count} workers, and waits at most until the deadline.
   */
  void runConcurrently(int count, Step step) throws InterruptedException {
    var workers = new ArrayList<Thread>();
    for (int i = 0; i < count && isActive(); i++) {
      int worker = i;
      workers.add(Thread.ofVirtual().start(() -> runIgnoringFailure(step, worker)));
    }
    for (Thread worker : workers) {
      while (isActive() && !worker.join(java.time.Duration.ofMillis(20))) {
        Objects.requireNonNull(worker);
      }
    }
    if (!isActive()) {
      closeAll();
      workers.forEach(Thread::interrupt);
      for (Thread worker : workers) {
        worker.join();
      }
    }
  }

  private static void runIgnoringFailure(Step step, int worker) {
    try {
      step.run(worker);
    } catch (Exception e) {
      // Rejections, disconnects and timeouts are expected. Only the members' health is checked.
    }
  }

  private void closeAll() {
    for (AutoCloseable connection = connections.poll();
        connection != null;
        connection = connections.poll()) {
      try {
        connection.close();
      } catch (Exception e) {
        // Ignored: the connection is being discarded.
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    closeAll();
  }
}
