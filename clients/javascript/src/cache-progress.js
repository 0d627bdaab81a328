import { onAbort } from './abort.js';
import { after, backoffMs } from './time.js';

/** @typedef {{zxid: bigint, cluster?: string | null}} Position a proxy may remove the cluster's ID */

/** The last complete position that a cache has applied, and the `sync` calls that wait for a later one. */
export class CacheProgress {
  #requestBookmark;
  /** @type {{position: string, cluster?: string | null} | undefined} undefined while a snapshot is pending */
  #applied;
  /** @type {Set<{target: Position, resolve: () => void}>} */
  #waiters = new Set();
  /** The number of requests since a wait last succeeded. */
  #requestCount = 0;
  #cancelRequest = () => {};

  /** @param {() => void} requestBookmark only speeds up a wait, since a member also sends bookmarks periodically */
  constructor(requestBookmark) {
    this.#requestBookmark = requestBookmark;
  }

  /**
   * @param {Position} target
   * @param {AbortSignal} signal
   * @returns {Promise<void>}
   */
  reach(target, signal) {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      if (this.#hasReached(target)) {
        resolve();
        return;
      }
      const waiter = { target, resolve };
      this.#waiters.add(waiter);
      onAbort([signal], (reason) => {
        this.#remove(waiter);
        reject(reason);
      });
      if (this.#waiters.size === 1) {
        this.#requestCount = 0;
        this.#request();
      }
    });
  }

  /**
   * @param {{type: string, position: string}} event ends a transaction or a snapshot
   * @param {string | null | undefined} cluster
   */
  onApplied({ type, position }, cluster) {
    this.#applied = { position, cluster };
    for (const waiter of this.#waiters) {
      if (this.#hasReached(waiter.target)) {
        this.#remove(waiter);
        this.#requestCount = 0;
        waiter.resolve();
      }
    }
    // The remaining waits began after the request for this bookmark.
    if (type === 'bookmark' && this.#waiters.size > 0 && this.#requestCount === 0) {
      this.#request();
    }
  }

  onWatchEnded() {
    this.#applied = undefined;
  }

  /** @param {Position} target */
  #hasReached({ zxid, cluster }) {
    const applied = this.#applied;
    const isOtherCluster = cluster && applied?.cluster && cluster !== applied.cluster;
    return Boolean(applied) && !isOtherCluster && BigInt(applied.position.split('.')[0]) >= zxid;
  }

  #request() {
    this.#cancelRequest();
    this.#cancelRequest = after(backoffMs(this.#requestCount++), () => this.#request());
    this.#requestBookmark();
  }

  #remove(waiter) {
    if (this.#waiters.delete(waiter) && this.#waiters.size === 0) {
      this.#cancelRequest();
    }
  }
}
