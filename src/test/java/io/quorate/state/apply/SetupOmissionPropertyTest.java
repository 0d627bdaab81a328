package io.quorate.state.apply;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Command.SetupMode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Policies;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.Timeline;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.QuotaUsage;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.ScopedRule;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Setups;
import io.quorate.testing.States;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares a random revocation that meets an obstacle with the same one applied whole. */
class SetupOmissionPropertyTest {
  private static final long FIRST_SEED = Long.getLong("seed", 0);
  private static final LeaderStamp STAMP = new LeaderStamp(1_000);
  private static final List<ZPath> PATHS =
      Stream.of("/t", "/t/a", "/t/a/x", "/t/b", "/t/b/x", "/t/c").map(ZPath::of).toList();
  private static final List<ZPath> VALUES =
      PATHS.stream().flatMap(path -> Stream.of(path.child("key"), path.child("v"))).toList();
  private static final ZPath LARGE = ZPath.of("/t/0");
  private static final List<String> READERS = List.of("CN=r1", "CN=r2", "CN=r3");
  private static final List<String> SCHEMAS = List.of("{\"minimum\":0}", "{\"maximum\":9}");
  private static final Author CI = new Author(0, Author.ANY_GENERATION, identity("CN=ci"));

  enum Obstacle {
    /** A team's znode denies the admin permission. */
    ACL,
    /** The planner withholds some policies and rules. */
    WITHHELD,
    /** The planner withholds all rules. */
    FULL_HEAP,
    WORK_BUDGET
  }

  @ParameterizedTest
  @EnumSource
  void omissionNeitherLocksOutNorExposesNorDropsVersions(Obstacle obstacle) {
    boolean isCostly = obstacle == Obstacle.WORK_BUDGET;
    State base = States.atLevel(FormatLevel.NEWEST);
    for (int i = 0; isCostly && i < 2_000; i++) {
      base = after(base, put(LARGE.child(i + "n".repeat(200)), "", Acl.OPEN));
    }
    int partialCount = 0;
    int seedCount = isCostly ? 4 : 300;
    for (long seed = FIRST_SEED; seed < FIRST_SEED + seedCount; seed++) {
      partialCount += check(base, obstacle, seed) ? 1 : 0;
    }

    assertThat(partialCount).isGreaterThan(seedCount / 3);
  }

  /** Returns whether a change was omitted. */
  private static boolean check(State base, Obstacle obstacle, long seed) {
    var random = new Random(seed);
    ZPath restricted = PATHS.get(1 + random.nextInt(PATHS.size() - 1));
    State before = after(base, Setups.of(SetupMode.STRICT, randomChanges(base, random)));
    for (ZPath path : PATHS) {
      boolean isRestricted = obstacle == Obstacle.ACL && path.equals(restricted);
      Acl acl = isRestricted ? new Acl(List.of(entry(Acl.ALL, "CN=owner"))) : Acl.OPEN;
      before = after(before, put(path, "", acl));
    }
    for (int version = 0; version < 5; version++) {
      for (ZPath value : VALUES) {
        before = after(before, put(value, "" + version, Acl.OPEN));
      }
    }
    var changes = new ArrayList<>(randomChanges(before, random));
    State whole = after(before, Setups.of(SetupMode.STRICT, changes));
    if (obstacle == Obstacle.WORK_BUDGET) {
      var costly = new Rule(Glob.parse("*a".repeat(40)), null, null, false, 1);
      changes.add(
          new Command.SetRules(new RuleScope.Subtree(LARGE), Collections.nCopies(32, costly)));
      changes.sort((a, b) -> ZPath.DEPTH_FIRST.compare(pathOf(a), pathOf(b)));
    }
    ApplySetup setup =
        Setups.of(SetupMode.REVOKING, changes)
            .withholding(
                change ->
                    (obstacle == Obstacle.WITHHELD && random.nextInt(4) == 0)
                        || (obstacle == Obstacle.FULL_HEAP && change instanceof Command.OfRules));

    var applied = StateMachine.apply(before, submission(CI, setup), STAMP);

    String context = obstacle + ", seed " + seed;
    List<Outcome> results = ((Outcome.MultiResult) applied.result().outcome()).results();
    var omitted = new HashSet<Command>();
    IntStream.range(0, results.size())
        .filter(i -> results.get(i).isRejection())
        .forEach(i -> omitted.add(setup.changes().get(i)));
    var obstructedPolicies = new HashSet<ZPath>();
    setup.withheld().stream()
        .map(setup.changes()::get)
        .filter(Command.OfPolicy.class::isInstance)
        .forEach(change -> obstructedPolicies.add(pathOf(change)));
    if (obstacle == Obstacle.ACL) {
      obstructedPolicies.add(restricted);
    }
    checkAccess(before, whole, applied.state(), obstructedPolicies, context);
    checkRestrictions(before, whole, applied.state(), context);
    checkValues(before, whole, applied.state(), omitted, context);
    return !omitted.isEmpty();
  }

  private static void checkAccess(
      State before, State whole, State after, Set<ZPath> obstructed, String context) {
    for (ZPath path : PATHS) {
      ZPath governing =
          whole.policies().nearest(path) instanceof Policies.Policy policy
              ? policy.path()
              : ZPath.ROOT;
      boolean isObstructed =
          obstructed.stream().anyMatch(own -> path.isWithin(own) && own.isWithin(governing));
      for (String reader : READERS) {
        boolean isAdmitted = whole.policies().grantsAt(path).allows(Acl.READ, identity(reader));
        boolean wasAdmitted = before.policies().grantsAt(path).allows(Acl.READ, identity(reader));
        if (!isAdmitted || wasAdmitted || !isObstructed) {
          assertThat(after.policies().grantsAt(path).allows(Acl.READ, identity(reader)))
              .as("%s at %s, %s", reader, path, context)
              .isEqualTo(isAdmitted);
        }
      }
    }
  }

