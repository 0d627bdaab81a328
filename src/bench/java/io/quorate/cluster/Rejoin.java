package io.quorate.cluster;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures write throughput while a member that lost its disk rejoins. Runs 3 members with default
 * settings and 1 GB heaps.
 *
 * <p>Arguments: the number of znodes, the number of sequential writers, and their combined target
 * rate in writes per second (0 for unlimited).
 */
final class Rejoin {
  private static final int CLUSTER_SIZE = 3;
  private static final int SECONDS_BEFORE = 20;
  private static final int SECONDS_AFTER = 10;
  private static final int REJOIN_TIMEOUT_SECONDS = 240;
  private static final int LOADERS = 16;
  private static final int NODES_PER_TRANSACTION = 500;
  private static final int WRITTEN_ZNODES = 1_000;
  private static final String DATA = "x".repeat(100);
  private static final Pattern MEMBER_STATUS =
      Pattern.compile(
          "\"id\"\\s*:\\s*(\\d+)\\s*,\\s*\"role\"\\s*:\\s*\"(\\w+)\".*?\"lag\"\\s*:\\s*(\\d+)"
              + ".*?\"health\"\\s*:\\s*\"([\\w-]+)\"");

  private final LocalCluster cluster;
  private final int targetRate;
  private final AtomicIntegerArray writesBySecond = new AtomicIntegerArray(1_000);
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean running = true;
  private volatile long startNanos;
  private volatile int rejoiningId;
  private volatile long maxGapNanos;
  private final AtomicLong lastAckNanos = new AtomicLong();

  private Rejoin(LocalCluster cluster, int targetRate) {
    this.cluster = cluster;
    this.targetRate = targetRate;
  }

  public static void main(String[] arguments) throws Exception {
    int nodes = Integer.parseInt(arguments[0]);
    int writers = Integer.parseInt(arguments[1]);
    int targetRate = Integer.parseInt(arguments[2]);
    Path dir = Files.createTempDirectory("rejoin");
    try (var cluster = new LocalCluster(CLUSTER_SIZE, dir, List.of("-Xmx1g"))) {
      new Rejoin(cluster, targetRate).measure(nodes, writers);
    } finally {
      delete(dir);
    }
  }

  private void measure(int nodes, int writers) throws Exception {
    long fillStartNanos = System.nanoTime();
    fill(nodes);
    System.out.printf("%d znodes created in %d s%n", nodes, secondsSince(fillStartNanos));
    int leader = cluster.leader();
    rejoiningId = leader % CLUSTER_SIZE + 1;
    startWriters(writers, leader);
    double baselineRate = steadyStateRate();

    cluster.member(rejoiningId).kill();
    delete(cluster.directory(rejoiningId));
    int killSecond = currentSecond();
    TimeUnit.SECONDS.sleep(SECONDS_AFTER);
    double degradedRate = rate(killSecond, killSecond + SECONDS_AFTER);
    int restartSecond = currentSecond();
    maxGapNanos = 0;
    cluster.start(rejoiningId);
    long restartNanos = System.nanoTime();
    double rejoinSeconds = awaitVoter(restartNanos);
    int rejoinSecond = currentSecond();
    long gap = maxGapNanos;
    TimeUnit.SECONDS.sleep(SECONDS_AFTER);
    running = false;

    double rejoinRate = rate(restartSecond, rejoinSecond);
    System.out.printf(
        "throughput: %.0f writes/s with 3 members, %.0f with 2%n", baselineRate, degradedRate);
    System.out.printf("rejoined as a caught-up voter %.1f s after its start%n", rejoinSeconds);
    System.out.printf(
        "throughput during rejoin: %.0f writes/s, %.0f %% of that with 3 members, %.0f %% of that"
            + " with 2%n",
        rejoinRate, 100 * rejoinRate / baselineRate, 100 * rejoinRate / degradedRate);
    System.out.printf(
        "min throughput %d writes/s; longest gap between acknowledged writes %d ms%n",
        minRate(restartSecond, rejoinSecond), gap / 1_000_000);
    System.out.printf(
        "throughput after rejoin: %.0f writes/s%n",
        rate(rejoinSecond, rejoinSecond + SECONDS_AFTER));
    System.out.printf(
        "writes in each second of the rejoin: %s%n", formatRates(restartSecond, rejoinSecond));
    System.out.printf("peak RSS of the leader: %d MiB%n", peakRssKb(leader) >> 10);
    System.out.printf("leader before and after: %d, %d%n", leader, cluster.leader());
    System.out.printf("failed writes: %d, first error: %s%n", failures.size(), failures.peek());
  }

  private void fill(int nodes) throws InterruptedException, IOException {
    cluster.send(1, "PUT", "/znodes/million", "");
    var next = new AtomicInteger();
    int transactions = nodes / NODES_PER_TRANSACTION;
    Runnable loader =
        () -> {
          for (int t = next.getAndIncrement(); t < transactions; t = next.getAndIncrement()) {
            createBatch(t);
          }
        };
    List<Thread> loaders =
        Stream.generate(() -> Thread.ofPlatform().start(loader)).limit(LOADERS).toList();
    for (Thread thread : loaders) {
      thread.join();
    }
  }

