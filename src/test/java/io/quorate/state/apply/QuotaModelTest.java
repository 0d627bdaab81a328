package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Migration;
import io.quorate.state.Migration.Step;
import io.quorate.state.Outcome;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.state.Submission;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.history.History;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.rules.Usage;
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
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Compares quotas with a model that applies each command without them, and then counts all data.
 */
class QuotaModelTest {
  private static final List<RuleScope> SCOPES =
      List.of(
          subtree("/"),
          subtree("/a"),
          subtree("/a/b"),
          subtree("/b"),
          prefix(""),
          prefix("a"),
          prefix("a/"),
          prefix("b/"));

  private final Set<String> rejectedKinds = new TreeSet<>();

  @Test
  void outcomesAndUsageMatchModel() {
    Seeds.each(8, this::run);

    assertThat(rejectedKinds).contains("Create", "OfKeys");
  }

  private void run(long seed) {
    var random = new Random(seed);
    var commands = RandomCommands.withRecipes(seed);
    State state = State.initial(RandomCommands.TIGHT_LIMITS);
    int level = random.nextInt(4) == 0 ? FormatLevel.QUOTA_RESERVE - 1 : FormatLevel.NEWEST;
    state = check(state, fromCluster(new Command.RaiseLevel(level)), commands.stamp());
    for (int batch = 0; batch < 100; batch++) {
      State start = batch % 10 == 0 ? reloaded(state) : state;
      LeaderStamp stamp = commands.stamp();
      var submissions = new ArrayList<Submission>();
      for (int i = 0; i < 10; i++) {
        Submission next = commands.submission();
        submissions.add(
            switch (random.nextInt(10)) {
              case 0 -> fromCluster(ruleChange(random, state));
              case 1, 2 -> fromCluster(keyChange(random, next.command()));
              default -> Submission.of(next.author(), next.command());
            });
        state = check(state, submissions.getLast(), stamp);
      }
      State batched = StateMachine.applyAll(start, submissions, stamp, new WorkBudget()).state();
      assertThat(States.describe(batched)).isEqualTo(States.describe(state));
    }
  }

  private State check(State before, Submission submission, LeaderStamp stamp) {
    StateMachine.Applied actual = StateMachine.apply(before, submission, stamp);
    State after = actual.state();
    for (RuleSet set : after.rules().withQuota()) {
      assertThat(after.quotaUsage().of(set))
          .as("%s after %s", set, submission)
          .isEqualTo(count(set.scope(), after));
    }
    if (submission.command() instanceof Command.OfRules) {
      return after;
    }
    var withoutRules = new StateBuilder(before);
    withoutRules.rules = Rules.NONE;
    withoutRules.history = History.startingAfter(before.zxid());
    StateMachine.Applied free =
        StateMachine.apply(withoutRules.assemble(before.tree()), submission, stamp);
    Outcome outcome = actual.result().outcome();
    if (submission.command().mayGrow()
        && before.rules().all().stream()
            .filter(set -> !isExempt(submission.command(), set, before))
            .anyMatch(set -> violates(set, before, free.state()))) {
      assertThat(outcome.toString()).as("%s", submission).contains("QUOTAEXCEEDED");
      assertThat(after.digest()).isEqualTo(before.digest());
      assertThat(after.zxid()).isEqualTo(before.zxid());
      rejectedKinds.add(submission.command().getClass().getSimpleName());
    } else {
      assertThat(outcome).as("%s", submission).isEqualTo(free.result().outcome());
      assertThat(after.digest()).isEqualTo(free.state().digest());
    }
    return after;
  }

  private static boolean isExempt(Command command, RuleSet set, State state) {
    return command instanceof Command.Requeue requeue
        && set.scope() instanceof RuleScope.Subtree(ZPath root)
        && requeue.queue().isWithin(root)
        && state.find(requeue.destination()) instanceof Znode node
        && (!node.isReapable() || RecipeZnodes.isQueue(state.tree(), requeue.destination(), node));
  }

  private static boolean violates(RuleSet set, State before, State after) {
    Usage from = count(set.scope(), before);
    Usage to = count(set.scope(), after);
    return set.rules().stream()
        .map(Rule::quota)
        .anyMatch(quota -> !QuotaSpecification.admits(quota, from, to, before.level()));
  }

  private static Usage count(RuleScope scope, State state) {
    var all = new LongSummaryStatistics();
    var temporary = new LongSummaryStatistics();
    var containerTypes = new ArrayList<String>();
    state
        .tree()
        .forEach(
            (path, node) -> {
              if (scope instanceof RuleScope.Subtree(ZPath root)
                  && path.isWithin(root)
                  && !path.toString().startsWith("/zookeeper")) {
                all.accept(node.dataLength());
                if (node.lifetime() instanceof Lifetime.Ephemeral) {
                  temporary.accept(node.dataLength());
                } else if (countsAsContainer(node)) {
                  containerTypes.add(node.contentType().orElse(""));
                }
              }
            });
    KeyCursor cursor = state.keys().keys().cursor(KeyRange.ALL);
    for (KeyValue key = cursor.next(); key != null; key = cursor.next()) {
      if (scope instanceof RuleScope.KeyPrefix(Bytes prefix) && key.key().startsWith(prefix)) {
        all.accept(key.key().size() + key.value().size());
        if (key.lease() != 0) {
          temporary.accept(key.key().size() + key.value().size());
        }
      }
    }
    long folders = containerTypes.stream().filter(RecipeZnodes.ITEM_FOLDER_MARKER::equals).count();
    return new Usage(
        all.getCount(),
        all.getSum(),
        temporary.getCount(),
        temporary.getSum(),
        containerTypes.size() - folders,
        folders);
  }

