package io.quorate.protocol.http.znode;

import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.RecipeZnodes.Content;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link SubtreePlanner} has to change at one path.
 *
 * @param desired null to delete the znode
 * @param current null to create it
 * @param attributes what to change if both exist
 * @param parents how a create gets its missing parents
 * @param clearsData whether the current data is discarded by an operation of its own: a recipe's
 *     state, which no value can replace, or the value of a znode that must stay for its descendants
 */
record ZnodeDifference(
    ZPath path,
    @Nullable Znode desired,
    @Nullable Znode current,
    Set<ZnodeAttribute> attributes,
    Command.Parents parents,
    boolean clearsData) {

  static ZnodeDifference toCreate(ZPath path, Znode desired, Command.Parents parents) {
    return new ZnodeDifference(path, desired, null, Set.of(), parents, false);
  }

  static ZnodeDifference toUpdate(
      ZPath path, Znode desired, Znode current, Set<ZnodeAttribute> attributes) {
    return new ZnodeDifference(path, desired, current, attributes, Command.Parents.REQUIRED, false);
  }

  static ZnodeDifference toDelete(ZPath path, Znode current, boolean clearsData) {
    return new ZnodeDifference(path, null, current, Set.of(), Command.Parents.REQUIRED, clearsData);
  }

  /** Compares the {@code selected} attributes for a restore, which also replaces recipes' state. */
  static ZnodeDifference toRestore(
      ZPath path, Znode desired, Znode current, Set<ZnodeAttribute> selected, CallerView view) {
    Set<ZnodeAttribute> attributes = ZnodeAttribute.differing(desired, current);
    if (RecipeZnodes.isRecipeContainer(current)) {
      if (Content.of(desired) == Content.VALUE) {
        attributes.add(ZnodeAttribute.LIFETIME); // a value alone would make it persistent
      } else if (desired.dataLength() == 0 && current.dataLength() == 0) {
        attributes.remove(ZnodeAttribute.VALUE); // an empty value would keep the marker anyway
      }
    }
    attributes.retainAll(selected);
    if (attributes.contains(ZnodeAttribute.LIFETIME)
        && !mayRestoreLifetime(path, desired, current, view)) {
      attributes.remove(ZnodeAttribute.LIFETIME);
    }
    boolean clearsData =
        attributes.contains(ZnodeAttribute.VALUE)
            && replacesRecipeState(path, desired, current, view.state());
    return new ZnodeDifference(
        path, desired, current, attributes, Command.Parents.REQUIRED, clearsData);
  }

  private static boolean mayRestoreLifetime(
      ZPath path, Znode desired, Znode current, CallerView view) {
    if (ItemQueue.isItem(path)) {
      return false; // its TTL is a lease, which belongs to the consumer
    }
    // A folder that stays loses nothing, so it must not fail the restore of a mere writer.
    boolean staysAsFolder =
        desired.lifetime().equals(Lifetime.CONTAINER)
            && Content.of(desired) != Content.VALUE
            && current.lifetime().equals(Lifetime.PERSISTENT);
    return !staysAsFolder || mayTakeOver(path, view);
  }

  private static boolean mayTakeOver(ZPath path, CallerView view) {
    return view.mayAt(Acl.DELETE, path.parent()) && view.mayAt(Acl.CREATE, path.parent());
  }

  private static boolean replacesRecipeState(
      ZPath path, Znode desired, Znode current, State state) {
    boolean restoresOtherContent =
        desired.dataLength() > 0 && Content.of(desired) != Content.of(current);
    Content stored = RecipeZnodes.contentOf(state.tree(), path, current);
    return restoresOtherContent && stored != Content.EMPTY && stored != Content.VALUE;
  }

  boolean has(ZnodeAttribute attribute) {
    return attributes.contains(attribute);
  }

  /** Whether only the versions differ, as they do after an earlier run. */
  boolean isEmpty() {
    return desired != null
        && current != null
        && attributes.isEmpty()
        && desired.childCreations() <= current.childCreations();
  }

  /** Whether the znode has no value, and is reaped once it has no children. */
  boolean isEmptyContainer() {
    return current != null
        && current.lifetime().equals(Lifetime.CONTAINER)
        && current.childCreations() > 0
        && current.dataLength() == 0;
  }

  /** Returns the size in characters of the ACL that must be written. */
  long aclChars() {
    if (desired == null || desired.acl() == Acl.OPEN) {
      return 0;
    }
    return current != null && !has(ZnodeAttribute.ACL) ? 0 : desired.acl().chars();
  }
}
