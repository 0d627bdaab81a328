package io.quorate.state.rules;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The rules of one scope, which are set and removed together.
 *
 * @param version the {@link Rules#version} at which they were set
 */
public record RuleSet(RuleScope scope, List<Rule> rules, long version) {
  public static final int MAX_RULES = 32;

  public RuleSet {
    rules = List.copyOf(rules);
    check(scope, rules);
  }

  /**
   * Checks that {@code rules} can be set on {@code scope}.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static void check(RuleScope scope, List<Rule> rules) {
    if (rules.isEmpty() || rules.size() > MAX_RULES) {
      throw new IllegalArgumentException(
          "a path or prefix has 1 to " + MAX_RULES + " rules; to remove its rules, delete them");
    }
    if (rules.stream().map(Rule::team).filter(Objects::nonNull).distinct().count() > 1) {
      throw new IllegalArgumentException(
          "a path or prefix has one team; set team in only one of its rules");
    }
    for (Rule rule : rules) {
      if (scope instanceof RuleScope.Subtree && rule.match() != null && rule.match().isAbsolute()) {
        throw new IllegalArgumentException(
            "match is relative to " + scope + "; remove its leading slash");
      }
      if (rule.quota().hasLimit()
          && scope instanceof RuleScope.Subtree subtree
          && Quota.isExempt(subtree.path())) {
        throw new IllegalArgumentException(
            "no quota applies within /zookeeper; use a policy to restrict writes there");
      }
      if (rule.limitsKeptBytes()
          && scope instanceof RuleScope.Subtree subtree
          && Quota.isExempt(subtree.path())) {
        throw new IllegalArgumentException(
            "no versions are kept within /zookeeper; omit maxKeptBytes");
      }
    }
  }

  public boolean keepsVersions() {
    return rules.stream().anyMatch(rule -> rule.keepVersions() > 0);
  }

  /** Returns the lowest limits of these rules. */
  public Quota quota() {
    return quotaOf(rules);
  }

  public static Quota quotaOf(List<Rule> rules) {
    Quota quota = Quota.NONE;
    for (Rule rule : rules) {
      quota = quota.and(rule.quota());
    }
    return quota;
  }

  /** Returns the lowest limit of these rules, or {@link Quota#UNLIMITED}. */
  public long maxKeptBytes() {
    return rules.stream().mapToLong(Rule::maxKeptBytes).min().orElseThrow();
  }

  public static boolean limitsKeptBytes(List<Rule> rules) {
    return rules.stream().anyMatch(Rule::limitsKeptBytes);
  }

  public Optional<String> team() {
    return rules.stream().map(Rule::team).filter(Objects::nonNull).findFirst();
  }

  /** The entity tag, without the quotes that HTTP adds. */
  public String etag() {
    return Long.toString(version);
  }
}
