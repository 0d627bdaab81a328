package io.quorate.security.auth;

import io.quorate.state.HiddenPaths;
import io.quorate.state.Policies;
import io.quorate.state.SystemZnodes;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The exceptions to {@link HiddenPaths}: what a closed cluster discloses outside a client's grants,
 * because ZooKeeper applications do not start otherwise.
 */
public final class DisclosedPaths {
  /** ClickHouse reads these on each connection, and accepts no error but {@code NONODE}. */
  private static final List<ZPath> KEEPER_PROBES =
      List.of(ZPath.of("/keeper/feature_flags"), ZPath.of("/keeper/api_version"));

  private DisclosedPaths() {}

  /** Like {@link CallerView#find}, for a ZooKeeper client. */
  public static @Nullable Znode find(CallerView view, ZPath path) {
    Znode node = view.unfilteredTree().find(path);
    return node != null && (view.mayRead(path, node) || isReadableConfig(view, path, node.acl()))
        ? node
        : null;
  }

  /** Like {@link CallerView#isAbsent}, for a ZooKeeper client. */
  public static boolean disclosesAbsence(CallerView view, ZPath path) {
    return !view.unfilteredTree().contains(path)
        && (!view.hides(path) || (KEEPER_PROBES.contains(path) && hasGrant(view)));
  }

  /** Whether a znode is at {@code path}, and the client may learn that. */
  public static boolean disclosesExistence(CallerView view, ZPath path) {
    return find(view, path) != null || leadsToGrant(view, path);
  }

  /** Whether {@code path} is {@code /zookeeper/config}, and readable regardless of its policy. */
  public static boolean isReadableConfig(CallerView view, ZPath path, Acl acl) {
    return path.equals(SystemZnodes.CONFIG)
        && hasGrant(view)
        && acl.allows(Acl.READ, view.identities());
  }

  /**
   * Whether the client may read a subtree below {@code path}, which implies that {@code path}
   * exists. Many clients check or create each ancestor of their own znode.
   */
  private static boolean leadsToGrant(CallerView view, ZPath path) {
    return hasGrant(view)
        && view.state()
            .policies()
            .within(path)
            .anyMatch(policy -> view.find(policy.path()) != null);
  }

  private static boolean hasGrant(CallerView view) {
    Policies policies = view.state().policies();
    return policies.isClosed() && policies.permissionsAnywhere(view.identities()) != 0;
  }
}
