package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.KeptBytes.OldVersion;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.history.History;
import io.quorate.state.kept.Past;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code maxKeptBytes}. The model applies each command without limits, and then drops the
 * oldest versions from a list.
 */
class KeptLimitTest {
  private static final List<String> SCOPES = List.of("/", "/a", "/a/b", "/a-b");
  private static final List<String> NAMES =
      SCOPES.stream()
          .skip(1)
          .flatMap(scope -> IntStream.range(0, 6).mapToObj(i -> i == 0 ? scope : scope + "/" + i))
          .toList();

  private final StateMachineFixture machine = new StateMachineFixture();
  private int droppedCount;

  @BeforeEach
  void raiseLevel() {
    machine.apply(new Command.RaiseLevel(FormatLevel.NEWEST));
  }

  @Test
  void droppedVersionsMatchTheModel() {
    State empty = machine.state;

    Seeds.each(4, seed -> run(new Random(seed), empty));

    assertThat(droppedCount).isPositive();
  }

  private void run(Random random, State empty) {
    var states = new ArrayList<>(List.of(empty));
    for (int step = 0; step < 400; step++) {
      State before = states.getLast();
      Command command = randomCommand(random);
      State after = apply(before, command);
      if (step % 20 == 0) {
        assertThat(States.describe(apply(reloaded(before), command)))
            .isEqualTo(States.describe(after));
      }
      checkDrops(before, command, after);
      states.add(after);
      checkPast(states.get(Math.max(0, step - random.nextInt(60))), after);
    }
  }

  private static Command randomCommand(Random random) {
    boolean isKey = random.nextBoolean();
    String name = NAMES.get(random.nextInt(NAMES.size()));
    String root = SCOPES.get(random.nextInt(SCOPES.size()));
    RuleScope scope = isKey ? new RuleScope.KeyPrefix(Bytes.utf8(root)) : subtree(root);
    long limit = random.nextBoolean() ? Quota.UNLIMITED : 1L + random.nextInt(8_000);
    return switch (random.nextInt(30)) {
      case 0 -> new Command.RemoveRules(scope);
      case 1, 2, 3 -> rule(scope, random.nextInt(5), limit);
      case 4, 5, 6, 7, 8, 9 ->
          isKey
              ? transact(
                  new Txn.DeleteRange(KeyRange.ofPrefix(Bytes.utf8(name)), Txn.Previous.OMIT))
              : new Command.DeleteTree(ZPath.of(name), Precondition.NONE);
      default ->
          isKey
              ? transact(Txn.Put.of(Bytes.utf8(name), Bytes.wrap(new byte[random.nextInt(600)])))
              : put(name, random.nextInt(600));
    };
  }

  private void checkDrops(State before, Command command, State after) {
    var unlimited = new StateBuilder(before);
    unlimited.history = History.startingAfter(before.zxid());
    unlimited.rules =
        Rules.of(
            before.rules().version(),
            before.rules().all().stream()
                .map(set -> new RuleSet(set.scope(), withoutLimits(set.rules()), set.version()))
                .toList());
    State free =
        apply(
            unlimited.assemble(before.tree()),
            command instanceof Command.SetRules set
                ? new Command.SetRules(set.scope(), withoutLimits(set.rules()))
                : command);
    for (RuleScope all : List.of(subtree("/"), new RuleScope.KeyPrefix(Bytes.EMPTY))) {
      var expected = new ArrayList<>(KeptBytes.oldVersions(all, free));
      after.rules().all().reversed().stream()
          .filter(set -> set.scope().getClass() == all.getClass())
          .forEachOrdered(set -> dropOldest(expected, set));
      assertThat(KeptBytes.oldVersions(all, after)).as("after %s", command).isEqualTo(expected);
    }
  }

  private void dropOldest(List<OldVersion> versions, RuleSet set) {
    while (true) {
      List<OldVersion> inScope =
          versions.stream().filter(old -> KeptBytes.contains(set.scope(), old.name())).toList();
      if (inScope.stream().mapToLong(OldVersion::sizeBytes).sum() <= set.maxKeptBytes()) {
        return;
      }
      OldVersion oldest =
          inScope.stream()
              .min(Comparator.comparingLong(OldVersion::endedAt).thenComparing(OldVersion::name))
              .orElseThrow();
      versions.removeIf(
          old -> old.name().equals(oldest.name()) && old.endedAt() == oldest.endedAt());
      droppedCount++;
    }
  }

