package io.quorate.cli.subtree;

import com.github.difflib.DiffUtils;
import com.github.difflib.patch.AbstractDelta;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.Printer.Colour;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Formats the difference between two values for display, inline or line by line. */
public final class ValueDiff {
  /** Maximum length of a value that is shown inline, after its path. */
  private static final int MAX_INLINE_CHARS = 60;

  /** Maximum number of differing lines to show. */
  private static final int MAX_DIFF_LINES = 16;

  /**
   * For example after a Windows editor has saved the file, or an editor has added a final newline.
   */
  private static final String WHITESPACE_ONLY_NOTE =
      " differing only in whitespace, line endings or formatting";

  private static final int MAX_COMPARED_LINES = 500;
  private static final int MAX_WIDTH = 160;

  private ValueDiff() {}

  /**
   * Formats a value to follow its path: quoted if it is short text, otherwise its size. Returns an
   * empty string for empty data.
   */
  public static String formatValue(byte[] data) {
    if (data.length == 0) {
      return "";
    }
    return isShort(data) ? " " + quoted(data) : " (" + data.length + " bytes)";
  }

  /**
   * Formats the diff of two values, to be printed after the znode's path and on the following
   * lines.
   */
  public static String formatDiff(Printer printer, byte[] before, byte[] after) {
    String sizes = formatSizes(before.length, after.length);
    if (isShort(before) && isShort(after)) {
      return text(before).equals(text(after))
          ? sizes + WHITESPACE_ONLY_NOTE
          : " " + quoted(before) + " → " + quoted(after);
    }
    List<String> oldLines = lines(before);
    List<String> newLines = lines(after);
    if (oldLines.isEmpty() || newLines.isEmpty()) {
      return sizes;
    }
    List<DiffLine> diff = diffLines(oldLines, newLines);
    if (diff.isEmpty()) {
      return sizes + WHITESPACE_ONLY_NOTE;
    }
    var text = new StringBuilder(sizes);
    List<DiffLine> shown = limitLines(diff);
    shown.forEach(line -> text.append("\n    ").append(line.render(printer)));
    if (diff.size() > shown.size()) {
      text.append("\n    … and ").append(diff.size() - shown.size()).append(" more lines");
    }
    return text.toString();
  }

  /** A line that only one of the values has. */
  private record DiffLine(Colour colour, String text) {
    String render(Printer printer) {
      return printer.coloured(colour, (colour == Colour.ADDED ? "+ " : "- ") + text);
    }
  }

  /**
   * Selects up to {@link #MAX_DIFF_LINES} lines from both values, so that a long old value does not
   * hide the new one.
   */
  private static List<DiffLine> limitLines(List<DiffLine> diff) {
    long added = diff.stream().filter(line -> line.colour == Colour.ADDED).count();
    long removed = diff.size() - added;
    long addedBudget = Math.max(MAX_DIFF_LINES / 2, MAX_DIFF_LINES - removed);
    long removedBudget = Math.max(MAX_DIFF_LINES / 2, MAX_DIFF_LINES - added);
    var shown = new ArrayList<DiffLine>();
    for (DiffLine line : diff) {
      if (line.colour == Colour.ADDED ? addedBudget-- > 0 : removedBudget-- > 0) {
        shown.add(line);
      }
    }
    return shown;
  }

  public static String formatSizes(int beforeBytes, int afterBytes) {
    return " (%d → %d bytes)".formatted(beforeBytes, afterBytes);
  }

  private static boolean isShort(byte[] data) {
    String text = text(data);
    return text.length() <= MAX_INLINE_CHARS && text.chars().noneMatch(Character::isISOControl);
  }

  private static String text(byte[] data) {
    return new String(data, StandardCharsets.UTF_8).replaceFirst("^\ufeff", "").stripTrailing();
  }

  private static String quoted(byte[] data) {
    return "\"" + text(data) + "\"";
  }

  /**
   * Splits a value into lines. JSON is pretty-printed first, one field per line. Returns an empty
   * list for binary data and for more than {@link #MAX_COMPARED_LINES} lines.
   */
  private static List<String> lines(byte[] data) {
    String text = text(data);
    if (!Arrays.equals(
            new String(data, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8), data)
        || text.chars().anyMatch(c -> Character.isISOControl(c) && !Character.isWhitespace(c))) {
      return List.of();
    }
    if (text.startsWith("{") || text.startsWith("[")) {
      try {
        JsonNode document = CliJson.MAPPER.readTree(text);
        text = CliJson.MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(document);
      } catch (JacksonException e) {
        // Not JSON: compare it as plain text.
      }
    }
    List<String> lines = text.lines().toList();
    return lines.size() > MAX_COMPARED_LINES ? List.of() : lines;
  }

  private static List<DiffLine> diffLines(List<String> oldLines, List<String> newLines) {
    var lines = new ArrayList<DiffLine>();
    for (AbstractDelta<String> hunk : DiffUtils.diff(oldLines, newLines).getDeltas()) {
      addHunk(lines, hunk.getSource().getLines(), hunk.getTarget().getLines());
    }
    return lines;
  }

  /** Adds one hunk of removed and added lines. Long lines are cut to the part that differs. */
  private static void addHunk(List<DiffLine> lines, List<String> removed, List<String> added) {
    for (int k = 0; k < removed.size(); k++) {
      String other = k < added.size() ? added.get(k) : "";
      lines.add(new DiffLine(Colour.REMOVED, excerpt(removed.get(k), other)));
    }
    for (int k = 0; k < added.size(); k++) {
      String other = k < removed.size() ? removed.get(k) : "";
      lines.add(new DiffLine(Colour.ADDED, excerpt(added.get(k), other)));
    }
  }

  private static String excerpt(String line, String other) {
    if (line.length() <= MAX_WIDTH && other.length() <= MAX_WIDTH) {
      return line;
    }
    int commonPrefix = Math.max(0, Arrays.mismatch(line.toCharArray(), other.toCharArray()));
    int from = commonPrefix < MAX_WIDTH / 2 ? 0 : commonPrefix - MAX_WIDTH / 4;
    int to = Math.min(line.length(), from + MAX_WIDTH);
    return (from > 0 ? "…" : "") + line.substring(from, to) + (to < line.length() ? "…" : "");
  }
}
