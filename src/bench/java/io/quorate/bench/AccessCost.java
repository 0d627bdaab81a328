package io.quorate.bench;

import io.quorate.testing.MemberProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * Measures the per-request overhead of the audit log and of rate limits. Arguments: {@code ROUNDS
 * DIRECTORY}.
 *
 * <p>Members that differ only in these settings run the same workload in alternation, so that
 * machine noise affects all of them equally.
 */
final class AccessCost {
  private static final int CONNECTIONS = 16;
  private static final Duration WARM_UP = Duration.ofMillis(200);
  private static final Duration MEASUREMENT_TIME = Duration.ofMillis(800);

  private static final List<Variant> VARIANTS =
      List.of(
          new Variant("baseline", List.of("--quorate.audit=off")),
          new Variant("audit=all", List.of("--quorate.audit=all")),
          new Variant(
              "limits",
              List.of(
                  "--quorate.audit=off",
                  "--quorate.limits.requests-per-second=100000000",
                  "--quorate.limits.bytes-per-second=100GB",
                  "--quorate.limits.connections=1000")));

  private AccessCost() {}

  private record Variant(String name, List<String> settings) {}

  /**
   * The result of one run against one member.
   *
   * @param cpuMicros the member's CPU time per request
   */
  private record Sample(double throughput, double cpuMicros) {}

  public static void main(String[] arguments) throws Exception {
    int rounds = Integer.parseInt(arguments[0]);
    var directory = Path.of(arguments[1]);
    var members = new ArrayList<MemberProcess>();
    try {
      for (Variant variant : VARIANTS) {
        var options = new ArrayList<>(variant.settings);
        options.add("-XX:TieredStopAtLevel=4");
        members.add(
            MemberProcess.start(
                directory.resolve("member" + members.size()), MemberProcess.freePort(), options));
      }
      for (MemberProcess member : members) {
        member.awaitReady();
      }
      for (String method : List.of("PUT", "GET")) {
        compare(method, members, rounds);
      }
    } finally {
      members.forEach(MemberProcess::close);
    }
  }

  private static void compare(String method, List<MemberProcess> members, int rounds)
      throws Exception {
    var samples = new Sample[members.size()][rounds];
    for (int round = -rounds / 2; round < rounds; round++) { // negative rounds are JIT warm-up
      for (int i = 0; i < members.size(); i++) {
        Sample sample = measure(method, members.get(i));
        if (round >= 0) {
          samples[i][round] = sample;
        }
      }
    }
    for (int i = 0; i < members.size(); i++) {
      System.out.printf(
          "%s %-10s %s requests/s, %s µs of CPU time per request%n",
          method,
          VARIANTS.get(i).name,
          formatComparison(samples[0], samples[i], Sample::throughput),
          formatComparison(samples[0], samples[i], Sample::cpuMicros));
    }
  }

  /**
   * Formats the median of a variant, followed by the median and quartiles of its percentage
   * difference from the baseline run of the same round.
   */
  private static String formatComparison(
      Sample[] baseline, Sample[] variant, ToDoubleFunction<Sample> metric) {
    double[] values = Arrays.stream(variant).mapToDouble(metric).sorted().toArray();
    var differencePercent = new double[baseline.length];
    for (int i = 0; i < differencePercent.length; i++) {
      differencePercent[i] =
          100 * (metric.applyAsDouble(variant[i]) / metric.applyAsDouble(baseline[i]) - 1);
    }
    Arrays.sort(differencePercent);
    int count = differencePercent.length;
    return "%,.0f (%+.1f %%, quartiles %+.1f and %+.1f)"
        .formatted(
            values[count / 2],
            differencePercent[count / 2],
            differencePercent[count / 4],
            differencePercent[count * 3 / 4]);
  }

  private static Sample measure(String method, MemberProcess member) throws Exception {
    var body = new byte[method.equals("PUT") ? 100 : 0];
    var load =
        new HttpLoadGenerator(
            Transport.PLAINTEXT,
            List.of(member.httpPort()),
            CONNECTIONS,
            List.of(HttpLoadGenerator.request(method, "/znodes/a", "text/plain", body)));
    load.connect();
    var window = MeasurementWindow.after(WARM_UP, MEASUREMENT_TIME);
    load.start(window);
    MeasurementWindow.sleepUntil(window.startNanos());
    long cpuBefore = cpuNanos(member);
    MeasurementWindow.sleepUntil(window.endNanos());
    long cpuAfter = cpuNanos(member);
    double throughput = load.finish().throughput();
    load.close();
    return new Sample(
        throughput,
        (cpuAfter - cpuBefore) / 1e3 / (throughput * MEASUREMENT_TIME.toMillis() / 1e3));
  }

  private static long cpuNanos(MemberProcess member) {
    return ProcessHandle.of(member.pid())
        .flatMap(process -> process.info().totalCpuDuration())
        .orElseThrow()
        .toNanos();
  }
}
