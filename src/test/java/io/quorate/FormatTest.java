package io.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import com.google.googlejavaformat.java.ImportOrderer;
import com.google.googlejavaformat.java.JavaFormatterOptions;
import com.google.googlejavaformat.java.RemoveUnusedImports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that sources are formatted with google-java-format. {@code tools/format} applies the
 * format, and {@code -Dformat.under=} limits the check to one directory. A regular build checks
 * only recently changed files, because checking all takes 20 s.
 *
 * <p>A Maven plugin would run google-java-format in Maven's JVM, which may be too old for it.
 */
@Tag("static")
class FormatTest {
  private static final Formatter FORMATTER = new Formatter();

  /** Older commits have passed a build with {@code quorate.campaigns}, which checks every file. */
  private static final String BASE_COMMIT = "HEAD~25";

  @Test
  void everySourceIsFormatted() throws Exception {
    boolean fix = "fix".equals(System.getProperty("format"));
    var unformatted = new ArrayList<Path>();

    for (Path source : sources(System.getProperty("format.under", "src"), fix)) {
      String before = Files.readString(source);
      String after = formatted(before);
      if (!after.equals(before)) {
        if (fix) {
          Files.writeString(source, after);
        } else {
          unformatted.add(source);
        }
      }
    }

    assertThat(unformatted).as("unformatted files; run tools/format").isEmpty();
  }

  private static String formatted(String source) throws FormatterException {
    String ordered =
        ImportOrderer.reorderImports(
            RemoveUnusedImports.removeUnusedImports(source), JavaFormatterOptions.Style.GOOGLE);
    return FORMATTER.formatSource(ordered);
  }

  private static List<Path> sources(String directory, boolean all) throws Exception {
    if (!all && !Boolean.getBoolean("quorate.campaigns")) {
      Optional<List<String>> changed =
          git("diff", "--name-only", "--relative", BASE_COMMIT, "--", directory);
      Optional<List<String>> added =
          git("ls-files", "--others", "--exclude-standard", "--", directory);
      if (changed.isPresent() && added.isPresent()) {
        return Stream.concat(changed.get().stream(), added.get().stream())
            .map(Path::of)
            .filter(file -> file.toString().endsWith(".java") && Files.exists(file))
            .toList();
      }
    }
    try (Stream<Path> files = Files.walk(Path.of(directory))) {
      return files.filter(file -> file.toString().endsWith(".java")).sorted().toList();
    }
  }

  /** Returns the output lines, or empty if git or the commit is unavailable. */
  private static Optional<List<String>> git(String... arguments) throws Exception {
    var command = new ArrayList<>(List.of("git"));
    command.addAll(List.of(arguments));
    try {
      Process git =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      List<String> lines = git.inputReader().lines().toList();
      return git.waitFor() == 0 ? Optional.of(lines) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
