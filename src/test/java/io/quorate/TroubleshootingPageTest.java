package io.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the messages quoted in docs/operating/troubleshooting.md exist in the source. */
@Tag("static")
class TroubleshootingPageTest {
  /** The first cell of a table row. A header row is followed by a delimiter row, and is skipped. */
  private static final Pattern FIRST_CELL =
      Pattern.compile("(?m)^\\| ([^|\\n]+) \\|.*\\n(?!\\| ---)");

  private static final Pattern CODE_SPAN = Pattern.compile("`([^`]+)`");

  /** The seam of a string literal that is split across lines. */
  private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");

  @Test
  void everyQuotedMessageOccursInTheSource() throws IOException {
    List<String> messages =
        FIRST_CELL
            .matcher(Files.readString(Path.of("docs/operating/troubleshooting.md")))
            .results()
            .flatMap(cell -> CODE_SPAN.matcher(cell.group(1)).results())
            .map(span -> span.group(1))
            .toList();
    List<String> sources = sources();

    assertThat(messages).hasSizeGreaterThan(50);
    assertThat(messages)
        .filteredOn(message -> sources.stream().noneMatch(source -> occursIn(source, message)))
        .as("messages that occur in no source file")
        .isEmpty();
  }

  /** Returns whether the parts of a message between its ellipses occur in the source, in order. */
  private static boolean occursIn(String source, String message) {
    int position = 0;
    for (String part : message.split("…", -1)) {
      position = source.indexOf(part, position);
      if (position < 0) {
        return false;
      }
      position += part.length();
    }
    return true;
  }

  /**
   * Returns the text of each source file of the server and the Java client, with split string
   * literals joined.
   */
  private static List<String> sources() throws IOException {
    var sources = new ArrayList<String>();
    try (Stream<Path> files =
        Stream.concat(
            Files.walk(Path.of("src/main/java")),
            Files.walk(Path.of("clients/java/src/main/java")))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
        sources.add(CONCATENATION.matcher(Files.readString(file)).replaceAll(""));
      }
    }
    return sources;
  }
}
