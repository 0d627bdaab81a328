package io.quorate.state.rules;

import io.quorate.state.rules.ScopeIndex.Entry;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All rules of a cluster. Immutable.
 *
 * <p>Every rule whose scope encloses a znode or key, and whose pattern matches it, applies. The
 * administrator of a subtree can therefore add rules, but not weaken those above it.
 */
public final class Rules {
  /** Maximum number of rules per cluster. */
  public static final int MAX_COUNT = 2_000;

  /** Maximum total size of all rules. Every checkpoint writes them in full. */
  public static final int MAX_BYTES = 4 << 20;

  public static final Rules NONE = new Rules(0, ScopeIndex.EMPTY, ScopeIndex.EMPTY);

  /** The length of the number that is appended to the name of a sequential znode. */
  private static final int SEQUENCE_DIGITS = 10;

  private final long version;
  private final ScopeIndex subtrees;
  private final ScopeIndex keyPrefixes;
  private final ScopeIndex subtreeQuotas;
  private final ScopeIndex keyQuotas;
  private final ScopeIndex subtreeKeptLimits;
  private final ScopeIndex keyKeptLimits;
  private final int count;
  private final int bytes;
  private final long digest;
  private final long validationVersion;
  private final long globStates;
  private final boolean hasSecrets;
  private final boolean keepsVersions;

  private Rules(long version, ScopeIndex subtrees, ScopeIndex keyPrefixes) {
    this.version = version;
    this.subtrees = subtrees;
    this.keyPrefixes = keyPrefixes;
    subtreeQuotas = subtrees.filtered(set -> set.quota().hasLimit());
    keyQuotas = keyPrefixes.filtered(set -> set.quota().hasLimit());
    subtreeKeptLimits = subtrees.filtered(set -> RuleSet.limitsKeptBytes(set.rules()));
    keyKeptLimits = keyPrefixes.filtered(set -> RuleSet.limitsKeptBytes(set.rules()));
    var entries = new ArrayList<>(subtrees.entries());
    entries.addAll(keyPrefixes.entries());
    int ruleCount = 0;
    int byteCount = 0;
    long hashSum = version;
    boolean secrets = false;
    boolean versions = false;
    for (Entry entry : entries) {
      byteCount += entry.bytes();
      hashSum += entry.hash();
      for (Rule rule : entry.set().rules()) {
        ruleCount++;
        secrets |= rule.secret();
        versions |= rule.keepVersions() > 0;
      }
    }
    count = ruleCount;
    bytes = byteCount;
    digest = hashSum;
    validationVersion = validationVersion(entries);
    globStates = entries.stream().mapToLong(Entry::globStates).sum();
    hasSecrets = secrets;
    keepsVersions = versions;
  }

  /** Restores rules from their {@link #version} and the result of {@link #all}. */
  public static Rules of(long version, List<RuleSet> sets) {
    return new Rules(
        version, index(sets, RuleScope.Subtree.class), index(sets, RuleScope.KeyPrefix.class));
  }

  private static ScopeIndex index(List<RuleSet> sets, Class<? extends RuleScope> namespace) {
    return new ScopeIndex(
        sets.stream()
            .filter(set -> namespace.isInstance(set.scope()))
            .map(Entry::of)
            .sorted(Comparator.comparing(Entry::prefix))
            .toList());
  }

  /** The number of changes to the rules so far. */
  public long version() {
    return version;
  }

  public boolean isEmpty() {
    return count == 0;
  }

  /** The number of rules in all rule sets. */
  public int count() {
    return count;
  }

  /** The encoded size of all rule sets. */
  public int sizeBytes() {
    return bytes;
  }

  /** The total size of the patterns' automata, each state of which is an int. */
  public long globStates() {
    return globStates;
  }

  /** A hash for the consistency check; 0 if there has never been a rule. */
  public long digest() {
    return digest;
  }

  /** Whether some rule has a format or a schema. */
  public boolean hasValidation() {
    return validationVersion != 0;
  }

  public boolean hasSecrets() {
    return hasSecrets;
  }

  public boolean keepsVersions() {
    return keepsVersions;
  }