  private static List<Rule> withoutLimits(List<Rule> rules) {
    return rules.stream().map(rule -> rule.withMaxKeptBytes(Quota.UNLIMITED)).toList();
  }

  /** Under the same rules, a lookup is exact or unknown. */
  private static void checkPast(State then, State now) {
    for (String name : then.rules().equals(now.rules()) ? NAMES : List.<String>of()) {
      ZPath path = ZPath.of(name);
      Bytes key = Bytes.utf8(name);
      checkPast(
          now.kept().znodes().at(key, then.zxid(), now.find(path)), then.find(path), Znode::mzxid);
      checkPast(
          now.kept().keys().at(key, then.keys().revision(), now.keys().keys().get(key)),
          then.keys().keys().get(key),
          KeyValue::modRevision);
    }
  }

  private static <V> void checkPast(Past<V> past, @Nullable V expected, ToLongFunction<V> version) {
    if (past instanceof Past.Present<V>(V value)) {
      assertThat(version.applyAsLong(value))
          .isEqualTo(version.applyAsLong(Objects.requireNonNull(expected)));
    } else if (past instanceof Past.Absent<V>) {
      assertThat(expected).isNull();
    }
  }

  @Test
  void droppedVersionOfADeletedZnodeIsUnknownAndNotAbsent() {
    machine.apply(rule(subtree("/shop"), 1, 2_000));
    machine.apply(put("/shop/a", 1_000));
    long zxid = machine.state.zxid();
    machine.apply(new Command.Delete(ZPath.of("/shop/a"), Precondition.NONE));
    assertThat(past("/shop/a", zxid)).isInstanceOf(Past.Present.class);

    machine.apply(put("/shop/b", 1_000));
    machine.apply(new Command.Delete(ZPath.of("/shop/b"), Precondition.NONE));
    machine.apply(put("/shop/a", 1));

    assertThat(past("/shop/a", zxid)).isInstanceOf(Past.Unknown.class);
    assertThat(past("/shop/b", zxid + 2)).isInstanceOf(Past.Present.class);
  }

  @Test
  void quotaLimitsTheVersionsOfRulesAtAndBelowIt() {
    machine.apply(quota(subtree("/team"), 10_000));
    machine.apply(rule(subtree("/team/results"), 20, Quota.UNLIMITED));
    var keys = new RuleScope.KeyPrefix(Bytes.utf8("k"));
    machine.apply(
        new Command.SetRules(
            keys, List.of(new Rule(null, null, null, false, 100), Rule.of(new Quota(9, 10_000)))));

    for (int i = 0; i < 50; i++) {
      machine.apply(put("/team/results/" + i, 1_000));
      machine.apply(new Command.Delete(ZPath.of("/team/results/" + i), Precondition.NONE));
      machine.apply(transact(Txn.Put.of(Bytes.utf8("k"), Bytes.wrap(new byte[1_000]))));
    }

    assertThat(KeptBytes.of(subtree("/team"), machine.state)).isBetween(8_000L, 10_000L);
    assertThat(KeptBytes.of(keys, machine.state)).isBetween(8_000L, 10_000L);
  }

  @Test
  void newQuotaStopsTheGrowthAndDestroysNoMore() {
    machine.apply(rule(subtree("/team/a"), 100, Quota.UNLIMITED));
    IntStream.range(0, 20).forEach(i -> machine.apply(put("/team/a", 1_000)));
    long stored = KeptBytes.of(subtree("/team"), machine.state);

    machine.apply(quota(subtree("/team"), 2_000));
    IntStream.range(0, 20).forEach(i -> machine.apply(put("/team/a", 1_000)));

    assertThat(KeptBytes.of(subtree("/team"), machine.state))
        .isEqualTo(stored)
        .isGreaterThan(19_000);
  }

  @Test
  void quotaDoesNotShortenAnEnclosingRule() {
    machine.apply(rule(subtree("/"), 100, Quota.UNLIMITED));
    machine.apply(quota(subtree("/team"), 2_000));

    IntStream.range(0, 20).forEach(i -> machine.apply(put("/team/a", 1_000)));

    assertThat(KeptBytes.of(subtree("/team"), machine.state)).isGreaterThan(19_000);
  }

