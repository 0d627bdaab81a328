package io.quorate.state.apply;

import io.quorate.state.FormatLevel;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.TreeDraft;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper-compatible quotas, stored under {@code /zookeeper/quota}. For a quota on {@code /a},
 * {@code /zookeeper/quota/a/zookeeper_limits} holds the limits and its sibling {@code
 * zookeeper_stats} holds the current usage.
 *
 * <p>Source: ZooKeeper's {@code Quotas}, {@code StatsTrack} and {@code DataTree}. As in ZooKeeper,
 * the root and the system znodes have no quota, and usage updates change neither the version nor
 * the zxid.
 */
final class ZooKeeperQuotas {
  static final ZPath ROOT = ZPath.of("/zookeeper/quota");

  private static final String LIMITS = "zookeeper_limits";
  private static final String STATS = "zookeeper_stats";

  /**
   * Maximum size of data that is parsed as a quota. Every write under a quota parses that data, and
   * any client may set it.
   */
  private static final int MAX_BYTES = 1_024;

  private ZooKeeperQuotas() {}

  /** Whether the limits or usage in {@code node} are small enough to parse at this format level. */
  static boolean isParsable(Znode node, int level) {
    return level < FormatLevel.SETTINGS_SIZE_LIMITS || node.dataLength() <= MAX_BYTES;
  }

  /** Parsed limits or usage, by name. An absent limit is -1. */
  record Values(TreeMap<String, Long> byName) {
    static Values parse(Znode node) {
      var byName = new TreeMap<String, Long>();
      String text =
          node.data()
              .map(data -> StandardCharsets.UTF_8.decode(data.buffer()).toString())
              .orElse("");
      for (String pair : text.split("[,;]+", -1)) {
        String[] parts = pair.split("=", -1);
        if (parts.length > 1 && !parts[1].isEmpty()) {
          try {
            byName.put(parts[0], Long.parseLong(parts[1]));
          } catch (NumberFormatException e) {
            byName.put(parts[0], -1L);
          }
        }
      }
      return new Values(byName);
    }

    long get(String name) {
      Long value = byName.get(name);
      return value == null ? -1 : value;
    }

    Usage usage() {
      return new Usage(get("count"), get("bytes"));
    }

    Quota hardLimits() {
      return new Quota(limit("countHardLimit"), limit("byteHardLimit"));
    }

    private long limit(String name) {
      return get(name) < 0 ? Quota.UNLIMITED : get(name);
    }

    /** Older ZooKeeper parsers stop at the second {@code =}, so they see only count and bytes. */
    Bytes serialize() {
      var text = new StringBuilder();
      text.append("count=").append(get("count")).append(",bytes=").append(get("bytes"));
      char separator = '=';
      for (Map.Entry<String, Long> entry : byName.entrySet()) {
        if (!entry.getKey().equals("count") && !entry.getKey().equals("bytes")) {
          text.append(separator == '=' ? "=;" : ";");
          separator = ';';
          text.append(entry.getKey()).append('=').append(entry.getValue());
        }
      }
      return Bytes.utf8(text.toString());
    }
  }

  /** Whether any quota exists. */
  static boolean anyExists(TreeDraft tree) {
    Znode root = tree.find(ROOT);
    return root != null && root.numChildren() > 0;
  }

  /**
   * The result of looking up the quota for a path.
   *
   * @param hasQuotaNode whether the path has a counterpart under {@link #ROOT}; if not, no
   *     descendant can have limits
   * @param quotaPath the nearest path at or above it that has limits, or null
   */
  record Lookup(boolean hasQuotaNode, @Nullable ZPath quotaPath) {
    /** The result for the root, which has no quota. */
    static final Lookup NONE = new Lookup(true, null);

    /** Derives the result for {@code child} from this result for its parent. */
    Lookup forChild(ZPath child, TreeDraft tree) {
      if (!hasQuotaNode) {
        return this;
      }
      ZPath quota = ZPath.of(ROOT.toString() + child);
      if (!tree.contains(quota)) {
        return new Lookup(false, quotaPath);
      }
      return new Lookup(true, tree.contains(quota.child(LIMITS)) ? child : quotaPath);
    }
  }

  /** Whether adding {@code count} znodes and {@code bytes} would exceed a hard limit. */
  static boolean isExceeded(TreeDraft tree, int level, ZPath quotaPath, long count, long bytes) {
    Znode limitsNode = find(tree, quotaPath, LIMITS);
    Znode statsNode = find(tree, quotaPath, STATS);
    if (limitsNode == null
        || statsNode == null
        || !isParsable(limitsNode, level)
        || !isParsable(statsNode, level)) {
      return false;
    }
    Quota quota = Values.parse(limitsNode).hardLimits();
    Usage after = Values.parse(statsNode).usage().plus(new Usage(count, bytes));
    return count != 0 && quota.isCountExceededBy(after)
        || bytes != 0 && quota.isSizeExceededBy(after);
  }

  /** Returns the path of the stats znode for the quota on {@code quotaPath}. */
  static @Nullable ZPath statsPath(ZPath quotaPath) {
    return quotaNodePath(quotaPath, STATS);
  }

  /**
   * If {@code created} is a stats znode, returns the path whose usage it tracks; otherwise null.
   */
  static @Nullable ZPath trackedPath(ZPath created) {
    if (!created.name().equals(STATS) || !created.isWithin(ROOT)) {
      return null;
    }
    String path = created.parent().toString().substring(ROOT.toString().length());
    return path.isEmpty() ? null : ZPath.of(path);
  }

  /** Returns the data of {@code stats} with {@code count} znodes and {@code bytes} added. */
  static Bytes addUsage(Znode stats, long count, long bytes) {
    Values values = Values.parse(stats);
    values.byName.put("count", values.get("count") + count);
    values.byName.put("bytes", values.get("bytes") + bytes);
    return values.serialize();
  }

  /** Counts the znodes and bytes of the subtree at {@code path}. */
  static Bytes measureUsage(TreeDraft tree, ZPath path) {
    Usage usage = Usage.ofSubtree(tree.tree(), path);
    return Bytes.utf8("count=" + usage.count() + ",bytes=" + usage.bytes());
  }

  private static @Nullable Znode find(TreeDraft tree, ZPath quotaPath, String name) {
    ZPath path = quotaNodePath(quotaPath, name);
    return path == null ? null : tree.find(path);
  }

  private static @Nullable ZPath quotaNodePath(ZPath quotaPath, String name) {
    try {
      return ZPath.of(ROOT + quotaPath.toString() + "/" + name);
    } catch (IllegalPathException e) {
      return null;
    }
  }
}
