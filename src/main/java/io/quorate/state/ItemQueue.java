package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The znode layout of a work queue. An item is a znode that moves between the parent znodes {@code
 * ready}, {@code taken} and {@code delayed}. The queue znode's data holds the queue's
 * configuration.
 *
 * <p>An item is named by its priority and the zxid that added it, so the first child of {@code
 * ready} is the head of the queue. Copied items may have the larger zxids of another cluster; see
 * {@link #nextItemName}. An item's version counts its delivery attempts. Its TTL is the lease under
 * {@code taken} and the delay under {@code delayed}. The czxid of a taken item is its fencing
 * token, which the item keeps as its pzxid when it returns to {@code ready}.
 *
 * <p>A name must not recur, because a worker that deduplicates by name would skip the new item.
 */
public final class ItemQueue {
  public static final int PRIORITIES = 10;
  public static final String READY = "ready";
  public static final String TAKEN = "taken";
  public static final String DELAYED = "delayed";
  public static final List<String> ITEM_FOLDERS = List.of(READY, TAKEN, DELAYED);

  /** The permissions that expose an item. ADMIN can grant the other two. */
  public static final int EXPOSING_PERMISSIONS = Acl.READ | Acl.DELETE | Acl.ADMIN;

  /** Maximum number of other znodes to skip when looking for items. */
  public static final int MAX_SKIPPED_ZNODES = 100;

  /** Sorts after all item names, and before lock nodes and names that start with a letter. */
  private static final String AFTER_ITEMS = "9.";

  private static final List<String> SETTING_NAMES =
      List.of("maxItems", "maxAttempts", "dead", "from", "path", "reserved");
  private static final String MAX_ITEMS_PREFIX = "maxItems=";
  private static final String ORIGIN_PREFIX = "path=";
  private static final String RESERVED_PREFIX = "reserved=";
  private static final int NAME_LENGTH = 18;

  /** The bits of an item's number that equal those of the zxid that added it. */
  private static final long ZXID_BITS = (1L << 40) - 1;

  // Any client may write a queue's data, so anything beyond these limits is not parsed as
  // configuration.
  private static final int MAX_LINES = 16;
  private static final int MAX_BYTES = 256 << 10;

  private ItemQueue() {}

  /**
   * The configuration of a queue.
   *
   * @param maxAttempts number of leases after which an item moves to the dead-letter queue; 0 for
   *     no limit
   * @param deadLetterQueue receives items that exhausted their attempts; null without {@code
   *     maxAttempts}
   * @param maxItems the capacity, beyond which new items are rejected
   * @param sourceQueue the queue that uses this one as its dead-letter queue, or null
   * @param reservedNumber the largest number of a copied item, which new items must exceed; or 0
   */
  public record Config(
      int maxAttempts,
      @Nullable ZPath deadLetterQueue,
      int maxItems,
      @Nullable ZPath sourceQueue,
      long reservedNumber) {
    public static final int DEFAULT_MAX_ITEMS = 100_000;
    public static final Config DEFAULT = new Config(0, null, DEFAULT_MAX_ITEMS, null);

    public Config(
        int maxAttempts,
        @Nullable ZPath deadLetterQueue,
        int maxItems,
        @Nullable ZPath sourceQueue) {
      this(maxAttempts, deadLetterQueue, maxItems, sourceQueue, 0);
    }

    /** Returns a configuration that reserves at least the item numbers up to {@code number}. */
    public Config reserving(long number) {
      return new Config(
          maxAttempts, deadLetterQueue, maxItems, sourceQueue, Math.max(reservedNumber, number));
    }

    /**
     * Parses {@code name=value} lines and ignores unknown names. Before {@link
     * FormatLevel#SETTINGS_SIZE_LIMITS}, the size of the data is not limited.
     *
     * @param path the queue's path. If the data was written at another one, the linked queues are
     *     taken to have been copied or moved along with it
     */
    public static Config of(ZPath path, Znode queue, int level) {
      boolean bounded = level >= FormatLevel.SETTINGS_SIZE_LIMITS;
      Config config = DEFAULT;
      if (bounded && queue.dataLength() > MAX_BYTES) {
        return config;
      }
      ByteBuffer data = queue.data().orElse(Bytes.EMPTY).buffer();
      for (int i = 0, lines = 0; bounded && i < data.limit() && lines < MAX_LINES; i++) {
        if (data.get(i) == '\n' && ++lines == MAX_LINES) {
          data.limit(i);
        }
      }
      String origin = null;
      long reserved = 0;
      for (String line : StandardCharsets.UTF_8.decode(data).toString().split("\n")) {
        int equals = line.indexOf('=');
        if (line.startsWith(ORIGIN_PREFIX)) {
          origin = line.substring(equals + 1);
        } else if (line.startsWith(RESERVED_PREFIX) && level >= FormatLevel.UNIQUE_ITEM_NAMES) {
          reserved = parseNumber(line.substring(equals + 1));
        } else if (equals > 0) {
          config = config.with(line.substring(0, equals), line.substring(equals + 1));
        }
      }
      if (origin != null && level >= FormatLevel.COPIED_RECIPES) {
        config = config.relocated(origin, path);
      }
      return config.reserving(reserved);
    }

    private Config relocated(String origin, ZPath path) {
      try {
        ZPath from = ZPath.of(origin);
        return new Config(
            maxAttempts,
            relocate(deadLetterQueue, from, path),
            maxItems,
            relocate(sourceQueue, from, path));
      } catch (IllegalPathException e) {
        return this;
      }
    }

    /**
     * Returns the path that relates to {@code to} as {@code link} does to {@code from}; null if it
     * would lie above the root.
     */
    private static @Nullable ZPath relocate(@Nullable ZPath link, ZPath from, ZPath to) {
      if (link == null || from.equals(to)) {
        return link;
      }
      int sharedDepth = commonDepth(link, from);
      int levelsUp = from.depth() - sharedDepth;
      if (levelsUp > to.depth()) {
        return null;
      }
      var names = new ArrayList<>(names(to).subList(0, to.depth() - levelsUp));
      names.addAll(names(link).subList(sharedDepth, link.depth()));
      return ZPath.of("/" + String.join("/", names));
    }

    private static int commonDepth(ZPath first, ZPath second) {
      int mismatch = Arrays.mismatch(names(first).toArray(), names(second).toArray());
      return mismatch < 0 ? first.depth() : mismatch;
    }

    private static List<String> names(ZPath path) {
      return path.isRoot() ? List.of() : List.of(path.toString().substring(1).split("/"));
    }

    private Config with(String name, String value) {
      try {
        return switch (name) {
          case "maxAttempts" ->
              new Config(Integer.parseInt(value), deadLetterQueue, maxItems, sourceQueue);
          case "dead" -> new Config(maxAttempts, ZPath.of(value), maxItems, sourceQueue);
          case "maxItems" ->
              new Config(maxAttempts, deadLetterQueue, Integer.parseInt(value), sourceQueue);
          case "from" -> new Config(maxAttempts, deadLetterQueue, maxItems, ZPath.of(value));
          default -> this;
        };
      } catch (NumberFormatException | IllegalPathException e) {
        return this;
      }
    }

    /** Whether {@code node}'s data starts with the prefix that {@link #data} writes. */
    public static boolean isStoredIn(Znode node) {
      ByteBuffer data = node.data().orElse(Bytes.EMPTY).buffer();
      byte[] start = MAX_ITEMS_PREFIX.getBytes(StandardCharsets.US_ASCII);
      return data.remaining() > start.length
          && data.slice(data.position(), start.length).equals(ByteBuffer.wrap(start));
    }

    /** Whether {@code node}'s data is a configuration and nothing else. */
    static boolean isAllOf(Znode node) {
      if (!isStoredIn(node) || node.dataLength() > MAX_BYTES) {
        return false;
      }
      String text = StandardCharsets.UTF_8.decode(node.data().orElseThrow().buffer()).toString();
      return text.lines()
          .limit(MAX_LINES)
          .allMatch(line -> SETTING_NAMES.contains(line.split("=", 2)[0]));
    }

    /** Returns the data of the queue at {@code path}. */
    public Bytes data(ZPath path, int level) {
      var text = new StringBuilder();
      text.append(MAX_ITEMS_PREFIX).append(maxItems);
      if (maxAttempts > 0) {
        text.append("\nmaxAttempts=").append(maxAttempts);
      }
      if (deadLetterQueue != null) {
        text.append("\ndead=").append(deadLetterQueue);
      }
      if (sourceQueue != null) {
        text.append("\nfrom=").append(sourceQueue);
      }
      if (level >= FormatLevel.COPIED_RECIPES && (deadLetterQueue != null || sourceQueue != null)) {
        text.append('\n').append(ORIGIN_PREFIX).append(path);
      }
      if (reservedNumber > 0) {
        text.append('\n').append(RESERVED_PREFIX).append(Long.toHexString(reservedNumber));
      }
      return Bytes.utf8(text.toString());
    }
  }

  /**
   * The item counts of a queue.
   *
   * @param oldestMs log time at which the oldest ready item was added; 0 if none is ready
   */
  public record Depth(int ready, int taken, int delayed, long oldestMs, Config config) {}

  /** Counts the items of the queue at {@code path}; empty if the znode does not exist. */
  public static Optional<Depth> depth(State state, ZPath path) {
    Znode queue = state.find(path);
    if (queue == null) {
      return Optional.empty();
    }
    return Optional.of(
        new Depth(
            count(state.tree(), path.child(READY)),
            count(state.tree(), path.child(TAKEN)),
            count(state.tree(), path.child(DELAYED)),
            oldestMs(state.tree(), path.child(READY)),
            Config.of(path, queue, state.level())));
  }

  public static List<ZPath> findBelow(State state, ZPath root, int limit) {
    return findBelow(state, root, path -> true, limit);
  }

  /**
   * Finds up to {@code limit} queues below {@code root} that {@code filter} accepts.
   *
   * <p>Takes O(n) time in the number of znodes other than items.
   */
  public static List<ZPath> findBelow(State state, ZPath root, Predicate<ZPath> filter, int limit) {
    var queues = new ArrayList<ZPath>();
    var pending = new ArrayDeque<ZPath>();
    ZnodeTree tree = state.tree();
    pending.add(root);
    while (!pending.isEmpty() && queues.size() < limit) {
      ZPath parent = pending.remove();
      ZnodeTree.ChildCursor children =
          tree.find(parent) instanceof Znode folder
                  && RecipeZnodes.isItemFolder(tree, parent, folder)
              ? tree.childrenAfter(parent, AFTER_ITEMS)
              : tree.children(parent);
      while (children.next() && queues.size() < limit) {
        Znode node = children.node();
        if (node.numChildren() > 0 || node.dataLength() > 0) {
          ZPath path = parent.child(children.name());
          if (RecipeZnodes.isQueue(tree, path, node) && filter.test(path)) {
            queues.add(path);
          }
          if (node.numChildren() > 0) {
            pending.add(path);
          }
        }
      }
    }
    queues.sort(null);
    return queues;
  }

  /** Counts a folder's children, except for those of a recipe at the folder's own path. */
  public static int count(ZnodeTree tree, ZPath path) {
    Znode folder = tree.find(path);
    int count = folder == null ? 0 : folder.numChildren();
    ZnodeTree.ChildCursor others = tree.childrenAfter(path, AFTER_ITEMS);
    for (int i = 0; i < MAX_SKIPPED_ZNODES && others.next(); i++) {
      count--;
    }
    return count;
  }

  private static long oldestMs(ZnodeTree tree, ZPath ready) {
    long oldest = 0;
    for (int priority = 0; priority < PRIORITIES; priority++) {
      ZnodeTree.ChildCursor children = tree.childrenAfter(ready, priority + "-");
      if (children.next() && children.name().startsWith(priority + "-")) {
        long added = children.node().ctime();
        oldest = oldest == 0 ? added : Math.min(oldest, added);
      }
    }
    return oldest;
  }

  /** Returns the parent of a queue's ready items, under which new items are created. */
  public static ZPath readyFolder(ZPath queue) {
    return queue.child(READY);
  }

  /** Item names are generated, so for the patterns of rules, any one stands for all. */
  public static ZPath anyItem(ZPath queue) {
    return readyFolder(queue).child(itemName(0, 0));
  }

  public static String itemName(int priority, long zxid) {
    String hex = Long.toHexString(zxid);
    return priority + "-" + "0000000000000000".substring(hex.length()) + hex;
  }

  /**
   * Returns the name for an item that {@code zxid} adds. Its number is the zxid, unless items were
   * copied from a cluster with larger ones. It then exceeds their numbers, which keeps the order,
   * and ends in the {@link #ZXID_BITS}, which keeps it unique.
   */
  public static String nextItemName(
      ZnodeTree tree, ZPath queue, int priority, long zxid, int level) {
    if (level < FormatLevel.UNIQUE_ITEM_NAMES) {
      return itemName(
          priority,
          level < FormatLevel.COPIED_RECIPES
              ? zxid
              : numberAfterItems(tree, queue, priority, zxid));
    }
    Znode node = tree.find(queue);
    long reserved = node == null ? 0 : Config.of(queue, node, level).reservedNumber;
    long min = numberAfterItems(tree, queue, priority, Math.max(zxid, reserved + 1));
    long number = min + ((zxid - min) & ZXID_BITS);
    return itemName(priority, number < 0 ? zxid : number); // on overflow, only the order is lost
  }

  /**
   * Returns the {@link Config#reservedNumber} that keeps later zxids from reissuing the name of
   * this item or of those after it; 0 if they cannot.
   */
  public static long numberToReserve(
      ZnodeTree tree, ZPath queue, String itemName, long zxid, long reserved) {
    long number = parseNumber(itemName.substring(2));
    return number > Math.max(zxid, reserved) && (number & ZXID_BITS) > (zxid & ZXID_BITS)
        ? numberAfterItems(tree, queue, priority(itemName), number) - 1
        : 0;
  }

  private static long parseNumber(String hex) {
    try {
      return Long.parseLong(hex, 16);
    } catch (NumberFormatException e) {
      return 0; // a client has written it
    }
  }

  /** Returns the first number, from {@code min} on, that exceeds all items of this priority. */
  private static long numberAfterItems(ZnodeTree tree, ZPath queue, int priority, long min) {
    long low = min;
    long high = hasItemsFrom(tree, queue, priority, min) ? Long.MAX_VALUE : min;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (hasItemsFrom(tree, queue, priority, middle)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static boolean hasItemsFrom(ZnodeTree tree, ZPath queue, int priority, long number) {
    String previous = itemName(priority, number - 1);
    String end = itemName(priority, Long.MAX_VALUE);
    for (String folder : ITEM_FOLDERS) {
      ZnodeTree.ChildCursor children = tree.childrenAfter(queue.child(folder), previous);
      if (children.next() && children.name().compareTo(end) < 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns the priority in a valid item name. */
  public static int priority(String itemName) {
    return itemName.charAt(0) - '0';
  }

  /** Whether {@code name} is a valid item name. */
  public static boolean isItemName(String name) {
    if (name.length() != NAME_LENGTH || name.charAt(1) != '-' || !isDigit(name.charAt(0))) {
      return false;
    }
    for (int i = 2; i < NAME_LENGTH; i++) {
      char c = name.charAt(i);
      if (!isDigit(c) && (c < 'a' || c > 'f')) {
        return false;
      }
    }
    return true;
  }

  /** Whether the name of {@code path} is one of {@link #ITEM_FOLDERS}. Allocates nothing. */
  static boolean hasFolderName(ZPath path) {
    String text = path.toString();
    return text.endsWith("/" + READY) || text.endsWith("/" + TAKEN) || text.endsWith("/" + DELAYED);
  }

  /** Whether {@code path} is where a queue stores an item. */
  public static boolean isItem(ZPath path) {
    String text = path.toString();
    return text.startsWith("/", text.length() - NAME_LENGTH - 1) // allocates nothing
        && isItemName(path.name())
        && ITEM_FOLDERS.contains(path.parent().name());
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }

  /**
   * Whether the TTL of the znode at {@code path} is an item's lease or delay, which expires through
   * {@link Command.EndLease} rather than {@link Command.Reap}.
   */
  public static boolean isLeasedOrDelayed(ZPath path) {
    if (!isItemName(path.name())) {
      return false;
    }
    String folder = path.parent().name();
    return folder.equals(TAKEN) || folder.equals(DELAYED);
  }

  /** Returns the lifetime of a znode's copy. An item's delay or lease ends with the original's. */
  public static Lifetime lifetimeOfCopy(ZPath path, Znode original, long nowMs) {
    return original.lifetime() instanceof Lifetime.Ttl(long ttlMs) && isLeasedOrDelayed(path)
        ? new Lifetime.Ttl(Math.clamp(original.mtime() + ttlMs - nowMs, 1, ttlMs))
        : original.lifetime();
  }
}
