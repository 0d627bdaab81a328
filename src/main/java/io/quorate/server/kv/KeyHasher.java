package io.quorate.server.kv;

import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.rows.EtcdHash;
import io.quorate.state.mvcc.rows.RowCursor;
import io.quorate.state.mvcc.rows.RowLayout;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Computes etcd's {@code HashKV} for clients. A hash reads all keys and their history, so requests
 * run one at a time and cost at most 1 CPU. Thread-safe; calls block.
 */
final class KeyHasher {
  private final ReentrantLock lock = new ReentrantLock(true);

  /** Returns the hash at a retained revision. */
  int hash(KeySpace keys, long revision) {
    lock.lock();
    try {
      return EtcdHash.of(keys, revision, RowCursor.compactRevisionOf(keys), RowLayout.NONE);
    } finally {
      lock.unlock();
    }
  }
}
