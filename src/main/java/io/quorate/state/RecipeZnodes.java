package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ContainerType;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which znodes, and which data, belong to a recipe rather than to a client.
 *
 * <p>From {@link FormatLevel#RECIPE_ZNODES}, a recipe marks the containers that it creates and the
 * settings that it stores. The marker is a content type, so backups, exports, copies and mirrors
 * carry it, also those of earlier releases. Unmarked queues are recognized by their items.
 */
public final class RecipeZnodes {
  /** Marks a container that a recipe created, or a znode whose data is queue settings. */
  public static final String MARKER = ContainerType.RECIPE;

  /** Marks the containers that hold a queue's items. */
  public static final String ITEM_FOLDER_MARKER = ContainerType.ITEM_FOLDER;

  /**
   * Marks a znode whose last write was a counter's operation, or a transfer of such a znode. Its
   * data is a client's value, so {@link #isMarker} does not include it.
   */
  public static final String COUNTER_MARKER = "application/octet-stream;quorate=counter";

  /** Starts the content type in which a group member has its data. */
  public static final String MEMBER_TYPE = "application/vnd.quorate.member;data=";

  /** The length of the longest 64-bit integer in decimal, with its sign. */
  private static final int MAX_COUNTER_CHARS = 20;

  private RecipeZnodes() {}

  /** What a znode's data is, by its syntax. */
  public enum Content {
    EMPTY,
    QUEUE_SETTINGS,
    LAST_GRANT,
    BARRIER_ROUND,
    VALUE;

    public static Content of(Znode node) {
      if (node.dataLength() == 0) {
        return EMPTY;
      }
      // Every write is classified, so most values must be ruled out without decoding them.
      return switch (node.firstByte()) {
        case 'm' -> ItemQueue.Config.isAllOf(node) ? QUEUE_SETTINGS : VALUE;
        case 'g' -> LastGrant.of(node).isPresent() ? LAST_GRANT : VALUE;
        case 'p' -> BarrierState.releasedUpTo(node) > 0 ? BARRIER_ROUND : VALUE;
        default -> VALUE;
      };
    }
  }

  public static boolean isMarker(@Nullable String contentType) {
    return MARKER.equals(contentType) || ITEM_FOLDER_MARKER.equals(contentType);
  }

  /** Returns the content type that a client stored, which is never a marker. */
  public static Optional<String> valueType(Znode node) {
    return node.contentType().filter(type -> !isMarker(type) && !type.equals(COUNTER_MARKER));
  }

  /**
   * Like {@link #valueType(Znode)}, for apply, which knows only the markers of its {@code level}.
   */
  public static Optional<String> valueType(Znode node, int level) {
    return level >= FormatLevel.MARKED_COUNTERS
        ? valueType(node)
        : node.contentType().filter(type -> level < FormatLevel.RECIPE_ZNODES || !isMarker(type));
  }

  /** The marker does not suffice, since a client may send it back with other data. */
  public static boolean isCounter(Znode node) {
    return COUNTER_MARKER.equals(node.contentType().orElse(null))
        && node.dataLength() > 0
        && counterValue(node, FormatLevel.MARKED_COUNTERS) != null;
  }

  /** Whether a recipe created this container, and no client has stored anything in it. */
  public static boolean isRecipeContainer(Znode node) {
    return node.isReapable()
        && node.lifetime().equals(Lifetime.CONTAINER)
        && isMarker(node.contentType().orElse(null));
  }

  /** Returns the value of the counter in {@code node}; null if its data is not a number. */
  public static @Nullable Long counterValue(Znode node, int level) {
    if (node.dataLength() == 0 && level >= FormatLevel.RECIPE_ZNODES) {
      return 0L;
    }
    if (node.dataLength() > MAX_COUNTER_CHARS) {
      return null;
    }
    try {
      return Long.valueOf(
          new String(node.data().orElse(Bytes.EMPTY).toArray(), StandardCharsets.US_ASCII));
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /** Whether a queue keeps items in {@code node}, the znode at {@code path}. */
  public static boolean isItemFolder(ZnodeTree tree, ZPath path, Znode node) {
    if (!ItemQueue.hasFolderName(path)) {
      return false;
    }
    ZnodeTree.ChildCursor children = tree.children(path);
    for (int i = 0; i <= ItemQueue.MAX_SKIPPED_ZNODES && children.next(); i++) {
      if (ItemQueue.isItemName(children.name())) {
        return true;
      }
    }
    return ITEM_FOLDER_MARKER.equals(node.contentType().orElse(null));
  }

  /**
   * Whether {@code node} has queue settings, as opposed to a client's value with the same syntax,
   * such as {@code maxItems=10}.
   */
  public static boolean hasQueueSettings(ZnodeTree tree, ZPath path, Znode node) {
    if (Content.of(node) != Content.QUEUE_SETTINGS) {
      return false;
    }
    ItemQueue.Config config = ItemQueue.Config.of(path, node, FormatLevel.RECIPE_ZNODES);
    boolean isLinked = config.deadLetterQueue() != null || config.sourceQueue() != null;
    return isMarker(node.contentType().orElse(null))
        || (isLinked
            && node.data().equals(Optional.of(config.data(path, FormatLevel.RECIPE_ZNODES))))
        || hasItemFolder(tree, path, node);
  }

  /** Like {@link Content#of}, but a client's value that only looks like settings is a value. */
  public static Content contentOf(ZnodeTree tree, ZPath path, Znode node) {
    Content content = Content.of(node);
    boolean isLookalike = content == Content.QUEUE_SETTINGS && !hasQueueSettings(tree, path, node);
    return isLookalike ? Content.VALUE : content;
  }

  /** Whether {@code node} is listed as a queue. That includes idle queues without markers. */
  public static boolean isQueue(ZnodeTree tree, ZPath path, Znode node) {
    return Content.of(node) == Content.QUEUE_SETTINGS || hasItemFolder(tree, path, node);
  }

  private static boolean hasItemFolder(ZnodeTree tree, ZPath path, Znode node) {
    if (node.numChildren() == 0) {
      return false;
    }
    int emptyUnmarked = 0;
    for (String name : ItemQueue.ITEM_FOLDERS) {
      Znode child = tree.find(path.child(name));
      if (child != null && isItemFolder(tree, path.child(name), child)) {
        return true;
      }
      if (child != null
          && child.numChildren() == 0
          && child.contentType().isEmpty()
          && child.lifetime().equals(Lifetime.CONTAINER)) {
        emptyUnmarked++;
      }
    }
    return emptyUnmarked == node.numChildren();
  }

  /**
   * Returns the queue of an item, or the lock of a lock node that a recipe created. Its current ACL
   * governs {@code path}, whose own ACL is a copy that may be outdated. Null for other paths.
   */
  public static @Nullable ZPath ownerOf(ZPath path, int level) {
    if (level < FormatLevel.RECIPE_ZNODES) {
      return null;
    }
    if (ItemQueue.isItem(path) && path.depth() > 2) { // the root cannot be a queue
      return path.parent().parent();
    }
    return LockNode.hasSessionPrefix(path) ? path.parent() : null;
  }

  /** Returns the ancestors whose ACL may govern a znode at {@code path}, judging by its name. */
  public static List<ZPath> governingAncestors(ZPath path) {
    if (path.depth() < 2) {
      return List.of();
    }
    if (ItemQueue.isItem(path)) {
      return List.of(path.parent(), path.parent().parent());
    }
    return ItemQueue.hasFolderName(path)
            || LockNode.hasSessionPrefix(path)
            || path.name().contains("member-")
        ? List.of(path.parent())
        : List.of();
  }

  /** Returns one ACL for views and copies. It grants nothing that {@link AclRules} deny. */
  public static Acl effectiveAcl(ZnodeTree tree, ZPath path, Znode node, int level) {
    ZPath owner = ownerOf(path, node, level, () -> tree);
    if (owner == null
        || !(tree.find(owner) instanceof Znode ownerNode)
        || ownerNode.acl().equals(node.acl())) {
      return node.acl();
    }
    Znode source = hasCopiedAcl(tree, path, node) ? tree.find(path.parent()) : null;
    return ownerNode.acl().intersect((source == null ? node : source).acl());
  }

  static boolean hasCopiedAcl(ZnodeTree tree, ZPath path, Znode node) {
    return node.aversion() == 0
        && !ItemQueue.hasFolderName(path)
        && (node.isEphemeral() || hasReapableParent(tree, path));
  }

  private static boolean hasReapableParent(ZnodeTree tree, ZPath path) {
    return tree.find(path.parent()) instanceof Znode parent && parent.isReapable();
  }

  /** Like {@link #ownerOf(ZPath, int)}, and also for item folders and group members. */
  public static @Nullable ZPath ownerOf(
      ZPath path, Znode node, int level, Supplier<ZnodeTree> tree) {
    if (level < FormatLevel.RECIPE_ZNODES) {
      return null;
    }
    boolean isItemFolder =
        !node.isEphemeral()
            && ItemQueue.hasFolderName(path)
            && path.depth() > 1
            && isItemFolder(tree.get(), path, node);
    return isItemFolder ? path.parent() : ownerOfVersion(path, node, level);
  }

  /** Whether a purge at {@code level} has something to erase from this version of a znode. */
  public static boolean hasPurgeableValue(Znode version, int level) {
    String type = version.contentType().orElse("");
    boolean hasMemberData = type.startsWith(MEMBER_TYPE) && !type.equals(MEMBER_TYPE);
    return version.dataLength() > 0 || (hasMemberData && level >= FormatLevel.PURGED_MEMBER_DATA);
  }

  /**
   * Like {@link #ownerOf(ZPath, int)}, and also for group members. It needs no tree, so it also
   * holds for a past version.
   *
   * @param version null if only the path is known
   */
  public static @Nullable ZPath ownerOfVersion(ZPath path, @Nullable Znode version, int level) {
    // ZooKeeper clients also use the name of a non-candidate, member-N, so it proves nothing.
    boolean isGroupMember =
        level >= FormatLevel.RECIPE_ZNODES
            && version != null
            && version.isEphemeral()
            && version.contentType().orElse("").startsWith(MEMBER_TYPE);
    return isGroupMember ? path.parent() : ownerOf(path, level);
  }
}