  /** A value that both setups reject, for its content or for a quota, is still rejected. */
  private static void checkRestrictions(State before, State whole, State after, String context) {
    for (ZPath value : VALUES) {
      for (String schema : SCHEMAS) {
        Predicate<State> rejects =
            state -> rulesOf(state, value).anyMatch(rule -> schema.equals(rule.schema()));
        if (rejects.test(before) && rejects.test(whole)) {
          assertThat(rejects.test(after)).as("%s at %s, %s", schema, value, context).isTrue();
        }
      }
      assertThat(maxCount(after, value))
          .as("quota of %s, %s", value, context)
          .isLessThanOrEqualTo(Math.max(maxCount(before, value), maxCount(whole, value)));
    }
  }

  private static long maxCount(State state, ZPath path) {
    return RuleSet.quotaOf(rulesOf(state, path).toList()).maxCount();
  }

  private static Stream<Rule> rulesOf(State state, ZPath path) {
    return state.rules().matching(path).stream().map(ScopedRule::rule);
  }

  private static void checkValues(
      State before, State whole, State after, Set<Command> omitted, String context) {
    for (ZPath value : VALUES) {
      boolean staysMasked =
          before.rules().matching(value).stream()
              .filter(scoped -> scoped.rule().secret())
              .flatMap(scoped -> omitted.stream().filter(change -> isAt(change, scoped.scope())))
              .findAny()
              .isPresent();
      assertThat(after.rules().isSecret(value))
          .as("mask of %s, %s", value, context)
          .isEqualTo(whole.rules().isSecret(value) || staysMasked);
      assertThat(versionCount(after, value))
          .as("versions of %s, %s", value, context)
          .isGreaterThanOrEqualTo(
              Math.min(versionCount(before, value), versionCount(whole, value)));
      assertThat(versionCount(after, value) > 0)
          .as("timeline of %s, %s", value, context)
          .isEqualTo(after.rules().keepVersions(value) > 0);
    }
    assertThat(after.quotaUsage().digest())
        .as(context)
        .isEqualTo(QuotaUsage.measure(after.rules(), after.tree(), after.keys().keys()).digest());
  }

  private static boolean isAt(Command change, RuleScope scope) {
    return change instanceof Command.OfRules rules && rules.scope().equals(scope);
  }

  private static int versionCount(State state, ZPath path) {
    return state.kept().znodes().get(KeptVersions.nameOf(path)) instanceof Timeline<?> timeline
        ? timeline.versions().size()
        : 0;
  }

  private static List<Command> randomChanges(State state, Random random) {
    var changes = new ArrayList<Command>();
    for (ZPath path : PATHS) {
      if (path.depth() == 1 || random.nextBoolean()) {
        var entries = new ArrayList<>(List.of(entry(Acl.ALL, "CN=ci")));
        READERS.stream()
            .filter(reader -> random.nextBoolean())
            .forEach(reader -> entries.add(entry(Acl.READ, reader)));
        changes.add(new Command.SetPolicy(path, new Acl(entries)));
      } else if (state.policies().at(path) != null && random.nextBoolean()) {
        changes.add(new Command.RemovePolicy(path));
      }
      var scope = new RuleScope.Subtree(path);
      List<Rule> rules =
          Stream.generate(() -> randomRule(random)).limit(random.nextInt(3)).toList();
      if (!rules.isEmpty()) {
        changes.add(new Command.SetRules(scope, rules));
      } else if (state.rules().at(scope) != null) {
        changes.add(new Command.RemoveRules(scope));
      }
    }
    return changes;
  }

  private static Rule randomRule(Random random) {
    if (random.nextInt(4) == 0) {
      return Rule.of(new Quota(10_000 + random.nextInt(3), Quota.UNLIMITED));
    }
    Glob match = random.nextBoolean() ? null : Glob.parse(random.nextBoolean() ? "**/key" : "v");
    if (random.nextInt(3) == 0) {
      return new Rule(match, null, SCHEMAS.get(random.nextInt(SCHEMAS.size())), false, 0);
    }
    boolean isSecret = random.nextInt(3) == 0;
    return new Rule(match, null, null, isSecret, random.nextInt(4) + (isSecret ? 0 : 1));
  }

  private static ZPath pathOf(Command change) {
    return requireNonNull(change.path());
  }

  private static State after(State state, Command command) {
    var applied = StateMachine.apply(state, submission(Author.CLUSTER, command), STAMP);
    assertThat(applied.result().outcome()).matches(outcome -> !outcome.isRejection());
    return applied.state();
  }

  private static Submission submission(Author author, Command command) {
    return Submission.of(author, command).validatedAt(Long.MAX_VALUE);
  }

  private static Command put(ZPath path, String value, Acl acl) {
    return new Command.Put(
        path,
        Bytes.utf8(value),
        null,
        Precondition.NONE,
        acl,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  private static Acl.Entry entry(int perms, String subject) {
    return new Acl.Entry(perms, "x509", subject);
  }

  private static List<Identity> identity(String subject) {
    return List.of(new Identity("x509", subject));
  }
}
