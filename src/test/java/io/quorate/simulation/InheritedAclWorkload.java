package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Creates values, parents and a counter in a folder that is sometimes private. A count marks its
 * znode, which a put undoes.
 */
final class InheritedAclWorkload implements Workload {
  private static final ZPath FOLDER = ZPath.of("/inheriting");
  private static final ZPath COUNTER = FOLDER.child("n");
  private static final ZPath NESTED = FOLDER.child("a").child("b");
  private static final Author OWNER =
      new Author(0, Author.ANY_GENERATION, List.of(new Identity("x509", "owner")));

  /** The value of a write without an ACL, so that the model does not rely on the codec. */
  private static final Bytes INHERITING = Bytes.utf8("1");

  private final Requests requests;
  private final Map<ZPath, Boolean> isPrivateByPath = new TreeMap<>();
  private boolean isCounterMarked;
  private boolean hasRecursion;

  InheritedAclWorkload(Requests requests) {
    this.requests = requests;
  }

  @Override
  public void act(Node node) {
    Command command =
        switch (requests.random.nextInt(8)) {
          case 0 -> new Command.DeleteTree(FOLDER, Precondition.NONE);
          case 1, 2 ->
              new Command.Multi(
                  List.of(
                      put(FOLDER, Acl.OPEN),
                      new Command.SetAcl(
                          FOLDER,
                          requests.oneIn(4) ? Acl.OPEN : Acl.CREATOR,
                          Precondition.NONE,
                          hasRecursion && requests.oneIn(2))));
          case 3, 4 ->
              new Command.Multi(
                  List.of(
                      put(FOLDER, Acl.OPEN), new Command.Count(COUNTER, 1, Command.CountMode.ADD)));
          default ->
              put(
                  requests.oneIn(2) ? COUNTER : NESTED,
                  requests.oneIn(4) ? Acl.OPEN : Acl.UNSPECIFIED);
        };
    requests.write(node, OWNER, command);
  }

  private static Command.Put put(ZPath path, Acl acl) {
    return new Command.Put(
        path,
        acl.isUnspecified() ? INHERITING : Bytes.utf8("2"),
        null,
        Precondition.NONE,
        acl,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    Command command = submission.command();
    if (command.path() instanceof ZPath path && path.isWithin(FOLDER)) {
      boolean missesFolder = command instanceof Command.DeleteTree && isPrivateByPath.isEmpty();
      Requests.checkError(command, outcome, missesFolder ? ErrorCode.NONODE : null);
      apply(command);
    }
  }

  private void apply(Command command) {
    switch (command) {
      case Command.Multi multi -> multi.ops().forEach(this::apply);
      case Command.DeleteTree delete -> isPrivateByPath.clear();
      case Command.SetAcl set -> {
        boolean restricts = set.acl().equals(Acl.CREATOR);
        isPrivateByPath.put(FOLDER, restricts);
        if (set.recursive() && restricts) {
          isPrivateByPath.replaceAll((path, wasPrivate) -> true);
        }
      }
      case Command.Put put -> {
        create(put.path(), put.data().equals(INHERITING));
        isCounterMarked &= !put.path().equals(COUNTER);
      }
      case Command.Count count -> {
        create(COUNTER, true);
        isCounterMarked = true;
      }
      default -> throw new AssertionError("unexpected command " + command);
    }
  }

  private void create(ZPath path, boolean inherits) {
    if (!path.isRoot()) {
      create(path.parent(), true);
      boolean isFolderPrivate = isPrivateByPath.getOrDefault(path.parent(), false);
      isPrivateByPath.putIfAbsent(path, inherits && isFolderPrivate);
    }
  }

  @Override
  public void onEntry(State after) {
    hasRecursion = after.level() >= FormatLevel.FOLDER_ACLS;
    for (ZPath path : List.of(FOLDER, COUNTER, NESTED.parent(), NESTED)) {
      Znode node = after.find(path);
      assertThat(node == null ? null : !node.acl().allows(Acl.READ, List.of()))
          .as("%s is private", path)
          .isEqualTo(isPrivateByPath.get(path));
    }
    if (after.find(COUNTER) instanceof Znode counter) {
      assertThat(RecipeZnodes.isCounter(counter))
          .as("counter is marked")
          .isEqualTo(isCounterMarked);
    }
  }
}
