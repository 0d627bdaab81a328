package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.Command.SetupMode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Setups;
import io.quorate.testing.States;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A standby copies in steps the rules that a setup has changed at once. */
class MirroredRulesPropertyTest {
  private static final long FIRST_SEED = Long.getLong("seed", 0);
  private static final Mirror MIRROR =
      Mirror.initial(URI.create("http://source"), ZPath.ROOT, ZPath.ROOT, "");
  private static final List<ZPath> PATHS =
      Stream.of("/u", "/u/a", "/u/a/x", "/u/b").map(ZPath::of).toList();

  @Test
  void standbyKeepsTheVersionsThatItsSourceKeeps() {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + 200; seed++) {
      var random = new Random(seed);
      check(randomRules(random), randomRules(random), "seed " + seed);
    }
  }

  @Test
  void versionsMoveDownFromAPathThatHasNoCapacityForTheOldRule() {
    var top = new RuleScope.Subtree(PATHS.getFirst());
    List<Rule> keep = List.of(new Rule(null, null, null, false, 9));
    var rules = new LinkedHashMap<RuleScope, List<Rule>>();
    rules.put(
        top,
        IntStream.range(0, RuleSet.MAX_RULES)
            .mapToObj(i -> new Rule(Glob.parse("n" + i), null, null, true, 0))
            .toList());
    rules.put(new RuleScope.Subtree(PATHS.get(1)), keep);

    check(Map.of(top, keep), rules, "full path");
  }

  private static void check(
      Map<RuleScope, List<Rule>> old, Map<RuleScope, List<Rule>> rules, String context) {
    State before = afterSetup(States.atLevel(FormatLevel.NEWEST), old);
    for (int version = 0; version < 5; version++) {
      for (ZPath path : PATHS) {
        before =
            after(before, List.of(put(path.child("v"), version), put(path.child("w"), version)));
      }
    }
    State source = afterSetup(before, rules);

    State narrowed = after(before, MirroredRules.narrowingChanges(rules, before));
    State standby = after(narrowed, MirroredRules.changes(MIRROR, rules, narrowed));

    assertThat(source.kept().countDroppedIn(standby.kept())).as(context).isZero();
    assertThat(standby.kept().countDroppedIn(source.kept())).as(context).isZero();
    assertThat(MirroredRules.narrowingChanges(rules, standby)).as(context).isEmpty();
    assertThat(MirroredRules.changes(MIRROR, rules, standby)).as(context).isEmpty();
  }

  private static Map<RuleScope, List<Rule>> randomRules(Random random) {
    var byScope = new LinkedHashMap<RuleScope, List<Rule>>();
    for (ZPath path : PATHS) {
      List<Rule> rules =
          Stream.generate(() -> randomRule(random)).limit(random.nextInt(3)).toList();
      if (!rules.isEmpty()) {
        byScope.put(new RuleScope.Subtree(path), rules);
      }
    }
    return byScope;
  }

  private static Rule randomRule(Random random) {
    if (random.nextInt(4) == 0) {
      return Rule.of(Quota.NONE).withMaxKeptBytes(1_000 + random.nextInt(20_000));
    }
    Glob match = random.nextBoolean() ? null : Glob.parse(random.nextBoolean() ? "**/v" : "w");
    return new Rule(match, null, null, random.nextBoolean(), random.nextInt(6));
  }

  private static State afterSetup(State state, Map<RuleScope, List<Rule>> rules) {
    var changes = new ArrayList<Command>();
    for (ZPath path : PATHS) {
      var scope = new RuleScope.Subtree(path);
      if (rules.get(scope) instanceof List<Rule> desired) {
        changes.add(new Command.SetRules(scope, desired));
      } else if (state.rules().at(scope) != null) {
        changes.add(new Command.RemoveRules(scope));
      }
    }
    return after(state, List.of(Setups.of(SetupMode.STRICT, changes)));
  }

  private static State after(State before, List<Command> commands) {
    State state = before;
    for (Command command : commands) {
      var applied =
          StateMachine.apply(state, Submission.of(Author.CLUSTER, command), new LeaderStamp(1_000));
      assertThat(applied.result().outcome()).matches(outcome -> !outcome.isRejection());
      state = applied.state();
    }
    return state;
  }

  private static Command put(ZPath path, int version) {
    return new Command.Put(
        path,
        Bytes.utf8(String.valueOf(version).repeat(1_000)),
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }
}
