package io.quorate.state.history;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import org.jspecify.annotations.Nullable;

/**
 * A watch event on the znode tree.
 *
 * @param path the affected znode; for {@link Kind#CHILDREN}, the parent
 * @param position the event's position in the total order of events
 * @param node the znode after the change; before it for {@link Kind#DELETED}; null for {@link
 *     Kind#CHILDREN}
 * @param version the data version; for {@link Kind#CHILDREN}, the cversion
 * @param acl the ACL that must grant READ for a watcher to receive the event. A watch stream
 *     replaces it with the effective ACL before it sends the event
 * @param previousAcl the ACL before the change; differs from {@code acl} only for {@link Kind#ACL}
 * @param hasMore whether the same transaction has events for further znodes
 */
public record TreeEvent(
    Kind kind,
    ZPath path,
    EventPosition position,
    @Nullable Znode node,
    int version,
    Acl acl,
    Acl previousAcl,
    boolean hasMore) {
  /** Creates an event that changes no ACL and ends its transaction. */
  public TreeEvent(
      Kind kind, ZPath path, EventPosition position, @Nullable Znode node, int version, Acl acl) {
    this(kind, path, position, node, version, acl, acl, false);
  }

  /** Returns this event with the ACL that is in effect for its znode. */
  public TreeEvent withAcl(Acl effective) {
    return effective.equals(acl)
        ? this
        : new TreeEvent(kind, path, position, node, version, effective, previousAcl, hasMore);
  }

  /** The kinds of events. */
  public enum Kind {
    CREATED,
    CHANGED,
    DELETED,
    CHILDREN,
    /**
     * The ACL or the sequence counter was set. Delivered only to watchers that request this kind,
     * in order to mirror the tree.
     */
    ACL
  }
}
