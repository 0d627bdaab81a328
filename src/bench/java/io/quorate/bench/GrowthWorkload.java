package io.quorate.bench;

import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * An insert-only workload at maximum throughput: small znodes over the ZooKeeper protocol, or large
 * values over HTTP.
 *
 * <p>Once the target count is reached, with writes still in flight, all members are killed with
 * SIGKILL and restarted. Every acknowledged znode must then exist.
 */
final class GrowthWorkload {
  private static final int SESSIONS = 4;
  private static final int MAX_IN_FLIGHT = 128;
  private static final int CONNECTIONS = 6;
  private static final int SMALL_BYTES = 100;
  private static final int LARGE_BYTES = 500_000;
  private static final long HISTORY_BYTES = 64L << 20;
  private static final int ZNODES_PER_PARENT = 10_000;
  private static final int MAX_SECONDS = 7_200;
  private static final int MAX_PRINTED_FAILURES = 5;
  private static final int RESPONSE_TIMEOUT_MS = 5_000;
  private static final int MAX_RESPONSE_BYTES = 16 * 1024;

  private final BenchCluster cluster;
  private final int count;
  private final boolean small;
  private final int parents;
  private final AtomicIntegerArray acknowledgedByParent;
  private final AtomicIntegerArray writesBySecond = new AtomicIntegerArray(MAX_SECONDS);
  private final AtomicInteger nextIndex = new AtomicInteger();
  private final AtomicInteger completedWrites = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final AtomicLong maxLatencyNanos = new AtomicLong();
  private volatile boolean killed;
  private long startNanos;

  /**
   * Creates the workload.
   *
   * @param count the number of values to write before the members are killed
   */
  GrowthWorkload(BenchCluster cluster, Workload workload, int count) {
    this.cluster = cluster;
    this.count = count;
    small = workload == Workload.GROW_SMALL;
    parents = count / ZNODES_PER_PARENT + 2;
    acknowledgedByParent = new AtomicIntegerArray(parents);
  }

  /** Returns the number of large values that, together with the history, fill 2/3 of the heap. */
  static int largeValueCount(String heap) {
    long bytes =
        Long.parseLong(heap.substring(0, heap.length() - 1))
            << (heap.toLowerCase(java.util.Locale.ROOT).endsWith("g") ? 30 : 20);
    return (int) ((bytes * 2 / 3 - HISTORY_BYTES) / LARGE_BYTES);
  }

