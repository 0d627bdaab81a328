package io.quorate.bench;

import io.quorate.bench.ProfileReport.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Runs {@code benchmark put}, etcd's own load generator, which must be on the PATH. */
final class EtcdPutLoad {
  private static final int TIMEOUT_MINUTES = 10;

  private EtcdPutLoad() {}

  /** Sends {@code total} puts of 100 bytes, with one connection per client. */
  static Sample run(List<Integer> ports, int clients, long total, Path workDir)
      throws IOException, InterruptedException {
    Path output = workDir.resolve("benchmark.out");
    Path errors = workDir.resolve("benchmark.err");
    Process benchmark =
        new ProcessBuilder(
                "benchmark",
                "put",
                "--precise",
                "--endpoints="
                    + ports.stream()
                        .map(port -> "127.0.0.1:" + port)
                        .collect(Collectors.joining(",")),
                "--clients=" + clients,
                "--conns=" + clients,
                "--key-space-size=10000",
                "--val-size=100",
                "--total=" + total)
            .redirectOutput(output.toFile())
            .redirectError(errors.toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(benchmark::destroyForcibly));
    try {
      if (!benchmark.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) || benchmark.exitValue() != 0) {
        throw new IllegalStateException("etcd's benchmark failed: " + Files.readString(errors));
      }
    } finally {
      benchmark.destroyForcibly();
    }
    return parse(Files.readString(output));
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
