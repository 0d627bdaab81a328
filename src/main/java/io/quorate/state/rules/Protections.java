package io.quorate.state.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Compares the lists of rules of one scope by what they protect. */
public final class Protections {
  /** The strength of a rule in each kind of protection, except for masking. */
  private static final List<ToIntFunction<Rule>> KINDS =
      List.of(
          Rule::keepVersions,
          rule -> rule.validates() ? 1 : 0,
          rule -> rule.quota().hasLimit() ? 1 : 0);

  private Protections() {}

  /**
   * Returns a bit for each kind in which a rule of {@code rules} has no equal in {@code others}.
   */
  public static int onlyIn(List<Rule> rules, List<Rule> others) {
    int kinds = 0;
    for (int i = 0; i < KINDS.size(); i++) {
      for (Rule rule : rules) {
        kinds |= isCovered(rule, others, KINDS.get(i)) ? 0 : 1 << i;
      }
    }
    return kinds;
  }

  private static boolean isCovered(Rule rule, List<Rule> others, ToIntFunction<Rule> strength) {
    return strength.applyAsInt(rule) == 0
        || others.stream()
            .filter(other -> other.match() == null || Objects.equals(other.match(), rule.match()))
            .anyMatch(other -> strength.applyAsInt(other) >= strength.applyAsInt(rule));
  }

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

  public static Rule secret(@Nullable Glob match) {
    return new Rule(match, null, null, true, 0);
  }
}