  Map<Metric, Double> run() throws Exception {
    List<Integer> httpPorts = small ? List.of() : cluster.httpPorts();
    var sessions = new ArrayList<ZooKeeper>();
    for (int i = 0; i < SESSIONS; i++) {
      int port = cluster.zooKeeperPorts().get(i % cluster.size());
      sessions.add(ZooKeeperLoadDriver.connect(cluster.client(), "127.0.0.1:" + port));
    }
    for (int parent = 0; parent < parents; parent++) {
      ZooKeeperLoadDriver.createIfAbsent(sessions.getFirst(), "/p" + parent);
    }
    startNanos = System.nanoTime();
    var threads = new ArrayList<Thread>();
    for (int i = 0; i < (small ? SESSIONS : CONNECTIONS); i++) {
      int index = i;
      threads.add(
          Thread.ofPlatform()
              .start(
                  small
                      ? () -> create(sessions.get(index))
                      : () -> put(httpPorts.get(index % httpPorts.size()))));
    }
    while (completedWrites.get() < count && threads.stream().anyMatch(Thread::isAlive)) {
      Thread.sleep(10);
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    killed = true;
    for (int i = 0; i < cluster.size(); i++) {
      cluster.kill(i);
    }
    for (Thread thread : threads) {
      thread.join();
    }
    cluster.startAll();
    Map<Metric, Double> values = new EnumMap<>(Metric.class);
    values.put(Metric.THROUGHPUT, completedWrites.get() / seconds);
    values.put(Metric.WORST_SECOND, worstSecond((int) seconds));
    values.put(Metric.MAX_LATENCY_MS, maxLatencyNanos.get() / 1e6);
    values.put(Metric.FAILURES, (double) failures.get());
    values.put(Metric.ELAPSED_MS, cluster.readyMs());
    for (ZooKeeper session : sessions) {
      session.close();
    }
    // The writers' sessions may have expired while the members loaded 10 million znodes.
    var address = "127.0.0.1:" + cluster.zooKeeperPorts().getFirst();
    try (ZooKeeper session = ZooKeeperLoadDriver.connect(cluster.client(), address)) {
      values.put(Metric.LOST_WRITES, countLostWrites(session));
    }
    return values;
  }

  /** Returns the lowest per-second throughput, skipping the partial first and last seconds. */
  private double worstSecond(int seconds) {
    int worst = Integer.MAX_VALUE;
    for (int second = 1; second < seconds; second++) {
      worst = Math.min(worst, writesBySecond.get(second));
    }
    return worst == Integer.MAX_VALUE ? completedWrites.get() : worst;
  }

  private double countLostWrites(ZooKeeper session) throws Exception {
    long lost = 0;
    for (int parent = 0; parent < parents; parent++) {
      var stat = session.exists("/p" + parent, false);
      int existing = stat == null ? 0 : stat.getNumChildren();
      lost += Math.max(0, acknowledgedByParent.get(parent) - existing);
    }
    return lost;
  }

  private boolean shouldWrite(int index) {
    return !killed && index / ZNODES_PER_PARENT < parents;
  }

  private void create(ZooKeeper session) {
    byte[] data = new byte[SMALL_BYTES];
    ThreadLocalRandom.current().nextBytes(data);
    var permits = new Semaphore(MAX_IN_FLIGHT);
    for (int i = nextIndex.getAndIncrement(); shouldWrite(i); i = nextIndex.getAndIncrement()) {
      int index = i;
      permits.acquireUninterruptibly();
      long sentNanos = System.nanoTime();
      session.create(
          "/p" + index / ZNODES_PER_PARENT + "/node-" + index,
          data,
          ZooDefs.Ids.OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT,
          (code, path, context, name) -> {
            onResponse(index, sentNanos, code == 0 ? "" : "code " + code);
            permits.release();
          },
          null);
    }
    permits.acquireUninterruptibly(MAX_IN_FLIGHT);
  }

  /** Writes over a socket, because the JDK's HTTP client would take CPU from the members. */
  private void put(int port) {
    byte[] value = new byte[LARGE_BYTES];
    ThreadLocalRandom.current().nextBytes(value);
    int i = nextIndex.getAndIncrement();
    while (shouldWrite(i)) {
      long sentNanos = System.nanoTime();
      try (var socket = cluster.client().socket(port, RESPONSE_TIMEOUT_MS)) {
        while (shouldWrite(i)) {
          sentNanos = System.nanoTime();
          int status = put(socket, "p" + i / ZNODES_PER_PARENT + "/value-" + i, value);
          onResponse(i, sentNanos, status / 100 == 2 ? "" : "HTTP " + status);
          i = nextIndex.getAndIncrement();
        }
      } catch (IOException e) {
        onResponse(i, sentNanos, e.toString());
        i = nextIndex.getAndIncrement();
      }
    }
  }

  private static int put(Socket socket, String path, byte[] value) throws IOException {
    String head =
        "PUT /znodes/%s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n"
            .formatted(path, value.length);
    socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
    socket.getOutputStream().write(value);
    byte[] response = new byte[MAX_RESPONSE_BYTES];
    int count = 0;
    int status = 0;
    while (status == 0) {
      int bytesRead = socket.getInputStream().read(response, count, response.length - count);
      if (bytesRead < 0) {
        throw new EOFException("the member closed the connection");
      }
      count += bytesRead;
      status = HttpResponseParser.status(response, count);
    }
    return status;
  }

  private void onResponse(int index, long sentNanos, String failure) {
    long now = System.nanoTime();
    if (failure.isEmpty()) {
      acknowledgedByParent.incrementAndGet(index / ZNODES_PER_PARENT);
    }
    if (killed) {
      return;
    }
    maxLatencyNanos.accumulateAndGet(now - sentNanos, Math::max);
    if (failure.isEmpty()) {
      completedWrites.incrementAndGet();
      writesBySecond.incrementAndGet((int) TimeUnit.NANOSECONDS.toSeconds(now - startNanos));
    } else if (failures.incrementAndGet() <= MAX_PRINTED_FAILURES) {
      System.out.println("Write failed: " + failure);
    }
  }
}
