package io.quorate.simulation;

import io.quorate.simulation.RecipeTree.Content;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes values and ACLs at the paths of the recipes. Neither a recipe nor the reaper may remove
 * them, and a path that only recipes have used must disappear.
 */
final class RecipePathWorkload implements Workload {
  /** Denies only further changes of the ACL, so the recipes keep working. */
  private static final Acl RESTRICTED =
      new Acl(List.of(new Acl.Entry(Acl.ALL & ~Acl.ADMIN, "world", "anyone")));

  private final Requests requests;
  private final RecipeTree tree;

  RecipePathWorkload(Requests requests, RecipeTree tree) {
    this.requests = requests;
    this.tree = tree;
  }

  @Override
  public void act(Node node) {
    ZPath path = RecipeTree.pickPath(requests);
    Bytes value = Bytes.utf8(requests.pickRecent(List.of("", "", "text", "42"), 4));
    Command command =
        switch (requests.random.nextInt(12)) {
          case 0 -> new Command.SetAcl(path, RESTRICTED, Precondition.NONE);
          case 1 -> ZnodeWorkload.put(path, value, Lifetime.PERSISTENT);
          case 2, 3, 4, 5, 6 -> new Command.Delete(path, Precondition.NONE);
          default -> new Command.SetData(path, value, null, Precondition.NONE);
        };
    requests.write(node, Author.ANYONE, command);
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    Command command =
        submission.command() instanceof Command.Guarded guarded
                && Requests.errorOf(outcome) != ErrorCode.FENCED
            ? guarded.command()
            : submission.command();
    ZPath path = command.path();
    if (command instanceof Command.Reap reap && tree.isUnused(reap.path())) {
      requests.trace.count(RareBranch.RECIPE_CONTAINER_REAPED);
      tree.delete(reap.path());
    } else if (command instanceof Command.OfZnode op
        && path != null
        && path.isWithin(RecipeTree.ROOT)) {
      Requests.checkError(op, outcome, apply(op, path));
    }
  }

  /** Returns the expected error, or null. */
  private @Nullable ErrorCode apply(Command.OfZnode op, ZPath path) {
    if (op instanceof Command.Put put) {
      tree.createPersistent(path);
      return write(path, put.data());
    }
    if (!tree.exists(path)) {
      return ErrorCode.NONODE;
    }
    return switch (op) {
      case Command.SetData set -> write(path, Objects.requireNonNull(set.data()));
      case Command.Delete delete when tree.hasChildren(path) -> ErrorCode.NOTEMPTY;
      case Command.Delete delete -> {
        tree.delete(path);
        yield null;
      }
      case Command.SetAcl set when tree.isRestricted(path) -> ErrorCode.NOAUTH;
      case Command.SetAcl set -> {
        tree.restrict(path);
        yield null;
      }
      default -> throw new AssertionError("unexpected command " + op);
    };
  }

  private @Nullable ErrorCode write(ZPath path, Bytes value) {
    if (value.size() > 0 && tree.rejectsValues(path)) {
      requests.trace.count(RareBranch.RECIPE_STATE_PROTECTED);
      return ErrorCode.CONFLICT;
    }
    tree.store(path, value.size() > 0 ? Content.VALUE : Content.EMPTY, value);
    return null;
  }

  @Override
  public void onEntry(State after) {
    tree.check(after);
  }

  @Override
  public Stream<String> unfinished() {
    return tree.unusedPaths().map(path -> "deletion of the unused path " + path);
  }
}
