package io.quorate.bench;

import io.quorate.bench.Profile.Operation;
import io.quorate.bench.Profile.Row;
import io.quorate.bench.ProfileOptions.Candidate;
import io.quorate.bench.ProfileReport.ColdStart;
import io.quorate.bench.ProfileReport.Sample;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A candidate's running cluster, with the clients that measure rows on it. Not thread-safe. */
final class ProfileCluster implements AutoCloseable {
  private static final int MEMBERS = 3;
  private static final int READ_KEYS = 100;
  private static final int REST_KEYS = 100;
  private static final int CLIENTS_DURING_RESTART = 4;
  private static final Duration LEAD_IN = Duration.ofMillis(500);

  /** etcd's load generator omits the p99 of fewer than about 100 requests. */
  private static final int MIN_PUTS = 200;

  private static final int PILOT_PUTS_PER_CLIENT = 10;

  /** 100 bytes of JSON, so that a schema rule can apply to it. */
  private static final byte[] VALUE =
      ("{\"value\":\"" + "x".repeat(88) + "\"}").getBytes(StandardCharsets.US_ASCII);

  private final Candidate candidate;
  private final BenchOptions options;
  private final BenchCluster cluster;
  private final SlowDisk disk;

  /** The latest put throughput by number of clients, under the current profile. */
  private final Map<Integer, Double> putRates = new HashMap<>();

  private @Nullable ZooKeeperLoadDriver sessions;
  private @Nullable RestRequests rest;
  private int restarts;

  /** Starts the members and waits until all ports are open. A cold cluster has no slow disk. */
  ProfileCluster(Candidate candidate, boolean cold) throws Exception {
    this.candidate = candidate;
    this.options = candidate.options();
    var disk = new SlowDisk(options.home());
    this.disk = disk;
    this.cluster =
        BenchCluster.start(
            candidate.system(),
            MEMBERS,
            options,
            member -> cold ? List.of() : disk.commandPrefix(candidate.system(), member));

    if (!candidate.setup().isEmpty()) {
      runSetup();
    }
  }

  private void runSetup() throws Exception {
    sessions(); // creates the znodes
    var shell = new ProcessBuilder("sh", "-c", candidate.setup()).inheritIO();
    shell.environment().putAll(cluster.operator().environment());
    shell
        .environment()
        .put(
            "QUORATE_SERVER",
            cluster.httpPorts().stream()
                .map(port -> cluster.operator().uri(port).toString())
                .collect(Collectors.joining(",")));
    int status = shell.start().waitFor();
    if (status != 0) {
      throw new IllegalStateException("the --setup command exited with status " + status);
    }
  }

  Candidate candidate() {
    return candidate;
  }

  SlowDisk disk() {
    return disk;
  }

  int leader() throws Exception {
    return cluster.leader();
  }

  /** Returns the CPU time that all members have used. */
  double cpuSeconds() throws IOException {
    return cluster.usages().stream().mapToDouble(ServerProcess.Usage::cpuSeconds).sum();
  }

  /** Returns the largest RSS of a member. */
  double rssMb() throws IOException {
    return cluster.usages().stream().mapToDouble(ServerProcess.Usage::rssMb).max().orElseThrow();
  }

  void enter(Profile profile) throws IOException {
    disk.setDelay(profile.syncDelay());
    putRates.clear();
  }

  /**
   * Runs the operations at several concurrency levels, so that the JIT compiles all their paths.
   */
  void warmUp(Set<Operation> operations, Duration time) throws Exception {
    if (candidate.system() == SystemUnderTest.ETCD) {
      puts(64, 10_000); // has no JIT; creates the keys
      return;
    }
    if (operations.contains(Operation.PUT) && Operation.PUT.isSupportedBy(candidate.system())) {
      var window = MeasurementWindow.after(Duration.ZERO, time.dividedBy(2));
      while (!window.isOver(System.nanoTime())) {
        puts(64, 10_000);
      }
    }
    if (operations.contains(Operation.READ) && Operation.READ.isSupportedBy(candidate.system())) {
      run(Duration.ZERO, time.dividedBy(8), reads(16));
      run(Duration.ZERO, time.dividedBy(8), reads(4), sets(8));
    }
    if (operations.contains(Operation.REST_GET) && candidate.system().supportsHttp()) {
      run(Duration.ZERO, time.dividedBy(4), onFollower(64, rest().gets()));
    }
    if (operations.contains(Operation.REST_PUT) && candidate.system().supportsHttp()) {
      var levels = List.of(64, 1, 64, 64);
      for (int inFlight : levels) {
        run(Duration.ZERO, time.dividedBy(levels.size()), onFollower(inFlight, rest().puts()));
      }
    }
    if (operations.contains(Operation.SET) || operations.contains(Operation.READ)) {
      var levels = List.of(64, 1, 8, 256, 64, 1, 8, 64);
      for (int inFlight : levels) {
        run(Duration.ZERO, time.dividedBy(levels.size()), sets(inFlight));
      }
    }
  }

  Sample measure(Row row, Duration time) throws Exception {
    int inFlight = row.inFlight();
    return switch (row.operation()) {
      case SET -> run(LEAD_IN, time, sets(inFlight));
      case READ ->
          inFlight == 0
              ? run(LEAD_IN, time, reads(1))
              : run(LEAD_IN, time, reads(1), sets(inFlight));
      case PUT -> putsFor(inFlight, time);
      case REST_PUT -> run(LEAD_IN, time, onFollower(inFlight, rest().puts()));
      case REST_GET -> run(LEAD_IN, time, onFollower(inFlight, rest().gets()));
    };
  }

