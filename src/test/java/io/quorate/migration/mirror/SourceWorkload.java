package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.rules.RuleDocuments;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.KeyWorkload;
import io.quorate.state.apply.RandomCommands;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Setups;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** Random writes to a source cluster: znodes, recipes, keys, leases, users, rules and purges. */
final class SourceWorkload {
  /** Some sort next to {@code /zookeeper}, which is never mirrored, or are mapped to it. */
  static final List<ZPath> PATHS =
      List.of(
              "/a",
              "/a/a",
              "/a/b/c",
              "/a/zookeeper",
              "/a/zoo",
              "/b",
              "/zoo",
              "/zoo/x",
              "/zz",
              "/zz/x")
          .stream()
          .map(ZPath::of)
          .toList();

  /** Rule documents. The one at index {@code i} has {@code i + 1} rules. */
  private static final List<List<?>> RULES =
      List.of(
          List.of(Map.of("secret", true)),
          List.of(Map.of("match", "a", "secret", true), Map.of("match", "x", "secret", true)),
          List.of(
              Map.of("match", "a/b/*", "secret", true),
              Map.of("match", "**/zoo", "secret", true),
              Map.of("match", "b", "keepVersions", 2)));

  private static final Acl RESTRICTED =
      new Acl(List.of(new Acl.Entry(Acl.ALL & ~Acl.ADMIN, "world", "anyone")));
  private static final Bytes NOT_UTF8 = Bytes.wrap(new byte[] {-1});
  static final Bytes JOINT_KEY = Bytes.utf8("joint");

  private final Random random;
  private final RandomCommands znodes;
  private final KeyWorkload keys;
  private int nextValue;

  SourceWorkload(Random random) {
    this.random = random;
    znodes = RandomCommands.withRecipes(random.nextLong());
    keys = new KeyWorkload(random.nextLong());
  }

  /** Returns the response to {@code GET /rules}, for a state that this workload has produced. */
  static JsonNode rulesDocument(State state) {
    var sets = new ArrayList<Object>();
    for (RuleSet set : state.rules().all()) {
      Map.Entry<String, String> scope =
          switch (set.scope()) {
            case RuleScope.Subtree(ZPath path) -> Map.entry("path", path.toString());
            case RuleScope.KeyPrefix(Bytes prefix) ->
                prefix.equals(JOINT_KEY)
                    ? Map.entry("prefix", "joint")
                    : Map.entry(
                        "prefixBase64", Base64.getEncoder().encodeToString(prefix.backingArray()));
          };
      sets.add(Map.ofEntries(scope, Map.entry("rules", RULES.get(set.rules().size() - 1))));
    }
    return Json.parse(Json.bytes(Map.of("rules", sets)));
  }

  List<Submission> next() {
    if (random.nextInt(10) == 0) {
      return List.of(Submission.of(Author.ANYONE, recipeContainerCommand()));
    }
    return switch (random.nextInt(4)) {
      case 0 ->
          keys.next().stream().filter(write -> write.command() instanceof Command.OfKeys).toList();
      case 1 -> List.of(Submission.of(Author.CLUSTER, targetedCommand()));
      default -> List.of(znodeWrite());
    };
  }

  private Submission znodeWrite() {
    while (true) {
      Submission write = znodes.submission();
      // A standby takes the digest "x" for a redacted one, and stalls.
      if (!(write.command() instanceof Command.OfCluster
              || write.command() instanceof Command.OfPolicy)
          && !write.toString().contains("web:x")) {
        return write;
      }
    }
  }

  /** Creates a recipe's containers, or stores something in one, which makes it persistent. */
  private Command recipeContainerCommand() {
    ZPath parent = ZPath.of("/a/recipes" + random.nextInt(2));
    ZPath recipe = parent.child("r");
    ZPath path = random.nextBoolean() ? parent : recipe;
    return switch (random.nextInt(12)) {
      case 0, 1 -> new Command.AddItem(recipe, value(), null, 0, 0);
      case 2, 3 -> new Command.Count(recipe.child("hits"), 1, Command.CountMode.ADD);
      case 4, 5 -> new Command.SetData(path, value(), null, Precondition.NONE);
      case 6 -> new Command.SetData(path, Bytes.EMPTY, null, Precondition.NONE);
      case 7 -> new Command.SetAcl(path, RESTRICTED, Precondition.NONE);
      case 8 ->
          random.nextBoolean()
              ? new Command.Count(path, 1, Command.CountMode.ADD)
              : new Command.SetQueue(path, 0, null, 100);
      case 9 -> new Command.Delete(recipe.child("hits"), Precondition.NONE);
      default -> new Command.DeleteTree(parent, Precondition.NONE);
    };
  }

