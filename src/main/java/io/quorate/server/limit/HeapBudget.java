package io.quorate.server.limit;

import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the replicated state to a share of the heap, leaving the rest as working memory. Like disk
 * space, the limit is checked before a command is proposed, because a member whose state fills its
 * heap could not even restart.
 *
 * <p>Large writes are rejected first, and small writes at a slightly higher threshold. Deletes and
 * updates that do not grow a value are always admitted by this limit, so clients can keep updating
 * values after another client has filled the heap.
 */
public final class HeapBudget {
  /**
   * Working memory that requests need under attack. The state may use the rest of the heap, clamped
   * to between {@link #MIN_STATE_PERCENT} and {@link #MAX_STATE_PERCENT}.
   */
  private static final long WORKING_MEMORY_BYTES = 320L << 20;

  private static final int MIN_STATE_PERCENT = 50;
  private static final int MAX_STATE_PERCENT = 70;
  private static final int SMALL_WRITE_EXTRA_PERCENT = 5;

  /** Additional percentage of the heap that replaced and deleted data may occupy. */
  private static final int RETAINED_EXTRA_PERCENT = 12;

  /**
   * Percentage of the heap that sessions may use even when the budget is exhausted, because a
   * ZooKeeper client needs a session to delete data.
   */
  private static final int SESSION_RESERVE_PERCENT = 5;

  private static final int SMALL_WRITE_BYTES = 1_024;

  /**
   * An update to a value of up to this size is always admitted. Such a value is smaller than its
   * znode's overhead, so total growth stays bounded.
   */
  private static final int SMALL_DATA_BYTES = 64;

  /** An ACL with up to this many short entries is always admitted. */
  private static final int SHORT_ACL_ENTRIES = 2;

  /** Heap overhead per znode and per session, in addition to the tracked weights. */
  private static final long ZNODE_BYTES = 250;

  private static final long SESSION_BYTES = 500;

  /**
   * Heap overhead per key, revision and lease, in addition to the sizes that the key space tracks.
   */
  private static final long KEY_BYTES = 100;

  private static final long LEASED_KEY_EXTRA_BYTES = 100;
  private static final long REVISION_BYTES = 150;
  private static final long LEASE_BYTES = 200;

  /**
   * Heap overhead per event in the key history, excluding the key and the value that it replaced.
   */
  private static final long EVENT_BYTES = 128;

  private static final long INDEX_ENTRY_BYTES = 48;

  /** Trimming the key history aims to bring usage this percentage of the heap below the limit. */
  private static final int TRIM_HEADROOM_PERCENT = 5;

  private final long maxHeapBytes;
  private final long limitPercent;
  private final LongSupplier retainedBytes;

  /**
   * @param retainedBytes supplies the size of the replaced and deleted data that is still in memory
   */
  public HeapBudget(long maxHeapBytes, LongSupplier retainedBytes) {
    this.retainedBytes = retainedBytes;
    this.maxHeapBytes = maxHeapBytes;
    limitPercent = limitPercent(maxHeapBytes);
  }

  private static long limitPercent(long maxHeapBytes) {
    return Math.clamp(
        100 * (maxHeapBytes - WORKING_MEMORY_BYTES) / maxHeapBytes,
        MIN_STATE_PERCENT,
        MAX_STATE_PERCENT);
  }

  /**
   * The etcd key space's share of the budget. Both values are positive, because clients divide by
   * them.
   *
   * @param usedBytes the estimated heap usage of keys, retained revisions, leases and users
   * @param quotaBytes the usage at which large writes are rejected: the budget minus the rest of
   *     the state
   */
  public record KeyUsage(long usedBytes, long quotaBytes) {}

  public static KeyUsage keyUsage(State state, long maxHeapBytes) {
    long used = estimateBytes(state.keys());
    long limit = Math.ceilDiv(limitPercent(maxHeapBytes) * maxHeapBytes, 100);
    return new KeyUsage(Math.max(1, used), Math.max(1, limit - (estimateBytes(state) - used)));
  }

  /**
   * Returns whether the budget admits a command.
   *
   * @param command a command that may grow the state
   * @param encodedBytes the size of the command in the log
   */
  public boolean hasCapacityFor(Command command, int encodedBytes, State state) {
    long percent = 100 * estimateBytes(state) / maxHeapBytes;
    return percent
            < limitPercent + (encodedBytes <= SMALL_WRITE_BYTES ? SMALL_WRITE_EXTRA_PERCENT : 0)
        || isInPlaceUpdate(command, state)
        || command instanceof Command.OpenSession
            && 100 * SESSION_BYTES * state.sessions().size() / maxHeapBytes
                < SESSION_RESERVE_PERCENT;
  }

