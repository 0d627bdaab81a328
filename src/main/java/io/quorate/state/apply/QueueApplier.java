package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.ReadyItems;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies commands on the items of an {@link ItemQueue}.
 *
 * <p>The queue znode's ACL authorizes them: CREATE to add items, DELETE to take and complete them,
 * and WRITE to configure the queue. Its descendants inherit that ACL. An item whose ACL was changed
 * is taken like any other.
 */
final class QueueApplier {
  // The backoff with which an exhausted item waits for its dead-letter queue.
  private static final long MIN_DEAD_LETTER_RETRY_MS = 10_000;
  private static final long MAX_DEAD_LETTER_RETRY_MS = 3_600_000;

  private final CommandContext context;
  private final ZnodeApplier znodes;
  private final QueueConfigurer queues;

  QueueApplier(CommandContext context, ZnodeApplier znodes) {
    this.context = context;
    this.znodes = znodes;
    this.queues = new QueueConfigurer(context, znodes);
  }

  Outcome apply(Command.OfQueue command) {
    return switch (command) {
      case Command.AddItem add -> add(add);
      case Command.TakeItems take -> take(take);
      case Command.Lend lend ->
          withLeasedItem(
              lend.queue(),
              lend.item(),
              lend.fencingToken(),
              (path, item) -> renewLease(path, item, lend.leaseMs()));
      case Command.ReturnItem(ZPath queue, String name, long fencingToken) ->
          withLeasedItem(
              queue,
              name,
              fencingToken,
              (path, item) -> makeReady(path, item, queue, Math.max(0, item.version() - 1)));
      case Command.EndLease end -> expireLease(end);
      case Command.Requeue requeue -> requeue(requeue);
      case Command.SetQueue set -> queues.configure(set);
    };
  }

  private Outcome add(Command.AddItem add) {
    ZPath queue = add.queue();
    ZPath folder = queue.child(add.delayMs() > 0 ? ItemQueue.DELAYED : ItemQueue.READY);
    ZPath path = folder.child(nextItemName(queue, add.priority()));
    Rejected rejection = queues.authorize(queue, Acl.CREATE, "add items to");
    if (rejection == null) {
      rejection = znodes.validateNew(path, add.data(), Lifetime.PERSISTENT);
    }
    if (rejection == null && !canInsert(path)) {
      rejection =
          Rejected.of(
              ErrorCode.CONFLICT,
              folder,
              "cannot add an item to " + folder + ": another znode is in the way");
    }
    if (rejection == null) {
      rejection = queues.create(queue);
    }
    if (rejection != null) {
      return rejection;
    }
    Znode node = context.existing(queue);
    int max = ItemQueue.Config.of(queue, node, context.level()).maxItems();
    if (queues.countItems(queue) >= max) {
      return full(queue, max);
    }
    if (context.isOverQuota(path, 1, add.data().size())) {
      return Rejections.overQuota(path);
    }
    Znode item =
        Znode.create(
            add.data(),
            add.contentType(),
            node.acl(),
            add.delayMs() > 0 ? new Lifetime.Ttl(add.delayMs()) : Lifetime.PERSISTENT,
            context.zxid(),
            context.timeMs());
    insert(path, item);
    return new Outcome.Created(path, item.stat());
  }

  private String nextItemName(ZPath queue, int priority) {
    return ItemQueue.nextItemName(context.tree(), queue, priority, context.zxid(), context.level());
  }

  private static Rejected full(ZPath queue, int max) {
    return Rejected.of(
        ErrorCode.QUEUEFULL,
        queue,
        "queue " + queue + " is full at " + max + " items; the item was not added");
  }

  private @Nullable Znode findItem(ZPath path) {
    Znode node = context.find(path);
    return node != null && ReadyItems.isItem(path.name(), node) ? node : null;
  }

  /** Whether an item can be created at {@code path}. */
  private boolean canInsert(ZPath path) {
    Znode folder = context.find(path.parent());
    Znode parent = folder == null ? context.find(path.parent().parent()) : folder;
    return (parent == null || !parent.isEphemeral()) && context.find(path) == null;
  }

