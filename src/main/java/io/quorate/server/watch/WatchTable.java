package io.quorate.server.watch;

import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Indexes watch subscriptions by path and dispatches events to them. Also holds the dispatched
 * state: the latest state whose events have been delivered to all subscribers.
 *
 * <p>The applier's listener in {@code QuorateServer} calls {@link #dispatch}. The {@link
 * Subscriber} of a WebSocket subscription or a server-sent event stream is its {@code EventQueue}.
 *
 * <p>Thread-safe; one lock guards all state. To register a watch, a caller reads the dispatched
 * state, subscribes and enqueues its response in a single {@link #atomically} step. {@link
 * #dispatch} advances the state and enqueues the events under the same lock. No event can therefore
 * be missed, or overtake the response that registered the watch.
 */
public final class WatchTable {
  private final Lock lock;
  private final Map<ZPath, List<Subscription>> byExactPath = new HashMap<>();
  private final Map<ZPath, List<Subscription>> byAncestorPath = new HashMap<>();

  /** The subscriptions below a queue or lock that need its ACL events. */
  private final Map<ZPath, Set<Subscription>> byGoverningPath = new HashMap<>();

  /** Written under the lock. */
  private final StateHolder dispatchedState;

  private long count;

  /**
   * @param lock must be reentrant
   */
  public WatchTable(State state, Lock lock) {
    this.lock = lock;
    this.dispatchedState = new StateHolder(state);
  }

  /** The event types and the depth that a subscription covers. */
  public enum Scope {
    /** Creation, update and deletion of the znode, and changes to its list of children. */
    NODE,
    /** As {@link #NODE}, plus creation, update and deletion of its children. */
    CHILDREN,
    /** Creation, update and deletion of the znode and all its descendants. */
    SUBTREE,
    NODE_WITH_ACLS,
    CHILDREN_WITH_ACLS,
    SUBTREE_WITH_ACLS;

    /** Adds the ACL changes of the covered znodes, and of a queue or lock that they belong to. */
    public Scope withAcls() {
      return switch (this) {
        case NODE, NODE_WITH_ACLS -> NODE_WITH_ACLS;
        case CHILDREN, CHILDREN_WITH_ACLS -> CHILDREN_WITH_ACLS;
        case SUBTREE, SUBTREE_WITH_ACLS -> SUBTREE_WITH_ACLS;
      };
    }

    private boolean hasAcls() {
      return this == withAcls();
    }

    public boolean coversChildren() {
      return withAcls() != NODE_WITH_ACLS;
    }

    private List<ZPath> governingPaths(ZPath watched) {
      return hasAcls() ? RecipeZnodes.governingAncestors(watched) : List.of();
    }

    /** Returns whether a subscription on {@code watched} with this scope receives {@code event}. */
    public boolean matches(ZPath watched, TreeEvent event) {
      ZPath path = event.path();
      if (event.kind() == TreeEvent.Kind.CHILDREN) {
        return !isSubtree() && path.equals(watched);
      }
      if (event.kind() == TreeEvent.Kind.ACL && !hasAcls()) {
        return false;
      }
      if (event.kind() == TreeEvent.Kind.ACL && governingPaths(watched).contains(path)) {
        return true;
      }
      return switch (this) {
        case NODE, NODE_WITH_ACLS -> path.equals(watched);
        case CHILDREN, CHILDREN_WITH_ACLS ->
            path.equals(watched) || !path.isRoot() && path.parent().equals(watched);
        case SUBTREE, SUBTREE_WITH_ACLS -> path.isWithin(watched);
      };
    }

    public boolean isSubtree() {
      return this == SUBTREE || this == SUBTREE_WITH_ACLS;
    }
  }

  /** Receives watch events. */
  public interface Subscriber {
    /**
     * Called for each event in log order, on the applier thread and under the table's lock. Must do
     * no more than enqueue the event or cancel subscriptions.
     *
     * @param after the state after the entire log entry that produced the event
     */
    void onEvent(TreeEvent event, State after);

    /**
     * Called when the whole state is replaced. The events in between are available only from the
     * history.
     */
    void onStateReplaced(State after);
  }

  /** A subscriber's registration for one path and scope. */
  public final class Subscription {
    private final ZPath path;
    private final Scope scope;
    private final Subscriber subscriber;
    private boolean cancelled;

    // Indexes in the two per-path lists, for O(1) removal.
    private int exactIndex;
    private int ancestorIndex;

    private Subscription(ZPath path, Scope scope, Subscriber subscriber) {
      this.path = path;
      this.scope = scope;
      this.subscriber = subscriber;
    }

    public ZPath path() {
      return path;
    }

    /** Cancels the subscription. No event is delivered afterwards. Idempotent. */
    public void cancel() {
      lock.lock();
      try {
        if (!cancelled) {
          cancelled = true;
          count--;
          for (ZPath above : scope.governingPaths(path)) {
            byGoverningPath.computeIfPresent(
                above, (key, set) -> set.remove(this) && set.isEmpty() ? null : set);
          }
          remove(byExactPath, path, exactIndex, (moved, slot) -> moved.exactIndex = slot);
          if (scope.coversChildren()) {
            remove(
                byAncestorPath, path, ancestorIndex, (moved, slot) -> moved.ancestorIndex = slot);
          }
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /**
   * Runs {@code step} on the dispatched state while holding the lock, so that no event is
   * dispatched concurrently. The step may subscribe and cancel, but must not block.
   */
  public <T> T atomically(Function<State, T> step) {
    lock.lock();
    try {
      return step.apply(dispatchedState.get());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the latest state, whose events may still be in dispatch. Used to authorize reads. Costs
   * one volatile read.
   */
  public State latestState() {
    return dispatchedState.get();
  }

  /** Returns the latest state whose events have been delivered to all subscribers. */
  public State dispatchedState() {
    return atomically(state -> state);
  }

  public Subscription subscribe(ZPath path, Scope scope, Subscriber subscriber) {
    lock.lock();
    try {
      var subscription = new Subscription(path, scope, subscriber);
      subscription.exactIndex = add(byExactPath, subscription);
      if (scope.coversChildren()) {
        subscription.ancestorIndex = add(byAncestorPath, subscription);
      }
      for (ZPath above : scope.governingPaths(path)) {
        byGoverningPath.computeIfAbsent(above, key -> new LinkedHashSet<>()).add(subscription);
      }
      count++;
      return subscription;
    } finally {
      lock.unlock();
    }
  }

  private static int add(Map<ZPath, List<Subscription>> index, Subscription subscription) {
    List<Subscription> list = index.computeIfAbsent(subscription.path, path -> new ArrayList<>(1));
    list.add(subscription);
    return list.size() - 1;
  }

  /** Returns the number of subscriptions. */
  public long count() {
    lock.lock();
    try {
      return count;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Delivers the events of {@code changes} to the matching subscribers. {@code after} is the state
   * that includes the changes.
   */
  public void dispatch(State after, List<HistoryEntry> changes) {
    lock.lock();
    try {
      dispatchedState.set(after);
      if (count == 0) {
        return;
      }
      for (HistoryEntry entry : changes) {
        for (TreeEvent event : entry.events()) {
          deliver(event, after);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Replaces the dispatched state, for example after a snapshot is installed, and notifies all
   * subscribers.
   */
  public void replaceState(State after) {
    lock.lock();
    try {
      dispatchedState.set(after);
      var subscribers = new LinkedHashSet<Subscriber>();
      byExactPath
          .values()
          .forEach(list -> list.forEach(subscription -> subscribers.add(subscription.subscriber)));
      for (Subscriber subscriber : subscribers) {
        subscriber.onStateReplaced(after);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Releases the dispatched state and runs {@code replace}, which must call {@link #replaceState}
   * or fail {@code load}. The lock is held throughout, so that no other thread waits for the state
   * while it holds the lock.
   */
  public void releaseDuring(CompletionStage<?> load, Runnable replace) {
    lock.lock();
    try {
      dispatchedState.release(load);
      replace.run();
    } finally {
      lock.unlock();
    }
  }

  private void deliver(TreeEvent event, State after) {
    ZPath path = event.path();
    boolean children = event.kind() == TreeEvent.Kind.CHILDREN;
    deliver(byExactPath.get(path), event, after, children ? Relation.CHILD_LIST : Relation.SELF);
    if (event.kind() == TreeEvent.Kind.ACL) {
      deliver(byGoverningPath.get(path), event, after, Relation.GOVERNING);
    }
    if (children || byAncestorPath.isEmpty() || path.isRoot()) {
      return;
    }
    ZPath ancestor = path.parent();
    deliver(byAncestorPath.get(ancestor), event, after, Relation.CHILD);
    while (!ancestor.isRoot()) {
      ancestor = ancestor.parent();
      deliver(byAncestorPath.get(ancestor), event, after, Relation.DESCENDANT);
    }
  }

  /** The relation of an event's znode to a watched path. */
  private enum Relation {
    GOVERNING,
    SELF,
    CHILD_LIST,
    CHILD,
    DESCENDANT;

    boolean matches(Scope scope) {
      return switch (this) {
        case GOVERNING, SELF -> true;
        case CHILD_LIST -> !scope.isSubtree();
        case CHILD -> scope.coversChildren();
        case DESCENDANT -> scope.isSubtree();
      };
    }
  }

  private static void deliver(
      @Nullable Collection<Subscription> subscriptions,
      TreeEvent event,
      State after,
      Relation relation) {
    if (subscriptions == null) {
      return;
    }
    // Iterate over a copy, because a subscriber may cancel or add a subscription in its callback.
    boolean acl = event.kind() == TreeEvent.Kind.ACL;
    for (Subscription subscription : List.copyOf(subscriptions)) {
      if (!subscription.cancelled
          && relation.matches(subscription.scope)
          && (!acl || subscription.scope.hasAcls())) {
        subscription.subscriber.onEvent(event, after);
      }
    }
  }

  /**
   * Removes a subscription in O(1) by moving the last one into its slot; a path may have 10,000
   * subscriptions.
   */
  private static void remove(
      Map<ZPath, List<Subscription>> index,
      ZPath path,
      int slot,
      ObjIntConsumer<Subscription> updateIndex) {
    List<Subscription> list = index.get(path);
    if (list == null) {
      return;
    }
    Subscription last = list.removeLast();
    if (list.isEmpty()) {
      index.remove(path);
    } else if (slot < list.size()) {
      list.set(slot, last);
      updateIndex.accept(last, slot);
    }
  }

  /** Returns the number of subscriptions per watched path, for monitoring. */
  public Map<ZPath, Integer> countsByPath() {
    lock.lock();
    try {
      var counts = new java.util.TreeMap<ZPath, Integer>(Comparator.naturalOrder());
      byExactPath.forEach((path, list) -> counts.put(path, list.size()));
      return counts;
    } finally {
      lock.unlock();
    }
  }
}