  private static Command quota(RuleScope scope, long maxBytes) {
    return new Command.SetRules(scope, List.of(Rule.of(new Quota(Quota.UNLIMITED, maxBytes))));
  }

  private Past<Znode> past(String path, long zxid) {
    VersionStore<Znode> store = machine.state.kept().znodes();
    return store.at(Bytes.utf8(path), zxid, machine.state.find(ZPath.of(path)));
  }

  @Test
  void tenantCanNeitherLiftAnEnclosingLimitNorShortenAnEnclosingRule() {
    asOperator(put("/tenants/shop", 0));
    asOperator(rule(subtree("/tenants"), 5, 3_000));
    var readOnly = new Acl(List.of(new Acl.Entry(Acl.READ, "world", "anyone")));
    asOperator(new Command.SetAcl(ZPath.of("/tenants"), readOnly, Precondition.NONE));
    RuleScope shop = subtree("/tenants/shop");

    assertThat(errorOf(machine.apply(rule(subtree("/tenants"), 5, Quota.UNLIMITED))))
        .isEqualTo(ErrorCode.NOAUTH);
    assertThat(errorOf(machine.apply(rule(shop, 5, 1)))).isEqualTo(ErrorCode.NOAUTH);
    asOperator(rule(shop, 5, 50_000));
    assertThat(machine.apply(rule(shop, 100, 50_000))).isEqualTo(Outcome.DONE);
    for (int i = 0; i < 20; i++) {
      machine.apply(put("/tenants/shop/a", 1_000));
    }
    assertThat(KeptBytes.of(shop, machine.state)).isBetween(2_000L, 3_000L);
  }

  @Test
  @Tag("campaign")
  void limitThatDropsTooManyVersionsNamesAReachableOne() {
    RuleScope scope = new RuleScope.KeyPrefix(Bytes.utf8("k"));
    machine.apply(rule(scope, 20, Quota.UNLIMITED));
    for (int batch = 0; batch < 1_500; batch++) {
      int first = batch % 100 * 100;
      machine.apply(
          transact(
              IntStream.range(first, first + 100)
                  .mapToObj(i -> Txn.Put.of(Bytes.utf8("k" + i), Bytes.EMPTY))
                  .toArray(Txn.Op[]::new)));
    }
    long digest = machine.state.metadataDigest();

    var rejected = (Outcome.Rejected) machine.apply(rule(scope, 20, 1));

    assertThat(rejected.code()).isEqualTo(ErrorCode.TOOLARGE);
    assertThat(machine.state.metadataDigest()).isEqualTo(digest);
    long reachable = Long.parseLong(rejected.detail().replaceAll(".* to (\\d+) first.*", "$1"));
    assertThat(machine.apply(rule(scope, 20, reachable))).isEqualTo(Outcome.DONE);
    assertThat(machine.apply(rule(scope, 20, 1))).isEqualTo(Outcome.DONE);
    assertThat(KeptBytes.of(scope, machine.state)).isZero();
  }

  private void asOperator(Command command) {
    assertThat(errorOf(machine.apply(Submission.of(Author.CLUSTER, command)))).isNull();
  }

  private static @Nullable ErrorCode errorOf(Outcome outcome) {
    return outcome instanceof Outcome.Rejected rejected ? rejected.code() : null;
  }

  private static State apply(State state, Command command) {
    return StateMachine.apply(state, Submission.of(Author.CLUSTER, command), new LeaderStamp(1))
        .state();
  }

  private static State reloaded(State state) {
    try {
      var out = new ByteArrayOutputStream();
      SnapshotCodec.write(state, out);
      return SnapshotCodec.read(new ByteArrayInputStream(out.toByteArray()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Command rule(RuleScope scope, int keepVersions, long maxKeptBytes) {
    return new Command.SetRules(
        scope,
        List.of(new Rule(null, null, null, false, keepVersions).withMaxKeptBytes(maxKeptBytes)));
  }

  private static Command put(String path, int bytes) {
    return new Command.Put(
        ZPath.of(path),
        Bytes.wrap(new byte[bytes]),
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  private static Command transact(Txn.Op... ops) {
    return new Command.OfKeys(new KeyCommand.Transact(Txn.of(ops)));
  }

  private static RuleScope subtree(String path) {
    return new RuleScope.Subtree(ZPath.of(path));
  }
}
