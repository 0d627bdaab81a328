package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.InheritedAcl;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Resolves {@code inheritAcl} for one branch of a transaction below {@link
 * FormatLevel#INHERITED_ACLS}, where apply would leave the new znodes open. Not thread-safe.
 */
final class InheritedAcls {
  /** The log entry repeats an ACL for each znode, so a short request could cause a huge entry. */
  private static final int MAX_TOTAL_CHARS = 4 << 20;

  private final Supplier<State> state;
  private final List<Identity> creator;

  /** The ACLs that the preceding operations set. */
  private final Map<ZPath, Acl> assigned = new HashMap<>();

  private final Map<ZPath, Command.Op> parentUpdates = new LinkedHashMap<>();
  private long totalChars;

  /**
   * @param state returns the same state each time; not called unless an ACL is inherited
   */
  InheritedAcls(Supplier<State> state, List<Identity> creator) {
    this.state = state;
    this.creator = creator;
  }

  /** Returns the ACL of a new child of {@code parent}, which may be missing. */
  Acl ofChild(ZPath parent) {
    var missing = new ArrayList<ZPath>();
    ZPath folder = parent;
    Acl acl = aclAt(folder);
    while (acl == null) {
      missing.add(folder);
      folder = folder.parent();
      acl = aclAt(folder);
    }
    acl = InheritedAcl.of(acl, creator);
    if (acl.equals(Acl.OPEN)) {
      return Acl.UNSPECIFIED;
    }
    totalChars += (1L + missing.size()) * acl.chars();
    if (totalChars > MAX_TOTAL_CHARS) {
      throw Problem.tooLarge(
          "the inherited ACLs exceed 4 MB in total; create fewer znodes at once", MAX_TOTAL_CHARS);
    }
    for (ZPath path : missing) {
      assigned.put(path, acl);
      parentUpdates.put(path, new Command.SetAcl(path, acl, Precondition.NONE));
    }
    return acl;
  }

  /** Records the next operation of the branch. */
  void add(Command.Op operation) {
    if (operation instanceof Command.Create create && create.naming() == Command.Naming.EXACT) {
      assigned.put(create.path(), create.acl());
    } else if (operation instanceof Command.SetAcl update) {
      assigned.put(update.path(), update.acl());
      parentUpdates.remove(update.path());
    }
  }

  /**
   * Returns the operations that give missing parents, which are created open, the same ACL. They
   * follow those of the request, whose indexes thus stay the same.
   */
  List<Command.Op> parentUpdates() {
    return List.copyOf(parentUpdates.values());
  }

  private @Nullable Acl aclAt(ZPath path) {
    if (assigned.get(path) instanceof Acl acl) {
      return acl;
    }
    State current = state.get();
    return current.find(path) instanceof Znode node ? current.effectiveAcl(path, node) : null;
  }
}
