package io.quorate.protocol.http.policy;

import io.quorate.security.auth.CallerView;
import io.quorate.state.Policies;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds the parts of the tree in which a caller has permissions. The view authorizes; this class
 * only chooses the paths to check. Immutable.
 */
record TreeAccess(CallerView view) {
  private static final int MAX_ROOTS = 1_000;
  private static final int MAX_SCANNED_ZNODES = 10_000;

  /**
   * Returns the readable znodes without a readable parent, sorted. The search starts at the root
   * and at each policy, and descends breadth-first where only an ACL denies reading.
   */
  List<ZPath> readableRoots() {
    var roots = new ArrayList<ZPath>();
    var pending = new ArrayDeque<>(scopesThatAllow(Acl.READ).toList());
    int scanned = 0;
    while (!pending.isEmpty() && roots.size() < MAX_ROOTS) {
      ZPath path = pending.remove();
      if (view.find(path) == null) {
        var children = view.children(path, null);
        for (; scanned < MAX_SCANNED_ZNODES && children.next(); scanned++) {
          ZPath child = path.child(children.name());
          if (view.state().policies().at(child) == null) {
            pending.add(child);
          }
        }
      } else if (path.isRoot() || view.find(path.parent()) == null) {
        roots.add(path);
      }
    }
    return roots.stream().sorted().toList();
  }

  /**
   * Returns the permissions that the caller has somewhere. To avoid a scan, an ACL's grant counts
   * if any policy allows it too.
   *
   * @param roots the result of {@link #readableRoots}
   */
  int permissionsAnywhere(List<ZPath> roots) {
    int permissions = 0;
    for (int permission = Acl.READ; permission <= Acl.ADMIN; permission <<= 1) {
      permissions |= isAllowedAnywhere(permission, roots) ? permission : 0;
    }
    return permissions;
  }

  /** Returns no names if {@code parent} is missing or denied. */
  List<String> writableChildren(ZPath parent) {
    var names = new ArrayList<String>();
    if (view.find(parent) != null) {
      var children = view.children(parent, null);
      for (int scanned = 0; scanned < MAX_SCANNED_ZNODES && children.next(); scanned++) {
        String name = children.name();
        if (view.find(Acl.WRITE, parent.child(name)) != null) {
          names.add(name);
        }
      }
    }
    return names;
  }

  private boolean isAllowedAnywhere(int permission, List<ZPath> roots) {
    List<ZPath> scopes = scopesThatAllow(permission).toList();
    if (scopes.isEmpty()) {
      return false;
    }
    return Stream.concat(scopes.stream(), roots.stream())
            .anyMatch(path -> view.mayAt(permission, path))
        || view.unfilteredTree()
            .hasAclEntry(entry -> new Acl(List.of(entry)).allows(permission, view.identities()));
  }

  /** Returns those of the root and the policies' paths where only an ACL could deny. */
  private Stream<ZPath> scopesThatAllow(int permission) {
    Policies policies = view.state().policies();
    return Stream.concat(Stream.of(ZPath.ROOT), policies.all().stream().map(Policies.Policy::path))
        .filter(path -> view.may(permission, path, Acl.OPEN))
        .distinct();
  }
}
