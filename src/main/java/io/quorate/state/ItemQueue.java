package io.quorate.state;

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
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The znode layout of a work queue. An item is a znode that moves between the parent znodes {@code
 * ready}, {@code taken} and {@code delayed}. The queue znode's data holds the queue's
 * configuration.
 *
 * <p>An item is named by its priority and the zxid that added it, so the first child of {@code
 * ready} is the head of the queue. An item's version counts its delivery attempts. Its TTL is the
 * lease under {@code taken} and the delay under {@code delayed}. The czxid of a taken item is its
 * fencing token, which the item keeps as its pzxid when it returns to {@code ready}.
 */
public final class ItemQueue {
  public static final int PRIORITIES = 10;
  public static final String READY = "ready";
  public static final String TAKEN = "taken";
  public static final String DELAYED = "delayed";

  private static final List<String> ITEM_PARENTS = List.of(READY, TAKEN, DELAYED);
  private static final String MAX_ITEMS_PREFIX = "maxItems=";
  private static final int NAME_LENGTH = 18;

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
   */
  public record Config(
      int maxAttempts, @Nullable ZPath deadLetterQueue, int maxItems, @Nullable ZPath sourceQueue) {
    public static final int DEFAULT_MAX_ITEMS = 100_000;
    public static final Config DEFAULT = new Config(0, null, DEFAULT_MAX_ITEMS, null);

    /**
     * Parses {@code name=value} lines and ignores unknown names. Before {@link
     * FormatLevel#SETTINGS_SIZE_LIMITS}, the size of the data is not limited.
     */
    public static Config of(Znode queue, int level) {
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
      for (String line : StandardCharsets.UTF_8.decode(data).toString().split("\n")) {
        int equals = line.indexOf('=');
        if (equals > 0) {
          config = config.with(line.substring(0, equals), line.substring(equals + 1));
        }
      }
      return config;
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
    static boolean isStoredIn(Znode node) {
      ByteBuffer data = node.data().orElse(Bytes.EMPTY).buffer();
      byte[] start = MAX_ITEMS_PREFIX.getBytes(StandardCharsets.US_ASCII);
      return data.remaining() > start.length
          && data.slice(data.position(), start.length).equals(ByteBuffer.wrap(start));
    }

    public Bytes data() {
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
            count(state.find(path.child(READY))),
            count(state.find(path.child(TAKEN))),
            count(state.find(path.child(DELAYED))),
            oldestMs(state.tree(), path.child(READY)),
            Config.of(queue, state.level())));
  }

  /**
   * Finds up to {@code limit} queues below {@code root}, without descending into queues.
   *
   * <p>Takes O(n) time in the number of znodes outside queues.
   */
  public static List<ZPath> findBelow(State state, ZPath root, int limit) {
    var queues = new ArrayList<ZPath>();
    var pending = new ArrayDeque<ZPath>();
    if (!isQueue(state.tree(), root, state.find(root))) {
      pending.add(root);
    }
    while (!pending.isEmpty() && queues.size() < limit) {
      ZPath parent = pending.remove();
      ZnodeTree.ChildCursor children = state.tree().children(parent);
      while (children.next() && queues.size() < limit) {
        Znode node = children.node();
        if (node.numChildren() > 0 || node.dataLength() > 0) {
          ZPath path = parent.child(children.name());
          if (isQueue(state.tree(), path, node)) {
            queues.add(path);
          } else if (node.numChildren() > 0) {
            pending.add(path);
          }
        }
      }
    }
    queues.sort(null);
    return queues;
  }

  /** Whether the znode has only the item parents as children, or none and a queue configuration. */
  private static boolean isQueue(ZnodeTree tree, ZPath path, @Nullable Znode node) {
    if (node == null || node.numChildren() > ITEM_PARENTS.size()) {
      return false;
    }
    if (node.numChildren() == 0) {
      return Config.isStoredIn(node);
    }
    ZnodeTree.ChildCursor children = tree.children(path);
    while (children.next()) {
      if (!ITEM_PARENTS.contains(children.name())
          || !children.node().lifetime().equals(Lifetime.CONTAINER)) {
        return false;
      }
    }
    return true;
  }

  private static int count(@Nullable Znode folder) {
    return folder == null ? 0 : folder.numChildren();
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

  public static String itemName(int priority, long zxid) {
    String hex = Long.toHexString(zxid);
    return priority + "-" + "0000000000000000".substring(hex.length()) + hex;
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

  /** Whether {@code path} is where a queue stores an item. */
  public static boolean isItem(ZPath path) {
    return isItemName(path.name()) && ITEM_PARENTS.contains(path.parent().name());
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
}
