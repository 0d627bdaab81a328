package io.quorate.server.access;

import io.quorate.server.access.GainReport.Kind;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.Readers;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the one gain that a grant does not imply: everyone's access to the retained values of
 * deleted znodes, which the author of the grant no longer sees in the tree. Immutable.
 */
public final class DeletedValueCheck {
  private final ZPath servicesPath;

  public DeletedValueCheck(ZPath servicesPath) {
    this.servicesPath = servicesPath;
  }

  /** Reports the deleted values that the grants in {@code change} make readable by everyone. */
  public GainReport publishedBy(State before, State after, AccessChange change) {
    Predicate<ZPath> isAffected =
        switch (change) {
          case AccessChange.OfPolicy policy -> path -> true;
          case AccessChange.OfZnodes znodes -> openedPaths(before, after, znodes)::contains;
        };
    var values = new HashSet<OldValues.ValueId>();
    OldValues.forEachZnode(
        before,
        change.root(),
        old -> {
          if (isAffected.test(old.path()) && isPublished(old, before, after)) {
            values.add(old.valueId());
          }
          return true;
        });
    var tally = new GainTally();
    if (!values.isEmpty()) {
      tally.add(List.of(), Kind.OLD_ZNODE, values.size());
    }
    return tally.report(true);
  }

  /** Whether {@link #publishedBy} can find anything. This needs no search. */
  public static boolean mayBePublishedBy(State before, State after, AccessChange change) {
    return switch (change) {
      case AccessChange.OfPolicy(ZPath root) ->
          !Readers.ofPolicy(before, root).isEveryone()
              && Readers.ofPolicy(after, root).isEveryone();
      case AccessChange.OfZnodes znodes -> !openedPaths(before, after, znodes).isEmpty();
    };
  }

  boolean isPublished(OldValues.Version old, State before, State after) {
    return isDeleted(old, after) && isClientData(old) && becomesPublic(old, before, after);
  }

  private static Set<ZPath> openedPaths(State before, State after, AccessChange.OfZnodes change) {
    return change.operations().stream()
        .filter(Command.SetAcl.class::isInstance)
        .map(Command.Op::path)
        .filter(
            path -> before.find(path) != null && !isPublic(before, path) && isPublic(after, path))
        .collect(Collectors.toSet());
  }

  private static boolean isPublic(State state, ZPath path) {
    return state.find(path) instanceof Znode node
        && Readers.ofCurrent(state, path, node).isEveryone();
  }

  private static boolean isDeleted(OldValues.Version old, State state) {
    return !(state.find(old.path()) instanceof Znode node && node.czxid() == old.node().czxid());
  }

  /** Sessions, recipes and services delete znodes all the time, so they would block every grant. */
  private boolean isClientData(OldValues.Version old) {
    Znode node = old.node();
    return RecipeZnodes.Content.of(node) == RecipeZnodes.Content.VALUE
        && !node.isEphemeral()
        && !RecipeZnodes.isMarker(node.contentType().orElse(null))
        && !ItemQueue.isItem(old.path())
        && !old.path().isWithin(servicesPath);
  }

  /**
   * A newer znode at the path restricts the value only until it is deleted, which is never
   * rejected. So a policy must not rely on it.
   */
  private static boolean becomesPublic(OldValues.Version old, State before, State after) {
    if (old.readersIn(before, before.history()).isEveryone()) {
      return false;
    }
    if (old.readersIn(after, before.history()).isEveryone()) {
      return true;
    }
    return !Readers.ofPolicy(before, old.path()).isEveryone()
        && Readers.ofPolicy(after, old.path()).isEveryone()
        && Readers.ofDeleted(before, old.path(), old.node().acl(), old.position()).isEveryone();
  }
}
