package io.quorate.server.discovery;

import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the children that are listed to a client. Only {@code super} sees the root of the
 * {@link DiscoveryTree}, at which any other client's walk of the tree would fail. Not thread-safe.
 */
public final class ListedChildren {
  private final ZnodeTree.ChildCursor children;
  private final boolean hidesRoot;

  /**
   * @param after the cursor starts after this name; null for the first child
   */
  public ListedChildren(
      ZnodeTree tree, ZPath parent, @Nullable String after, List<Identity> identities) {
    children = after == null ? tree.children(parent) : tree.childrenAfter(parent, after);
    hidesRoot = DiscoveryTree.isRootChildOf(tree, parent) && !identities.contains(Identity.SUPER);
  }

  /** Returns the number of listed children, including those before the cursor. */
  public int total(Znode parent) {
    return parent.numChildren() - (hidesRoot ? 1 : 0);
  }

  public boolean next() {
    boolean hasNext = children.next();
    return hasNext && hides(name()) ? children.next() : hasNext;
  }

  /** Whether a child with this name is left out. */
  public boolean hides(String name) {
    return hidesRoot && name.equals(DiscoveryTree.root().name());
  }

  public String name() {
    return children.name();
  }

  public Znode node() {
    return children.node();
  }
}
