package io.quorate.clients;

import io.quorate.clients.ScenarioRunner.Mismatch;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * The responses in which the last release's libraries may deviate from their scenarios. They are
 * the entries of {@code tools/compat/upgrade/exceptions.toml} for the part "libraries". Not
 * thread-safe.
 */
final class DeliberateBreaks {
  private final List<JsonNode> entries;
  private final Set<JsonNode> used = new HashSet<>();

  /** Takes the output of {@code breaks.py}, which has checked each entry's changelog line. */
  DeliberateBreaks(String json) {
    entries = new ObjectMapper().readTree(json).valueStream().toList();
  }

  /**
   * Fails unless an entry covers the mismatch. The error has the entry that would.
   *
   * @param phase {@code unfinalized} or {@code finalized}
   */
  void assertCovers(String phase, Mismatch mismatch) {
    String difference = mismatch.pattern() + " -> " + mismatch.response();
    List<JsonNode> covering =
        entries.stream()
            .filter(entry -> List.of("", phase).contains(entry.required("phase").asString()))
            .filter(entry -> matches(entry.required("case"), mismatch.location()))
            .filter(entry -> matches(entry.required("difference"), difference))
            .toList();
    if (covering.isEmpty()) {
      throw new AssertionError(
          """
          BREAK %s: %s
          If it is deliberate, describe it in CHANGELOG.md, and add this to exceptions.toml:
              { part = "libraries", case = '^%s$', difference = '^%s$' },"""
              .formatted(
                  phase, mismatch.describe(), escape(mismatch.location()), escape(difference)));
    }
    used.addAll(covering);
  }

  /** Returns the entries that have covered no mismatch. */
  List<JsonNode> unused() {
    return entries.stream().filter(entry -> !used.contains(entry)).toList();
  }

  private static boolean matches(JsonNode regex, String text) {
    return Pattern.compile(regex.asString()).matcher(text).find();
  }

  /** Returns a regular expression for Java and Python that fits into a literal string of TOML. */
  private static String escape(String text) {
    return text.replaceAll("[\\[\\]\\\\.^$*+?(){}|]", "\\\\$0").replace("'", "\\x27");
  }
}
