package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.history.History;
import io.quorate.state.tree.ZnodeTree;
import java.lang.ref.SoftReference;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Reconstructs the tree at an earlier zxid by undoing history entries on a newer tree.
 *
 * <p>Undoing a long history takes a large fraction of a second, and an 80-byte request can trigger
 * it. Reconstructions therefore run one at a time, and at most {@link #MAX_CONCURRENT_REQUESTS}
 * requests are admitted. Intermediate trees are cached at regular intervals through a soft
 * reference, so that a later request can start from the nearest one. So are the last results, which
 * serve the further pages of a listing or an export.
 *
 * <p>Thread-safe. A caller may wait up to {@link #MAX_WAIT_SECONDS} for the lock.
 */
public final class HistoricalTrees {
  static final int MAX_CONCURRENT_REQUESTS = 16;
  private static final int MAX_WAIT_SECONDS = 5;

  /**
   * Minimum number of changes between two cached trees. A very long history uses a larger interval.
   */
  private static final int MIN_CACHE_INTERVAL = 8_192;

  private static final int MAX_CACHED_TREES = 32;

  /** Maximum number of results that are cached besides the trees at regular intervals. */
  static final int MAX_CACHED_RESULTS = 16;

  private final AtomicInteger activeRequests = new AtomicInteger();
  private final ReentrantLock lock = new ReentrantLock(true);

  /** Cached trees by zxid. Guarded by {@code lock}. */
  private SoftReference<TreeMap<Long, ZnodeTree>> cache = new SoftReference<>(new TreeMap<>());

  /** The zxids of the cached results, least recently used first. Guarded by {@code lock}. */
  private final SequencedSet<Long> resultZxids = new LinkedHashSet<>();

  /** The last purge before the cached trees were built. Guarded by {@code lock}. */
  private long cachedPurgeZxid;

  /** Signals too many concurrent requests for historical trees. The client should retry later. */
  public static final class BusyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    BusyException() {
      super("too many concurrent reads of historical states; retry later", null, false, false);
    }
  }

  /**
   * Returns the tree as it was immediately after {@code zxid}.
   *
   * @return empty if {@code zxid} is older than the retained history or newer than {@code newest}
   * @throws BusyException if there are too many concurrent requests
   */
  public Optional<ZnodeTree> at(long zxid, State newest) {
    if (zxid == newest.zxid()) {
      return Optional.of(newest.tree());
    }
    if (zxid > newest.zxid() || zxid < newest.history().retainedAfter()) {
      return Optional.empty();
    }
    try {
      if (activeRequests.incrementAndGet() > MAX_CONCURRENT_REQUESTS
          || !lock.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
        throw new BusyException();
      }
      try {
        return reconstruct(zxid, newest);
      } finally {
        lock.unlock();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BusyException();
    } finally {
      activeRequests.decrementAndGet();
    }
  }

  private Optional<ZnodeTree> reconstruct(long zxid, State newest) {
    TreeMap<Long, ZnodeTree> trees = cache.get();
    if (trees == null || cachedPurgeZxid != newest.kept().lastPurgeZxid()) {
      cachedPurgeZxid = newest.kept().lastPurgeZxid();
      trees = new TreeMap<>();
      cache = new SoftReference<>(trees);
      resultZxids.clear();
    }
    History history = newest.history();
    trees.headMap(history.retainedAfter()).clear();
    int interval = (int) Math.max(MIN_CACHE_INTERVAL, history.changeCount() / MAX_CACHED_TREES);
    Map.Entry<Long, ZnodeTree> nearest = trees.ceilingEntry(zxid);
    var current =
        nearest == null || nearest.getKey() > newest.zxid()
            ? new History.TreeAtZxid(newest.zxid(), newest.tree())
            : new History.TreeAtZxid(nearest.getKey(), nearest.getValue());
    while (current.zxid() > zxid) {
      Optional<History.TreeAtZxid> earlier = history.rewind(current, zxid, interval);
      if (earlier.isEmpty()) {
        return Optional.empty();
      }
      current = earlier.get();
      if (current.zxid() > zxid) {
        trees.put(current.zxid(), current.tree());
      }
    }
    cacheResult(trees, current);
    return Optional.of(current.tree());
  }

  private void cacheResult(TreeMap<Long, ZnodeTree> trees, History.TreeAtZxid result) {
    boolean isNew = trees.putIfAbsent(result.zxid(), result.tree()) == null;
    if (isNew || resultZxids.contains(result.zxid())) {
      resultZxids.addLast(result.zxid());
    }
    if (resultZxids.size() > MAX_CACHED_RESULTS) {
      trees.remove(resultZxids.removeFirst());
    }
  }
}
