package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.security.auth.CallerView;
import io.quorate.state.ItemQueue;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.RecipeZnodes.Content;
import io.quorate.state.State;
import io.quorate.state.WaitQueue;
import io.quorate.state.history.History;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The existing queues, counters, locks, barriers and groups strictly below the root of a transfer.
 * Rolling one back would lose or repeat work. A client's values in or below a recipe's znode are
 * not part of the recipe. The items of a queue that was reaped after its consumers drained it are
 * finished work too, and a ShedLock lock is left alone even if it is missing now. Not thread-safe.
 */
final class LiveRecipes {
  // The default path of our ShedLock provider, and the content type of its locks.
  private static final ZPath SHEDLOCK_PATH = ZPath.of("/shedlock");
  private static final String SHEDLOCK_TYPE = "application/vnd.quorate.shedlock";

  /** The zxid of records, which have no position in this cluster's history. */
  private static final long NO_ZXID = -1;

  private final ZnodeTree past;
  private final long pastZxid;
  private final State current;
  private final ZPath root;

  /** False for an import or an apply, which create the recipes that do not exist. */
  private final boolean sparesDeleted;

  /** Avoids examining a queue again for each of its items. */
  private final Map<ZPath, Boolean> isQueueByPath = new HashMap<>();

  /** See {@link #findDeletedItems}; null until a restore would recreate an item. */
  private @Nullable Map<ZPath, Boolean> hadItemsWhenDeleted;

  LiveRecipes(CallerView target, ZPath root) {
    this(target, root, true);
  }

  private LiveRecipes(CallerView target, ZPath root, boolean sparesDeleted) {
    this.sparesDeleted = sparesDeleted;
    this.past = target.unfilteredTree();
    this.pastZxid = target.zxid();
    this.current = target.state();
    this.root = root;
  }

  /**
   * @param isRestore if so, any queue of the records that no longer exists may have been drained,
   *     and is left alone with its descendants
   */
  static LiveRecipes ofRecords(
      ZnodeTree records, CallerView current, ZPath root, boolean isRestore) {
    return new LiveRecipes(current.at(records, NO_ZXID), root, isRestore);
  }

  /** Whether the queue of the item at {@code path} has it neither ready nor leased. */
  boolean isMissingItem(ZPath path) {
    return ItemQueue.isItem(path)
        && ItemQueue.ITEM_FOLDERS.stream()
            .allMatch(
                folder ->
                    current.find(path.parent().parent().child(folder).child(path.name())) == null);
  }

  /** Whether {@code path} is a queue of the records that no longer exists. */
  boolean isDeletedQueue(ZPath path) {
    return sparesDeleted
        && pastZxid == NO_ZXID
        && current.find(path) == null
        && past.find(path) instanceof Znode old
        && isQueue(past, path, old);
  }

  /** Returns the path of the recipe to which the past or current znode at {@code path} belongs. */
  Optional<ZPath> ownerOf(ZPath path) {
    if (!isBelowRoot(path)) {
      return Optional.empty();
    }
    // A value below a deleted queue would bring back the queue's znode as its parent.
    for (ZPath queue = path; pastZxid == NO_ZXID && !queue.equals(root); queue = queue.parent()) {
      if (isDeletedQueue(queue)) {
        return Optional.of(queue);
      }
    }
    for (ZPath child = path; !child.parent().equals(root); child = child.parent()) {
      if (ItemQueue.ITEM_FOLDERS.contains(child.name())
          && isQueueByPath.computeIfAbsent(child.parent(), this::isLiveQueue)) {
        return Optional.of(child.parent());
      }
    }
    if (sparesDeleted && ItemQueue.isItem(path) && wasDrained(path.parent().parent())) {
      return Optional.of(path.parent().parent());
    }
    return isRecipeZnode(path) ? Optional.of(path) : Optional.empty();
  }

  private boolean isRecipeZnode(ZPath path) {
    Znode node = current.find(path);
    boolean isCounter = node != null && RecipeZnodes.isCounter(node);
    boolean isShedLock =
        (node != null || sparesDeleted) && isShedLock(path, node == null ? past.find(path) : node);
    if (isCounter || isShedLock) {
      return true;
    }
    if (node == null || node.isEphemeral() || hasValue(current.tree(), path, node)) {
      return false;
    }
    if (node.dataLength() > 0) {
      return true; // queue settings, the last grant or a barrier's round
    }
    boolean isInUse = isLiveQueue(path) || !WaitQueue.of(current, path).lockNodes(1).isEmpty();
    return isInUse && !hasValue(past, path, past.find(path));
  }

  private static boolean isShedLock(ZPath path, @Nullable Znode node) {
    return path.parent().equals(SHEDLOCK_PATH)
        || (node != null && SHEDLOCK_TYPE.equals(node.contentType().orElse(null)));
  }

  /** A drained queue loses its item folders, but has not been deleted while its znode remains. */
  private boolean isLiveQueue(ZPath path) {
    Znode node = current.find(path);
    if (node == null) {
      return false;
    }
    return isQueue(current.tree(), path, node)
        || (past.find(path) instanceof Znode old
            && (sparesDeleted || node.childCreations() > 0)
            && (pastZxid == NO_ZXID || old.czxid() == node.czxid())
            && isQueue(past, path, old));
  }

  private boolean wasDrained(ZPath queue) {
    Znode old = past.find(queue);
    if (!isBelowRoot(queue) || old == null || !old.isReapable() || old.dataLength() > 0) {
      return false;
    }
    if (hadItemsWhenDeleted == null) {
      hadItemsWhenDeleted = findDeletedItems();
    }
    return !hadItemsWhenDeleted.getOrDefault(queue, true);
  }

  /**
   * Returns, for each past queue that has been deleted, whether its first deletion included items.
   * Empty if the history does not reach back that far.
   */
  private Map<ZPath, Boolean> findDeletedItems() {
    var hadItems = new HashMap<ZPath, Boolean>();
    if (pastZxid < current.history().retainedAfter()) {
      return hadItems;
    }
    try (History.Pin pin = current.history().pin(pastZxid + 1)) {
      if (pin == null) {
        throw Problem.gone("the retained history no longer reaches back to " + Json.hex(pastZxid));
      }
      for (History.Entries entries = current.history().from(pastZxid + 1); entries.nextOffset(); ) {
        List<ZPath> deleted =
            entries.value().events().stream()
                .filter(event -> event.kind() == TreeEvent.Kind.DELETED)
                .map(TreeEvent::path)
                .filter(this::isBelowRoot)
                .toList();
        Set<ZPath> queuesOfItems =
            deleted.stream()
                .filter(ItemQueue::isItem)
                .map(item -> item.parent().parent())
                .collect(Collectors.toSet());
        for (ZPath path : deleted) {
          if (past.find(path) instanceof Znode old && isQueue(past, path, old)) {
            hadItems.putIfAbsent(path, queuesOfItems.contains(path));
          }
        }
      }
    }
    return hadItems;
  }

  private boolean isBelowRoot(ZPath path) {
    return path.isWithin(root) && !path.equals(root);
  }

  private static boolean isQueue(ZnodeTree tree, ZPath path, Znode node) {
    return Content.of(node) == Content.QUEUE_SETTINGS
        ? RecipeZnodes.hasQueueSettings(tree, path, node)
        : RecipeZnodes.isQueue(tree, path, node);
  }

  private static boolean hasValue(ZnodeTree tree, ZPath path, @Nullable Znode node) {
    return node != null && RecipeZnodes.contentOf(tree, path, node) == Content.VALUE;
  }
}
