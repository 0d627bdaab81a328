package io.quorate.protocol.http.recipe.model;

import io.quorate.protocol.http.recipe.model.Operation.Copy;
import io.quorate.protocol.http.recipe.model.Operation.Delete;
import io.quorate.protocol.http.recipe.model.Operation.Restore;
import io.quorate.protocol.http.recipe.model.Snapshot.Node;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * All that happened between two idle states of the member: one action of a client, or 1 s of
 * timers.
 *
 * @param calls the call that was sent, and those that were answered
 * @param abandoned the calls whose connection was closed
 * @param released the WebSocket calls that were cancelled
 * @param pending the calls that still wait
 * @param liveSessions the sessions that a client or a pending call keeps alive
 * @param closedSession the session that its client has closed, or 0
 */
record Transition(
    Snapshot before,
    Snapshot after,
    List<Call> calls,
    List<Call> abandoned,
    List<Call> released,
    List<Call> pending,
    Set<Long> liveSessions,
    long closedSession) {

  boolean ranTimers() {
    return after.timeMs() > before.timeMs();
  }

  /** Returns the operations that may have had an effect. */
  <T extends Operation> List<T> applied(Class<T> type) {
    return calls.stream()
        .filter(call -> !call.isRejected() && !call.isReplayed())
        .map(call -> call.operation)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  <T extends Operation> boolean applied(Class<T> type, Predicate<T> filter) {
    return applied(type).stream().anyMatch(filter);
  }

  boolean appliedAt(Class<? extends Operation> type, ZPath path) {
    return applied(type, operation -> operation.path().equals(path));
  }

  /** Whether a client has deleted this znode, or moved it away. */
  boolean removed(ZPath path) {
    return applied(Delete.class, delete -> path.isWithin(delete.path()))
        || applied(Copy.class, copy -> copy.move() && path.isWithin(copy.path()));
  }

  boolean restored(ZPath path) {
    return applied(
        Restore.class, restore -> path.isWithin(restore.path()) && !spares(restore, path));
  }

  /** Whether the znode belongs to a recipe that exists strictly below the restored path. */
  private boolean spares(Restore restore, ZPath path) {
    ZPath object = Snapshot.queueOrSelf(path);
    if (object.equals(restore.path()) || !object.isWithin(restore.path())) {
      return false;
    }
    Snapshot past = restore.past();
    boolean isQueue =
        before.isQueue(object)
            || (past.isQueue(object) && past.find(object).filter(before::contains).isPresent());
    if (!path.equals(object)) {
      // Two snapshots do not show whether a queue that is gone was drained or deleted.
      boolean mayBeDrained =
          past.find(object)
                  .filter(queue -> queue.isContainer() && queue.data().isEmpty())
                  .isPresent()
              && after.select(node -> node.isItem() && node.object().equals(object)).isEmpty();
      return isQueue || mayBeDrained;
    }
    if (!before.data(path).isEmpty()) {
      return before.hasRecipeState(path);
    }
    boolean hadValue = !past.data(path).isEmpty() && !past.hasRecipeState(path);
    return !hadValue && (isQueue || !before.lockNodes(path).isEmpty());
  }

  /** Returns the znodes that a copy or a restore must have written, at their new paths. */
  List<Node> transferred() {
    var nodes = new ArrayList<Node>();
    for (Copy copy : applied(Copy.class)) {
      before
          .select(node -> node.path().isWithin(copy.path()))
          .forEach(node -> nodes.add(new Node(copy.destinationOf(node.path()), node.znode())));
    }
    applied(Restore.class)
        .forEach(restore -> nodes.addAll(restore.past().select(node -> restored(node.path()))));
    nodes.removeIf(node -> node.znode().isEphemeral());
    return nodes;
  }
}
