package io.quorate.bench;

import static java.util.stream.Collectors.joining;

import io.quorate.bench.BenchOptions.Candidate;
import io.quorate.bench.Workload.Row;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Collects the results of {@link Bench} and formats them as Markdown. Not thread-safe. */
final class Report {
  private static final String SUBJECT = "Quorate";
  private static final String HEADER =
      """
      | workload | systems | per second | p99, ms | CPU time each, µs | resident, MB | ratio (range) |
      | --- | --- | ---: | ---: | ---: | ---: | ---: |
      """;
  private static final String LEGEND =
      """

      Figures are medians of the rounds. CPU time is that of all members, with their idle work. Memory is the maximum of any member, and
      carries over from earlier rows; etcd is never compacted. A ratio above 1 favours Quorate:
      it compares the rates or, for watches, whose writes are paced, the p99.

      """;
  private static final String COLD_HEADER =
      """
      | new cluster | workload | ready after | load from | per second, in windows of %d s | resident |
      | --- | --- | ---: | ---: | --- | ---: |
      """;

  /** One window of one row on one system. */
  record Sample(
      double rate,
      double p50Ms,
      double p99Ms,
      double cpuMicros,
      double rssMb,
      double compilerCores) {
    String describe() {
      return String.format(
          Locale.ROOT,
          "%,.0f/s, p50 %.2f ms, p99 %.2f ms, CPU %,.0f us, %.0f MB, JIT %.2f cores",
          rate,
          p50Ms,
          p99Ms,
          cpuMicros,
          rssMb,
          compilerCores);
    }
  }

  /** The first load on a new cluster. Times count from the launch. */
  record ColdStart(
      String system,
      Row row,
      double readySeconds,
      double loadSeconds,
      Duration window,
      LatencyRecorder.Summary summary,
      double rssMb) {
    String line() {
      return String.format(
          Locale.ROOT,
          "| %s | %s | %.1f s | %.1f s | %s | %.0f MB |",
          system,
          row.label(),
          readySeconds,
          loadSeconds,
          join(summary.rates(window)),
          rssMb);
    }
  }

  private record Key(Profile profile, Row row) {}

  private final Map<Key, Map<String, List<Sample>>> samples = new LinkedHashMap<>();
  private final Map<String, List<Double>> downtimes = new LinkedHashMap<>();
  private final List<ColdStart> coldStarts = new ArrayList<>();
  private final Set<String> notes = new LinkedHashSet<>();

  /** Adds the next round of a row. */
  void add(Profile profile, Row row, String system, Sample sample) {
    systems(profile, row).computeIfAbsent(system, key -> new ArrayList<>()).add(sample);
  }

  void add(ColdStart start) {
    coldStarts.addFirst(start);
  }

  void addDowntime(String name, double ms) {
    downtimes.computeIfAbsent(name, key -> new ArrayList<>()).add(ms);
  }

  void discard(Profile profile, Row row, String system) {
    systems(profile, row).remove(system);
  }

  private Map<String, List<Sample>> systems(Profile profile, Row row) {
    return samples.computeIfAbsent(new Key(profile, row), key -> new LinkedHashMap<>());
  }

  void note(String note) {
    notes.add(note);
  }

  /** Notes the hardware, the software versions and the deployment. */
  void describe(BenchOptions options) throws IOException {
    String model =
        Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
            .filter(line -> line.startsWith("model name"))
            .map(line -> line.substring(line.indexOf(':') + 1).trim())
            .findFirst()
            .orElse("unknown CPU");
    note(
        "%s, %d cores of %s, %s, initial load average %s, Java %s"
            .formatted(
                LocalDate.now(),
                Runtime.getRuntime().availableProcessors(),
                model,
                Files.getFileStore(options.workDir).type(),
                Files.readString(Path.of("/proc/loadavg")).split(" ")[0],
                Runtime.version()));
    note(
        "%d members, %s; %d rounds of %d s"
            .formatted(
                options.members,
                options.plaintext
                    ? "plaintext"
                    : "mTLS; only Quorate checks grants and writes an audit log",
                options.rounds,
                options.roundTime.toSeconds()));
    for (Candidate candidate : options.candidates) {
      var parts = new ArrayList<>(candidate.javaOptions());
      parts.addAll(candidate.arguments());
      parts.addFirst(
          switch (candidate.system()) {
            case QUORATE ->
                (options.javaJar ? "java -jar" : "the package's launcher")
                    + (System.getenv("QUORATE_CPUS") == null
                        ? ""
                        : ", QUORATE_CPUS=" + System.getenv("QUORATE_CPUS"));
            case ZOOKEEPER -> System.getProperty("bench.zookeeper.version", "");
            case ETCD ->
                System.getProperty("bench.etcd.version", "")
                    + (options.etcdHttpPort ? ", separate HTTP port" : "");
          });
      note(candidate.label() + ": " + String.join(", ", parts));
    }
  }

