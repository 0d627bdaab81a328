package io.quorate.state.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RulesTest {
  private static RuleScope subtree(String path) {
    return new RuleScope.Subtree(ZPath.of(path));
  }

  private static List<Rule> keeping(String match, int versions) {
    return List.of(new Rule(Glob.parse(match), null, null, false, versions));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "**/*.yml a.yml true",
        "**/*.yml x/y/a.yml true",
        "**/*.yml a.ymlx false",
        "*.yml x/a.yml false",
        "a/**/b a/b true",
        "a/**/b a/x/y/b true",
        "a/**/b a/xb false",
        "db/** db/x/y true",
        "*.{yml,yaml} a.yaml true",
        "{a,b}{c,} b true",
        "a?c a/c false",
        "a?c a😀c true",
        "a\\*c abc false",
        "a\\{c a{c true"
      })
  void globMatchesWholeName(String pattern, String name, boolean matches) {
    assertThat(Glob.parse(pattern).matches(name)).isEqualTo(matches);
  }

  @Test
  void globDoesNotBacktrack() {
    assertThat(Glob.parse("*a".repeat(100) + "b").matches("a".repeat(10_000))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{a", "a}", "{a,{b}}", "[ab]", "a\\", "{a,b}{a,b}{a,b}{a,b}{a,b}"})
  void malformedGlobIsRejected(String pattern) {
    assertThatIllegalArgumentException().isThrownBy(() -> Glob.parse(pattern));
  }

  @Test
  void limitsOfARuleAreEnforced() {
    assertThatIllegalArgumentException().isThrownBy(() -> keeping("a".repeat(257), 1));
    assertThatIllegalArgumentException().isThrownBy(() -> keeping("a", 1_001));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Rule(null, null, " ".repeat(Rule.MAX_SCHEMA_CHARS + 1), false, 0));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RuleSet.check(subtree("/a"), keeping("/a", 1)));
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> RuleSet.check(subtree("/a"), Collections.nCopies(33, keeping("a", 1).get(0))));
  }

  @Test
  void everyEnclosingRuleApplies() {
    Rules rules =
        Rules.NONE
            .with(subtree("/a"), keeping("**", 3))
            .with(subtree("/a-b"), keeping("**", 9))
            .with(subtree("/a/b"), keeping("c", 5))
            .with(subtree("/x/app.yml"), keeping("*.yml", 2))
            .with(new RuleScope.KeyPrefix(Bytes.utf8("/a")), keeping("b*", 7));

    assertThat(rules.matching(ZPath.of("/a/b/c")))
        .extracting(ScopedRule::scope)
        .containsExactly(subtree("/a"), subtree("/a/b"));
    assertThat(rules.keepVersions(ZPath.of("/a/c"))).isEqualTo(3);
    assertThat(rules.keepVersions(ZPath.of("/ab"))).isZero();
    assertThat(rules.keepVersions(ZPath.of("/x/app.yml"))).isEqualTo(2);
    assertThat(rules.keepVersions(Bytes.utf8("/abc"))).isEqualTo(7);
    assertThat(rules.keepVersions(Bytes.utf8("/a/b"))).isZero();
  }

  @Test
  void sequentialChildMatchesForAnySequenceNumber() {
    Rules rules =
        Rules.NONE
            .with(subtree("/q"), keeping("job-*7", 1))
            .with(subtree("/q/item-0000000003"), keeping("*", 1));

    assertThat(rules.matchingSequential(ZPath.of("/q"), "job-")).hasSize(1);
    assertThat(rules.matchingSequential(ZPath.of("/q"), "item-")).hasSize(1);
    assertThat(rules.matchingSequential(ZPath.of("/q"), "other-")).isEmpty();
  }

  @Test
  void relativePatternsMatchTheSameNamesBelowTheirFolder() {
    long seed = Long.getLong("quorate.seed", 1);
    var random = new Random(seed);
    List<String> parts = List.of("a", "b", "/", "/", "*", "**", "**/", "?", "{a,b/}", "\\*");
    List<String> names = List.of("a", "b", "*", "ab", "a/a", "a/b", "b/*", "b/a/b");
    for (int i = 0; i < 2_000; i++) {
      var text = new StringBuilder();
      random.ints(1 + random.nextInt(6), 0, parts.size()).forEach(at -> text.append(parts.get(at)));
      Glob glob = Glob.parse(text.toString());
      String folder = names.get(random.nextInt(names.size()));

      List<Glob> relative = glob.relativeTo(folder);

      assertThat(
              names.stream()
                  .filter(name -> relative.stream().anyMatch(one -> one.matches(name)))
                  .toList())
          .as("seed %d: %s in %s gives %s", seed, glob, folder, relative)
          .isEqualTo(names.stream().filter(name -> glob.matches(folder + "/" + name)).toList());
    }
  }
}