  /** Inserts an item, and creates its parent with the queue's ACL if necessary. */
  private void insert(ZPath path, Znode item) {
    ZPath folderPath = path.parent();
    if (context.find(folderPath) == null) {
      ZPath queue = folderPath.parent();
      Znode queueNode = context.existing(queue);
      Znode folder =
          Znode.create(
              Bytes.EMPTY,
              context.marker(RecipeZnodes.ITEM_FOLDER_MARKER),
              queueNode.acl(),
              Lifetime.CONTAINER,
              context.zxid(),
              context.timeMs());
      context.insert(folderPath, folder, queue, queueNode);
    }
    context.insert(path, item, folderPath, context.existing(folderPath));
  }

  /**
   * Leases the next items under one fencing token, up to the requested count and the data size
   * limit.
   */
  private Outcome take(Command.TakeItems take) {
    ZPath queue = take.queue();
    Rejected rejection = queues.authorize(queue, Acl.DELETE, "take items from");
    if (rejection == null) {
      rejection = queues.authorize(queue, Acl.READ, "read");
    }
    if (rejection != null) {
      return rejection;
    }
    var taken = new ArrayList<Outcome>();
    long bytes = 0;
    List<ZPath> items = nextItems(queue, take.count());
    if (context.level() >= FormatLevel.UNIQUE_ITEM_NAMES && !items.isEmpty()) {
      queues.reserveCopiedNames(queue, items);
    }
    for (ZPath path : items) {
      Znode item = context.existing(path);
      bytes += item.dataLength();
      if (!taken.isEmpty() && bytes > context.settings().maxDataBytes()) {
        break;
      }
      ZPath to = queue.child(ItemQueue.TAKEN).child(path.name());
      if (context.level() >= FormatLevel.COPIED_RECIPES && findItem(to) != null) {
        // The item was imported while its original is leased.
        to = to.parent().child(nextItemName(queue, ItemQueue.priority(path.name())));
      }
      if (!canInsert(to)) {
        continue;
      }
      Znode leased =
          moved(
              item,
              new Lifetime.Ttl(take.leaseMs()),
              item.version() + 1,
              context.zxid(),
              context.existing(queue).acl());
      context.remove(path, item);
      insert(to, leased);
      taken.add(
          new Outcome.Found(
              to, item.data().orElse(null), item.contentType().orElse(null), leased.stat()));
    }
    return new Outcome.MultiResult(true, taken);
  }

  private ArrayList<ZPath> nextItems(ZPath queue, int count) {
    var items = new ArrayList<ZPath>();
    ZPath ready = queue.child(ItemQueue.READY);
    Znode folder = context.find(ready);
    if (folder != null && folder.numChildren() > 0) {
      ZnodeTree.ChildCursor children = context.tree().children(ready);
      for (int i = 0;
          i < count + ItemQueue.MAX_SKIPPED_ZNODES && items.size() < count && children.next();
          i++) {
        if (ReadyItems.isItem(children.name(), children.node())) {
          items.add(ready.child(children.name()));
        }
      }
    }
    return items;
  }

  /**
   * Returns an item's znode for another parent, with a new czxid and the original ctime.
   *
   * @param fencingToken the token of the item's latest lease
   */
  private Znode moved(Znode item, Lifetime lifetime, int attempts, long fencingToken, Acl acl) {
    var stat =
        new Stat(
            context.zxid(),
            context.zxid(),
            item.ctime(),
            context.timeMs(),
            attempts,
            0,
            0,
            0,
            item.dataLength(),
            0,
            fencingToken);
    return Znode.restore(
        item.data().orElse(null), item.contentType().orElse(null), acl, lifetime, stat, 0);
  }

  /** Deletes a completed item, unless it has been leased again since the given fencing token. */
  Outcome complete(Command.Done done) {
    ZPath queue = done.queue();
    Rejected rejection = queues.authorize(queue, Acl.DELETE, "complete items of");
    if (rejection != null) {
      return rejection;
    }
    ZPath taken = queue.child(ItemQueue.TAKEN).child(done.item());
    ZPath ready = queue.child(ItemQueue.READY).child(done.item());
    for (ZPath path : new ZPath[] {taken, ready}) {
      Znode item = findItem(path);
      if (item != null && fencingTokenOf(path, item) == done.fencingToken() && item.version() > 0) {
        context.remove(path, item);
        return new Outcome.Deleted(path, 1);
      }
    }
    return fenced(queue, done.item(), done.fencingToken());
  }

