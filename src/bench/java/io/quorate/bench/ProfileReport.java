package io.quorate.bench;

import static io.quorate.bench.Report.formatNumber;

import io.quorate.bench.Profile.Row;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Collects the samples of {@link ProfileBench} and formats them as Markdown. Not thread-safe. */
final class ProfileReport {
  private static final String HEADER =
      """
      | profile | operation | in flight | Quorate, requests/s | p50, p99 in ms | beside | requests/s | p50, p99 in ms | ratio (range) |
      | --- | --- | ---: | ---: | ---: | --- | ---: | ---: | ---: |
      """;

  private final String subject;
  private final Map<Key, Map<String, List<Sample>>> samples = new LinkedHashMap<>();
  private final List<String> notes = new ArrayList<>();

  /** One round of one row on one system. */
  record Sample(double throughput, double p50Ms, double p99Ms, long failures) {}

  private record Key(Profile profile, Row row) {}

  /** Creates a report that compares the system labelled {@code subject} with the others. */
  ProfileReport(String subject) {
    this.subject = subject;
  }

  /** Adds the next round of a row. */
  void add(Profile profile, Row row, String system, Sample sample) {
    samples
        .computeIfAbsent(new Key(profile, row), key -> new LinkedHashMap<>())
        .computeIfAbsent(system, key -> new ArrayList<>())
        .add(sample);
  }

  void note(String note) {
    notes.add(note);
  }

  /**
   * Returns the medians over the rounds. A ratio is the median of the rounds' throughput ratios.
   */
  String markdown() {
    var text = new StringBuilder(HEADER);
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
    text.append('\n');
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

  private static double median(List<Sample> rounds, ToDoubleFunction<Sample> value) {
    return Report.median(rounds.stream().mapToDouble(value).toArray());
  }

  static String formatMs(double ms) {
    return formatNumber(ms, ms < 2 ? 2 : ms < 100 ? 1 : 0);
  }
}