  public boolean hasSubtreeQuotas() {
    return !subtreeQuotas.entries().isEmpty();
  }

  public boolean hasKeyQuotas() {
    return !keyQuotas.entries().isEmpty();
  }

  /** Like {@link #all}, but only the sets that have a quota. */
  public List<RuleSet> withQuota() {
    return all().stream().filter(set -> set.quota().hasLimit()).toList();
  }

  /** Returns all rule sets: those of subtrees, then those of key prefixes, each sorted. */
  public List<RuleSet> all() {
    return Stream.concat(subtrees.entries().stream(), keyPrefixes.entries().stream())
        .map(Entry::set)
        .toList();
  }

  /** Returns the rules set exactly on {@code scope}, or null. */
  public @Nullable RuleSet at(RuleScope scope) {
    return (scope instanceof RuleScope.Subtree ? subtrees : keyPrefixes).at(scope);
  }

  /** Like {@link #at}, but returns an empty list if there are no rules. */
  public List<Rule> listAt(RuleScope scope) {
    return at(scope) instanceof RuleSet set ? set.rules() : List.of();
  }

  /** Returns the next version, in which {@code scope} has {@code rules}. */
  public Rules with(RuleScope scope, List<Rule> rules) {
    return replace(scope, new RuleSet(scope, rules, version + 1));
  }

  /** Returns the next version, in which {@code scope} has no rules. */
  public Rules without(RuleScope scope) {
    return replace(scope, null);
  }

  /**
   * Like {@link #with} or, for an empty list, {@link #without} for each subtree in turn, but builds
   * the indexes only once.
   */
  public Rules withAll(SequencedMap<RuleScope, List<Rule>> subtreeRules) {
    var entries = new ArrayList<>(subtrees.entries());
    entries.removeIf(entry -> subtreeRules.containsKey(entry.set().scope()));
    long next = version;
    for (Map.Entry<RuleScope, List<Rule>> change : subtreeRules.entrySet()) {
      next++;
      if (!change.getValue().isEmpty()) {
        entries.add(Entry.of(new RuleSet(change.getKey(), change.getValue(), next)));
      }
    }
    entries.sort(Comparator.comparing(Entry::prefix));
    return new Rules(next, new ScopeIndex(entries), keyPrefixes);
  }

  private Rules replace(RuleScope scope, @Nullable RuleSet set) {
    return scope instanceof RuleScope.Subtree
        ? new Rules(version + 1, subtrees.with(scope, set), keyPrefixes)
        : new Rules(version + 1, subtrees, keyPrefixes.with(scope, set));
  }

  /**
   * Whether these rules are within the count and size limits. Any client may set rules on its own
   * znodes, so half of the capacity is reserved for operators. A change that does not grow the
   * rules compared with {@code before} is always allowed.
   */
  public boolean areWithinLimits(Rules before, boolean fullCapacity) {
    int divisor = fullCapacity ? 1 : 2;
    return (count <= MAX_COUNT / divisor || count <= before.count)
        && (bytes <= MAX_BYTES / divisor || bytes <= before.bytes);
  }

  // Lookups

  /** Returns the rules that apply to the znode at {@code path}, outermost first. */
  public List<ScopedRule> matching(ZPath path) {
    return matching(enclosing(path), entry -> relativeName(entry, path), 0);
  }

  /** Returns the rules that apply to an etcd key, outermost first. */
  public List<ScopedRule> matching(Bytes key) {
    return matching(keyPrefixes.enclosing(key), entry -> relativeName(entry, key), 0);
  }

  /**
   * Returns the rules that apply to a sequential child of {@code parent} for at least one sequence
   * number, which is not known before the command is applied.
   */
  public List<ScopedRule> matchingSequential(ZPath parent, String namePrefix) {
    String start = (parent.isRoot() ? "/" : parent + "/") + namePrefix;
    var rules =
        new ArrayList<>(
            matching(
                enclosing(parent),
                entry -> start.substring(pathOf(entry).isRoot() ? 1 : lengthOf(entry) + 1),
                SEQUENCE_DIGITS));
    rules.addAll(matching(onSequential(parent, namePrefix), entry -> pathOf(entry).name(), 0));
    return rules;
  }

