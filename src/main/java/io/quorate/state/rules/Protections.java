package io.quorate.state.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Compares the lists of rules of one scope by what they protect. */
public final class Protections {
  private Protections() {}

  /**
   * Returns a new list of {@code rules}, and a rule for each secret that only {@code others} have.
   */
  public static List<Rule> withSecretsOf(List<Rule> others, List<Rule> rules) {
    var all = new ArrayList<>(rules);
    for (Rule other : others) {
      boolean isCovered =
          all.stream()
              .anyMatch(
                  rule ->
                      rule.secret()
                          && (rule.match() == null || Objects.equals(rule.match(), other.match())));
      if (other.secret() && !isCovered) {
        all.add(secret(other.match()));
      }
    }
    return all;
  }

  public static Rule secret(@Nullable Glob match) {
    return new Rule(match, null, null, true, 0);
  }
}
