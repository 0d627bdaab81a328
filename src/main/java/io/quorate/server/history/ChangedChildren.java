package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.history.Change;
import io.quorate.state.history.History;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/** Finds the children of a znode that were recently created, changed or deleted. */
public final class ChangedChildren {
  /** Beyond this, listing all children is assumed to be cheaper. */
  static final int MAX_SCANNED_CHANGES = 10_000;

  private ChangedChildren() {}

  /**
   * Returns the children that changed after {@code zxid}, sorted. Empty if the history cannot tell
   * that quickly, or if {@code parent} itself changed, whose ACL may govern its children.
   */
  public static Optional<List<ZPath>> since(long zxid, State state, ZPath parent) {
    long oldest = Math.max(state.history().retainedAfter(), state.kept().promotionZxid());
    if (zxid < oldest || zxid > state.zxid()) {
      return Optional.empty();
    }
    var children = new TreeSet<ZPath>();
    int scanned = 0;
    for (History.Entries entries = state.history().from(zxid + 1); entries.nextOffset(); ) {
      for (Change change : entries.value().changes()) {
        ZPath path = change.path();
        if (++scanned > MAX_SCANNED_CHANGES || path.equals(parent)) {
          return Optional.empty();
        }
        if (!path.isRoot() && path.parent().equals(parent)) {
          children.add(path);
        }
      }
    }
    return Optional.of(List.copyOf(children));
  }
}