  /** Visits the sets against whose quota a znode counts, outermost first. */
  public void forEachQuota(ZPath path, Consumer<RuleSet> visitor) {
    if (hasSubtreeQuotas() && !Quota.isExempt(path)) {
      subtreeQuotas
          .enclosing(ScopeIndex.prefixOf(path))
          .forEach(entry -> visitor.accept(entry.set()));
    }
  }

  /** Visits the sets against whose quota an etcd key counts, outermost first. */
  public void forEachQuota(Bytes key, Consumer<RuleSet> visitor) {
    keyQuotas.enclosing(key).forEach(entry -> visitor.accept(entry.set()));
  }

  /** Visits the sets whose {@code maxKeptBytes} covers a znode, outermost first. */
  public void forEachKeptLimit(ZPath path, Consumer<RuleSet> visitor) {
    if (!subtreeKeptLimits.entries().isEmpty()) {
      subtreeKeptLimits
          .enclosing(ScopeIndex.prefixOf(path))
          .forEach(entry -> visitor.accept(entry.set()));
    }
  }

  /** Like {@link #forEachKeptLimit(ZPath, Consumer)}, for an etcd key. */
  public void forEachKeptLimit(Bytes key, Consumer<RuleSet> visitor) {
    keyKeptLimits.enclosing(key).forEach(entry -> visitor.accept(entry.set()));
  }

  /** Returns the sets on {@code path} and above it that keep versions, outermost first. */
  public List<RuleSet> keepingSets(ZPath path) {
    return enclosing(path).stream().map(Entry::set).filter(RuleSet::keepsVersions).toList();
  }

  /** Whether another set, whose scope encloses that of {@code set}, keeps versions. */
  public boolean keepsVersionsAbove(RuleSet set) {
    ScopeIndex index = set.scope() instanceof RuleScope.Subtree ? subtrees : keyPrefixes;
    return index.enclosing(ScopeIndex.prefixOf(set.scope())).stream()
        .map(Entry::set)
        .anyMatch(other -> other.keepsVersions() && !other.scope().equals(set.scope()));
  }

  /** Returns the team of the nearest rule that has one, at {@code scope} or above it. */
  public Optional<String> teamOf(RuleScope scope) {
    ScopeIndex index = scope instanceof RuleScope.Subtree ? subtrees : keyPrefixes;
    return index.enclosing(ScopeIndex.prefixOf(scope)).reversed().stream()
        .flatMap(entry -> entry.set().team().stream())
        .findFirst();
  }

  public boolean isSecret(ZPath path) {
    return hasSecrets && isSecret(matching(path));
  }

  public boolean isSecret(Bytes key) {
    return hasSecrets && isSecret(matching(key));
  }

  private static boolean isSecret(List<ScopedRule> rules) {
    return rules.stream().anyMatch(scoped -> scoped.rule().secret());
  }

  /** Returns the number of versions to keep of a znode: the highest that a rule requires, or 0. */
  public int keepVersions(ZPath path) {
    return keepsVersions ? keepVersions(matching(path)) : 0;
  }

  /** Like {@link #keepVersions(ZPath)}, for an etcd key. */
  public int keepVersions(Bytes key) {
    return keepsVersions ? keepVersions(matching(key)) : 0;
  }

  private static int keepVersions(List<ScopedRule> rules) {
    int max = 0;
    for (ScopedRule scoped : rules) {
      max = Math.max(max, scoped.rule().keepVersions());
    }
    return max;
  }

  /** Whether a rule on {@code path} or above it keeps versions. Ignores patterns. */
  public boolean isInKeepingScope(ZPath path) {
    return keepsVersions && enclosing(path).stream().anyMatch(entry -> entry.set().keepsVersions());
  }

  /** Like {@link #isInKeepingScope(ZPath)}, for an etcd key or a prefix. */
  public boolean isInKeepingScope(Bytes key) {
    return keepsVersions
        && keyPrefixes.enclosing(key).stream().anyMatch(entry -> entry.set().keepsVersions());
  }