  /** A lock on a leased item's path changes its pzxid. */
  private long fencingTokenOf(ZPath path, Znode item) {
    return context.level() >= FormatLevel.RECIPE_ZNODES
            && path.parent().name().equals(ItemQueue.TAKEN)
        ? item.czxid()
        : item.pzxid();
  }

  private static Rejected fenced(ZPath queue, String item, long fencingToken) {
    return Rejected.of(
        ErrorCode.FENCED,
        queue,
        "item "
            + item
            + " is not leased with fencing token 0x"
            + Long.toHexString(fencingToken)
            + ": its lease expired and another consumer took it, or it was completed");
  }

  private Outcome withLeasedItem(
      ZPath queue, String name, long fencingToken, BiFunction<ZPath, Znode, Outcome> action) {
    Rejected rejection = queues.authorize(queue, Acl.DELETE, "take items from");
    if (rejection != null) {
      return rejection;
    }
    ZPath path = queue.child(ItemQueue.TAKEN).child(name);
    Znode item = findItem(path);
    return item == null || item.czxid() != fencingToken
        ? fenced(queue, name, fencingToken)
        : action.apply(path, item);
  }

  /** Renews an item's lease from now. A duration of 0 releases the item. */
  private Outcome renewLease(ZPath path, Znode item, long leaseMs) {
    if (leaseMs == 0) {
      return release(path, item);
    }
    Stat old = item.stat();
    var stat =
        new Stat(
            old.czxid(),
            context.zxid(),
            old.ctime(),
            context.timeMs(),
            old.version(),
            0,
            old.aversion(),
            0,
            old.dataLength(),
            0,
            old.pzxid());
    Znode renewed =
        Znode.restore(
            item.data().orElse(null),
            item.contentType().orElse(null),
            item.acl(),
            new Lifetime.Ttl(leaseMs),
            stat,
            0);
    context.replace(path, item, renewed);
    return new Outcome.Updated(path, renewed.stat());
  }

  /** Releases an item whose lease or delay has expired, after rechecking the leader's decision. */
  private Outcome expireLease(Command.EndLease end) {
    Znode item = findItem(end.item());
    if (item == null
        || !ItemQueue.isLeasedOrDelayed(end.item())
        || !State.isDueForReaping(item, context.timeMs())) {
      return Outcome.DONE;
    }
    return release(end.item(), item);
  }

  private Outcome release(ZPath path, Znode item) {
    ZPath queue = path.parent().parent();
    ItemQueue.Config config = queues.configOf(queue);
    ZPath deadLetterQueue = config.deadLetterQueue();
    if (deadLetterQueue == null
        || deadLetterQueue.equals(path) // any client may write the configuration
        || config.maxAttempts() == 0
        || item.version() < config.maxAttempts()) {
      return makeReady(path, item, queue, item.version());
    }
    if (queues.prepareDeadLetterQueue(queue, deadLetterQueue)) {
      return makeReady(path, item, deadLetterQueue, 0);
    }
    if (context.level() < FormatLevel.EXHAUSTED_ITEMS) {
      return makeReady(path, item, queue, item.version());
    }
    ZPath delayed = queue.child(ItemQueue.DELAYED);
    long waitedMs = path.parent().equals(delayed) ? context.timeMs() - item.mtime() : 0;
    long retryMs = Math.clamp(2 * waitedMs, MIN_DEAD_LETTER_RETRY_MS, MAX_DEAD_LETTER_RETRY_MS);
    return move(path, item, delayed, new Lifetime.Ttl(retryMs), item.version());
  }

  /** Moves as many of the named items as are still ready and fit into the destination. */
  private Outcome requeue(Command.Requeue requeue) {
    ZPath from = ItemQueue.readyFolder(requeue.queue());
    ZPath destination = requeue.destination();
    Rejected rejection = validate(requeue);
    if (rejection != null) {
      return rejection;
    }
    List<ZPath> items =
        requeue.items().stream()
            .distinct()
            .map(from::child)
            .filter(
                path ->
                    findItem(path) instanceof Znode item
                        && ReadyItems.isReadySince(item, requeue.untilZxid()))
            .toList();
    if (items.isEmpty()) {
      return new Outcome.Counted(destination, 0, 0);
    }
    context.setSavepoint();
    if (isExistingQueue(destination)) {
      context.exemptFromQuotasCovering(from);
    }
    rejection = queues.create(destination);
    if (rejection != null) {
      return rejection;
    }
    int maxItems = queues.configOf(destination).maxItems();
    int count = Math.min(items.size(), maxItems - queues.countItems(destination));
    if (count <= 0) {
      return full(destination, maxItems);
    }
    for (ZPath path : items.subList(0, count)) {
      rejection = requeueItem(path, destination);
      if (rejection != null) {
        return rejection;
      }
    }
    return new Outcome.Counted(destination, count, 0);
  }

