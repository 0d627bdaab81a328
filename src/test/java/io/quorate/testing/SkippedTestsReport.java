package io.quorate.testing;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** The last step of the build: lists the skipped tests in Maven's XML reports, by reason. */
public final class SkippedTestsReport {
  private SkippedTestsReport() {}

  /** Takes the build directory and the start time of the build. */
  public static void main(String[] arguments) throws Exception {
    System.out.print(summarize(Path.of(arguments[0]), Instant.parse(arguments[1])));
  }

  /** Ignores the reports that earlier builds have left. */
  static String summarize(Path target, Instant buildStart) throws Exception {
    var countsByReason = new TreeMap<String, Map<String, Integer>>();
    for (String name : List.of("surefire-reports", "failsafe-reports")) {
      if (Files.notExists(target.resolve(name))) {
        continue;
      }
      try (var reports = Files.newDirectoryStream(target.resolve(name), "TEST-*.xml")) {
        for (Path report : reports) {
          if (!Files.getLastModifiedTime(report).toInstant().isBefore(buildStart)) {
            count(report, countsByReason);
          }
        }
      }
    }
    if (countsByReason.isEmpty()) {
      return "No test was skipped.\n";
    }
    var text = new StringBuilder("Skipped tests:\n");
    countsByReason.forEach(
        (reason, counts) ->
            text.append(
                counts.entrySet().stream()
                    .map(count -> count.getKey() + " (" + count.getValue() + ")")
                    .collect(Collectors.joining(", ", "  " + reason + "\n    ", "\n"))));
    return text.toString();
  }

  private static void count(Path report, Map<String, Map<String, Integer>> countsByReason)
      throws Exception {
    NodeList skips =
        DocumentBuilderFactory.newDefaultInstance()
            .newDocumentBuilder()
            .parse(report.toFile())
            .getElementsByTagName("skipped");
    for (int i = 0; i < skips.getLength(); i++) {
      var skip = (Element) skips.item(i);
      String type = ((Element) skip.getParentNode()).getAttribute("classname");
      countsByReason
          .computeIfAbsent(reason(skip), reason -> new TreeMap<>())
          .merge(type.substring(type.lastIndexOf('.') + 1), 1, Integer::sum);
    }
  }

  /** A disabled test has a message; an aborted one may have only a stack trace. */
  private static String reason(Element skip) {
    String text =
        skip.hasAttribute("message") ? skip.getAttribute("message") : skip.getTextContent();
    return text.strip()
        .lines()
        .findFirst()
        .orElse("No reason given")
        .replaceFirst("^\\S+Exception: ", "");
  }
}