  private Command targetedCommand() {
    ZPath path = PATHS.get(random.nextInt(PATHS.size()));
    RuleScope scope =
        random.nextInt(3) > 0
            ? new RuleScope.Subtree(random.nextBoolean() ? path : path.parent())
            : new RuleScope.KeyPrefix(random.nextBoolean() ? JOINT_KEY : NOT_UTF8);
    return switch (random.nextInt(44)) {
      case 35 -> setup(path);
      case 36, 37 -> new Command.SetPolicy(random.nextBoolean() ? path : path.parent(), grants());
      case 38, 39 -> new Command.RemovePolicy(random.nextBoolean() ? path : path.parent());
      case 0, 40, 41 -> setRules(scope);
      case 1, 42, 43 -> new Command.RemoveRules(scope);
      case 2 -> random.nextInt(4) == 0 ? new Command.PurgeZnodes(path) : create(path);
      case 3 -> createChildren(path, random.nextInt(8) == 0 ? 300 : 15);
      case 4, 5, 6, 7, 8 -> new Command.DeleteTree(path, Precondition.NONE);
      case 9, 10, 11, 12, 13, 14, 15, 16 -> create(path);
      case 17, 18, 19, 20 -> changeOnlyContentType();
      case 21 ->
          random.nextInt(4) == 0
              ? new Command.PurgeKeys(random.nextBoolean() ? KeyRange.ALL : KeyRange.of(JOINT_KEY))
              : create(path);
      case 22 ->
          new Command.Multi(
              List.of(
                  create(path.child("again")),
                  new Command.DeleteTree(path, Precondition.NONE),
                  create(path.child("again"))));
      default ->
          new Command.Joint(
              new Command.Transaction(
                  List.of(),
                  List.of(new Command.SetData(path, value(), null, Precondition.NONE)),
                  List.of()),
              Txn.of(
                  new Txn.Put(
                      JOINT_KEY, Optional.of(value()), OptionalLong.of(0), Txn.Previous.OMIT)));
    };
  }

  private Command setRules(RuleScope scope) {
    List<?> rules = RULES.get(random.nextInt(RULES.size()));
    return new Command.SetRules(scope, RuleDocuments.read(scope, Json.parse(Json.bytes(rules))));
  }

  /** Moves a policy to {@code path} from its parent, in one zxid with rules and a new znode. */
  private Command setup(ZPath path) {
    return Setups.of(
        Command.SetupMode.REVOKING,
        List.of(
            new Command.RemovePolicy(path.parent()),
            new Command.SetPolicy(path, grants()),
            setRules(new RuleScope.Subtree(path)),
            Setups.folder(path)));
  }

  /** Returns grants for a new reader. Half of them deny other readers, and none a write. */
  private Acl grants() {
    return new Acl(
        List.of(
            new Acl.Entry(random.nextBoolean() ? Acl.ALL : Acl.ALL & ~Acl.READ, "world", "anyone"),
            new Acl.Entry(Acl.READ, "digest", "user:" + nextValue++)));
  }

  private Command changeOnlyContentType() {
    return new Command.Put(
        ZPath.of("/a/typed"),
        NOT_UTF8,
        "application/x-" + random.nextInt(3),
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  /** Returns writes that exceed one batch of the mirror and one chunk of the key feed. */
  List<Command> bulkLoad(ZPath parent) {
    var commands = new ArrayList<Command>();
    commands.add(createChildren(parent, 300));
    Bytes value = Bytes.wrap(new byte[200]);
    for (int from = 0; from < 1_200; from += 100) {
      commands.add(
          transact(
              IntStream.range(from, from + 100)
                  .mapToObj(i -> Txn.Put.of(Bytes.utf8("bulk/" + i), value))
                  .toArray(Txn.Op[]::new)));
    }
    return commands;
  }

  /** Deletes most of a bulk load. One revision deletes 2 ranges, with keys left between them. */
  List<Command> bulkDelete(ZPath parent) {
    Txn.Op low = deleteRange("bulk/", "bulk/50");
    Txn.Op high = deleteRange("bulk/51", "bulk0");
    return List.of(
        new Command.DeleteTree(parent, Precondition.NONE),
        random.nextBoolean()
            ? transact(low, high)
            : transact(high, low, Txn.Put.of(JOINT_KEY, value())));
  }

  private static Txn.Op deleteRange(String from, String end) {
    return new Txn.DeleteRange(KeyRange.of(Bytes.utf8(from), Bytes.utf8(end)), Txn.Previous.OMIT);
  }

  private static Command transact(Txn.Op... ops) {
    return new Command.OfKeys(new KeyCommand.Transact(Txn.of(ops)));
  }

  private Command createChildren(ZPath parent, int count) {
    return new Command.Multi(
        IntStream.range(0, count).mapToObj(i -> create(parent.child("n" + nextValue++))).toList());
  }

  private Command.Op create(ZPath path) {
    return new Command.Create(
        path.parent(),
        path.name(),
        Command.Naming.EXACT,
        value(),
        null,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  private Bytes value() {
    return Bytes.utf8("v" + nextValue++);
  }
}
