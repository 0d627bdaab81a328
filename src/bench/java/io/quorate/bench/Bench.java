package io.quorate.bench;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.slf4j.LoggerFactory;

/**
 * Compares Quorate's throughput, latency and resource usage with ZooKeeper's and etcd's, on one
 * machine in one run. Started by {@code tools/bench}, which locates the other systems.
 */
final class Bench {
  private static final Duration IDLE_TIME = Duration.ofSeconds(30);

  private static final int ZNODES_PER_TRANSACTION = 100;
  private static final int ZNODES_PER_PARENT = 1_000;
  private static final int DATA_BYTES = 100;

  private final BenchOptions options;
  private final Report report = new Report();

  private Bench(BenchOptions options) {
    this.options = options;
  }

  public static void main(String[] arguments) throws Exception {
    ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
    BenchOptions options;
    try {
      options = BenchOptions.parse(arguments);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage() + "\n\n" + BenchOptions.HELP);
      System.exit(2);
      return;
    }
    var bench = new Bench(options);
    int failures = 0;
    try {
      failures = bench.run();
    } finally {
      bench.report.write(options.outDir());
      System.out.println("\n" + bench.report.markdown());
      System.out.println(
          "Results written to " + options.outDir() + ": report.md, report.svg, results.csv");
    }
    System.exit(failures == 0 ? 0 : 1);
  }

  /** Runs the selected workloads and returns the number of cluster runs that failed. */
  private int run() throws Exception {
    describeEnvironment(options).forEach(report::note);
    report.note(
        "rounds: %d; each workload measured for %d s after %d s of warm-up; %d sessions"
            .formatted(
                options.rounds(),
                options.measurementTime().toSeconds(),
                options.warmUp().toSeconds(),
                options.sessions()));
    int failures = 0;
    for (int members : options.memberCounts()) {
      for (int round = 1; round <= options.rounds(); round++) {
        for (SystemUnderTest system : options.systems()) {
          var workloads = applicableWorkloads(system, members, round);
          if (!workloads.isEmpty()) {
            printProgress("%s, members %d, round %d".formatted(system.label(), members, round));
            failures +=
                runCountingFailure(system, new ClusterRound(system, members, round, workloads));
          }
        }
      }
    }
    if (options.workloads().stream().map(Workload::fromLabel).anyMatch(Workload::isRestart)) {
      for (int round = 1; round <= options.rounds(); round++) {
        int currentRound = round;
        for (SystemUnderTest system : options.systems()) {
          if (system.supportsZooKeeperProtocol()) {
            printProgress("%s, restart, round %d".formatted(system.label(), round));
            failures += runCountingFailure(system, () -> measureRestarts(system, currentRound));
          }
        }
      }
    }
    if (options.isSelected(Workload.HEAP)) {
      measureHeap();
    }
    return failures + runGrowthWorkloads();
  }

  /** Runs each growth workload on a fresh cluster, because the workload fills it. */
  private int runGrowthWorkloads() throws InterruptedException {
    int failures = 0;
    for (Workload workload : List.of(Workload.GROW_SMALL, Workload.GROW_LARGE)) {
      for (int members :
          options.isSelected(workload) ? options.memberCounts() : List.<Integer>of()) {
        for (SystemUnderTest system : options.systems()) {
          boolean applicable =
              workload == Workload.GROW_SMALL
                  ? system.supportsZooKeeperProtocol()
                  : system == SystemUnderTest.QUORATE;
          if (applicable) {
            printProgress(
                "%s, %s, members %d".formatted(system.label(), workload.label(), members));
            failures += runCountingFailure(system, () -> measureGrowth(system, workload, members));
          }
        }
      }
    }
    return failures;
  }

  /** Returns the selected workloads that apply to this system, cluster size and round. */
  private List<Workload> applicableWorkloads(SystemUnderTest system, int members, int round) {
    boolean firstCluster = round == 1 && members == options.memberCounts().getFirst();
    var workloads = new ArrayList<Workload>();
    for (String label : options.workloads()) {
      var workload = Workload.fromLabel(label);
      boolean applicable =
          switch (workload) {
            case ZK_SET, ZK_SET_1K, ZK_CREATE, ZK_GET, ZK_EXISTS, ZK_MIX, WATCH_ZK ->
                system.supportsZooKeeperProtocol();
            case HTTP_PUT, HTTP_GET, WATCH_HTTP -> system.supportsHttp();
            case START -> true;
            case LEADER_KILL -> members >= 3;
            case IDLE, STEADY -> firstCluster && system.supportsZooKeeperProtocol();
            case FIRST_WRITE -> system.supportsZooKeeperProtocol();
            case RESTART, RESTART_AT_REST, RESTART_KILLED, HEAP, GROW_SMALL, GROW_LARGE -> false;
          };
      boolean reduced = options.quick() && members == 1 && options.memberCounts().size() > 1;
      if (applicable && (!reduced || workload == Workload.ZK_SET || workload == Workload.START)) {
        workloads.add(workload);
      }
    }
    return workloads;
  }

  private final class ClusterRound implements Task {
    private final SystemUnderTest system;
    private final int members;
    private final int round;
    private final List<Workload> wanted;

    ClusterRound(SystemUnderTest system, int members, int round, List<Workload> workloads) {
      this.system = system;
      this.members = members;
      this.round = round;
      this.wanted = workloads;
    }

    @Override
    public void run() throws Exception {
      try (var cluster = BenchCluster.start(system, members, options)) {
        new WorkloadRunner(cluster, options, round, Bench.this::add).run(wanted);
      }
    }
  }

  private interface Task {
    void run() throws Exception;
  }

  /**
   * Runs one benchmark and returns the number of failures, 0 or 1. A failure is noted in the
   * report, and the other systems are still measured.
   */
  private int runCountingFailure(SystemUnderTest system, Task task) throws InterruptedException {
    try {
      task.run();
      return 0;
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      report.note("**%s failed**: %s".formatted(system.label(), e));
      System.err.println(system.label() + " failed:");
      e.printStackTrace();
      return 1;
    }
  }

  private void add(Measurement measurement) {
    report.add(measurement);
    var summary = new StringBuilder();
    for (Metric metric :
        List.of(
            Metric.THROUGHPUT,
            Metric.ELAPSED_MS,
            Metric.MAX_LATENCY_MS,
            Metric.LOST_WRITES,
            Metric.P50_MS,
            Metric.P99_MS,
            Metric.FAILURES,
            Metric.CPU_SECONDS,
            Metric.CLIENT_CPU)) {
      Double value = measurement.values().get(metric);
      if (value != null) {
        summary.append(
            "  %s %s".formatted(metric.label(), Report.formatNumber(value, metric.decimals())));
      }
    }
    printProgress(
        "  %-12s %6s%s"
            .formatted(
                measurement.workload().label(),
                measurement.concurrency() == 0 ? "" : measurement.concurrency(),
                summary));
  }

  /**
   * Measures the restart of a single member with many znodes, until it serves requests. There are 3
   * cases: a clean stop right after loading the znodes, a clean stop after an idle period, and
   * SIGKILL right after loading.
   */
  private void measureRestarts(SystemUnderTest system, int round) throws Exception {
    if (options.isSelected(Workload.RESTART) || options.isSelected(Workload.RESTART_AT_REST)) {
      measureCleanRestarts(system, round);
    }
    if (options.isSelected(Workload.RESTART_KILLED)) {
      try (var cluster = BenchCluster.start(system, 1, options)) {
        fill(cluster);
        cluster.kill(0);
        add(restartMeasurement(system, Workload.RESTART_KILLED, round, measureStart(cluster)));
      }
    }
  }

  private void measureCleanRestarts(SystemUnderTest system, int round) throws Exception {
    try (var cluster = BenchCluster.start(system, 1, options)) {
      double emptyHeapBytes = liveHeapBytes(cluster);
      fill(cluster);
      if (options.isSelected(Workload.RESTART)) {
        Map<Metric, Double> values = measureStopAndStart(cluster);
        values.put(
            Metric.LIVE_HEAP_BYTES,
            (liveHeapBytes(cluster) - emptyHeapBytes) / options.znodes() - DATA_BYTES);
        add(restartMeasurement(system, Workload.RESTART, round, values));
      }
      if (options.isSelected(Workload.RESTART_AT_REST)) {
        Thread.sleep(IDLE_TIME);
        Map<Metric, Double> values = measureStopAndStart(cluster);
        add(restartMeasurement(system, Workload.RESTART_AT_REST, round, values));
      }
    }
  }

  private void measureGrowth(SystemUnderTest system, Workload workload, int members)
      throws Exception {
    int count = workload == Workload.GROW_SMALL ? options.growSmall() : options.growLarge();
    try (var cluster = BenchCluster.start(system, members, options)) {
      Map<Metric, Double> values = new GrowthWorkload(cluster, workload, count).run();
      add(new Measurement(system, members, workload, count, 1, values, List.of()));
    }
  }

  private static Map<Metric, Double> measureStopAndStart(BenchCluster cluster) throws Exception {
    long startNanos = System.nanoTime();
    cluster.stopAll();
    double stopMs = (System.nanoTime() - startNanos) / 1e6;
    Map<Metric, Double> values = measureStart(cluster);
    values.put(Metric.STOP_MS, stopMs);
    return values;
  }

  private static Map<Metric, Double> measureStart(BenchCluster cluster) throws Exception {
    cluster.startAll();
    Map<Metric, Double> values = new EnumMap<>(Metric.class);
    values.put(Metric.ELAPSED_MS, cluster.readyMs());
    return values;
  }

  private Measurement restartMeasurement(
      SystemUnderTest system, Workload workload, int round, Map<Metric, Double> values) {
    return new Measurement(system, 1, workload, options.znodes(), round, values, List.of());
  }

  private void fill(BenchCluster cluster) throws Exception {
    try (var client = ZooKeeperLoadDriver.connect(cluster.client(), cluster.connectString())) {
      var operations = new ArrayList<Op>();
      for (int i = 0; i < options.znodes(); i++) {
        String parent = "/p%06d".formatted(i / ZNODES_PER_PARENT);
        if (i % ZNODES_PER_PARENT == 0) {
          operations.add(create(parent, 0));
        }
        operations.add(create(parent + "/node-%07d".formatted(i), DATA_BYTES));
        if (operations.size() >= ZNODES_PER_TRANSACTION || i == options.znodes() - 1) {
          client.multi(operations);
          operations.clear();
        }
      }
    }
  }

  private static Op create(String path, int dataBytes) {
    return Op.create(path, new byte[dataBytes], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
  }

  /** Returns the live heap after a full GC, as reported by the server's JVM. */
  private double liveHeapBytes(BenchCluster cluster) throws Exception {
    String histogram =
        output(
            List.of(
                options.javaHome().resolve("bin/jcmd").toString(),
                Long.toString(cluster.processes().getFirst().pid()),
                "GC.class_histogram"));
    var total = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)").matcher(histogram);
    if (!total.find()) {
      throw new IllegalStateException("jcmd returned no class histogram: " + histogram);
    }
    return Long.parseLong(total.group(1));
  }

  /**
   * Measures the heap per znode of ZooKeeper's and Quorate's trees, both in one separate process.
   */
  private void measureHeap() throws Exception {
    String output =
        output(
            List.of(
                options.javaHome().resolve("bin/java").toString(),
                "-Xmx3g",
                "-cp",
                System.getProperty("java.class.path"),
                "io.quorate.state.tree.HeapPerZnode",
                Integer.toString(options.znodes())));
    var matcher = Pattern.compile("DataTree (-?\\d+), Quorate (-?\\d+)").matcher(output);
    for (int round = 1; matcher.find(); round++) {
      addHeap(SystemUnderTest.ZOOKEEPER, round, matcher.group(1));
      addHeap(SystemUnderTest.QUORATE, round, matcher.group(2));
    }
  }

  private void addHeap(SystemUnderTest system, int round, String bytes) {
    add(
        new Measurement(
            system,
            1,
            Workload.HEAP,
            options.znodes(),
            round,
            Map.of(Metric.HEAP_BYTES, Double.valueOf(bytes)),
            List.of()));
  }

  private static String output(List<String> command) throws IOException, InterruptedException {
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return output;
  }

  /** Returns one line each on the hardware, the software versions and the deployment. */
  static List<String> describeEnvironment(BenchOptions options)
      throws IOException, InterruptedException {
    String model =
        Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
            .filter(line -> line.startsWith("model name"))
            .map(line -> line.substring(line.indexOf(':') + 1).trim())
            .findFirst()
            .orElse("unknown CPU");
    return List.of(
        "%s, %d × %s, %s, initial load average %s"
            .formatted(
                LocalDate.now(),
                Runtime.getRuntime().availableProcessors(),
                model,
                Files.getFileStore(options.workDir()).type(),
                Files.readString(Path.of("/proc/loadavg")).split(" ")[0]),
        "%s %s for ZooKeeper and Quorate, both with `-Xmx%s`; ZooKeeper %s%s"
            .formatted(
                System.getProperty("java.vendor.version", "Java"),
                Runtime.version(),
                options.heap(),
                System.getProperty("bench.zookeeper.version", "not used"),
                options.systems().contains(SystemUnderTest.ETCD)
                    ? ", " + output(List.of("etcd", "--version")).lines().findFirst().orElse("etcd")
                    : ""),
        (options.javaJar()
                ? "Quorate started with `java -jar`; "
                : "Quorate started by the package's launcher; ")
            + (options.plaintext()
                ? "all systems in plaintext"
                : "mTLS for the clients and members of all systems; only Quorate checks grants and"
                    + " writes an audit log"));
  }

  private static void printProgress(String line) {
    System.out.println(line);
  }
}
