package io.quorate.state.rules;

import org.jspecify.annotations.Nullable;

/**
 * One rule of a {@link RuleSet}. The constructor throws {@link IllegalArgumentException}, with a
 * message for the user, if a limit is exceeded.
 *
 * @param match selects znodes or keys by their name relative to the scope; null selects all
 * @param format the syntax that values must have
 * @param schema the JSON Schema that values must satisfy, as text
 * @param secret whether values are masked wherever they are shown in passing
 * @param keepVersions the number of versions of each znode or key that outlive the history
 * @param quota limits all znodes or keys of the scope together
 * @param maxKeptBytes limits the old versions of the whole scope, whichever rule keeps them; {@link
 *     Quota#UNLIMITED} for no limit
 * @param team the public name under which metrics report the whole scope
 */
public record Rule(
    @Nullable Glob match,
    @Nullable Format format,
    @Nullable String schema,
    boolean secret,
    int keepVersions,
    Quota quota,
    long maxKeptBytes,
    @Nullable String team) {
  public static final int MAX_TEAM_CHARS = 63;
  public static final int MAX_SCHEMA_CHARS = 256 << 10;
  public static final int MAX_KEEP_VERSIONS = 1_000;

  /** The highest limit of a quota: the largest integer that every JSON parser reads exactly. */
  public static final long MAX_QUOTA = (1L << 53) - 1;

  /** The syntax of a value. */
  public enum Format {
    JSON,
    YAML,
    PROPERTIES
  }

  public Rule {
    if (schema != null && schema.length() > MAX_SCHEMA_CHARS) {
      throw new IllegalArgumentException(
          "schema has "
              + schema.length()
              + " characters, the limit is "
              + MAX_SCHEMA_CHARS
              + "; shorten it with $defs, or split it into several rules");
    }
    if (keepVersions < 0 || keepVersions > MAX_KEEP_VERSIONS) {
      throw new IllegalArgumentException("keepVersions must be 0 to " + MAX_KEEP_VERSIONS);
    }
    checkLimit("maxCount", quota.maxCount());
    checkLimit("maxBytes", quota.maxBytes());
    if (quota.hasLimit() && match != null) {
      throw new IllegalArgumentException(
          "maxBytes and maxCount cover the whole path or prefix; set them in a rule without match");
    }
    checkLimit("maxKeptBytes", maxKeptBytes);
    if (maxKeptBytes != Quota.UNLIMITED && match != null) {
      throw new IllegalArgumentException(
          "maxKeptBytes covers the whole path or prefix; set it in a rule without match");
    }
    if (team != null && !isTeamName(team)) {
      throw new IllegalArgumentException(
          "team must be 1 to "
              + MAX_TEAM_CHARS
              + " lowercase letters, digits and hyphens, such as shop-2");
    }
    if (team != null && match != null) {
      throw new IllegalArgumentException(
          "team covers the whole path or prefix; set it in a rule without match");
    }
  }

  /** Creates a rule without a team, and without limits on size or count. */
  public Rule(
      @Nullable Glob match,
      @Nullable Format format,
      @Nullable String schema,
      boolean secret,
      int keepVersions) {
    this(match, format, schema, secret, keepVersions, Quota.NONE, Quota.UNLIMITED, null);
  }

  /** Creates a rule that has only a quota. */
  public static Rule of(Quota quota) {
    return new Rule(null, null, null, false, 0, quota, Quota.UNLIMITED, null);
  }

  private static boolean isTeamName(String name) {
    return !name.isEmpty()
        && name.length() <= MAX_TEAM_CHARS
        && name.chars().allMatch(c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-');
  }

  private static void checkLimit(String name, long limit) {
    if (limit != Quota.UNLIMITED && (limit < 1 || limit > MAX_QUOTA)) {
      throw new IllegalArgumentException(
          name + " must be 1 to " + MAX_QUOTA + "; omit it for no limit");
    }
  }

  public Rule withKeepVersions(int count) {
    return new Rule(match, format, schema, secret, count, quota, maxKeptBytes, team);
  }

  public Rule withMaxKeptBytes(long limit) {
    return new Rule(match, format, schema, secret, keepVersions, quota, limit, team);
  }

  public Rule withTeam(@Nullable String name) {
    return new Rule(match, format, schema, secret, keepVersions, quota, maxKeptBytes, name);
  }

  public boolean limitsKeptBytes() {
    return maxKeptBytes != Quota.UNLIMITED;
  }

  /** Whether values must be validated against this rule. */
  public boolean validates() {
    return format != null || schema != null;
  }
}
