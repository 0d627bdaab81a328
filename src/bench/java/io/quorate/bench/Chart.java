package io.quorate.bench;

import io.quorate.bench.Report.ColdStart;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** Draws the throughput of new clusters as SVG, in mid-tones that suit light and dark pages. */
final class Chart {
  private static final int LEFT = 60;
  private static final int TOP = 60;
  private static final int WIDTH = 680;
  private static final int HEIGHT = 240;
  private static final int MAX_TICKS = 7;
  private static final List<String> COLOURS = List.of("#2f81f7", "#d1701a", "#2a9d6f", "#b065d6");
  private static final List<String> DASHES = List.of("none", "8 4", "2 3", "8 3 2 3");

  private final StringBuilder svg = new StringBuilder();
  private double maxSeconds = 1;
  private double maxRate = 1;

  private Chart() {}

  static String svg(List<ColdStart> starts) {
    return new Chart().draw(starts);
  }

  private String draw(List<ColdStart> starts) {
    for (ColdStart start : starts) {
      List<Double> rates = rates(start);
      maxSeconds = Math.max(maxSeconds, seconds(start, rates.size()));
      maxRate = Math.max(maxRate, 1.05 * Collections.max(rates));
    }
    add("<svg xmlns='http://www.w3.org/2000/svg' width='760' height='350' viewBox='0 0 760 350'");
    add("  font-family='sans-serif' font-size='13' fill='#767e89' role='img'>");
    add("<title>Throughput of new clusters over time</title>");
    text(
        LEFT,
        18,
        "start",
        "requests per second, with " + starts.getFirst().row().clients() + " in flight");
    text(LEFT + WIDTH / 2.0, y(0) + 42, "middle", "seconds since the members were launched");
    for (double rate = 0; rate <= maxRate; rate += tick(maxRate)) {
      add("<path d='M%d %.1fh%d' stroke='#767e89' stroke-opacity='0.3'/>", LEFT, y(rate), WIDTH);
      text(LEFT - 8, y(rate) + 4, "end", Report.format(rate, 0));
    }
    for (double second = 0; second <= maxSeconds; second += tick(maxSeconds)) {
      text(x(second), y(0) + 20, "middle", Report.format(second, 0));
    }
    List<String> names = starts.stream().map(Chart::name).distinct().toList();
    for (ColdStart start : starts) {
      int index = names.indexOf(name(start));
      int legendX = LEFT + index * WIDTH / names.size();
      text(legendX + 34, 44, "start", name(start));
      add(
          "<path fill='none' stroke='%s' stroke-dasharray='%s' stroke-width='2.5'",
          COLOURS.get(index), DASHES.get(index));
      add(
          "  stroke-linejoin='round' d='M%d 40h28M%.1f %.1f",
          legendX, x(start.loadSeconds()), y(0));
      List<Double> rates = rates(start);
      for (int i = 0; i < rates.size(); i++) {
        svg.append(
            String.format(Locale.ROOT, " L%.1f %.1f", x(seconds(start, i + 0.5)), y(rates.get(i))));
      }
      add("'/>");
    }
    return svg + "</svg>\n";
  }

  private static String name(ColdStart start) {
    return start.system() + ", " + start.row().workload().title.replace("`", "");
  }

  /** Returns 2 points per window. */
  private static List<Double> rates(ColdStart start) {
    return start.summary().rates(start.window().dividedBy(2));
  }

  private static double seconds(ColdStart start, double point) {
    return start.loadSeconds() + point * start.window().toSeconds() / 2;
  }

  /** Returns 1, 2 or 5 times a power of 10. */
  private static double tick(double max) {
    for (double power = 1; ; power *= 10) {
      for (int factor : new int[] {1, 2, 5}) {
        if (max / (factor * power) < MAX_TICKS + 1) {
          return factor * power;
        }
      }
    }
  }

  private double x(double seconds) {
    return LEFT + WIDTH * seconds / maxSeconds;
  }

  private double y(double rate) {
    return TOP + HEIGHT * (1 - rate / maxRate);
  }

  private void text(double x, double y, String anchor, String text) {
    add("<text x='%.1f' y='%.1f' text-anchor='%s'>%s</text>", x, y, anchor, text);
  }

  private void add(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
