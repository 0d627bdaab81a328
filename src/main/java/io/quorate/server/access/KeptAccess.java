package io.quorate.server.access;

import io.quorate.state.State;
import io.quorate.state.apply.SubtreeAcls;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Objects;

/** Finds permissions that a new ACL takes from an identity, but that it keeps on a znode below. */
public final class KeptAccess {
  private static final List<Integer> PERMISSIONS = List.of(Acl.READ, Acl.WRITE);

  private final State after;
  private final ZPath folder;
  private final Acl previous;
  private final Acl next;

  /** The states differ only in the ACL of {@code folder}. */
  public KeptAccess(State before, State after, ZPath folder) {
    this.after = after;
    this.folder = folder;
    previous = Objects.requireNonNull(before.find(folder)).acl();
    next = Objects.requireNonNull(after.find(folder)).acl();
  }

  /** Whether {@link #exists} can be true. Takes no search. */
  public boolean isPossible() {
    return Objects.requireNonNull(after.find(folder)).numChildren() > 0
        && PERMISSIONS.stream().anyMatch(permission -> exceedsNext(previous, permission));
  }

  /** Searches the subtree. */
  public boolean exists() {
    boolean[] found = {false};
    after
        .tree()
        .forEachBelow(
            folder,
            null,
            (path, node) -> {
              found[0] =
                  SubtreeAcls.concerns(folder, path, node, after.level()) && isKept(path, node);
              return !found[0];
            });
    return found[0];
  }

  private boolean isKept(ZPath path, Znode node) {
    Acl kept = previous.intersect(after.effectiveAcl(path, node));
    for (int permission : PERMISSIONS) {
      // A policy and an ACL may name one client differently, so a policy counts only if it is
      // alone.
      Acl holders = kept.allows(permission, List.of()) ? after.policies().grantsAt(path) : kept;
      if (exceedsNext(holders, permission)) {
        return true;
      }
    }
    return false;
  }

  private boolean exceedsNext(Acl acl, int permission) {
    List<Acl.Entry> holders =
        acl.entries().stream()
            .map(entry -> new Acl.Entry(entry.perms() & permission, entry.scheme(), entry.id()))
            .toList();
    return !new Acl(holders).isWithin(next);
  }
}
