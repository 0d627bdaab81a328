package io.quorate.server.limit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.security.auth.CallerView;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Estimates which subtrees and key prefixes use the most heap. It reads a sample of fixed size and
 * caches the result, because every write that a full heap rejects needs it. Thread-safe.
 *
 * <p>The result is the hierarchical heavy hitters: the scopes that hold 10 % of the data, not
 * counting the reported scopes within them.
 */
public final class LargestScopes {
  private static final int SAMPLE_COUNT = 4_096;
  private static final int MAX_SCOPES = 5;
  private static final int MAX_DEPTH = 8;
  private static final int MAX_NAME_LENGTH = 256;
  private static final double MIN_SHARE = 0.1;

  /** The estimate is repeated after this much log time, or a change of size by this share. */
  private static final long MAX_AGE_MS = 10_000;

  private static final double MAX_CHANGE = 0.05;

  /** A scope, and the estimated heap usage of its znodes or keys and their kept versions. */
  public record ScopeSize(RuleScope scope, long heapBytes) {}

  // Guarded by this.
  private List<ScopeSize> cached = List.of();
  private long cachedAtMs;
  private long cachedTotalBytes;

  /** Returns the largest scopes whose names {@code identities} may read, largest first. */
  public List<ScopeSize> visibleTo(List<Identity> identities, State state) {
    return of(state).stream()
        .filter(size -> isVisible(size.scope, identities, state))
        .limit(MAX_SCOPES)
        .toList();
  }

  /** Returns {@link #visibleTo} as a sentence to append to an error; empty if there are none. */
  public String describe(List<Identity> identities, State state) {
    var text = new StringJoiner(", ", ". Largest: ", "").setEmptyValue("");
    for (ScopeSize size : visibleTo(identities, state)) {
      text.add(size.scope + " (about " + (size.heapBytes >> 20) + " MB)");
    }
    return text.toString();
  }

  private static boolean isVisible(RuleScope scope, List<Identity> identities, State state) {
    return switch (scope) {
      case RuleScope.Subtree(ZPath path) ->
          state.tree().contains(path) && CallerView.of(state, identities).maySeeName(path);
      case RuleScope.KeyPrefix(Bytes prefix) ->
          KeyPermissions.of(state, identities).mayRead(KeyRange.ofPrefix(prefix));
    };
  }

  private synchronized List<ScopeSize> of(State state) {
    long totalBytes =
        state.tree().weightBytes()
            + state.tree().size() * HeapUsage.ZNODE_BYTES
            + state.keys().currentBytes()
            + state.keys().keys().size() * HeapUsage.KEY_BYTES
            + state.kept().weightBytes();
    if (Math.abs(state.timeMs() - cachedAtMs) > MAX_AGE_MS
        || Math.abs(totalBytes - cachedTotalBytes) > MAX_CHANGE * cachedTotalBytes) {
      cached = estimate(state);
      cachedAtMs = state.timeMs();
      cachedTotalBytes = totalBytes;
    }
    return cached;
  }

  private static List<ScopeSize> estimate(State state) {
    var znodes = new Group();
    var keys = new Group();
    state
        .tree()
        .sample(
            SAMPLE_COUNT, (znode, weight) -> addZnode(znodes, znode.key(), znode.value(), weight));
    state.keys().keys().sample(SAMPLE_COUNT, (key, weight) -> addKey(keys, key, weight));
    KeptVersions kept = state.kept();
    kept.znodes()
        .sample(
            SAMPLE_COUNT,
            (name, bytes) -> addKeptZnode(znodes, KeptVersions.pathOf(name), bytes, state));
    kept.keys()
        .sample(
            SAMPLE_COUNT,
            (key, bytes) -> addKey(keys, keyName(key.backingArray(), 0, key.size()), bytes));
    double minBytes = MIN_SHARE * (znodes.bytes + keys.bytes);
    var sizes = new ArrayList<ScopeSize>();
    znodes.collect("", minBytes, LargestScopes::subtree, sizes);
    keys.collect(
        "",
        minBytes,
        name -> new RuleScope.KeyPrefix(Bytes.wrap(name.getBytes(ISO_8859_1))),
        sizes);
    sizes.sort(Comparator.comparingLong(ScopeSize::heapBytes).reversed());
    return List.copyOf(sizes);
  }

  private static void addZnode(Group root, ZPath path, Znode node, long weight) {
    String name = nameOf(path, node.numChildren() > 0);
    root.add(name, "/", weight * (name.length() + node.weightBytes() + HeapUsage.ZNODE_BYTES));
  }

  /** A deleted znode counts for its nearest ancestor, because no ACL protects its name any more. */
  private static void addKeptZnode(Group root, ZPath path, long bytes, State state) {
    Znode node = state.find(path);
    root.add(
        nameOf(state.nearestExisting(path), node == null || node.numChildren() > 0), "/", bytes);
  }

  /** A leaf counts for its parent, unless that is the root. */
  private static String nameOf(ZPath path, boolean isParent) {
    boolean isScope = !path.isRoot() && (isParent || path.depth() == 1);
    return path.toString().substring(1) + (isScope ? "/" : "");
  }

  private static RuleScope subtree(String name) {
    return new RuleScope.Subtree(
        name.isEmpty() ? ZPath.ROOT : ZPath.of("/" + name.substring(0, name.length() - 1)));
  }

  private static void addKey(Group root, KeyValue key, long weight) {
    String name = key.readKey(LargestScopes::keyName);
    addKey(root, name, weight * (key.size() + HeapUsage.KEY_BYTES));
  }

  private static void addKey(Group root, String name, long bytes) {
    root.add(name, name.contains("/") ? "/" : ":.-_", bytes);
  }

  private static String keyName(byte[] key, int from, int length) {
    return new String(key, from, Math.min(length, MAX_NAME_LENGTH), ISO_8859_1);
  }

  /** A node of a trie of name segments, each with its trailing separator. */
  private static final class Group {
    private final Map<String, Group> children = new TreeMap<>();
    private double bytes;

    void add(String name, String separators, double addedBytes) {
      bytes += addedBytes;
      Group group = this;
      int start = 0;
      int depth = 0;
      for (int i = 0; i < Math.min(name.length(), MAX_NAME_LENGTH) && depth < MAX_DEPTH; i++) {
        if (separators.indexOf(name.charAt(i)) >= 0) {
          group =
              group.children.computeIfAbsent(name.substring(start, i + 1), segment -> new Group());
          group.bytes += addedBytes;
          start = i + 1;
          depth++;
        }
      }
    }

    /**
     * Adds the heavy hitters in this group to {@code sizes}, and returns the bytes that they cover.
     */
    double collect(
        String name, double minBytes, Function<String, RuleScope> scopes, List<ScopeSize> sizes) {
      double covered = 0;
      for (Map.Entry<String, Group> child : children.entrySet()) {
        if (child.getValue().bytes >= minBytes) {
          covered += child.getValue().collect(name + child.getKey(), minBytes, scopes, sizes);
        }
      }
      if (bytes - covered < minBytes) {
        return covered;
      }
      sizes.add(new ScopeSize(scopes.apply(name), Math.round(bytes)));
      return bytes;
    }
  }
}
