package io.quorate.cluster;

import io.quorate.bench.HttpWatchers;
import io.quorate.bench.Transport;
import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Benchmarks 12 observers that follow 3 voters under maximum write load. The round-trip time is 30
 * ms for 8 observers and 80 ms for the other 4, of which 3 replicate from the fourth.
 *
 * <p>Measures replication lag, the leader's CPU overhead, the catch-up time of the distant
 * observers after a partition, and the notification latency for 1,000 watchers on one of them.
 */
final class ManyObservers {
  private static final int VOTERS = 3;
  private static final int OBSERVERS = 12;
  private static final int FIRST_CHAINED_OBSERVER = 13;
  private static final int CLIENTS = 64;
  private static final int KEYS = 2_000;
  private static final int VALUE_BYTES = 1_000;
  private static final int WATCHERS = 1_000;
  private static final long CAUGHT_UP_LAG_MS = 1_000;
  private static final int START_BATCH_SIZE = 3;

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(5))
          .build();
  private final int size = VOTERS + OBSERVERS;
  private final int[] httpPorts = MemberProcess.freePorts(size);
  private final MemberProcess[] members = new MemberProcess[size + 1];
  private final Path dir;
  private final SimulatedZones zones;
  private final AtomicLong acknowledgedWrites = new AtomicLong();

  /** The {@link System#nanoTime()} at which each zxid was first seen on the leader. */
  private final ConcurrentSkipListMap<Long, Long> leaderNanosByZxid = new ConcurrentSkipListMap<>();

  private volatile boolean running = true;

  /** Pauses the writers while members start, since startup needs all the CPU of a small machine. */
  private volatile boolean starting;

  private ManyObservers(Path dir) throws IOException {
    this.dir = dir;
    List<String> memberZones =
        IntStream.rangeClosed(1, size)
            .mapToObj(id -> id <= VOTERS ? "a" : id < FIRST_CHAINED_OBSERVER - 1 ? "b" : "c")
            .toList();
    zones = new SimulatedZones(dir, memberZones, MemberProcess.freePorts(size));
  }

  public static void main(String[] arguments) throws Exception {
    int partitionSeconds = arguments.length == 0 ? 60 : Integer.parseInt(arguments[0]);
    Path dir = Files.createTempDirectory("observers");
    var benchmark = new ManyObservers(dir);
    try {
      benchmark.run(partitionSeconds);
    } finally {
      benchmark.running = false;
      Arrays.stream(benchmark.members).filter(Objects::nonNull).forEach(MemberProcess::close);
      benchmark.zones.close();
      try (Stream<Path> files = Files.walk(dir)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
    System.exit(0);
  }

  private void run(int partitionSeconds) throws IOException, InterruptedException {
    start(1, VOTERS);
    int leader = leader();
    for (int i = 0; i < CLIENTS; i++) {
      int clientIndex = i;
      Thread.ofVirtual().start(() -> write(clientIndex));
    }
    Thread.ofPlatform().daemon().start(() -> sampleLeaderZxids(leader));
    TimeUnit.SECONDS.sleep(40); // JIT warm-up
    measureLeaderCost("without observers", leader);
    starting = true;
    for (int id = VOTERS + 1; id <= size; id += START_BATCH_SIZE) {
      start(id, Math.min(size, id + START_BATCH_SIZE - 1));
    }
    starting = false;
    TimeUnit.SECONDS.sleep(5);
    measureLeaderCost("with 12 observers", leader);
    measureLag();
    measureWatchFanOut();
    zones.isolate("c");
    long writesBefore = acknowledgedWrites.get();
    TimeUnit.SECONDS.sleep(partitionSeconds);
    System.out.printf(
        "4 observers partitioned for %d s, during which %d writes of %d bytes committed%n",
        partitionSeconds, acknowledgedWrites.get() - writesBefore, VALUE_BYTES);
    zones.heal();
    long startNanos = System.nanoTime();
    for (int id = FIRST_CHAINED_OBSERVER - 1; id <= size; id++) {
      while (lagMs(id) > CAUGHT_UP_LAG_MS) {
        TimeUnit.MILLISECONDS.sleep(50);
      }
      System.out.printf(
          "  observer %d caught up (lag under 1 s) after %.1f s%s%n",
          id,
          (System.nanoTime() - startNanos) / 1e9,
          members[id].output().contains("Installed the snapshot") ? ", from a snapshot" : "");
    }
  }

  private void start(int from, int to) throws InterruptedException {
    var voters = IntStream.rangeClosed(1, VOTERS).mapToObj(zones::memberEntry).toList();
    for (int id = from; id <= to; id++) {
      boolean isVoter = id <= VOTERS;
      members[id] =
          MemberProcess.start(
              List.of(),
              "127.0.0.1",
              dir.resolve("m" + id),
              httpPorts[id - 1],
              List.of(
                  "-Xmx"
                      + (isVoter ? 512 : id < size ? 200 : 1_024)
                      + "m", // the last observer serves all watchers
                  "-XX:+UseSerialGC",
                  "-XX:TieredStopAtLevel=" + (isVoter ? 4 : 1),
                  "--quorate.id=" + id,
                  "--quorate.members=" + String.join(",", voters),
                  "--quorate.observers="
                      + String.join(
                          ",",
                          IntStream.rangeClosed(VOTERS + 1, size)
                              .mapToObj(zones::memberEntry)
                              .toList()),
                  "--quorate.members-secret=only for this measurement",
                  "--quorate.zone=" + zones.zone(id),
                  "--quorate.follow-from=" + (zones.zone(id).equals("b") ? "leader" : "zone")),
              zones.environment(id));
    }
    for (int id = from; id <= to; id++) {
      members[id].awaitReady();
    }
  }

  private HttpResponse<String> send(int id, String method, String path, String body)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(members[id].uri(path))
            .timeout(Duration.ofSeconds(20))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private int leader() throws IOException, InterruptedException {
    while (true) {
      String cluster = send(1, "GET", "/cluster", "").body();
      for (int id = 1; id <= VOTERS; id++) {
        if (cluster.contains("\"id\":" + id + ",\"role\":\"leader\"")) {
          return id;
        }
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  private void write(int clientIndex) {
    String value = "x".repeat(VALUE_BYTES);
    for (long n = clientIndex; running; n += CLIENTS) {
      try {
        while (starting) {
          TimeUnit.MILLISECONDS.sleep(100);
        }
        if (send(1 + clientIndex % VOTERS, "PUT", "/znodes/k" + n % KEYS, value).statusCode()
            < 300) {
          acknowledgedWrites.incrementAndGet();
        }
      } catch (IOException | InterruptedException e) {
        return;
      }
    }
  }

  private long zxid(int id) throws IOException, InterruptedException {
    return send(id, "HEAD", "/znodes/?consistency=local", "")
        .headers()
        .firstValue("Quorate-Zxid")
        .map(Long::decode)
        .orElse(0L);
  }

  private void sampleLeaderZxids(int leader) {
    while (running) {
      try {
        leaderNanosByZxid.putIfAbsent(zxid(leader), System.nanoTime());
        TimeUnit.MILLISECONDS.sleep(5);
      } catch (IOException | InterruptedException e) {
        return;
      }
    }
  }

  /** Returns a member's replication lag: the time since the leader passed the member's zxid. */
  private long lagMs(int id) throws IOException, InterruptedException {
    Map.Entry<Long, Long> next = leaderNanosByZxid.higherEntry(zxid(id));
    return next == null ? 0 : Math.max(0, System.nanoTime() - next.getValue()) / 1_000_000;
  }

  private void measureLeaderCost(String label, int leader) throws InterruptedException {
    TimeUnit.SECONDS.sleep(5);
    long writesBefore = acknowledgedWrites.get();
    long cpuBefore = cpuMillis(leader);
    TimeUnit.SECONDS.sleep(15);
    long writeCount = acknowledgedWrites.get() - writesBefore;
    System.out.printf(
        "%s: throughput %d writes/s, leader CPU time %.0f ms per 1,000 writes%n",
        label, writeCount / 15, 1_000.0 * (cpuMillis(leader) - cpuBefore) / writeCount);
  }

  private long cpuMillis(int id) {
    return ProcessHandle.of(members[id].pid())
        .flatMap(process -> process.info().totalCpuDuration())
        .map(Duration::toMillis)
        .orElseThrow();
  }

  private void measureLag() throws IOException, InterruptedException {
    var lags = new TreeMap<String, List<Long>>();
    for (int round = 0; round < 40; round++) {
      for (int id = VOTERS + 1; id <= size; id++) {
        String location =
            id >= FIRST_CHAINED_OBSERVER
                ? "80 ms away, via another observer"
                : zones.zone(id) + ", direct";
        lags.computeIfAbsent(location, any -> new ArrayList<>()).add(lagMs(id));
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
    lags.forEach(
        (location, samples) -> {
          long[] sorted = samples.stream().mapToLong(Long::longValue).sorted().toArray();
          System.out.printf(
              "  replication lag, %s: p50 %d ms, p99 %d ms%n",
              location, sorted[sorted.length / 2], sorted[sorted.length * 99 / 100]);
        });
  }

  private void measureWatchFanOut() throws IOException, InterruptedException {
    send(1, "PUT", "/znodes/watched", "0");
    String request = "GET /watch?path=/watched HTTP/1.1\r\nHost: localhost\r\n\r\n";
    try (var streams =
        new HttpWatchers(
            Transport.PLAINTEXT,
            List.of(httpPorts[size - 1]),
            WATCHERS,
            request,
            ": 0x",
            "event: changed")) {
      for (int round = 1; round <= 5; round++) {
        streams.expectEvent();
        long startNanos = System.nanoTime();
        send(1, "PUT", "/znodes/watched", "" + round);
        long ackNanos = System.nanoTime();
        System.out.printf(
            "  write latency %d ms; last of %d watchers 80 ms away notified after %d ms%n",
            (ackNanos - startNanos) / 1_000_000,
            WATCHERS,
            (streams.awaitNotified() - startNanos) / 1_000_000);
      }
    }
  }
}
