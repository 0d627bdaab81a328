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
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.QuotaUsage;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.CpuTime;
import io.quorate.testing.Setups;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares a setup with the single commands that it consists of. */
class SetupApplierTest {
  private static final LeaderStamp STAMP = new LeaderStamp(1_000);
  private static final List<ZPath> PATHS =
      Stream.of("/a", "/a/a", "/a/a/a", "/a/b", "/b", "/b/a").map(ZPath::of).toList();
  private static final Author CI =
      new Author(0, Author.ANY_GENERATION, List.of(new Identity("x509", "CN=ci")));
  private static final Rule KEEP = new Rule(null, null, null, false, 3);

  private State state = io.quorate.testing.States.atLevel(FormatLevel.NEWEST);

  private Outcome apply(Author author, Command command) {
    var applied =
        StateMachine.apply(
            state, Submission.of(author, command).validatedAt(Long.MAX_VALUE), STAMP);
    state = applied.state();
    return applied.result().outcome();
  }

  private static Command.Put put(ZPath path, String value) {
    return new Command.Put(
        path,
        Bytes.utf8(value),
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  private static Command setRules(ZPath path, Rule rule) {
    return new Command.SetRules(new RuleScope.Subtree(path), List.of(rule));
  }

  @Test
  void setupHasTheEffectOfTheChangesThatItReportsAsDoneAndARejectedOneHasNone() {
    var seen = new HashSet<String>();
    for (long seed = 0; seed < 20; seed++) {
      var random = new Random(seed);
      state = io.quorate.testing.States.atLevel(FormatLevel.NEWEST);
      for (int round = 0; round < 30; round++) {
        ZPath path = PATHS.get(random.nextInt(PATHS.size()));
        apply(
            CI,
            random.nextInt(3) == 0
                ? new Command.DeleteTree(path, Precondition.NONE)
                : put(path, "" + round));
        seen.add(check(randomSetup(random), "seed " + seed + ", round " + round));
      }
    }

    assertThat(seen).containsExactlyInAnyOrder("rejected", "partial", "whole");
  }

  private ApplySetup randomSetup(Random random) {
    var changes = new ArrayList<Command>();
    for (ZPath path : PATHS) {
      var scope = new RuleScope.Subtree(path);
      int perms = Acl.ADMIN | (random.nextInt(4) == 0 ? random.nextInt(Acl.ADMIN) : Acl.ALL);
      if (random.nextInt(3) == 0) {
        changes.add(
            state.policies().at(path) != null && random.nextBoolean()
                ? new Command.RemovePolicy(path)
                : new Command.SetPolicy(
                    path, new Acl(List.of(new Acl.Entry(perms, "x509", "CN=ci")))));
      }
      if (random.nextInt(3) == 0) {
        Rule rule =
            random.nextBoolean()
                ? KEEP
                : Rule.of(new Quota(1 + random.nextInt(4), Quota.UNLIMITED));
        changes.add(
            state.rules().at(scope) != null && random.nextBoolean()
                ? new Command.RemoveRules(scope)
                : setRules(path, rule));
      }
      if (random.nextInt(3) == 0) {
        changes.add(Setups.folder(path));
      }
      if (random.nextInt(8) == 0) {
        changes.add(new Command.SetQueue(path, 0, null, 1 + random.nextInt(9)));
      }
    }
    return Setups.of(
        state, PATHS, random.nextBoolean() ? SetupMode.STRICT : SetupMode.REVOKING, changes);
  }

  /** Applies the setup, and returns the kind of its outcome. */
  private String check(ApplySetup setup, String context) {
    State before = state;
    Outcome outcome = apply(CI, setup);
    State after = state;
    assertThat(after.quotaUsage().digest())
        .as(context)
        .isEqualTo(QuotaUsage.measure(after.rules(), after.tree(), after.keys().keys()).digest());
    if (!(outcome instanceof Outcome.MultiResult all)) {
      assertThat(
              List.of(
                  after.zxid(),
                  after.digest(),
                  after.metadataDigest(),
                  after.policies(),
                  after.reapable()))
          .as(context)
          .isEqualTo(
              List.of(
                  before.zxid(),
                  before.digest(),
                  before.metadataDigest(),
                  before.policies(),
                  before.reapable()));
      return "rejected";
    }
    var done = new ArrayList<>(setup.changes());
    done.removeIf(change -> all.results().get(setup.changes().indexOf(change)).isRejection());
    state = before;
    done.sort(Comparator.comparing(Command.SetQueue.class::isInstance));
    for (Command change : done) {
      if (!(change instanceof Command.Create folder) || state.find(folder.path()) == null) {
        assertThat(apply(Author.CLUSTER, change).isRejection())
            .as("%s: %s", context, change)
            .isFalse();
      }
    }
    assertThat(List.of(after.policies(), after.rules(), valuesOf(after)))
        .as(context)
        .isEqualTo(List.of(state.policies(), state.rules(), valuesOf(state)));
    assertThat(after.zxid()).as(context).isLessThanOrEqualTo(before.zxid() + 1);
    assertThat(done).as(context).containsAll(setup.policies());
    state = after;
    return done.size() < all.results().size() ? "partial" : "whole";
  }

  private static Map<ZPath, Optional<Bytes>> valuesOf(State state) {
    var values = new HashMap<ZPath, Optional<Bytes>>();
    state.tree().forEach((path, node) -> values.put(path, node.data()));
    return values;
  }

  @Test
  void rulesThatExceedTheWorkBudgetDoNotHoldUpARevocation() {
    ZPath large = ZPath.of("/large");
    for (int batch = 0; batch < 10; batch++) {
      ZPath folder = large.child("" + batch);
      apply(
          CI,
          new Command.Multi(
              IntStream.range(0, 1_000)
                  .<Command.Op>mapToObj(i -> put(folder.child(i + "n".repeat(200)), ""))
                  .toList()));
    }
    // Matching a long name against many patterns is costly.
    var costly = new Rule(Glob.parse("*a".repeat(40)), null, null, false, 1);
    List<Command> changes =
        List.of(
            new Command.SetPolicy(large, new Acl(List.of(new Acl.Entry(Acl.ALL, "x509", "CN=ci")))),
            setRules(ZPath.of("/a"), KEEP),
            new Command.SetRules(new RuleScope.Subtree(large), Collections.nCopies(4, costly)));
    apply(CI, put(ZPath.of("/a/x"), "x"));

    Outcome strict = apply(CI, Setups.of(SetupMode.STRICT, changes));
    Policies afterStrict = state.policies();
    var revoking = (Outcome.MultiResult) apply(CI, Setups.of(SetupMode.REVOKING, changes));

    assertThat(strict.toString()).contains("MultiRejected", "failedIndex=2", "in steps");
    assertThat(afterStrict.all()).isEmpty();
    assertThat(revoking.results().get(2).toString()).contains("TOOLARGE");
    assertThat(state.policies().all()).hasSize(1);
    assertThat(state.rules().at(new RuleScope.Subtree(large))).isNull();
    assertThat(state.rules().keepVersions(ZPath.of("/a/x"))).isEqualTo(3);
  }

  @Test
  void omittedRuleHoldsBackNeitherAGrantNorAnUnrelatedRule() {
    Acl old = new Acl(List.of(grant(Acl.ALL, "CN=ci"), grant(Acl.READ, "CN=old")));
    Acl target = new Acl(List.of(grant(Acl.ALL, "CN=ci"), grant(Acl.READ, "CN=new")));
    ZPath blocked = ZPath.of("/a/a");
    var changes = new ArrayList<Command>();
    for (ZPath path : PATHS) {
      apply(CI, new Command.SetPolicy(path, old));
      apply(CI, setRules(path, Rule.of(new Quota(100, Quota.UNLIMITED))));
      changes.add(new Command.SetPolicy(path, target));
      changes.add(setRules(path, Rule.of(new Quota(200, Quota.UNLIMITED))));
    }
    ApplySetup setup = Setups.of(SetupMode.REVOKING, changes);

    apply(
        CI,
        setup.withholding(c -> c instanceof Command.OfRules && Objects.equals(c.path(), blocked)));

    for (ZPath path : PATHS) {
      assertThat(state.policies().grantsAt(path)).isEqualTo(target);
      assertThat(requireNonNull(state.rules().at(new RuleScope.Subtree(path))).quota().maxCount())
          .isEqualTo(path.isWithin(blocked.parent()) ? 100 : 200);
    }
  }

  @Test
  void omittedPolicyKeepsTheAuthorByItsTokenAndNotByASharedCertificate() {
    List<Identity> identities =
        List.of(
            new Identity("ip", "10.0.0.1"),
            new Identity("x509", "CN=runner"),
            new Identity("jwt", "ci"),
            new Identity("group", "platform"));
    var author = new Author(0, Author.ANY_GENERATION, identities);
    var token = new Acl.Entry(Acl.ALL, "jwt", "ci");
    ZPath vault = ZPath.of("/a/a");
    var byGroup = new Acl(List.of(new Acl.Entry(Acl.ALL, "group", "platform")));
    apply(author, new Command.SetPolicy(vault.parent(), byGroup));
    apply(
        author, new Command.SetPolicy(vault, new Acl(List.of(token, grant(Acl.READ, "CN=shop")))));
    ApplySetup setup = Setups.of(SetupMode.REVOKING, List.of(new Command.RemovePolicy(vault)));

    apply(author, setup.withholding(change -> true));

    assertThat(state.policies().grantsAt(vault).entries())
        .contains(token)
        .noneMatch(entry -> entry.scheme().equals("x509"));
  }

  @Test
  void enclosingRulesAreAuthorizedOncePerSetup() {
    ZPath deepest = ZPath.of("/t");
    for (int depth = 0; depth < 498; depth++) {
      deepest = deepest.child("a");
      apply(CI, setRules(deepest, KEEP));
    }
    var changes = new ArrayList<Command>();
    for (int leaf = 0; leaf < 500; leaf++) {
      changes.add(setRules(deepest.child("" + leaf), Rule.of(Quota.NONE).withMaxKeptBytes(1_000)));
    }

    CpuTime cpuTime = CpuTime.start();
    apply(CI, Setups.of(SetupMode.REVOKING, changes));

    assertThat(cpuTime.ofBusiestThread()).isLessThan(Duration.ofSeconds(10));
    assertThat(state.rules().count()).isEqualTo(998);
  }

  @Test
  void lowerKeptLimitWaitsForTheOmittedRuleThatWasToMakeSpace() {
    ZPath bulky = ZPath.of("/a/a");
    ZPath small = ZPath.of("/a/b");
    List.of(bulky, small).forEach(path -> apply(CI, setRules(path, KEEP)));
    List.of("1", "2", "3").forEach(value -> apply(CI, put(small, value)));
    List.of("1", "2", "3").forEach(value -> apply(CI, put(bulky, value.repeat(10_000))));
    State before = state;
    List<Command> changes =
        List.of(
            setRules(ZPath.of("/a"), Rule.of(Quota.NONE).withMaxKeptBytes(5_000)),
            new Command.RemoveRules(new RuleScope.Subtree(bulky)));
    ApplySetup setup = Setups.of(SetupMode.REVOKING, changes);

    apply(CI, setup.withholding(Command.RemoveRules.class::isInstance));

    assertThat(before.kept().countDroppedIn(state.kept())).isZero();
    assertThat(state.rules()).isEqualTo(before.rules());
  }

  @Test
  void ruleWaitsForTheOmittedRemovalThatWasToFreeCapacity() {
    for (int i = 0; i < Rules.MAX_COUNT / 2 / 25; i++) {
      var scope = new RuleScope.Subtree(ZPath.of("/full/" + i));
      apply(CI, new Command.SetRules(scope, Collections.nCopies(25, KEEP)));
    }
    Rules before = state.rules();
    apply(CI, put(ZPath.of("/a"), "x"));
    List<Command> changes =
        List.of(
            new Command.SetPolicy(ZPath.of("/a"), Acl.OPEN),
            setRules(ZPath.of("/a"), KEEP),
            new Command.RemoveRules(new RuleScope.Subtree(ZPath.of("/full/0"))));
    ApplySetup setup = Setups.of(SetupMode.REVOKING, changes);

    apply(CI, setup.withholding(Command.RemoveRules.class::isInstance));

    assertThat(state.rules()).isEqualTo(before);
    assertThat(state.policies().all()).hasSize(1);
    assertThat(state.kept().znodes().get(KeptVersions.nameOf(ZPath.of("/a")))).isNull();
  }

  @Test
  void setupIsRejectedIfTheSecretRuleOfAnOmittedChangeDoesNotFit() {
    ZPath path = ZPath.of("/a");
    var full = Collections.nCopies(RuleSet.MAX_RULES, KEEP);
    apply(CI, new Command.SetRules(new RuleScope.Subtree(path), full));
    List<Command> changes =
        List.of(
            new Command.SetPolicy(path, Acl.OPEN),
            setRules(path, new Rule(null, null, null, true, 0)));
    ApplySetup setup = Setups.of(SetupMode.REVOKING, changes);

    Outcome outcome = apply(CI, setup.withholding(Command.OfRules.class::isInstance));

    assertThat(outcome.toString()).contains("TOOLARGE", "secret rules", "revocation by itself");
    assertThat(state.policies().all()).isEmpty();
  }

  @Test
  void setupIsRejectedIfTheSecretRuleOfAnOmittedChangeExceedsTheLimitOfTheCluster() {
    for (int i = 0; i < Rules.MAX_COUNT / 2 / 25; i++) {
      var scope = new RuleScope.Subtree(ZPath.of("/full/" + i));
      apply(CI, new Command.SetRules(scope, Collections.nCopies(25, KEEP)));
    }
    Command secret = setRules(ZPath.of("/full/0"), new Rule(null, null, null, true, 0));
    ApplySetup setup = Setups.of(SetupMode.REVOKING, List.of(secret));

    Outcome outcome = apply(CI, setup.withholding(change -> true));

    assertThat(outcome.toString()).contains("TOOLARGE", "rule limit", "revocation by itself");
  }

  private static Acl.Entry grant(int perms, String subject) {
    return new Acl.Entry(perms, "x509", subject);
  }

  @Test
  void onlyARevocationOfPoliciesAloneNeedsNoCapacity() {
    List<Command> policy = List.of(new Command.SetPolicy(ZPath.ROOT, Acl.OPEN));

    assertThat(Setups.of(SetupMode.REVOKING, policy).mayGrow()).isFalse();
    assertThat(Setups.of(SetupMode.STRICT, policy).mayGrow()).isTrue();
    ApplySetup rules = Setups.of(SetupMode.REVOKING, List.of(setRules(ZPath.ROOT, KEEP)));
    assertThat(rules.mayGrow()).isTrue();
    assertThat(rules.withholding(change -> true).mayGrow()).isFalse();
  }
}
