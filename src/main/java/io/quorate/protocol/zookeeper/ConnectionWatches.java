package io.quorate.protocol.zookeeper;

import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.DisclosedPaths;
import io.quorate.server.overload.FairShares;
import io.quorate.server.watch.WatchTable;
import io.quorate.server.watch.WatchTable.Scope;
import io.quorate.server.watch.WatchTable.Subscription;
import io.quorate.state.ErrorCode;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The watches of one connection, with ZooKeeper's semantics: one-shot data and child watches,
 * persistent watches and persistent recursive watches.
 *
 * <p>All state except the identities is guarded by the {@link WatchTable}'s lock: events are
 * delivered under it, and watches are changed inside {@link WatchTable#atomically}.
 *
 * <p>Source: ZooKeeper's {@code WatchManager}, of which {@code DataTree} has one for data and one
 * for children. An event that matches several watches is delivered once, as is a deletion that
 * matches both a data and a child watch. There are 2 exceptions. A data change does not trigger the
 * watches described in {@link LatchWatches}. An event of an item, lock node or group member that
 * the client may not read triggers no watch, unless it is a deletion.
 */
final class ConnectionWatches implements WatchTable.Subscriber {
  static final int NODE_CREATED = 1;
  static final int NODE_DELETED = 2;
  static final int NODE_DATA_CHANGED = 3;
  static final int NODE_CHILDREN_CHANGED = 4;

  static final int STANDARD = 1;
  static final int PERSISTENT = 2;
  static final int RECURSIVE = 4;

  /** The zxid of synthetic events for changes that happened while the client was disconnected. */
  static final long CATCH_UP_ZXID = -1;

  /**
   * Returned by {@link #register(PendingRequest, State)} when it must be called again. It works in
   * short batches because the Applier needs the same lock.
   */
  static final int MORE = Integer.MIN_VALUE;

  private static final int QUOTA_EXCEEDED = ErrorCode.QUOTAEXCEEDED.number();

  /** Number of watches registered or removed per acquisition of the lock. */
  private static final int BATCH_SIZE = 500;

  /** Estimated heap size of a watch, including its map and list entries. */
  private static final int WATCH_BYTES = 300;

  private final WatchTable table;
  private final Sink sink;
  private final long session;
  private final FairShares.Share budget;
  private final Map<ZPath, PathWatches> watchesByPath = new HashMap<>();
  private int recursiveCount;
  private boolean closed;
  private @Nullable EventPosition lastPosition;
  private volatile List<Identity> identities;

  /** Receives events in order. Called under the table's lock, so it must only enqueue them. */
  interface Sink {
    /**
     * Delivers a watch event.
     *
     * @param stateAfter the state after the event
     */
    void onEvent(int type, ZPath path, long zxid, State stateAfter);

    /**
     * Called when an event cannot be delivered. The connection must close, and the client catches
     * up when it reconnects.
     */
    void onEventsLost();

    /**
     * Called when a leader latch has missed the deletion of its predecessor. The connection must
     * close, because the latch checks its position again only after a reconnect.
     */
    void onLatchStranded();
  }

  private static final class PathWatches {
    int dataModes;
    int childModes;

    /** An event for a persistent watch has made the client drop a latch's one-shot watch. */
    boolean hasLostLatchWatch;

    @Nullable Subscription node;
    @Nullable Subscription subtree;
  }

  ConnectionWatches(
      WatchTable table,
      Sink sink,
      long session,
      List<Identity> identities,
      FairShares.Share budget) {
    this.table = table;
    this.sink = sink;
    this.session = session;
    this.budget = budget;
    this.identities = identities;
  }

  /** Updates the client's identities. Events for znodes that it may not read are suppressed. */
  void setIdentities(List<Identity> newIdentities) {
    identities = newIdentities;
  }

  /**
   * Registers, checks or removes watches for a request, atomically with the read of {@code state}
   * from which its reply is built.
   *
   * @return the error code for the reply header, 0 on success, or {@link #MORE} if it must be
   *     called again
   */
  int register(PendingRequest pending, State state) {
    List<Identity> caller = pending.identities;
    return switch (pending.request) {
      case Request.Exists exists -> {
        ZPath path = exists.path();
        int error = checkReadable(state, path, caller);
        boolean watched =
            path == null
                || error != 0 && error != ErrorCode.NONODE.number()
                || watchData(path, STANDARD);
        yield watched ? error : QUOTA_EXCEEDED;
      }
      case Request.GetData get -> {
        ZPath path = get.path();
        int error = checkReadable(state, path, caller);
        yield path == null || error != 0 || watchData(path, STANDARD) ? error : QUOTA_EXCEEDED;
      }
      case Request.GetChildren get -> {
        ZPath path = get.path();
        int error = checkReadable(state, path, caller);
        yield path == null || error != 0 || watchChildren(path, STANDARD) ? error : QUOTA_EXCEEDED;
      }
      case Request.AddWatch add -> {
        ZPath path = add.path();
        boolean watched =
            path == null || (add.recursive() ? watchRecursively(path) : watchPersistently(path));
        yield watched ? 0 : QUOTA_EXCEEDED;
      }
      case Request.SetWatches set -> restore(set, pending, state);
      case Request.CheckWatches check ->
          check.path() != null && contains(check.path(), check.kind())
              ? 0
              : ErrorCode.NOWATCHER.number();
      case Request.RemoveWatches remove ->
          remove.path() != null && remove(remove.path(), remove.kind())
              ? 0
              : ErrorCode.NOWATCHER.number();
      default -> throw new IllegalStateException(pending.request + " is not a watch request");
    };
  }

  private static int checkReadable(State state, @Nullable ZPath path, List<Identity> caller) {
    return ReplyEncoder.checkReadable(CallerView.of(state, caller), path);
  }

  boolean watchData(ZPath path, int mode) {
    return register(path, mode, 0);
  }

  boolean watchChildren(ZPath path, int mode) {
    return register(path, 0, mode);
  }

  boolean watchPersistently(ZPath path) {
    return register(path, PERSISTENT, PERSISTENT);
  }

  boolean watchRecursively(ZPath path) {
    return register(path, RECURSIVE, 0);
  }

  /** Returns false if the watch would exceed the memory budget for watches. */
  private boolean register(ZPath path, int dataModes, int childModes) {
    if (closed) {
      return true;
    }
    PathWatches watch = watchesByPath.get(path);
    if (watch == null) {
      if (!budget.tryAcquire(heapBytes(path))) {
        return false;
      }
      watch = new PathWatches();
      watchesByPath.put(path, watch);
    }
    watch.dataModes |= dataModes;
    watch.childModes |= childModes;
    updateSubscriptions(path, watch);
    return true;
  }

  private static long heapBytes(ZPath path) {
    return WATCH_BYTES + path.toString().length();
  }

  /** Whether such a watch exists; see ZooKeeper's {@code DataTree.containsWatcher}. */
  boolean contains(ZPath path, Request.WatchKind kind) {
    PathWatches watch = watchesByPath.get(path);
    if (watch == null) {
      return false;
    }
    return switch (kind) {
      case CHILDREN -> (watch.childModes & STANDARD) != 0;
      case DATA -> (watch.dataModes & STANDARD) != 0;
      case PERSISTENT -> (watch.dataModes & PERSISTENT) != 0;
      case RECURSIVE -> (watch.dataModes & RECURSIVE) != 0;
      case ANY -> true;
    };
  }

  /**
   * Removes a watch and returns whether it existed; see ZooKeeper's {@code DataTree.removeWatch}.
   */
  boolean remove(ZPath path, Request.WatchKind kind) {
    PathWatches watch = watchesByPath.get(path);
    if (watch == null) {
      return false;
    }
    int dataBefore = watch.dataModes;
    int childrenBefore = watch.childModes;
    switch (kind) {
      case CHILDREN -> watch.childModes &= ~STANDARD;
      case DATA -> watch.dataModes &= ~STANDARD;
      case PERSISTENT -> {
        watch.dataModes &= ~PERSISTENT;
        watch.childModes &= ~PERSISTENT;
      }
      case RECURSIVE -> watch.dataModes &= ~RECURSIVE;
      case ANY -> {
        watch.dataModes = 0;
        watch.childModes = 0;
      }
    }
    updateSubscriptions(path, watch);
    return watch.dataModes != dataBefore || watch.childModes != childrenBefore;
  }

  /**
   * Restores the next batch of a reconnecting client's watches. A watch whose znode has changed
   * since fires instead.
   */
  private int restore(Request.SetWatches set, PendingRequest pending, State state) {
    int end = Math.min(set.watches().size(), pending.restoredWatchCount + BATCH_SIZE);
    while (pending.restoredWatchCount < end) {
      Request.PreviousWatch watch = set.watches().get(pending.restoredWatchCount++);
      if (!restore(watch, set.sinceZxid(), state, pending.identities)) {
        sink.onEventsLost(); // the client restores them on another member
        return ErrorCode.QUOTAEXCEEDED.number();
      }
    }
    return end == set.watches().size() ? 0 : MORE;
  }

  private boolean restore(
      Request.PreviousWatch watch, long sinceZxid, State state, List<Identity> caller) {
    ZPath path = watch.path();
    CallerView view = CallerView.of(state, caller);
    boolean isMissing = view.isAbsent(path);
    // An unreadable znode always fires: firing only after a change would reveal that it had
    // changed.
    Znode node = DisclosedPaths.find(view, path);
    return switch (watch.kind()) {
      case DATA -> {
        boolean isUnchanged = node != null && node.mzxid() <= sinceZxid;
        if (isUnchanged || LatchWatches.isPredecessor(path, node, session, state)) {
          yield watchData(path, STANDARD);
        }
        sink.onEvent(isMissing ? NODE_DELETED : NODE_DATA_CHANGED, path, CATCH_UP_ZXID, state);
        yield true;
      }
      case EXISTS -> {
        // The events of a hidden path must not depend on whether it exists.
        if (isMissing || view.hides(path)) {
          yield watchData(path, STANDARD);
        }
        sink.onEvent(NODE_CREATED, path, CATCH_UP_ZXID, state);
        yield true;
      }
      case CHILDREN -> {
        if (node != null && node.pzxid() <= sinceZxid) {
          yield watchChildren(path, STANDARD);
        }
        sink.onEvent(isMissing ? NODE_DELETED : NODE_CHILDREN_CHANGED, path, CATCH_UP_ZXID, state);
        yield true;
      }
      case PERSISTENT -> watchPersistently(path);
      case RECURSIVE -> watchRecursively(path);
    };
  }

  /**
   * Removes one batch of watches and stops accepting new ones.
   *
   * @return whether all watches have been removed
   */
  boolean close() {
    return table.atomically(
        state -> {
          closed = true;
          var batch =
              new ArrayList<Map.Entry<ZPath, PathWatches>>(
                  Math.min(watchesByPath.size(), BATCH_SIZE));
          for (Map.Entry<ZPath, PathWatches> entry : watchesByPath.entrySet()) {
            if (batch.size() == BATCH_SIZE) {
              break;
            }
            batch.add(entry);
          }
          for (Map.Entry<ZPath, PathWatches> entry : batch) {
            entry.getValue().dataModes = 0;
            entry.getValue().childModes = 0;
            updateSubscriptions(entry.getKey(), entry.getValue());
          }
          if (watchesByPath.isEmpty()) {
            budget.close();
          }
          return watchesByPath.isEmpty();
        });
  }

  /** Returns the watched paths. The caller must hold the table's lock. */
  Set<ZPath> paths() {
    return watchesByPath.keySet();
  }

  @Override
  public void onEvent(TreeEvent event, State after) {
    // Several of this connection's subscriptions may match; the first call handles them all.
    if (closed || event.position().equals(lastPosition)) {
      return;
    }
    lastPosition = event.position();
    boolean isDeletion = event.kind() == TreeEvent.Kind.DELETED;
    boolean isRecipeZnode =
        RecipeZnodes.ownerOfVersion(event.path(), event.node(), after.level()) != null;
    boolean isHidden = isRecipeZnode && !CallerView.of(after, identities).mayRead(event);
    if (isHidden && !isDeletion) {
      return; // keeps one-time watches: the client may read the version that replaces this one
    }
    boolean strandsLatch = isDeletion && hasLostLatchWatch(event, after);
    boolean matched =
        switch (event.kind()) {
          case CREATED -> triggerDataWatches(event.path());
          case CHANGED -> triggerOnDataChange(event, after);
          case CHILDREN -> triggerChildWatches(event.path());
          case DELETED -> triggerDataWatches(event.path()) | triggerChildWatches(event.path());
          case ACL -> false;
        };
    if (matched && (isRecipeZnode ? !isHidden : hadReadPermission(event, after))) {
      sink.onEvent(eventType(event.kind()), event.path(), event.position().zxid(), after);
    }
    if (strandsLatch) {
      sink.onLatchStranded();
    }
  }

  private boolean hadReadPermission(TreeEvent event, State after) {
    CallerView view = CallerView.of(after, identities);
    return view.may(Acl.READ, event.path(), event.acl())
        || DisclosedPaths.isReadableConfig(view, event.path(), event.acl());
  }

  private boolean hasLostLatchWatch(TreeEvent event, State after) {
    PathWatches watch = watchesByPath.get(event.path());
    return watch != null
        && watch.hasLostLatchWatch
        && LatchWatches.isPredecessor(event.path(), event.node(), session, after);
  }

  private boolean triggerOnDataChange(TreeEvent event, State after) {
    ZPath path = event.path();
    PathWatches watch = watchesByPath.get(path);
    if (watch == null
        || (watch.dataModes & STANDARD) == 0
        || !LatchWatches.isPredecessor(path, event.node(), session, after)) {
      return triggerDataWatches(path);
    }
    // The protocol cannot address an event to only some of a client's watches.
    boolean hasPersistentWatch = watch.dataModes != STANDARD || hasRecursiveWatchOnAncestor(path);
    watch.hasLostLatchWatch |= hasPersistentWatch;
    return hasPersistentWatch;
  }

  private static int eventType(TreeEvent.Kind kind) {
    return switch (kind) {
      case CREATED -> NODE_CREATED;
      case DELETED -> NODE_DELETED;
      case CHANGED -> NODE_DATA_CHANGED;
      case CHILDREN -> NODE_CHILDREN_CHANGED;
      case ACL ->
          throw new IllegalArgumentException("the ZooKeeper protocol has no event for ACL changes");
    };
  }

  private boolean triggerDataWatches(ZPath path) {
    PathWatches watch = watchesByPath.get(path);
    boolean matched = watch != null && watch.dataModes != 0;
    if (watch != null && (watch.dataModes & STANDARD) != 0) {
      watch.dataModes &= ~STANDARD;
      updateSubscriptions(path, watch);
    }
    return matched || hasRecursiveWatchOnAncestor(path);
  }

  private boolean triggerChildWatches(ZPath path) {
    PathWatches watch = watchesByPath.get(path);
    if (watch == null || watch.childModes == 0) {
      return false;
    }
    if ((watch.childModes & STANDARD) != 0) {
      watch.childModes &= ~STANDARD;
      updateSubscriptions(path, watch);
    }
    return true;
  }

  private boolean hasRecursiveWatchOnAncestor(ZPath path) {
    if (recursiveCount == 0) {
      return false;
    }
    ZPath ancestor = path;
    while (!ancestor.isRoot()) {
      ancestor = ancestor.parent();
      PathWatches watch = watchesByPath.get(ancestor);
      if (watch != null && (watch.dataModes & RECURSIVE) != 0) {
        return true;
      }
    }
    return false;
  }

  /** Subscribes or cancels so that the table matches {@code watch}. */
  private void updateSubscriptions(ZPath path, PathWatches watch) {
    boolean wantsNode = ((watch.dataModes | watch.childModes) & (STANDARD | PERSISTENT)) != 0;
    if (wantsNode && watch.node == null) {
      watch.node = table.subscribe(path, Scope.NODE, this);
    } else if (!wantsNode && watch.node != null) {
      watch.node.cancel();
      watch.node = null;
    }
    boolean wantsSubtree = (watch.dataModes & RECURSIVE) != 0;
    if (wantsSubtree && watch.subtree == null) {
      watch.subtree = table.subscribe(path, Scope.SUBTREE, this);
      recursiveCount++;
    } else if (!wantsSubtree && watch.subtree != null) {
      watch.subtree.cancel();
      watch.subtree = null;
      recursiveCount--;
    }
    if (!wantsNode && !wantsSubtree) {
      watchesByPath.remove(path);
      budget.release(heapBytes(path));
    }
  }

  @Override
  public void onStateReplaced(State after) {
    sink.onEventsLost();
  }
}
