package io.quorate.bench;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the selected workloads one after another on a running cluster and reports the results. */
final class WorkloadRunner {
  private static final int KEYS = 1_000;
  private static final int FAN_OUT_ROUNDS = 7;
  private static final int FAN_OUT_WARM_UP_ROUNDS = 2;
  private static final int DATA_BYTES = 100;
  private static final int SESSION_TIMEOUT_MS = 30_000;
  private static final Duration IDLE_TIME = Duration.ofSeconds(30);
  private static final String WATCHED_KEY = "bench/watched";

  private final BenchCluster cluster;
  private final BenchOptions options;
  private final int round;
  private final Consumer<Measurement> results;

  WorkloadRunner(
      BenchCluster cluster, BenchOptions options, int round, Consumer<Measurement> results) {
    this.cluster = cluster;
    this.options = options;
    this.round = round;
    this.results = results;
  }

  void run(List<Workload> workloads) throws Exception {
    if (workloads.contains(Workload.START)) {
      add(Workload.START, 0, Map.of(Metric.ELAPSED_MS, cluster.readyMs()));
    }
    if (workloads.stream()
        .anyMatch(workload -> operation(workload) != null || workload == Workload.STEADY)) {
      runZooKeeperWorkloads(workloads);
    }
    if (workloads.contains(Workload.HTTP_PUT) || workloads.contains(Workload.HTTP_GET)) {
      runHttpWorkloads(workloads);
    }
    if (workloads.contains(Workload.WATCH_ZK)) {
      for (int concurrency : options.concurrencyLevels(Workload.WATCH_ZK)) {
        measureZooKeeperFanOut(concurrency);
      }
    }
    if (workloads.contains(Workload.WATCH_HTTP)) {
      for (int concurrency : options.concurrencyLevels(Workload.WATCH_HTTP)) {
        measureHttpFanOut(concurrency);
      }
    }
    if (workloads.contains(Workload.IDLE)) {
      measureIdleSessions();
    }
    if (workloads.contains(Workload.FIRST_WRITE)) {
      for (int i = 0; i < options.kills(); i++) {
        add(
            Workload.FIRST_WRITE,
            0,
            Map.of(Metric.ELAPSED_MS, cluster.measureFirstWriteAfterKillMs()));
      }
    }
    if (workloads.contains(Workload.LEADER_KILL)) {
      for (int i = 0; i < options.kills(); i++) {
        add(
            Workload.LEADER_KILL,
            0,
            Map.of(Metric.ELAPSED_MS, LeaderKillWorkload.measureFailoverMs(cluster)));
      }
    }
  }

  private static ZooKeeperLoadDriver.@Nullable Operation operation(Workload workload) {
    return switch (workload) {
      case ZK_SET, ZK_SET_1K -> ZooKeeperLoadDriver.Operation.SET;
      case ZK_CREATE -> ZooKeeperLoadDriver.Operation.CREATE;
      case ZK_GET -> ZooKeeperLoadDriver.Operation.GET;
      case ZK_EXISTS -> ZooKeeperLoadDriver.Operation.EXISTS;
      case ZK_MIX -> ZooKeeperLoadDriver.Operation.MIX;
      default -> null;
    };
  }

  private void runZooKeeperWorkloads(List<Workload> workloads) throws Exception {
    try (var generator =
        new ZooKeeperLoadDriver(cluster.client(), cluster.zooKeeperPorts(), options.sessions())) {
      warmUp(
          generator.generator(ZooKeeperLoadDriver.Operation.MIX, 64, DATA_BYTES),
          generator.generator(ZooKeeperLoadDriver.Operation.SET, 64, DATA_BYTES),
          generator.generator(ZooKeeperLoadDriver.Operation.CREATE_AND_DELETE, 64, DATA_BYTES),
          generator.generator(ZooKeeperLoadDriver.Operation.SET, 256, DATA_BYTES),
          generator.generator(ZooKeeperLoadDriver.Operation.CREATE_AND_DELETE, 256, DATA_BYTES));
      for (Workload workload : workloads) {
        var operation = operation(workload);
        if (operation != null) {
          int bytes = workload == Workload.ZK_SET_1K ? 1024 : DATA_BYTES;
          if (bytes != DATA_BYTES) {
            // Warm up just before this workload, not at startup: the large values stay in memory
            // and would affect every other measurement.
            warmUp(generator.generator(operation, 256, bytes));
          }
          for (int concurrency : concurrencyLevels(workload)) {
            measure(
                workload,
                concurrency,
                generator.generator(operation, concurrency, bytes),
                options.measurementTime());
          }
        }
      }
      if (workloads.contains(Workload.STEADY)) {
        for (int concurrency : options.concurrencyLevels(Workload.STEADY)) {
          measure(
              Workload.STEADY,
              concurrency,
              generator.generator(ZooKeeperLoadDriver.Operation.SET, concurrency, DATA_BYTES),
              options.steadyTime());
        }
      }
    }
  }

