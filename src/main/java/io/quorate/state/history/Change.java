package io.quorate.state.history;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import org.jspecify.annotations.Nullable;

/**
 * A change to one znode.
 *
 * @param before null if the znode was created
 * @param after null if the znode was deleted
 * @param parent the effect on the parent; null if the znode was neither created nor deleted, or was
 *     deleted together with its parent
 */
public record Change(
    ZPath path, @Nullable Znode before, @Nullable Znode after, @Nullable ParentChange parent) {

  /**
   * The effect of a create or delete on the parent.
   *
   * @param pzxidBefore the parent's pzxid before the change
   * @param cversionAfter the parent's cversion after the change
   * @param acl the parent's ACL
   */
  public record ParentChange(long pzxidBefore, int cversionAfter, Acl acl) {}

  /** Returns the kind of event that the znode's watchers receive; null if the change fires none. */
  public TreeEvent.@Nullable Kind kind() {
    if (before == null) {
      return TreeEvent.Kind.CREATED;
    }
    if (after == null) {
      return TreeEvent.Kind.DELETED;
    }
    if (before.version() != after.version()) {
      return TreeEvent.Kind.CHANGED;
    }
    boolean metadataChanged =
        before.aversion() != after.aversion()
            || parent == null && before.childCreations() != after.childCreations();
    return metadataChanged ? TreeEvent.Kind.ACL : null;
  }

  /** Names what a client did; null if no client made the change, such as of a quota's usage. */
  public @Nullable String action() {
    if (before == null || after == null) {
      return before == null ? "created" : "deleted";
    }
    if (before.version() != after.version()) {
      return "changed";
    }
    return before.aversion() != after.aversion() ? "acl" : null;
  }
}