  void write(Path directory) throws IOException {
    Files.writeString(Files.createDirectories(directory).resolve("report.md"), markdown());
    if (!coldStarts.isEmpty()) {
      Files.writeString(directory.resolve("first-minutes.svg"), Chart.svg(coldStarts));
    }
  }

  String markdown() {
    String table =
        samples.keySet().stream().map(key -> lines(key.profile, key.row)).collect(joining());
    var text = new StringBuilder(table.isEmpty() ? "" : HEADER + table + LEGEND);
    if (!coldStarts.isEmpty()) {
      text.append(COLD_HEADER.formatted(coldStarts.getFirst().window.toSeconds()));
      text.append(coldStarts.stream().map(ColdStart::line).collect(joining("\n", "", "\n\n")));
    }
    downtimes.forEach((name, times) -> text.append("- %s: %s ms\n".formatted(name, join(times))));
    notes.forEach(note -> text.append("- ").append(note).append('\n'));
    return text.toString();
  }

  /** Returns a line for each system beside Quorate, or for each that has no counterpart. */
  String lines(Profile profile, Row row) {
    Map<String, List<Sample>> systems = systems(profile, row);
    List<Sample> ours = systems.get(SUBJECT);
    var text = new StringBuilder();
    systems.forEach(
        (system, theirs) -> {
          if (ours == null || systems.size() == 1) {
            text.append(line(profile.label(row), system, List.of(theirs), ""));
          } else if (!system.equals(SUBJECT)) {
            text.append(
                line(
                    profile.label(row),
                    SUBJECT + " / " + system,
                    List.of(ours, theirs),
                    ratio(row, ours, theirs)));
          }
        });
    return text.toString();
  }

  private static String line(String name, String labels, List<List<Sample>> systems, String ratio) {
    String resident =
        systems.stream()
            .map(
                rounds -> format(rounds.stream().mapToDouble(Sample::rssMb).max().orElseThrow(), 0))
            .collect(joining(" / "));
    return "| %s | %s | %s | %s | %s | %s | %s |\n"
        .formatted(
            name,
            labels,
            medians(systems, Sample::rate, 0),
            medians(systems, Sample::p99Ms, 1),
            medians(systems, Sample::cpuMicros, 0),
            resident,
            ratio);
  }

  private static String medians(
      List<List<Sample>> systems, ToDoubleFunction<Sample> value, int decimals) {
    return systems.stream()
        .map(rounds -> format(median(rounds.stream().mapToDouble(value).toArray()), decimals))
        .collect(joining(" / "));
  }

  private static String ratio(Row row, List<Sample> ours, List<Sample> theirs) {
    boolean isPaced = row.workload().isWatch();
    double[] ratios =
        IntStream.range(0, Math.min(ours.size(), theirs.size()))
            .mapToDouble(
                i ->
                    isPaced
                        ? theirs.get(i).p99Ms / ours.get(i).p99Ms
                        : ours.get(i).rate / theirs.get(i).rate)
            .sorted()
            .toArray();
    String range =
        " (%s to %s)".formatted(format(ratios[0], 2), format(ratios[ratios.length - 1], 2));
    return (isPaced ? "p99: " : "") + format(median(ratios), 2) + (ratios.length > 1 ? range : "");
  }

  static double median(double... values) {
    double[] sorted = Arrays.stream(values).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  static String format(double value, int decimals) {
    return String.format(Locale.ROOT, "%,." + decimals + "f", value);
  }

  private static String join(List<Double> values) {
    return values.stream().map(value -> format(value, 0)).collect(joining("; "));
  }
}
