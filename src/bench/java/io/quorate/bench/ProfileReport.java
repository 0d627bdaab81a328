package io.quorate.bench;

import static io.quorate.bench.Report.formatNumber;

import io.quorate.bench.Profile.Row;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Collects the samples of {@link ProfileBench} and formats them as Markdown. Not thread-safe. */
final class ProfileReport {
  private static final String HEADER =
      """
      | profile | operation | in flight | Quorate, requests/s | p50, p99 in ms | beside | requests/s | p50, p99 in ms | ratio (range) |
      | --- | --- | ---: | ---: | ---: | --- | ---: | ---: | ---: |
      """;

  private static final String COLD_HEADER =
      """
      | cold operation | in flight | system | ready after | load from | requests/s per window | p99 in ms | largest RSS |
      | --- | ---: | --- | ---: | ---: | --- | ---: | ---: |
      """;

  private final String subject;
  private final Map<Key, Map<String, List<Sample>>> samples = new LinkedHashMap<>();
  private final Map<String, List<ColdStart>> coldStarts = new LinkedHashMap<>();
  private final Map<String, Double> maxRssMb = new LinkedHashMap<>();
  private final List<String> notes = new ArrayList<>();

  /** One round of one row on one system. */
  record Sample(double throughput, double p50Ms, double p99Ms, long failures) {}

  /** One round on a new cluster. Times count from the launch. An unknown p99 is NaN. */
  record ColdStart(
      double readySeconds,
      double loadSeconds,
      List<Double> rates,
      double p99Ms,
      double rssMb,
      long failures) {}

  private record Key(Profile profile, Row row) {}

  /** Creates a report that compares the system labelled {@code subject} with the others. */
  ProfileReport(String subject) {
    this.subject = subject;
  }

  /** Adds the next round of a row. */
  void add(Profile profile, Row row, String system, Sample sample, double rssMb) {
    maxRssMb.merge(system, rssMb, Math::max);
    samples
        .computeIfAbsent(new Key(profile, row), key -> new LinkedHashMap<>())
        .computeIfAbsent(system, key -> new ArrayList<>())
        .add(sample);
  }

  void addCold(Row row, String system, ColdStart start) {
    String name = "%s | %d | %s".formatted(row.operation().label(), row.inFlight(), system);
    coldStarts.computeIfAbsent(name, key -> new ArrayList<>()).add(start);
  }

  void note(String note) {
    notes.add(note);
  }

  /**
   * Returns the medians over the rounds. A ratio is the median of the rounds' throughput ratios.
   */
  String markdown() {
    var text = new StringBuilder(samples.isEmpty() ? "" : HEADER);
    samples.forEach(
        (key, systems) -> {
          List<Sample> ours = systems.get(subject);
          if (ours == null) {
            return;
          }
          String start =
              "| %s | %s | %d | %s |"
                  .formatted(
                      key.profile.label(),
                      key.row.operation().label(),
                      key.row.inFlight(),
                      cells(ours));
          if (systems.size() == 1) {
            text.append(start).append(" | | | |\n");
          }
          systems.forEach(
              (system, theirs) -> {
                if (!system.equals(subject)) {
                  text.append(
                      "%s %s | %s | %s |\n"
                          .formatted(start, system, cells(theirs), ratio(ours, theirs)));
                }
              });
        });
    if (!coldStarts.isEmpty()) {
      text.append('\n').append(COLD_HEADER);
    }
    coldStarts.forEach(
        (name, rounds) -> text.append("| %s | %s |\n".formatted(name, coldCells(rounds))));
    text.append('\n');
    maxRssMb.forEach(
        (system, mb) ->
            text.append("- largest RSS of a warm %s member: %.0f MB\n".formatted(system, mb)));
    notes.forEach(note -> text.append("- ").append(note).append('\n'));
    return text.toString().replace('\u202f', ',');
  }

  static String cells(List<Sample> rounds) {
    return "%s | %s, %s"
        .formatted(
            formatNumber(median(rounds, Sample::throughput), 0),
            formatMs(median(rounds, Sample::p50Ms)),
            formatMs(median(rounds, Sample::p99Ms)));
  }

  static String coldCells(List<ColdStart> rounds) {
    double p99Ms = median(rounds, ColdStart::p99Ms);
    return "%s s | %s s | %s | %s | %.0f MB"
        .formatted(
            formatNumber(median(rounds, ColdStart::readySeconds), 1),
            formatNumber(median(rounds, ColdStart::loadSeconds), 1),
            IntStream.range(0, rounds.getFirst().rates().size())
                .mapToObj(i -> formatNumber(median(rounds, round -> round.rates().get(i)), 0))
                .collect(Collectors.joining("; ")),
            Double.isNaN(p99Ms) ? "" : formatMs(p99Ms),
            median(rounds, ColdStart::rssMb));
  }

  private static String ratio(List<Sample> ours, List<Sample> theirs) {
    double[] ratios =
        IntStream.range(0, Math.min(ours.size(), theirs.size()))
            .mapToDouble(round -> ours.get(round).throughput / theirs.get(round).throughput)
            .toArray();
    Arrays.sort(ratios);
    String median = formatNumber(Report.median(ratios), 2);
    return ratios.length == 1
        ? median
        : "%s (%s to %s)"
            .formatted(
                median, formatNumber(ratios[0], 2), formatNumber(ratios[ratios.length - 1], 2));
  }

  private static <T> double median(List<T> rounds, ToDoubleFunction<T> value) {
    return Report.median(rounds.stream().mapToDouble(value).toArray());
  }

  static String formatMs(double ms) {
    return formatNumber(ms, ms < 2 ? 2 : ms < 100 ? 1 : 0);
  }
}
