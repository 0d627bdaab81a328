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
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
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
  private static final List<ZPath> PATHS =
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

  private static final List<Map<String, Boolean>> SECRET = List.of(Map.of("secret", true));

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
    state
        .rules()
        .all()
        .forEach(
            set ->
                sets.add(
                    Map.of(
                        "path",
                        ((RuleScope.Subtree) set.scope()).path().toString(),
                        "rules",
                        SECRET)));
    return Json.parse(Json.bytes(Map.of("rules", sets)));
  }

  List<Submission> next() {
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

  private Command targetedCommand() {
    ZPath path = PATHS.get(random.nextInt(PATHS.size()));
    var scope = new RuleScope.Subtree(path);
    return switch (random.nextInt(30)) {
      case 0 ->
          new Command.SetRules(scope, RuleDocuments.read(scope, Json.parse(Json.bytes(SECRET))));
      case 1 -> new Command.RemoveRules(scope);
      case 2 -> random.nextInt(4) == 0 ? new Command.PurgeZnodes(path) : create(path);
      case 3 ->
          new Command.Multi(
              IntStream.range(0, random.nextInt(8) == 0 ? 300 : 15)
                  .mapToObj(i -> create(path.child("n" + nextValue++)))
                  .toList());
      case 4, 5, 6, 7, 8 -> new Command.DeleteTree(path, Precondition.NONE);
      case 9, 10, 11, 12, 13, 14, 15, 16 -> create(path);
      default ->
          new Command.Joint(
              new Command.Transaction(
                  List.of(),
                  List.of(new Command.SetData(path, value(), null, Precondition.NONE)),
                  List.of()),
              Txn.of(
                  new Txn.Put(
                      Bytes.utf8("joint"),
                      Optional.of(value()),
                      OptionalLong.of(0),
                      Txn.Previous.OMIT)));
    };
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
