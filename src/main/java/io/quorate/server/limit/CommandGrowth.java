package io.quorate.server.limit;

import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.State;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import org.jspecify.annotations.Nullable;

/** Predicts the effect of a command on the size of the state, before it is proposed. */
final class CommandGrowth {
  /**
   * An update to a value of up to this size is always admitted. Such a value is smaller than its
   * znode's overhead, so total growth stays bounded.
   */
  private static final int SMALL_DATA_BYTES = 64;

  /** The limit on the values that an update in place keeps with etcd's {@code ignore_value}. */
  private static final int MAX_IN_PLACE_KEPT_BYTES = 16 << 10;

  /** An ACL with up to this many short entries is always admitted. */
  private static final int SHORT_ACL_ENTRIES = 2;

  /** Heap overhead of starting to keep the versions of one znode or key. */
  static final long TIMELINE_BYTES = 650;

  /** More values than the work budget lets one command visit. */
  private static final int MAX_SCANNED_VALUES = 1 << 20;

  /** More timelines than the work budget lets one command start. */
  private static final int MAX_NEW_TIMELINES = 1 << 18;

  /** Covers an ordinary write of one value, which then needs no reservation. */
  static final int UNCHARGED_OVERHEAD_BYTES = 2 << 10;

  private CommandGrowth() {}

  /** Returns the growth beyond the size of the command in the log. It is 0 for most commands. */
  static long impliedBytes(Command command, State state, HeapSize heap) {
    long bytes = 0;
    long overheadBytes = 0;
    for (Command leaf : CommandTraversal.leaves(command)) {
      overheadBytes += ObjectOverhead.bytesOf(leaf, state);
      if (leaf instanceof Command.OfKeys(KeyCommand.Transact(Txn txn))) {
        bytes += keptBytes(txn, state, heap);
      } else if (leaf instanceof Command.SetRules set) {
        bytes += TIMELINE_BYTES * newTimelines(set, state);
      }
    }
    return bytes + Math.max(0, overheadBytes - UNCHARGED_OVERHEAD_BYTES);
  }

  /** A put with etcd's {@code ignore_value} adds the current value to the history. */
  private static long keptBytes(Txn txn, State state, HeapSize heap) {
    long bytes = 0;
    for (Txn.Put put : CommandTraversal.puts(txn)) {
      KeyValue key = put.value().isEmpty() ? state.keys().keys().get(put.key()) : null;
      bytes += key == null ? 0 : HeapUsage.arrayBytes(key.size(), heap);
    }
    return bytes;
  }

  /**
   * Counts the values in the scope that have no timeline. Patterns are too costly to match here.
   */
  private static long newTimelines(Command.SetRules set, State state) {
    if (set.rules().stream().allMatch(rule -> rule.keepVersions() == 0)) {
      return 0;
    }
    int count =
        switch (set.scope()) {
          case RuleScope.Subtree(ZPath root) ->
              state.tree().countBelow(root, MAX_SCANNED_VALUES)
                  - timelinesIn(
                      state.kept().znodes(), Bytes.utf8(root.isRoot() ? "/" : root + "/"));
          case RuleScope.KeyPrefix(Bytes prefix) ->
              state.keys().keys().count(KeyRange.ofPrefix(prefix))
                  - timelinesIn(state.kept().keys(), prefix);
        };
    return Math.clamp(count, 0, MAX_NEW_TIMELINES);
  }

  private static int timelinesIn(VersionStore<?> store, Bytes prefix) {
    return store.timelines().count(prefix, KeyRange.ofPrefix(prefix).end().orElse(null));
  }

  /** Whether no part of the command adds a value or grows one. */
  static boolean isInPlaceUpdate(Command command, State state) {
    return CommandTraversal.leaves(command).stream().allMatch(leaf -> doesNotGrow(leaf, state));
  }

  private static boolean doesNotGrow(Command leaf, State state) {
    return switch (leaf) {
      case Command.SetData set -> doesNotGrow(set.path(), set.data(), state);
      case Command.Put put -> doesNotGrow(put.path(), put.data(), state);
      case Command.SetAcl set -> isShort(set.acl());
      case Command.OfKeys(KeyCommand.Transact(Txn txn)) -> doesNotGrow(txn, state);
      default -> !leaf.mayGrow();
    };
  }

  /**
   * Short ACLs are always admitted, so that a full heap cannot prevent a client from restricting
   * access to a znode.
   */
  private static boolean isShort(Acl acl) {
    return acl.entries().size() <= SHORT_ACL_ENTRIES
        && acl.entries().stream().allMatch(entry -> entry.id().length() <= 2 * SMALL_DATA_BYTES);
  }

  private static boolean doesNotGrow(Txn txn, State state) {
    long keptBytes = 0;
    for (Txn.Put put : CommandTraversal.puts(txn)) {
      KeyValue key = state.keys().keys().get(put.key());
      if (key == null
          || state.rules().keepVersions(put.key()) != 0
          || put.value().map(Bytes::size).orElse(0)
              > Math.max(SMALL_DATA_BYTES, key.valueBytes())) {
        return false;
      }
      keptBytes += put.value().isEmpty() ? key.valueBytes() : 0;
    }
    return keptBytes <= MAX_IN_PLACE_KEPT_BYTES;
  }

  private static boolean doesNotGrow(ZPath path, @Nullable Bytes data, State state) {
    Znode node = state.find(path);
    int size = data == null ? 0 : data.size();
    return node != null
        && state.rules().keepVersions(path) == 0
        && size <= Math.max(SMALL_DATA_BYTES, node.dataLength());
  }
}
