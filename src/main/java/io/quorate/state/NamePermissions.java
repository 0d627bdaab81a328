package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;

/** Decides which paths a diagnostic report may name to a client. Apply does not depend on it. */
public final class NamePermissions {
  /** A longer path is named only to superusers, because the check takes quadratic time. */
  private static final int MAX_PATH_CHARS = 4_096;

  private NamePermissions() {}

  /**
   * Whether {@code identities} may read {@code path} and its ancestors, whose ACLs protect the
   * names of their children. For a deleted znode, the policy and its last ACL decide.
   */
  public static boolean maySee(State state, List<Identity> identities, ZPath path) {
    return maySeeWithin(state, identities, path, ZPath.ROOT);
  }

  /**
   * Like {@link #maySee}, but ignores the ancestors of {@code top}.
   *
   * @param top {@code path} or an ancestor, whose name is public to those who may read it
   */
  public static boolean maySeeWithin(
      State state, List<Identity> identities, ZPath path, ZPath top) {
    if (path.toString().length() > MAX_PATH_CHARS) {
      return identities.contains(Identity.SUPER);
    }
    for (ZPath ancestor = path; !ancestor.equals(top); ancestor = ancestor.parent()) {
      if (!mayRead(state, identities, ancestor)) {
        return false;
      }
    }
    return mayRead(state, identities, top);
  }

  private static boolean mayRead(State state, List<Identity> identities, ZPath path) {
    if (state.find(path) instanceof Znode node) {
      return state.isAllowed(Acl.READ, identities, path, node);
    }
    return state.policies().isAllowed(Acl.READ, identities, path, Acl.OPEN)
        && state.history().allLastAclsMatch(path, acl -> acl.allows(Acl.READ, identities));
  }
}
