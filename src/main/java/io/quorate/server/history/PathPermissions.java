package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.SystemZnodes;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.Timeline;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Collection;
import java.util.List;

/** A client's permissions at a path, whose znode may have been deleted. */
public record PathPermissions(State state, List<Identity> identities) {

  /** Whether the client may read the znode at {@code path}, or else its deleted predecessors. */
  public boolean mayRead(ZPath path) {
    return state.find(path) instanceof Znode node
        ? state.isAllowed(Acl.READ, identities, path, node)
        : isAlwaysAllowed(Acl.READ, path);
  }

  /**
   * Whether the client may read a znode of {@code view}, or a policy's path, below {@code root}.
   * Takes O(n).
   */
  public boolean mayReadBelow(ReadView view, ZPath root) {
    boolean[] found = {state.policies().within(root).anyMatch(policy -> mayRead(policy.path()))};
    view.tree()
        .forEachBelow(
            root,
            null,
            (path, node) -> {
              found[0] |= view.canRead(identities, path, node);
              return !found[0];
            });
    return found[0];
  }

  /**
   * Whether the client has the admin permission at {@code root}, and on every policy and znode
   * below it. The members' own znodes grant it to no client, and are ignored. Takes O(n).
   *
   * @param formerPaths further paths in the subtree, whose znodes may have been deleted
   */
  public boolean mayAdministerSubtree(ZPath root, Collection<ZPath> formerPaths) {
    if (identities.contains(Identity.SUPER)) {
      return true;
    }
    return isAlwaysAllowed(Acl.ADMIN, root)
        && state
            .policies()
            .within(root)
            .allMatch(policy -> policy.grants().allows(Acl.ADMIN, identities))
        && formerPaths.stream()
            .allMatch(
                path ->
                    SystemZnodes.isOwnedByMembers(state, path) || isAlwaysAllowed(Acl.ADMIN, path))
        && state
            .tree()
            .allMatch(
                (path, node) ->
                    !path.isWithin(root)
                        || SystemZnodes.isOwnedByMembers(state, path)
                        || state.isAllowed(Acl.ADMIN, identities, path, node));
  }

  /** Whether the policy, the znode and the last ACL of each deleted znode grant {@code perms}. */
  private boolean isAlwaysAllowed(int perms, ZPath path) {
    return state.isAllowedInHistory(perms, identities, path)
        && state.history().allLastAclsMatch(path, acl -> acl.allows(perms, identities))
        && isAllowedByKeptDeletions(perms, path);
  }

  private boolean isAllowedByKeptDeletions(int perms, ZPath path) {
    Timeline<Znode> timeline = state.kept().znodes().get(KeptVersions.nameOf(path));
    List<KeptVersion<Znode>> versions = timeline == null ? List.of() : timeline.versions();
    for (int i = 1; i < versions.size(); i++) {
      if (versions.get(i).kind() == KeptVersion.Kind.DELETED
          && versions.get(i - 1).value() instanceof Znode last
          && !last.acl().allows(perms, identities)) {
        return false;
      }
    }
    return true;
  }
}