  /** In quick mode, a single member runs zk-set only at the concurrency that has a target. */
  private List<Integer> concurrencyLevels(Workload workload) {
    return options.quick() && cluster.size() == 1 && workload == Workload.ZK_SET
        ? List.of(256)
        : options.concurrencyLevels(workload);
  }

  private void runHttpWorkloads(List<Workload> workloads) throws Exception {
    byte[] data = "x".repeat(DATA_BYTES).getBytes(StandardCharsets.US_ASCII);
    var rest = RestRequests.prepare(cluster, KEYS, data);
    warmUp(
        new HttpLoadGenerator(cluster.client(), cluster.httpPorts(), 64, rest.puts()),
        new HttpLoadGenerator(cluster.client(), cluster.httpPorts(), 64, rest.gets()));
    for (Workload workload : List.of(Workload.HTTP_PUT, Workload.HTTP_GET)) {
      if (workloads.contains(workload)) {
        for (int concurrency : options.concurrencyLevels(workload)) {
          var requests = workload == Workload.HTTP_PUT ? rest.puts() : rest.gets();
          measure(
              workload,
              concurrency,
              new HttpLoadGenerator(cluster.client(), cluster.httpPorts(), concurrency, requests),
              options.measurementTime());
        }
      }
    }
  }

  /** Runs the generators in sequence, each for an equal share of the first warm-up period. */
  private void warmUp(LoadGenerator... generators) throws IOException, InterruptedException {
    for (LoadGenerator generator : generators) {
      generator.connect();
      var window =
          MeasurementWindow.after(
              Duration.ZERO, options.firstWarmUp().dividedBy(generators.length));
      generator.start(window);
      MeasurementWindow.sleepUntil(window.endNanos());
      generator.finish();
    }
  }

  private void measure(
      Workload workload, int concurrency, LoadGenerator generator, Duration duration)
      throws Exception {
    generator.connect();
    var window = MeasurementWindow.after(options.warmUp(), duration);
    generator.start(window);
    MeasurementWindow.sleepUntil(window.startNanos());
    var before = UsageSample.of(cluster, workload);
    MeasurementWindow.sleepUntil(window.endNanos());
    var after = UsageSample.of(cluster, workload);
    var summary = generator.finish();
    Map<Metric, Double> values = new EnumMap<>(Metric.class);
    values.put(Metric.THROUGHPUT, summary.throughput());
    values.put(Metric.P50_MS, summary.p50Ms());
    values.put(Metric.P99_MS, summary.p99Ms());
    values.put(Metric.P999_MS, summary.p999Ms());
    values.put(Metric.WORST_SECOND, (double) summary.worstSecond());
    values.put(Metric.PAUSE_MS, (double) summary.pauseMs());
    values.put(Metric.FAILURES, (double) summary.failures());
    if (workload == Workload.STEADY) {
      values.put(Metric.WORST_TO_MEAN, summary.worstSecond() / summary.throughput());
      values.put(Metric.GROWTH_DISK_MB, after.diskMb - before.diskMb);
    }
    add(workload, concurrency, values, before, after);
  }

  private void measureZooKeeperFanOut(int watchers) throws Exception {
    var latenciesMs = new ArrayList<Double>();
    try (var writer =
        ZooKeeperLoadDriver.connect(
            cluster.client(), "127.0.0.1:" + cluster.zooKeeperPorts().getFirst())) {
      ZooKeeperLoadDriver.createIfAbsent(writer, ZooKeeperLoadDriver.ROOT);
      ZooKeeperLoadDriver.createIfAbsent(writer, "/" + WATCHED_KEY);
      try (var sessions =
          new RawSessions(
              cluster.client(), cluster.zooKeeperPorts(), watchers, SESSION_TIMEOUT_MS)) {
        for (int i = 0; i < FAN_OUT_ROUNDS; i++) {
          sessions.watch("/" + WATCHED_KEY);
          long startNanos = System.nanoTime();
          writer.setData("/" + WATCHED_KEY, new byte[DATA_BYTES], -1);
          latenciesMs.add((sessions.awaitNotified() - startNanos) / 1e6);
        }
      }
    }
    add(Workload.WATCH_ZK, watchers, Map.of(Metric.ELAPSED_MS, medianAfterWarmUp(latenciesMs)));
  }

