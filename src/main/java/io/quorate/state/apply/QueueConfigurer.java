package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.HiddenPaths;
import io.quorate.state.ItemQueue;
import io.quorate.state.MirroredTree;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Policies;
import io.quorate.state.Precondition;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes what a queue's own znode determines: permissions, capacity and dead-letter
 * queue.
 */
final class QueueConfigurer {
  private final CommandContext context;
  private final ZnodeApplier znodes;
  private final DeadLetterAcls deadLetterAcls;

  QueueConfigurer(CommandContext context, ZnodeApplier znodes) {
    this.context = context;
    this.znodes = znodes;
    this.deadLetterAcls = new DeadLetterAcls(context);
  }

  @Nullable Rejected authorize(ZPath queue, int permission, String action) {
    if (queue.isRoot()) {
      return Rejected.of(ErrorCode.BADARGUMENTS, queue, "the root znode cannot be a queue");
    }
    Znode node = context.find(queue);
    return node == null || context.isAllowed(permission, queue, node)
        ? null
        : Rejections.noAuth(queue, action);
  }

  /**
   * Creates the znode of a queue if it is missing. With the creator's ACL it is persistent, since
   * the next producer would otherwise choose the ACL.
   */
  @Nullable Rejected create(ZPath queue) {
    Acl acl = context.level() >= FormatLevel.PRIVATE_QUEUES ? znodes.defaultAcl() : Acl.OPEN;
    if (acl.isUnspecified()) {
      return createInheriting(queue);
    }
    Znode node = context.find(queue);
    if (acl.equals(Acl.OPEN) || (node != null && !isContainerOfOtherRecipe(queue, node))) {
      return znodes.createRecipePath(queue);
    }
    context.setSavepoint();
    Rejected rejection = znodes.createRecipePath(queue.parent());
    if (rejection != null) {
      return rejection;
    }
    // Like any other write, this restricts the container of a lock or counter.
    var put =
        new Command.Put(
            queue,
            Bytes.EMPTY,
            null,
            Precondition.NONE,
            acl,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED);
    return znodes.put(put) instanceof Rejected rejected ? rejected : null;
  }

  /**
   * Creates or claims the znode of a queue with the ACL of its private folder. That ACL must admit
   * the author, which so far may have passed only an open container.
   */
  private @Nullable Rejected createInheriting(ZPath queue) {
    Znode before = context.find(queue);
    Rejected rejection =
        before == null ? znodes.createInheritingPath(queue) : znodes.claimForQueue(queue, before);
    if (rejection != null) {
      return rejection;
    }
    Acl acl = context.existing(queue).acl();
    boolean isUnchanged = before != null && before.acl().equals(acl);
    return isUnchanged || acl.allows(Acl.CREATE, context.author().identities())
        ? null
        : Rejections.noAuth(queue, "create the queue");
  }

  /** A producer that may not write the container still adds its item, under the policy. */
  private boolean isContainerOfOtherRecipe(ZPath path, Znode node) {
    return RecipeZnodes.isRecipeContainer(node)
        && node.dataLength() == 0
        && !RecipeZnodes.isQueue(context.tree(), path, node)
        && context.isAllowed(Acl.WRITE, path, node);
  }

  int countItems(ZPath queue) {
    int count = 0;
    for (String folder : ItemQueue.ITEM_FOLDERS) {
      Znode node = context.find(queue.child(folder));
      if (node != null) {
        count +=
            context.level() >= FormatLevel.RECIPE_ZNODES
                ? ItemQueue.count(context.tree(), queue.child(folder))
                : node.numChildren();
      }
    }
    return count;
  }

  /**
   * Returns whether a dead-letter queue accepts an item, after creating it again if necessary. It
   * must have capacity and name {@code queue} as its source, which requires WRITE on it. It must
   * also mask its secrets, and be no more open than {@code queue}, or be narrowed.
   */
  boolean prepareDeadLetterQueue(ZPath queue, ZPath deadLetterQueue) {
    if (context.level() >= FormatLevel.EXHAUSTED_ITEMS
        && configOf(deadLetterQueue).sourceQueue() == null
        && mayRelink(queue, deadLetterQueue)) {
      context.setSavepoint();
      if (authorizeDeadLetterQueue(deadLetterQueue) != null
          || linkDeadLetterQueue(queue, deadLetterQueue) != null) {
        return false;
      }
      Acl acl = context.existing(queue).acl();
      Znode created = context.existing(deadLetterQueue);
      if (!acl.equals(created.acl())) {
        context.replace(deadLetterQueue, created, created.withAcl(acl));
      }
    }
    ItemQueue.Config config = configOf(deadLetterQueue);
    return Objects.equals(queue, config.sourceQueue())
        && countItems(deadLetterQueue) < config.maxItems()
        && !wouldUnmask(queue, deadLetterQueue)
        && deadLetterAcls.tryNarrow(queue, deadLetterQueue);
  }

