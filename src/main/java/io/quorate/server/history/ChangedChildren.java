package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.history.Change;
import io.quorate.state.history.History;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Finds the children of a znode that were recently created, changed or deleted. */
public final class ChangedChildren {
  /** Beyond this, listing all children is assumed to be cheaper. */
  static final int MAX_SCANNED_CHANGES = 10_000;

  private ChangedChildren() {}

  /**
   * Returns the children whose changes after {@code zxid} are visible to {@code identities},
   * sorted. Empty if the history cannot tell that quickly, or if {@code parent} itself changed,
   * whose ACL may govern its children.
   *
   * @param accessChangeZxid the last change of a policy or rule, which can hide or reveal any child
   */
  public static Optional<List<ZPath>> since(
      long zxid, State state, long accessChangeZxid, ZPath parent, List<Identity> identities) {
    History history = state.history();
    long oldest = Math.max(history.retainedAfter(), state.kept().promotionZxid());
    if (zxid < oldest || zxid < accessChangeZxid || zxid > state.zxid()) {
      return Optional.empty();
    }
    try (History.Pin pin = history.pin(zxid + 1)) {
      return pin == null
          ? Optional.empty()
          : scan(history.from(zxid + 1), parent, change -> isVisible(change, state, identities));
    }
  }

  private static Optional<List<ZPath>> scan(
      History.Entries entries, ZPath parent, Predicate<Change> isVisible) {
    var children = new TreeSet<ZPath>();
    int scanned = 0;
    while (entries.nextOffset()) {
      for (Change change : entries.value().changes()) {
        ZPath path = change.path();
        if (++scanned > MAX_SCANNED_CHANGES || path.equals(parent)) {
          return Optional.empty();
        }
        if (!path.isRoot() && path.parent().equals(parent) && isVisible.test(change)) {
          children.add(path);
        }
      }
    }
    return Optional.of(List.copyOf(children));
  }

  /** A listing of the parent shows that an unreadable child exists, but not when it is updated. */
  private static boolean isVisible(Change change, State state, List<Identity> identities) {
    Znode before = change.before();
    Znode after = change.after();
    return before == null
        || after == null
        || state.isAllowed(Acl.READ, identities, change.path(), before)
        || state.isAllowed(Acl.READ, identities, change.path(), after);
  }
}