  private void measureHttpFanOut(int watchers) throws Exception {
    boolean isQuorate = cluster.system() == SystemUnderTest.QUORATE;
    int port = cluster.httpPorts().getFirst();
    byte[] data = new byte[DATA_BYTES];
    RestRequests.put(cluster, port, WATCHED_KEY, data);
    String create = "{\"create_request\":{\"key\":\"" + RestRequests.base64(WATCHED_KEY) + "\"}}";
    String request =
        isQuorate
            ? "GET /watch?path=/%s&depth=0 HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n"
                .formatted(WATCHED_KEY)
            : "POST /v3/watch HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(create.length(), create);
    var latenciesMs = new ArrayList<Double>();
    try (var streams =
        new HttpWatchers(
            cluster.client(),
            cluster.httpPorts(),
            watchers,
            request,
            isQuorate ? "HTTP/1.1 200" : "created\":true",
            isQuorate ? "\nevent: changed" : "kv\":{")) {
      for (int i = 0; i < FAN_OUT_ROUNDS; i++) {
        streams.expectEvent();
        long startNanos = System.nanoTime();
        RestRequests.put(cluster, port, WATCHED_KEY, data);
        latenciesMs.add((streams.awaitNotified() - startNanos) / 1e6);
      }
    }
    add(Workload.WATCH_HTTP, watchers, Map.of(Metric.ELAPSED_MS, medianAfterWarmUp(latenciesMs)));
  }

  private static double medianAfterWarmUp(List<Double> latenciesMs) {
    return Report.median(
        latenciesMs.stream()
            .skip(FAN_OUT_WARM_UP_ROUNDS)
            .mapToDouble(Double::doubleValue)
            .toArray());
  }

  private void measureIdleSessions() throws Exception {
    var baseline = UsageSample.of(cluster, Workload.IDLE);
    long startNanos = System.nanoTime();
    try (var sessions =
        new RawSessions(
            cluster.client(),
            cluster.zooKeeperPorts(),
            options.idleSessions(),
            SESSION_TIMEOUT_MS)) {
      double openedMs = (System.nanoTime() - startNanos) / 1e6;
      var before = UsageSample.of(cluster, Workload.IDLE);
      Thread.sleep(IDLE_TIME);
      var after = UsageSample.of(cluster, Workload.IDLE);
      Map<Metric, Double> values = new EnumMap<>(Metric.class);
      values.put(Metric.ELAPSED_MS, openedMs);
      values.put(Metric.LOST_SESSIONS, (double) sessions.lostSessions());
      values.put(Metric.GROWTH_RSS_MB, after.rssMb() - baseline.rssMb());
      add(Workload.IDLE, options.idleSessions(), values, before, after);
    }
  }

  private void add(Workload workload, int concurrency, Map<Metric, Double> values) {
    results.accept(
        new Measurement(
            cluster.system(), cluster.size(), workload, concurrency, round, values, List.of()));
  }

  private void add(
      Workload workload,
      int concurrency,
      Map<Metric, Double> values,
      UsageSample before,
      UsageSample after) {
    double seconds = (after.nanos - before.nanos) / 1e9;
    var usages = new ArrayList<Measurement.MemberUsage>();
    double writtenMb = 0;
    for (int i = 0; i < after.members.size(); i++) {
      var from = before.members.get(i);
      var to = after.members.get(i);
      usages.add(
          new Measurement.MemberUsage((to.cpuSeconds() - from.cpuSeconds()) / seconds, to.rssMb()));
      writtenMb += to.writtenMb() - from.writtenMb();
    }
    values.put(Metric.CPU_SECONDS, usages.stream().mapToDouble(Measurement.MemberUsage::cpu).sum());
    values.put(
        Metric.MAX_RSS_MB,
        usages.stream().mapToDouble(Measurement.MemberUsage::rssMb).max().orElse(0));
    values.put(Metric.WRITTEN_MB, writtenMb / seconds);
    values.put(Metric.CLIENT_CPU, (after.clientCpuNanos - before.clientCpuNanos) / 1e9 / seconds);
    values.putIfAbsent(Metric.GROWTH_RSS_MB, after.rssMb() - before.rssMb());
    results.accept(
        new Measurement(
            cluster.system(), cluster.size(), workload, concurrency, round, values, usages));
  }

  /**
   * Resource usage of the members and the client at one instant. Disk usage is sampled only for the
   * steady workload.
   */
  private record UsageSample(
      long nanos, List<ServerProcess.Usage> members, long clientCpuNanos, double diskMb) {

    static UsageSample of(BenchCluster cluster, Workload workload) throws IOException {
      return new UsageSample(
          System.nanoTime(),
          cluster.usages(),
          ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime(),
          workload == Workload.STEADY ? cluster.diskMb() : 0);
    }

    double rssMb() {
      return members.stream().mapToDouble(ServerProcess.Usage::rssMb).sum();
    }
  }
}