  private void createBatch(int number) {
    String parent = "/million/p%05d".formatted(number);
    var body = new StringBuilder("{\"then\":[{\"create\":\"").append(parent).append("\"}");
    for (int i = 0; i < NODES_PER_TRANSACTION; i++) {
      body.append(",{\"create\":\"%s/n%05d\",\"data\":\"%s\"}".formatted(parent, i, DATA));
    }
    body.append("]}");
    while (true) {
      try {
        int status =
            cluster.send(number % CLUSTER_SIZE + 1, "POST", "/txn", body.toString()).statusCode();
        // 409: an earlier attempt succeeded, but its response was lost.
        if (status == 200 || status == 409) {
          return;
        }
        Thread.sleep(20);
      } catch (IOException e) {
        // Retry.
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void startWriters(int writers, int leader) {
    startNanos = System.nanoTime();
    lastAckNanos.set(startNanos);
    for (int i = 0; i < writers; i++) {
      int number = i;
      // Write through the 2 members that stay up.
      int member =
          i % 2 == 0 ? leader : CLUSTER_SIZE * (CLUSTER_SIZE + 1) / 2 - leader - rejoiningId;
      Thread.ofPlatform().daemon().start(() -> write(number, member, writers));
    }
  }

  private void write(int number, int member, int writers) {
    long intervalNanos = targetRate == 0 ? 0 : writers * TimeUnit.SECONDS.toNanos(1) / targetRate;
    long nextNanos = System.nanoTime() + number * intervalNanos / writers;
    for (int i = number; running; i += 7) {
      try {
        // One write at a time: a writer that falls behind does not burst to catch up.
        nextNanos = Math.max(nextNanos + intervalNanos, System.nanoTime() - intervalNanos);
        TimeUnit.NANOSECONDS.sleep(nextNanos - System.nanoTime());
        HttpResponse<String> response =
            cluster.send(
                member, "PUT", "/znodes/million/p00000/n%05d".formatted(i % WRITTEN_ZNODES), DATA);
        if (response.statusCode() < 300) {
          long now = System.nanoTime();
          long gap = now - lastAckNanos.getAndSet(now);
          maxGapNanos = Math.max(maxGapNanos, gap);
          writesBySecond.incrementAndGet(currentSecond());
        } else {
          failures.add(response.statusCode() + " " + response.body());
        }
      } catch (IOException e) {
        failures.add(e.toString());
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /** Returns the steady-state throughput, after a warm-up. */
  private double steadyStateRate() throws InterruptedException {
    TimeUnit.SECONDS.sleep(2 * SECONDS_BEFORE);
    return rate(currentSecond() - SECONDS_BEFORE, currentSecond());
  }

  private double awaitVoter(long restartNanos) throws InterruptedException {
    while (System.nanoTime() - restartNanos < TimeUnit.SECONDS.toNanos(REJOIN_TIMEOUT_SECONDS)) {
      try {
        if (isCaughtUpVoter(cluster, rejoiningId)) {
          return (System.nanoTime() - restartNanos) / 1e9;
        }
      } catch (IOException e) {
        // Retry.
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
    throw new IllegalStateException(
        "member did not rejoin within "
            + REJOIN_TIMEOUT_SECONDS
            + " s:\n"
            + cluster.member(rejoiningId).output());
  }

  static boolean isCaughtUpVoter(LocalCluster cluster, int id)
      throws IOException, InterruptedException {
    return MEMBER_STATUS
        .matcher(cluster.send(cluster.leader(), "GET", "/cluster", "").body())
        .results()
        .anyMatch(
            row ->
                Integer.parseInt(row.group(1)) == id
                    && row.group(2).equals("follower")
                    && Integer.parseInt(row.group(3)) < 100
                    && row.group(4).equals("ok"));
  }

  private int currentSecond() {
    return (int) secondsSince(startNanos);
  }

  private static long secondsSince(long since) {
    return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - since);
  }

  private double rate(int from, int to) {
    long sum = 0;
    for (int i = from; i < to; i++) {
      sum += writesBySecond.get(i);
    }
    return (double) sum / Math.max(1, to - from);
  }

  private int minRate(int from, int to) {
    int min = Integer.MAX_VALUE;
    // Skip the partial first and last seconds.
    for (int i = from + 1; i < to; i++) {
      min = Math.min(min, writesBySecond.get(i));
    }
    return min;
  }

  private String formatRates(int from, int to) {
    var out = new StringBuilder();
    for (int i = from; i <= to; i++) {
      out.append(i == from ? "" : " ").append(writesBySecond.get(i));
    }
    return out.toString();
  }

  /** Returns the member's peak RSS in KiB ({@code VmHWM}). */
  private long peakRssKb(int id) throws IOException {
    Path status = Path.of("/proc/" + cluster.member(id).pid() + "/status");
    if (!Files.exists(status)) {
      return 0;
    }
    return Files.readAllLines(status).stream()
        .filter(line -> line.startsWith("VmHWM:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .findFirst()
        .orElse(0);
  }

  static void delete(Path dir) throws IOException {
    try (Stream<Path> files = Files.walk(dir)) {
      files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
    }
  }
}