  /**
   * An idle queue may be just a persistent znode. A container without items is none: each item
   * folder could otherwise become the next destination, and the usage would have no limit.
   */
  private boolean isExistingQueue(ZPath path) {
    return context.find(path) instanceof Znode node
        && (!node.isReapable() || RecipeZnodes.isQueue(context.tree(), path, node));
  }

  /** A requeue needs the permissions of taking from one queue and of adding to the other. */
  private @Nullable Rejected validate(Command.Requeue requeue) {
    ZPath source = requeue.queue();
    ZPath destination = requeue.destination();
    Rejected rejection = queues.authorize(source, Acl.DELETE, "take items from");
    if (rejection == null) {
      rejection = queues.authorize(source, Acl.READ, "read");
    }
    if (rejection == null) {
      rejection = queues.authorize(destination, Acl.CREATE, "add items to");
    }
    if (rejection != null) {
      return rejection;
    }
    boolean isAmongItems =
        ItemQueue.ITEM_FOLDERS.stream().map(source::child).anyMatch(destination::isWithin);
    if (source.equals(destination) || isAmongItems) {
      return Rejected.of(
          ErrorCode.BADARGUMENTS,
          destination,
          "the destination must be another queue than " + source + ", and outside its items");
    }
    if (context.level() >= FormatLevel.EXISTING_DESTINATION && context.find(destination) == null) {
      return Rejected.of(
          ErrorCode.NONODE,
          destination,
          "queue "
              + destination
              + " does not exist; for a new or idle queue, create it first: quorate create TO");
    }
    for (ZPath queue : List.of(source, destination)) {
      if (context.find(queue) instanceof Znode node
          && node.dataLength() > 0
          && !RecipeZnodes.isQueue(context.tree(), queue, node)) {
        return Rejected.of(
            ErrorCode.CONFLICT, queue, "znode " + queue + " has a value and is not a queue");
      }
    }
    return null;
  }

  private @Nullable Rejected requeueItem(ZPath path, ZPath destination) {
    Znode item = context.existing(path);
    ZPath to = ItemQueue.readyFolder(destination).child(path.name());
    context.spend((long) CommandContext.costOf(path) + CommandContext.costOf(to));
    Rejected rejection = context.checkBudget();
    if (rejection == null) {
      rejection = znodes.validateNew(to, null, Lifetime.PERSISTENT);
    }
    if (rejection == null && context.isOverQuotaAfterMove(path, to, item.dataLength())) {
      rejection = Rejections.overQuota(to);
    }
    if (rejection != null) {
      return rejection;
    }
    return makeReady(path, item, destination, 0) instanceof Rejected conflict ? conflict : null;
  }

  private Outcome makeReady(ZPath path, Znode item, ZPath queue, int attempts) {
    return move(path, item, ItemQueue.readyFolder(queue), Lifetime.PERSISTENT, attempts);
  }

  private Outcome move(ZPath path, Znode item, ZPath folder, Lifetime lifetime, int attempts) {
    ZPath queue = folder.parent();
    ZPath to = folder.child(path.name());
    if (!to.equals(path)) {
      if (context.level() >= FormatLevel.COPIED_RECIPES && findItem(to) != null) {
        // A copied item has the same name.
        to = folder.child(nextItemName(queue, ItemQueue.priority(path.name())));
      }
      if (!canInsert(to)) {
        return Rejected.of(
            ErrorCode.CONFLICT,
            to,
            "cannot move the item to " + to + ": another znode is in the way");
      }
    }
    Znode after =
        moved(item, lifetime, attempts, fencingTokenOf(path, item), context.existing(queue).acl());
    context.remove(path, item);
    insert(to, after);
    return new Outcome.Created(to, after.stat());
  }
}
