package io.quorate.state.apply;

import io.quorate.state.FormatLevel;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.Submission.Author;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;

/**
 * Recognizes the znodes that exist only as the path of a recipe, and keeps them recognizable until
 * they get a value. {@link ContainerClaims} decides their ACL. Not thread-safe.
 *
 * <ul>
 *   <li>A <em>marked</em> container has the content type {@link RecipeZnodes#MARKER}, as those of
 *       our own recipes do. It may have become persistent.
 *   <li>An <em>unwritten</em> container has had neither data nor a content type.
 *   <li><em>Curator's</em> container is an unwritten one with a lock in use, because Curator marks
 *       nothing. Only for HTTP clients: a ZooKeeper client gets ZooKeeper's behaviour.
 * </ul>
 */
final class RecipeContainers {
  /** The name of a lock node of kazoo: a UUID in hex, its kind, and the sequence number. */
  private static final int KAZOO_UUID_CHARS = 32;

  private static final List<String> KAZOO_KINDS = List.of("__lock__", "__rlock__");

  private final CommandContext context;
  private final PreconditionChecker preconditions;

  RecipeContainers(CommandContext context, PreconditionChecker preconditions) {
    this.context = context;
    this.preconditions = preconditions;
  }

  /** Whether these rules apply to the command. A mirror is exempt, as it copies their results. */
  boolean areManaged() {
    return context.level() >= FormatLevel.CLAIMED_CONTAINERS
        && !context.author().equals(Author.CLUSTER);
  }

  /** Whether {@code node} is a marked container or Curator's. */
  boolean isContainer(ZPath path, Znode node) {
    return (areManaged() && isMarked(node)) || isCurators(path, node);
  }

  /** If so, a value makes {@code node} persistent, or it would be deleted with the lock. */
  boolean isCurators(ZPath path, Znode node) {
    return areManaged()
        && isUnwritten(node)
        && !context.author().isZooKeeperClient()
        && (preconditions.holdsLockWithin(path) || !context.waitQueue(path).lockNodes(1).isEmpty());
  }

  /** Whether an empty write must leave {@code node} marked, so that a later value can claim it. */
  boolean needsMarker(ZPath path, Znode node) {
    boolean holdsNoValue =
        node.dataLength() == 0 || RecipeZnodes.Content.of(node) == RecipeZnodes.Content.LAST_GRANT;
    boolean isKeptForLock =
        node.lifetime().equals(Lifetime.PERSISTENT)
            && holdsNoValue
            && isMarked(node)
            && ContainerClaims.isOpen(node.acl());
    return (areManaged() && isKeptForLock) || isCurators(path, node);
  }

  /**
   * Makes the parent of kazoo's new lock node persistent. A {@code Lock} of kazoo creates its path
   * only once, and fails for good without it. At a full quota, one with a restricted ACL stays a
   * container, so that the lock is still granted.
   */
  void onCreated(ZPath path, Znode parentBefore) {
    if (!areManaged() || !parentBefore.isReapable() || !isKazooLockNode(path.name())) {
      return;
    }
    Znode parent = context.existing(path.parent());
    boolean isContainer = RecipeZnodes.isRecipeContainer(parent) || isUnwritten(parent);
    if (!isContainer) {
      return;
    }
    // Once persistent, Curator's container is recognized only by a marker.
    Znode marked = parent.withContentType(parent.contentType().orElse(RecipeZnodes.MARKER));
    // The new aversion causes an event, from which a mirror learns the lifetime.
    Znode kept = marked.withAcl(parent.acl()).withLifetime(Lifetime.PERSISTENT);
    if (Usage.of(kept).equals(Usage.of(parent)) || context.hasCapacityToPersist(path.parent())) {
      context.replace(path.parent(), parent, kept);
    }
  }

  private static boolean isKazooLockNode(String name) {
    return KAZOO_KINDS.stream().anyMatch(kind -> name.startsWith(kind, KAZOO_UUID_CHARS));
  }

  private static boolean isMarked(Znode node) {
    return RecipeZnodes.MARKER.equals(node.contentType().orElse(null));
  }

  private static boolean isUnwritten(Znode node) {
    return node.isReapable()
        && node.lifetime().equals(Lifetime.CONTAINER)
        && node.version() == 0
        && node.dataLength() == 0
        && node.contentType().isEmpty();
  }
}