  /**
   * Returns whether the heap has capacity for a write when replaced and deleted data is counted
   * too. That data is retained for a checkpoint and is freed within seconds, once the checkpoint is
   * written. Small writes are exempt.
   */
  public boolean hasCapacityWithRetainedData(int encodedBytes, State state) {
    return encodedBytes <= SMALL_WRITE_BYTES
        || 100 * (estimateBytes(state) + retainedBytes.getAsLong()) / maxHeapBytes
            < limitPercent + RETAINED_EXTRA_PERCENT;
  }

  /** Returns whether large writes are rejected. */
  boolean isFull(State state) {
    return 100 * estimateBytes(state) / maxHeapBytes >= limitPercent;
  }

  /**
   * Returns the revision through which the key history must be dropped for writes to be admitted
   * again, or empty if dropping it would not help.
   *
   * @param maxRevision the newest revision that may be dropped
   */
  OptionalLong revisionToTrimThrough(State state, long maxRevision) {
    long onePercent = maxHeapBytes / 100;
    long excess = estimateBytes(state) - limitPercent * onePercent;
    long freed = 0;
    long through = 0;
    KeySpace.RevisionCursor history = state.keys().eventsFrom(0);
    while (freed < excess + TRIM_HEADROOM_PERCENT * onePercent
        && history.next()
        && history.revision() <= maxRevision) {
      through = history.revision();
      freed += REVISION_BYTES + history.replacedBytes() + history.events().size() * EVENT_BYTES;
    }
    boolean helps = through > 1 && (freed > excess || freed >= onePercent);
    return helps ? OptionalLong.of(through) : OptionalLong.empty();
  }

  /**
   * Returns the bytes available for requests, responses and streams: 3/4 of the heap, minus the
   * state and the retained data.
   */
  public long availableForClients(State state) {
    return maxHeapBytes / 4 * 3 - estimateBytes(state) - retainedBytes.getAsLong();
  }

  /** Returns a high estimate of the heap that the state occupies. */
  static long estimateBytes(State state) {
    State copy = state.pendingSnapshot();
    return (copy == null ? 0 : estimateBytes(copy))
        + state.tree().weightBytes()
        + state.tree().size() * ZNODE_BYTES
        + state.history().weightBytes()
        + state.idempotencyCache().weightBytes()
        + state.kept().weightBytes()
        + 3L * state.rules().sizeBytes()
        + state.sessions().size() * SESSION_BYTES
        + estimateBytes(state.keys());
  }

  private static long estimateBytes(KeySpace keys) {
    return keys.isUnused()
        ? 0
        : keys.currentBytes()
            + keys.historyBytes()
            + keys.eventCount() * (EVENT_BYTES - KeySpace.EVENT_OVERHEAD_BYTES)
            + keys.indexSize() * INDEX_ENTRY_BYTES
            + keys.keys().size() * KEY_BYTES
            + keys.keysByLease().size() * LEASED_KEY_EXTRA_BYTES
            + keys.history().size() * REVISION_BYTES
            + keys.accounts().sizeBytes() * 3 // the objects plus their encoded form
            + keys.leases().size() * LEASE_BYTES;
  }

  private static boolean isInPlaceUpdate(Command command, State state) {
    return switch (command) {
      case Command.SetData set -> doesNotGrow(set.path(), set.data(), state);
      case Command.Put put -> doesNotGrow(put.path(), put.data(), state);
      case Command.SetAcl set -> isShort(set.acl());
      case Command.OfKeys(KeyCommand.Transact(Txn txn)) -> doesNotGrow(txn, state);
      default -> false;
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

  /** Returns whether the transaction is a single put that does not grow an existing value. */
  private static boolean doesNotGrow(Txn txn, State state) {
    if (txn.success().size() != 1 || !(txn.success().getFirst() instanceof Txn.Put put)) {
      return false;
    }
    KeyValue key = state.keys().keys().get(put.key());
    int size = put.value().map(Bytes::size).orElse(0);
    return txn.failure().isEmpty()
        && key != null
        && state.rules().keepVersions(put.key()) == 0
        && size <= Math.max(SMALL_DATA_BYTES, key.valueBytes());
  }

  private static boolean doesNotGrow(ZPath path, @Nullable Bytes data, State state) {
    Znode node = state.find(path);
    int size = data == null ? 0 : data.size();
    return node != null
        && state.rules().keepVersions(path) == 0
        && size <= Math.max(SMALL_DATA_BYTES, node.dataLength());
  }
}