  private boolean wouldUnmask(ZPath queue, ZPath deadLetterQueue) {
    return context.level() >= FormatLevel.PRIVATE_QUEUES
        && context.rules().isSecret(ItemQueue.anyItem(queue))
        && !context.rules().isSecret(ItemQueue.anyItem(deadLetterQueue));
  }

  /**
   * Whether every client that can write the queue's settings could create the dead-letter queue
   * itself, and no further client could read the items there. The author proves neither: it is a
   * consumer or the cluster.
   */
  private boolean mayRelink(ZPath queue, ZPath deadLetterQueue) {
    ZPath mirrorRoot = MirroredTree.root(context.find(MirroredTree.MIRROR));
    if (overlap(queue, deadLetterQueue)
        || isReservedForMirror(deadLetterQueue, mirrorRoot)
        || znodes.validateNew(deadLetterQueue, null, Lifetime.PERSISTENT) != null
        || isValidated(deadLetterQueue)) {
      return false;
    }
    Policies.Policy policy = context.policies().nearest(queue);
    ZPath nearest = deadLetterQueue;
    for (; !context.contains(nearest); nearest = nearest.parent()) {
      if (ItemQueue.isItem(nearest)) {
        return false;
      }
    }
    Znode node = context.existing(nearest);
    return policyAllowsCreation(policy, deadLetterQueue, nearest)
        && isOpenAndUnowned(nearest, node)
        && (!nearest.equals(deadLetterQueue) || mayReuse(queue, deadLetterQueue, node));
  }

  /** A mirror alone writes its own state and the subtree that it copies. */
  private static boolean isReservedForMirror(ZPath path, @Nullable ZPath mirrorRoot) {
    return path.isWithin(MirroredTree.MIRROR.parent())
        || (mirrorRoot != null && MirroredTree.isMirrored(mirrorRoot, path));
  }

  /**
   * Whether the queue's {@code policy} also governs the dead-letter queue and the {@code nearest}
   * existing znode on its path, and grants CREATE to every writer.
   */
  private boolean policyAllowsCreation(
      Policies.@Nullable Policy policy, ZPath deadLetterQueue, ZPath nearest) {
    boolean isSamePolicy =
        Objects.equals(policy, context.policies().nearest(deadLetterQueue))
            && Objects.equals(policy, context.policies().nearest(nearest));
    return isSamePolicy && (policy == null || writersMayCreate(policy.grants()));
  }

  /** Whether neither its own ACL nor that of a queue or lock restricts {@code node}. */
  private boolean isOpenAndUnowned(ZPath path, Znode node) {
    return node.acl().equals(Acl.OPEN) && context.ownerOf(path, node) == null;
  }

  /** An existing dead-letter queue keeps its open ACL, so it must be unused and the queue open. */
  private boolean mayReuse(ZPath queue, ZPath deadLetterQueue, Znode existing) {
    return RecipeZnodes.isRecipeContainer(existing)
        && countItems(deadLetterQueue) == 0
        && context.existing(queue).acl().equals(Acl.OPEN);
  }

  private static boolean writersMayCreate(Acl grants) {
    return grants.entries().stream()
        .noneMatch(grant -> (grant.perms() & (Acl.WRITE | Acl.CREATE)) == Acl.WRITE);
  }

  private static boolean overlap(ZPath first, ZPath second) {
    return first.isWithin(second) || second.isWithin(first);
  }

  private boolean isValidated(ZPath path) {
    return context.rules().matching(path).stream().anyMatch(scoped -> scoped.rule().validates());
  }

  /**
   * Keeps new items from getting the names of copied ones that consumers have seen. A queue znode
   * whose data belongs to a client, or to a rule, is not changed.
   */
  void reserveCopiedNames(ZPath queue, List<ZPath> items) {
    ItemQueue.Config stored = configOf(queue);
    ItemQueue.Config config = stored;
    for (ZPath item : items) {
      config =
          config.reserving(
              ItemQueue.numberToReserve(
                  context.tree(), queue, item.name(), context.zxid(), config.reservedNumber()));
    }
    Znode node = context.existing(queue);
    if (!config.equals(stored)
        && (node.dataLength() == 0 || ItemQueue.Config.isStoredIn(node))
        && !isValidated(queue)) {
      storeConfig(queue, config);
    }
  }

