package io.quorate.server.kv;

import io.quorate.server.kv.KvStore.Hash;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.rows.EtcdHash;
import io.quorate.state.mvcc.rows.RowCursor;
import io.quorate.state.mvcc.rows.RowLayout;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Computes etcd's {@code HashKV} for clients. A hash reads all keys and their history, so requests
 * run one at a time and cost at most 1 CPU. Thread-safe; calls block.
 *
 * <p>In etcd, compacting at a revision does not change the hash at that revision: each compaction
 * caches the hash of the history that it deletes. That would make every compaction read all keys,
 * so this class caches only the hashes that clients have requested.
 */
final class KeyHasher {
  private static final int MAX_CACHED_HASHES = 16;

  /** The digest tells equal revisions apart after a migration or a mirror has replaced the keys. */
  private record CacheKey(long revision, long digest) {}

  private final ReentrantLock lock = new ReentrantLock(true);
  private final SequencedMap<CacheKey, Hash> cache = new LinkedHashMap<>();

  /**
   * @param requestedRevision a retained revision, or 0 for the current one without the cache
   */
  Hash hash(KeySpace keys, long requestedRevision) {
    long revision = requestedRevision <= 0 ? keys.revision() : requestedRevision;
    var key = new CacheKey(revision, keys.digestAt(revision).orElseThrow());
    lock.lock();
    try {
      boolean isCompactRevision = revision == keys.compactRevision();
      Hash cached = cache.get(key);
      if (cached != null && isCompactRevision && requestedRevision > 0) {
        return cached;
      }
      int value = EtcdHash.of(keys, revision, RowCursor.compactRevisionOf(keys), RowLayout.NONE);
      var hash = new Hash(value, keys.compactRevision(), revision);
      if (!isCompactRevision) {
        cache.putLast(key, hash);
        if (cache.size() > MAX_CACHED_HASHES) {
          cache.pollFirstEntry();
        }
      }
      return hash;
    } finally {
      lock.unlock();
    }
  }
}