  private static boolean countsAsContainer(Znode node) {
    boolean isKeptForLock =
        node.lifetime() instanceof Lifetime.Persistent
            && node.contentType().equals(Optional.of(RecipeZnodes.MARKER))
            && ContainerClaims.isOpen(node.acl());
    return node.dataLength() == 0
        && (node.lifetime() instanceof Lifetime.Container || isKeptForLock);
  }

  /** Sets limits near the current usage. */
  private static Command ruleChange(Random random, State state) {
    RuleScope scope = SCOPES.get(random.nextInt(SCOPES.size()));
    Usage used = count(scope, state);
    Rule count =
        Rule.of(new Quota(Math.max(1, used.count() + random.nextInt(-1, 4)), Quota.UNLIMITED));
    Rule bytes =
        Rule.of(new Quota(Quota.UNLIMITED, Math.max(1, used.bytes() + random.nextInt(-5, 20))));
    return switch (random.nextInt(5)) {
      case 0 -> new Command.RemoveRules(scope);
      case 1 -> new Command.SetRules(scope, List.of(Rule.of(Quota.NONE)));
      case 2 -> new Command.SetRules(scope, List.of(count));
      case 3 -> new Command.SetRules(scope, List.of(bytes));
      default -> new Command.SetRules(scope, List.of(count, bytes));
    };
  }

  private static Command keyChange(Random random, Command znodes) {
    Bytes key = Bytes.utf8(List.of("a", "a/", "b/").get(random.nextInt(3)) + random.nextInt(4));
    Bytes value = Bytes.wrap(new byte[random.nextInt(12)]);
    if (znodes instanceof Command.Op op && random.nextInt(3) == 0) {
      return new Command.Joint(
          new Command.Transaction(List.of(), List.of(op), List.of()),
          Txn.of(Txn.Put.of(key, value)));
    }
    var put =
        new Txn.Put(
            key,
            random.nextInt(5) == 0 ? Optional.empty() : Optional.of(value),
            OptionalLong.of(random.nextInt(2)),
            Txn.Previous.OMIT);
    var delete =
        new Txn.DeleteRange(
            KeyRange.ofPrefix(Bytes.utf8(key.startsWith(Bytes.utf8("a")) ? "b" : "a/")),
            Txn.Previous.OMIT);
    return new Command.OfKeys(
        switch (random.nextInt(8)) {
          case 0, 1 -> new KeyCommand.Grant(1, 10);
          case 2 -> new KeyCommand.Revoke(1);
          case 3 -> new KeyCommand.Transact(new Txn(List.of(), List.of(put, delete), List.of()));
          default -> new KeyCommand.Transact(Txn.of(put));
        });
  }

  @Test
  void migrationFromZooKeeperIgnoresQuotasAndUpdatesUsage() {
    var machine = new StateMachineFixture();
    machine.apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    machine.apply(new Command.SetRules(subtree("/"), List.of(Rule.of(new Quota(1, 1)))));
    RuleSet set = machine.state.rules().all().getFirst();
    Bytes data = Bytes.utf8("abc");
    var root =
        new Migration.Node(
            ZPath.ROOT, Znode.create(data, null, Acl.OPEN, Lifetime.PERSISTENT, 0, 0));
    var create = new Migration.Op.Create(ZPath.of("/a"), data, Acl.OPEN, Lifetime.PERSISTENT, -1);

    for (Step step :
        List.of(
            new Step.Start(new Migration.Source("zk:2181", "", false, "", "")),
            new Step.BeginSnapshot(1, 100),
            new Step.SnapshotPart(1, 1, List.of(), List.of(root)),
            new Step.InstallSnapshot(1, 1),
            new Step.Replay(1, 100, new Migration.Txn(101, 0, 0, 0, List.of(create), null)))) {
      machine.apply(fromCluster(new Command.Migrate(step)));
    }

    assertThat(machine.state.quotaUsage().of(set)).isEqualTo(new Usage(2, 6));
    machine.apply(fromCluster(new Command.Migrate(new Step.Abandon())));
    assertThat(machine.state.quotaUsage().of(set)).isEqualTo(new Usage(1, 0));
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

  private static Submission fromCluster(Command command) {
    return Submission.of(Submission.Author.CLUSTER, command);
  }

  private static RuleScope subtree(String path) {
    return new RuleScope.Subtree(ZPath.of(path));
  }

  private static RuleScope prefix(String prefix) {
    return new RuleScope.KeyPrefix(Bytes.utf8(prefix));
  }
}
