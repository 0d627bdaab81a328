package io.quorate.bench;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.ZooKeeper;

/**
 * Measures failover time: from killing the leader until the first write sent afterwards is
 * acknowledged.
 *
 * <p>There are 3 writers, which retry continuously. Each uses a stock ZooKeeper client that knows
 * all members or, for etcd, sends HTTP requests to one member.
 */
final class LeaderKillWorkload {
  static final int WRITERS = 3;
  private static final long RETRY_MS = 2;
  private static final long SETTLE_MS = 2_000;

  private final BenchCluster cluster;
  private final AtomicLong leaderExitNanos = new AtomicLong(Long.MAX_VALUE);
  private final AtomicLong firstWriteNanos = new AtomicLong(Long.MAX_VALUE);
  private final AtomicLong writes = new AtomicLong();
  private final CountDownLatch firstWrite = new CountDownLatch(1);
  private volatile boolean stopping;

  private LeaderKillWorkload(BenchCluster cluster) {
    this.cluster = cluster;
  }

  /** Kills the leader once, restarts it, and returns the failover time in milliseconds. */
  static double measureFailoverMs(BenchCluster cluster) throws Exception {
    return new LeaderKillWorkload(cluster).run();
  }

  private double run() throws Exception {
    var clients = new ArrayList<ZooKeeper>();
    var threads = new ArrayList<Thread>();
    try {
      for (int i = 0; i < WRITERS; i++) {
        threads.add(Thread.ofPlatform().name("writer-" + i).unstarted(writer(i, clients)));
      }
      threads.forEach(Thread::start);
      Thread.sleep(SETTLE_MS);
      if (writes.get() == 0) {
        throw new IllegalStateException("no write was acknowledged before the leader was killed");
      }
      int leader = cluster.leader();
      long killNanos = System.nanoTime();
      cluster.kill(leader);
      leaderExitNanos.set(System.nanoTime());
      if (!firstWrite.await(60, TimeUnit.SECONDS)) {
        throw new IllegalStateException("no write succeeded within 60 s of the leader kill");
      }
      cluster.restart(leader);
      return (firstWriteNanos.get() - killNanos) / 1e6;
    } finally {
      stopping = true;
      for (Thread thread : threads) {
        thread.join();
      }
      for (ZooKeeper client : clients) {
        client.close();
      }
    }
  }

  private Runnable writer(int index, List<ZooKeeper> clients) throws Exception {
    Write write;
    if (cluster.system().supportsZooKeeperProtocol()) {
      var client = ZooKeeperLoadDriver.connect(cluster.client(), cluster.connectString());
      clients.add(client);
      ZooKeeperLoadDriver.createIfAbsent(client, ZooKeeperLoadDriver.ROOT);
      write = () -> client.setData(ZooKeeperLoadDriver.ROOT, new byte[100], -1);
    } else {
      int port = cluster.httpPorts().get(index);
      byte[] data = "x".repeat(100).getBytes(StandardCharsets.US_ASCII);
      write = () -> RestRequests.put(cluster, port, "bench/leader", data);
    }
    return () -> {
      while (!stopping) {
        long sentNanos = System.nanoTime();
        try {
          write.run();
          long now = System.nanoTime();
          writes.incrementAndGet();
          long exitNanos = leaderExitNanos.get();
          if (exitNanos != Long.MAX_VALUE && sentNanos - exitNanos >= 0) {
            firstWriteNanos.accumulateAndGet(now, Math::min);
            firstWrite.countDown();
          }
        } catch (Exception e) {
          // Expected during failover. The time until a retry succeeds is the measurement.
        }
        try {
          Thread.sleep(RETRY_MS);
        } catch (InterruptedException e) {
          return;
        }
      }
    };
  }

  private interface Write {
    void run() throws Exception;
  }
}
