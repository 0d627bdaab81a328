package io.quorate.state.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Adds the protections of one list of rules to another list of the same scope. */
public final class Protections {
  private Protections() {}

  /**
   * Returns a new list of {@code rules}, and a rule for each secret that only {@code others} have.
   */
  public static List<Rule> withSecretsOf(List<Rule> others, List<Rule> rules) {
    var all = new ArrayList<>(rules);
    for (Rule other : others) {
      if (!isCovered(other, all, rule -> rule.secret() ? 1 : 0)) {
        all.add(secret(other.match()));
      }
    }
    return all;
  }

  /** Returns a new list of {@code rules} that also keeps the versions that {@code others} keep. */
  public static List<Rule> withVersionsOf(List<Rule> others, List<Rule> rules) {
    var all = new ArrayList<>(rules);
    for (Rule other : others) {
      if (isCovered(other, all, Rule::keepVersions)) {
        continue;
      }
      // The number of rules is limited, so one with the same pattern is reused.
      int index = all.stream().map(Rule::match).toList().indexOf(other.match());
      if (index >= 0) {
        all.set(index, all.get(index).withKeepVersions(other.keepVersions()));
      } else {
        all.add(new Rule(other.match(), null, null, false, other.keepVersions()));
      }
    }
    return all;
  }

  public static Rule secret(@Nullable Glob match) {
    return new Rule(match, null, null, true, 0);
  }

  private static boolean isCovered(Rule rule, List<Rule> others, ToIntFunction<Rule> strength) {
    return strength.applyAsInt(rule) == 0
        || others.stream()
            .filter(other -> other.match() == null || Objects.equals(other.match(), rule.match()))
            .anyMatch(other -> strength.applyAsInt(other) >= strength.applyAsInt(rule));
  }
}