  /** Returns the version of the newest rule with a format or a schema; 0 if there is none. */
  public long validationVersion() {
    return validationVersion;
  }

  /** Like {@link #validationVersion()}, for the scopes that enclose a znode. Ignores patterns. */
  public long validationVersion(ZPath path) {
    return validationVersion(enclosing(path));
  }

  /** Like {@link #validationVersion(ZPath)}, for an etcd key. */
  public long validationVersion(Bytes key) {
    return validationVersion(keyPrefixes.enclosing(key));
  }

  /** Like {@link #validationVersion(ZPath)}, for a sequential child with any sequence number. */
  public long sequentialValidationVersion(ZPath parent, String namePrefix) {
    return Math.max(validationVersion(parent), validationVersion(onSequential(parent, namePrefix)));
  }

  private static long validationVersion(List<Entry> entries) {
    long newest = 0;
    for (Entry entry : entries) {
      for (Rule rule : entry.set().rules()) {
        newest = rule.validates() ? Math.max(newest, entry.set().version()) : newest;
      }
    }
    return newest;
  }

  /** Returns an upper limit on the automaton steps that {@link #matching(ZPath)} takes. */
  public long matchSteps(ZPath path) {
    return matchSteps(enclosing(path), path.toString().length());
  }

  /** Returns an upper limit on the automaton steps that {@link #matching(Bytes)} takes. */
  public long matchSteps(Bytes key) {
    return matchSteps(keyPrefixes.enclosing(key), key.size());
  }

  private static long matchSteps(List<Entry> entries, int nameLength) {
    long states = 0;
    for (Entry entry : entries) {
      states += 1 + entry.globStates();
    }
    return states * nameLength;
  }

  private List<Entry> enclosing(ZPath path) {
    return subtrees.entries().isEmpty() ? List.of() : subtrees.enclosing(ScopeIndex.prefixOf(path));
  }

  /** Returns the rule sets whose own path is a possible name of a sequential child. */
  private List<Entry> onSequential(ZPath parent, String namePrefix) {
    String start = (parent.isRoot() ? "/" : parent + "/") + namePrefix;
    return subtrees.startingWith(
        Bytes.utf8(start),
        entry ->
            lengthOf(entry) == start.length() + SEQUENCE_DIGITS
                && pathOf(entry)
                    .toString()
                    .chars()
                    .skip(start.length())
                    .allMatch(c -> c >= '0' && c <= '9'));
  }

  private static List<ScopedRule> matching(
      List<Entry> entries, Function<Entry, String> relativeName, int digits) {
    if (entries.isEmpty()) {
      return List.of();
    }
    var rules = new ArrayList<ScopedRule>(2);
    for (Entry entry : entries) {
      RuleSet set = entry.set();
      String name = entry.globStates() == 0 ? "" : relativeName.apply(entry);
      for (Rule rule : set.rules()) {
        if (rule.match() == null || rule.match().matches(name, digits)) {
          rules.add(new ScopedRule(set.scope(), rule, set.version()));
        }
      }
    }
    return rules;
  }

  /** The scope's own znode has no relative path, so it is matched by its name. */
  private static String relativeName(Entry entry, ZPath path) {
    return relativeName(pathOf(entry), path);
  }

  /** Returns the name against which the patterns of the rules at {@code root} are matched. */
  static String relativeName(ZPath root, ZPath path) {
    if (root.isRoot()) {
      return path.toString().substring(1);
    }
    return root.equals(path)
        ? path.name()
        : path.toString().substring(root.toString().length() + 1);
  }

  private static String relativeName(Entry entry, Bytes key) {
    int from = entry.prefix().size();
    return new String(key.backingArray(), from, key.size() - from, StandardCharsets.UTF_8);
  }

  private static ZPath pathOf(Entry entry) {
    return ((RuleScope.Subtree) entry.set().scope()).path();
  }

  private static int lengthOf(Entry entry) {
    return pathOf(entry).toString().length();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Rules that && that.version == version && that.all().equals(all());
  }

  @Override
  public int hashCode() {
    return Long.hashCode(digest);
  }

  @Override
  public String toString() {
    return "Rules[version=" + version + ", sets=" + all() + "]";
  }
}
