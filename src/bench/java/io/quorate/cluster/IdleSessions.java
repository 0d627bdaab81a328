package io.quorate.cluster;

import io.quorate.server.expiry.ExpiryQueue;
import io.quorate.server.expiry.HeartbeatRoute;
import io.quorate.server.overload.ClientProtocol;
import io.quorate.server.overload.ClusterOverload;
import io.quorate.server.overload.HeartbeatRoutes;
import io.quorate.server.overload.OverloadReport;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures the CPU, heap and thread cost of idle sessions on each member, leader failover while
 * they are open, and a mass expiry. Started by {@code tools/measure sessions}.
 */
final class IdleSessions {
  private static final int MAX_IN_FLIGHT = 64;
  private static final int WINDOW_SECONDS = 20;
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(120);
  private static final Pattern SESSION_GAUGE =
      Pattern.compile("(?m)^quorate_sessions(?:\\{.*})? (\\S+)");

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final LocalCluster cluster;
  private final int count;

  private IdleSessions(LocalCluster cluster, int count) {
    this.cluster = cluster;
    this.count = count;
  }

  public static void main(String[] arguments) throws Exception {
    int count = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 100_000;
    measureExpiryQueue(count);
    Path dir = Files.createTempDirectory("idle-sessions");
    // The timeout is long enough to open and measure all sessions before the first expires.
    try (var cluster =
        new LocalCluster(
            3, dir, List.of("--quorate.tick-time=" + SESSION_TIMEOUT.toSeconds() / 2 + "s"))) {
      new IdleSessions(cluster, count).measure();
    } finally {
      try (Stream<Path> files = Files.walk(dir)) {
        files.sorted(java.util.Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
  }

  /**
   * Measures the {@link ExpiryQueue} in isolation: 1 simulated hour of leader ticks, with a
   * heartbeat from each session every 10 s.
   */
  private static void measureExpiryQueue(int count) {
    var expiryQueue = new ExpiryQueue();
    var cluster = new ClusterOverload(1, () -> OverloadReport.HEALTHY, () -> 0);
    HeartbeatRoute route = new HeartbeatRoutes(cluster).through(1, ClientProtocol.HTTP);
    for (int id = 0; id < count; id++) {
      expiryQueue.add(id, 30_000, 0, route);
    }
    long pollNanos = 0;
    long renewNanos = 0;
    long maxPollNanos = 0;
    int heartbeats = 0;
    for (long nowMs = 0; nowMs < 3_600_000; nowMs += 20) {
      long startNanos = System.nanoTime();
      for (long due = (long) count * (nowMs + 20) / 10_000; heartbeats < due; heartbeats++) {
        expiryQueue.renew(heartbeats % count, nowMs, route);
      }
      long renewedNanos = System.nanoTime();
      if (!expiryQueue.pollExpired(nowMs, 1_000).isEmpty()) {
        throw new IllegalStateException("a session expired despite its heartbeats");
      }
      long polledNanos = System.nanoTime();
      renewNanos += renewedNanos - startNanos;
      pollNanos += polledNanos - renewedNanos;
      maxPollNanos = Math.max(maxPollNanos, polledNanos - renewedNanos);
    }
    System.out.printf(
        "expiry queue with %d sessions, 1 h: %.2f s of CPU for expiry checks (%.3f %%), max %.1f ms"
            + " per tick; %.2f s for %d heartbeats%n",
        count, pollNanos / 1e9, pollNanos / 36e9, maxPollNanos / 1e6, renewNanos / 1e9, heartbeats);
  }

  private void measure() throws Exception {
    int leader = cluster.leader();
    Usage[] empty = sampleUsage();
    measureCpu("without sessions");
    long startNanos = System.nanoTime();
    openSessions();
    System.out.printf(
        "%d sessions opened in %.1f s%n", count, (System.nanoTime() - startNanos) / 1e9);
    Usage[] full = sampleUsage();
    for (int id = 1; id <= cluster.size(); id++) {
      System.out.printf(
          "member %d%s: %d bytes of live heap per session; threads %d, before %d%n",
          id,
          id == leader ? " (leader)" : "",
          (full[id].heapKb - empty[id].heapKb) * 1024 / count,
          full[id].threads,
          empty[id].threads);
    }
    measureCpu("with sessions");
    measureFailover(leader);
    measureMassExpiry();
  }

  private void openSessions() throws InterruptedException {
    var permits = new Semaphore(MAX_IN_FLIGHT);
    var failed = new AtomicInteger();
    for (int i = 0; i < count; i++) {
      permits.acquire();
      client
          .sendAsync(
              HttpRequest.newBuilder(cluster.uri(1 + i % cluster.size(), "/sessions"))
                  .header("Content-Type", "application/json")
                  .POST(
                      HttpRequest.BodyPublishers.ofString(
                          "{\"timeout\":\""
                              + (i % 2 == 0 ? 600 : SESSION_TIMEOUT.toSeconds())
                              + "s\"}"))
                  .build(),
              HttpResponse.BodyHandlers.discarding())
          .whenComplete(
              (response, failure) -> {
                permits.release();
                if (failure != null || response.statusCode() != 201) {
                  failed.incrementAndGet();
                }
              });
    }
    permits.acquire(MAX_IN_FLIGHT);
    if (failed.get() > 0) {
      throw new IllegalStateException(failed + " sessions failed to open");
    }
  }

  private void measureCpu(String label) throws IOException, InterruptedException {
    double[] before = cpuSeconds();
    TimeUnit.SECONDS.sleep(WINDOW_SECONDS);
    double[] after = cpuSeconds();
    var line = new StringBuilder(label + ", CPU per member in % of one core:");
    for (int id = 1; id <= cluster.size(); id++) {
      line.append(" %.1f".formatted(100 * (after[id] - before[id]) / WINDOW_SECONDS));
    }
    System.out.println(line);
  }

  /** Kills the leader, then prints the time until the next write and the surviving sessions. */
  private void measureFailover(int leader) throws Exception {
    int follower = leader % cluster.size() + 1;
    int before = sessionCount(follower);
    cluster.member(leader).kill();
    long killNanos = System.nanoTime();
    write(follower);
    double elapsedMs = (System.nanoTime() - killNanos) / 1e6;
    System.out.printf(
        "leader killed: next write after %.0f ms; sessions %d, before %d%n",
        elapsedMs, sessionCount(follower), before);
    cluster.start(leader);
    cluster.member(leader).awaitReady();
  }

  /** Measures write latency while half of the sessions expire together. */
  private void measureMassExpiry() throws Exception {
    int member = cluster.leader();
    int remaining = sessionCount(member);
    long firstExpiryNanos = 0;
    long maxLatencyNanos = 0;
    while (remaining > count / 2) {
      long startNanos = System.nanoTime();
      write(member);
      maxLatencyNanos = Math.max(maxLatencyNanos, System.nanoTime() - startNanos);
      int current = sessionCount(member);
      if (current < remaining && firstExpiryNanos == 0) {
        firstExpiryNanos = startNanos;
      }
      remaining = current;
    }
    System.out.printf(
        "%d sessions expired in %.1f s; max write latency during expiry %.0f ms%n",
        count / 2, (System.nanoTime() - firstExpiryNanos) / 1e9, maxLatencyNanos / 1e6);
  }

  private void write(int member) throws InterruptedException {
    while (true) {
      try {
        if (cluster.send(member, "PUT", "/znodes/w", "").statusCode() < 300) {
          return;
        }
      } catch (IOException e) {
        // Retry.
      }
      Thread.sleep(5);
    }
  }

  private int sessionCount(int member) throws IOException, InterruptedException {
    String metrics = cluster.send(member, "GET", "/actuator/prometheus", "").body();
    var matcher = SESSION_GAUGE.matcher(metrics);
    if (!matcher.find()) {
      throw new IllegalStateException("metric quorate_sessions not found");
    }
    return (int) Double.parseDouble(matcher.group(1));
  }

  private double[] cpuSeconds() throws IOException {
    double[] seconds = new double[cluster.size() + 1];
    for (int id = 1; id <= cluster.size(); id++) {
      String stat = Files.readString(proc(id).resolve("stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
      seconds[id] = (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / 100.0;
    }
    return seconds;
  }

  private Path proc(int id) {
    return Path.of("/proc", Long.toString(cluster.member(id).pid()));
  }

  /** A member's used heap and thread count after a full GC. */
  private record Usage(long heapKb, int threads) {}

  private Usage[] sampleUsage() throws Exception {
    Usage[] usages = new Usage[cluster.size() + 1];
    for (int id = 1; id <= cluster.size(); id++) {
      String pid = Long.toString(cluster.member(id).pid());
      Jcmd.run(pid, "GC.run");
      var heap = Pattern.compile("heap .*used (\\d+)K").matcher(Jcmd.run(pid, "GC.heap_info"));
      if (!heap.find()) {
        throw new IllegalStateException("jcmd reported no heap usage for member " + id);
      }
      usages[id] =
          new Usage(Long.parseLong(heap.group(1)), proc(id).resolve("task").toFile().list().length);
    }
    return usages;
  }
}
