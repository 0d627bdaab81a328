package io.quorate.bench;

import io.quorate.bench.ProfileReport.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Runs {@code benchmark put}, etcd's own load generator, which must be on the PATH. */
final class EtcdPutLoad {
  private static final int TIMEOUT_MINUTES = 10;
  private static final String OUTPUT = "benchmark.out";
  private static final String ERRORS = "benchmark.err";

  /** Each connects to all members. With one per client, TLS handshakes would fill a short round. */
  private static final int MAX_CHANNELS = 8;

  private EtcdPutLoad() {}

  /** Sends {@code total} puts of 100 bytes. */
  static Sample run(BenchCluster cluster, int clients, long total, Path workDir)
      throws IOException, InterruptedException {
    Process benchmark = start(cluster, clients, total, workDir);
    try {
      if (!benchmark.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) || benchmark.exitValue() != 0) {
        throw failure(workDir);
      }
    } finally {
      benchmark.destroyForcibly();
    }
    return parse(Files.readString(workDir.resolve(OUTPUT)));
  }

  /**
   * Returns the throughput in successive windows. The generator reports only after a fixed count,
   * so the puts are counted by the cluster's revision.
   */
  static List<Double> rates(
      BenchCluster cluster, int clients, int windows, Duration length, Path workDir)
      throws IOException, InterruptedException {
    var rates = new ArrayList<Double>();
    long revision = cluster.etcdRevision();
    Process benchmark = start(cluster, clients, Integer.MAX_VALUE, workDir);
    try {
      while (rates.size() < windows) {
        long startNanos = System.nanoTime();
        if (benchmark.waitFor(length.toMillis(), TimeUnit.MILLISECONDS)) {
          throw failure(workDir);
        }
        long puts = cluster.etcdRevision() - revision;
        rates.add(puts * 1e9 / (System.nanoTime() - startNanos));
        revision += puts;
      }
    } finally {
      benchmark.destroyForcibly();
    }
    return rates;
  }

  private static Process start(BenchCluster cluster, int clients, long total, Path workDir)
      throws IOException {
    String endpoints =
        cluster.grpcPorts().stream()
            .map(port -> cluster.client().uri(port).toString())
            .collect(Collectors.joining(","));
    var builder =
        new ProcessBuilder(
            "benchmark",
            "put",
            "--precise",
            "--endpoints=" + endpoints,
            "--clients=" + clients,
            "--conns=" + Math.min(clients, MAX_CHANNELS),
            "--key-space-size=10000",
            "--val-size=100",
            "--total=" + total);
    builder.command().addAll(cluster.client().etcdOptions());
    Process benchmark =
        builder
            .redirectOutput(workDir.resolve(OUTPUT).toFile())
            .redirectError(workDir.resolve(ERRORS).toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(benchmark::destroyForcibly));
    return benchmark;
  }

  private static IllegalStateException failure(Path workDir) throws IOException {
    return new IllegalStateException(
        "etcd's benchmark failed: " + Files.readString(workDir.resolve(ERRORS)));
  }

  static Sample parse(String report) {
    int errors = report.indexOf("Error distribution:");
    long failures =
        errors < 0
            ? 0
            : Pattern.compile("(?m)^\\s*\\[(\\d+)]")
                .matcher(report.substring(errors))
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    return new Sample(
        number(report, "Requests/sec:"),
        number(report, " 50% in") * 1e3,
        number(report, " 99% in") * 1e3,
        failures);
  }

  private static double number(String report, String label) {
    var matcher = Pattern.compile(label + "\\s+(\\d[\\d.]*(e[-+]\\d+)?)").matcher(report);
    if (!matcher.find()) {
      throw new IllegalStateException("etcd's benchmark reported no \"" + label + "\": " + report);
    }
    return Double.parseDouble(matcher.group(1));
  }
}
