package io.quorate.server.rules;

import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.ZPath;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The paths that have descendants in one request. An empty new znode at such a path is not
 * validated, like a parent that {@code parents=true} creates. Neither is one with the {@link
 * FolderType}. Not thread-safe.
 */
public final class Folders {
  /** Sorted paths of descendants, so that a deep path costs one entry. */
  private final TreeSet<String> descendants = new TreeSet<>();

  /** Returns the operations of {@code command} that create a folder, compared by identity. */
  public static Set<Command.Op> createdBy(Command command) {
    Set<Command.Op> creations = Collections.newSetFromMap(new IdentityHashMap<>(0));
    for (List<Command.Op> branch : CommandTraversal.branches(command)) {
      var folders = new Folders();
      for (Command.Op op : branch.reversed()) {
        if (op instanceof Command.Create create
            && isEmptyAndExact(create)
            && (folders.contains(op.path()) || FolderType.matches(create.contentType()))) {
          creations.add(op);
        }
        if (op instanceof Command.Create || op instanceof Command.Put) {
          folders.addAncestorsOf(op.path());
        } else if (op instanceof Command.Sequence) {
          folders.descendants.add(op.path() + "/"); // the original's children were deleted
        }
      }
    }
    return creations;
  }

  public void addAncestorsOf(ZPath path) {
    descendants.add(path.toString());
  }

  public boolean contains(ZPath path) {
    String next = descendants.ceiling(path + "/");
    return next != null && next.startsWith(path + "/");
  }

  private static boolean isEmptyAndExact(Command.Create create) {
    return create.naming() == Command.Naming.EXACT
        && (create.data() == null || create.data().size() == 0);
  }
}