  /** Measures the first load on a new cluster. */
  ColdStart measureCold(Row row, int windows, Duration length) throws Exception {
    double readySeconds = cluster.allPortsReadySeconds();
    if (row.operation() == Operation.PUT) {
      cluster.grantEtcdRole();
      double loadSeconds = cluster.secondsSinceLaunch();
      var rates = EtcdPutLoad.rates(cluster, row.inFlight(), windows, length, options.workDir());
      return new ColdStart(readySeconds, loadSeconds, rates, Double.NaN, rssMb(), 0);
    }
    LoadGenerator load =
        row.operation() == Operation.SET
            ? sets(row.inFlight())
            : onFollower(row.inFlight(), rest().puts());
    double loadSeconds = cluster.secondsSinceLaunch();
    var window = MeasurementWindow.after(Duration.ZERO, length.multipliedBy(windows));
    load.start(window);
    MeasurementWindow.sleepUntil(window.endNanos());
    var summary = load.finish();
    return new ColdStart(
        readySeconds,
        loadSeconds,
        summary.rates(length),
        summary.p99Ms(),
        rssMb(),
        summary.failures());
  }

  /**
   * Restarts the next member while clients write through the others. Then measures the first writes
   * through the restarted member. The failures include those during the restart.
   */
  Sample restartNextMember(int inFlight, Duration time) throws Exception {
    int index = restarts++ % MEMBERS;
    List<ByteBuffer> puts = rest().puts();
    var otherPorts = new ArrayList<>(cluster.httpPorts());
    int port = otherPorts.remove(index);
    long failures = 0;
    try (var executor = Executors.newSingleThreadExecutor()) {
      Future<?> restart =
          executor.submit(
              () -> {
                cluster.restartGracefully(index);
                return null;
              });
      while (!restart.isDone()) {
        var load =
            new HttpLoadGenerator(cluster.client(), otherPorts, CLIENTS_DURING_RESTART, puts);
        failures += run(Duration.ZERO, Duration.ofMillis(200), load).failures();
      }
      restart.get();
    }
    Sample first =
        run(
            Duration.ZERO,
            time,
            new HttpLoadGenerator(cluster.client(), List.of(port), inFlight, puts));
    return new Sample(
        first.throughput(), first.p50Ms(), first.p99Ms(), first.failures() + failures);
  }

  private LoadGenerator onFollower(int connections, List<ByteBuffer> requests) throws Exception {
    int port = cluster.httpPorts().get((cluster.leader() + 1) % MEMBERS);
    return new HttpLoadGenerator(cluster.client(), List.of(port), connections, requests);
  }

  private RestRequests rest() throws IOException, InterruptedException {
    if (rest == null) {
      rest = RestRequests.prepare(cluster, REST_KEYS, VALUE);
    }
    return rest;
  }

  /**
   * etcd's load generator takes a count, so a pilot run finds the count that lasts {@code time}.
   */
  private Sample putsFor(int clients, Duration time) throws Exception {
    Double rate = putRates.get(clients);
    if (rate == null) {
      rate = puts(clients, (long) PILOT_PUTS_PER_CLIENT * clients).throughput();
    }
    Sample sample = puts(clients, Math.round(rate * time.toSeconds()));
    putRates.put(clients, sample.throughput());
    return sample;
  }

  private Sample puts(int clients, long total) throws IOException, InterruptedException {
    cluster.grantEtcdRole();
    return EtcdPutLoad.run(cluster, clients, Math.max(MIN_PUTS, total), options.workDir());
  }

  private LoadGenerator sets(int inFlight) throws Exception {
    return sessions().generator(ZooKeeperLoadDriver.Operation.SET, inFlight, VALUE);
  }

  /** Reads from followers, the more common and the slower case. */
  private LoadGenerator reads(int connections) throws Exception {
    sessions(); // creates the znodes
    List<ByteBuffer> requests =
        IntStream.range(0, READ_KEYS)
            .mapToObj(
                i ->
                    HttpLoadGenerator.request(
                        "GET", "/znodes" + ZooKeeperLoadDriver.key(i), "text/plain", new byte[0]))
            .toList();
    List<Integer> ports = cluster.httpPorts();
    int leader = cluster.leader();
    List<Integer> followers =
        IntStream.range(0, MEMBERS).filter(i -> i != leader).mapToObj(ports::get).toList();
    return new HttpLoadGenerator(cluster.client(), followers, connections, requests);
  }

  private ZooKeeperLoadDriver sessions() throws Exception {
    if (sessions == null) {
      sessions =
          new ZooKeeperLoadDriver(cluster.client(), cluster.zooKeeperPorts(), options.sessions());
    }
    return sessions;
  }

  /** Runs the generators together. Returns the first one's statistics, with the failures of all. */
  private static Sample run(
      Duration leadIn, Duration time, LoadGenerator measured, LoadGenerator... background)
      throws IOException, InterruptedException {
    measured.connect();
    var window = MeasurementWindow.after(leadIn, time);
    measured.start(window);
    for (LoadGenerator generator : background) {
      generator.start(window);
    }
    MeasurementWindow.sleepUntil(window.endNanos());
    var summary = measured.finish();
    long failures = summary.failures();
    for (LoadGenerator generator : background) {
      failures += generator.finish().failures();
    }
    return new Sample(summary.throughput(), summary.p50Ms(), summary.p99Ms(), failures);
  }

  @Override
  public void close() throws IOException, InterruptedException {
    try (cluster) {
      if (sessions != null) {
        sessions.close();
      }
      for (int i = 0; i < MEMBERS; i++) {
        cluster.kill(i); // the data is deleted, so a clean stop would only take time
      }
    }
  }
}