  /** Configures a queue, and makes its znode persistent so that it survives being empty. */
  Outcome configure(Command.SetQueue set) {
    ZPath queue = set.queue();
    ZPath deadLetterQueue = set.deadLetterQueue();
    Rejected rejection = authorize(queue, Acl.WRITE, "configure queue");
    if (rejection == null
        && deadLetterQueue != null
        && context.level() >= FormatLevel.RECIPE_PERMISSIONS) {
      rejection = authorize(queue, Acl.READ, "set a dead-letter queue for");
    }
    if (rejection != null) {
      return rejection;
    }
    if (deadLetterQueue != null
        && context.level() >= FormatLevel.SETUP
        && context.policies().hides(context.author().identities(), deadLetterQueue)) {
      return Rejected.of(
          ErrorCode.NOAUTH, deadLetterQueue, HiddenPaths.denialDetail(deadLetterQueue));
    }
    if (deadLetterQueue != null && overlap(queue, deadLetterQueue)) {
      return Rejected.of(
          ErrorCode.BADARGUMENTS,
          deadLetterQueue,
          "the dead-letter queue must not overlap " + queue);
    }
    if (deadLetterQueue != null && wouldUnmask(queue, deadLetterQueue)) {
      return Rejected.of(
          ErrorCode.CONFLICT,
          deadLetterQueue,
          "the items of "
              + queue
              + " are secret: first mark "
              + deadLetterQueue
              + " as secret with a rule");
    }
    context.setSavepoint();
    if (deadLetterQueue != null) {
      rejection = authorizeDeadLetterQueue(deadLetterQueue);
    }
    if (rejection == null && deadLetterQueue != null && znodes.defaultAcl().isUnspecified()) {
      rejection = createInheriting(deadLetterQueue);
    }
    if (rejection == null && deadLetterQueue != null) {
      rejection = linkDeadLetterQueue(queue, deadLetterQueue);
    }
    if (rejection == null) {
      rejection = create(queue);
    }
    if (rejection != null) {
      return rejection;
    }
    rejection =
        storeConfig(
            queue,
            new ItemQueue.Config(
                set.maxAttempts(), deadLetterQueue, set.maxItems(), configOf(queue).sourceQueue()));
    if (rejection == null
        && deadLetterQueue != null
        && !deadLetterAcls.tryNarrow(queue, deadLetterQueue)) {
      return tooOpen(queue, deadLetterQueue);
    }
    return rejection == null
        ? new Outcome.Updated(queue, context.existing(queue).stat())
        : rejection;
  }

  static Rejected tooOpen(ZPath queue, ZPath deadLetterQueue) {
    return Rejected.of(
        ErrorCode.CONFLICT,
        deadLetterQueue,
        "the dead-letter queue "
            + deadLetterQueue
            + " admits clients that "
            + queue
            + " denies: give both the same ACL and policy, or use another path");
  }

  private @Nullable Rejected authorizeDeadLetterQueue(ZPath deadLetterQueue) {
    return authorize(deadLetterQueue, Acl.WRITE, "send dead items to");
  }

  /** Records {@code queue} as the source of a dead-letter queue, which can have only one source. */
  private @Nullable Rejected linkDeadLetterQueue(ZPath queue, ZPath deadLetterQueue) {
    ItemQueue.Config deadLetterConfig = configOf(deadLetterQueue);
    ZPath source = deadLetterConfig.sourceQueue();
    if (source != null && !source.equals(queue) && isStillSource(source, deadLetterQueue)) {
      return Rejected.of(
          ErrorCode.CONFLICT,
          deadLetterQueue,
          "cannot share a dead-letter queue: "
              + deadLetterQueue
              + " takes the dead items of "
              + source
              + " already");
    }
    return storeConfig(
        deadLetterQueue,
        new ItemQueue.Config(
            deadLetterConfig.maxAttempts(),
            deadLetterConfig.deadLetterQueue(),
            deadLetterConfig.maxItems(),
            queue));
  }

  /** False if the source was moved, deleted or reconfigured, or the dead-letter queue is a copy. */
  private boolean isStillSource(ZPath source, ZPath deadLetterQueue) {
    return context.level() < FormatLevel.COPIED_RECIPES
        || Objects.equals(deadLetterQueue, configOf(source).deadLetterQueue());
  }

  ItemQueue.Config configOf(ZPath queue) {
    Znode node = context.find(queue);
    return node == null
        ? ItemQueue.Config.DEFAULT
        : ItemQueue.Config.of(queue, node, context.level());
  }

  /** Unmarked settings of an idle queue differ from a value only in having no content type. */
  private boolean hasValue(ZPath queue, Znode node) {
    return RecipeZnodes.Content.of(node) == RecipeZnodes.Content.QUEUE_SETTINGS
        ? node.contentType().isPresent()
            && !RecipeZnodes.hasQueueSettings(context.tree(), queue, node)
        : node.dataLength() > 0;
  }

  private @Nullable Rejected storeConfig(ZPath queue, ItemQueue.Config config) {
    Rejected rejection = znodes.createRecipePath(queue);
    if (rejection != null) {
      return rejection;
    }
    Znode node = context.existing(queue);
    if (node.isEphemeral()) {
      return Rejected.of(
          ErrorCode.CONFLICT, queue, "znode " + queue + " is ephemeral and cannot be a queue");
    }
    if (context.level() >= FormatLevel.RECIPE_ZNODES && hasValue(queue, node)) {
      return Rejected.of(
          ErrorCode.CONFLICT,
          queue,
          "znode "
              + queue
              + " has other data, so it cannot store queue settings: use another path");
    }
    Bytes data = config.reserving(configOf(queue).reservedNumber()).data(queue, context.level());
    rejection = RecipeProtection.checkData(context, queue, node, node.withData(data, null, 0, 0));
    if (rejection == null) {
      context.storeRecipeState(queue, node, data, context.marker(RecipeZnodes.MARKER));
    }
    return rejection;
  }
}
