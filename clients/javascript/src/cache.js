import { onAbort } from './abort.js';
import { CacheProgress } from './cache-progress.js';
import { QuorateError, closedError } from './error.js';
import { Listeners } from './listeners.js';
import { byCodePoints } from './order.js';
import { Stopwatch, after, backoffMs, milliseconds, sleep } from './time.js';
import { BOOKMARKS, IDLE_TIMEOUT_MS, Watch } from './watch.js';
import { Znode } from './znode.js';

const QUORUM_PROBE_MS = 1_000;

/** After a zxid, the position before the first znode of the snapshot at that zxid. */
const SNAPSHOT_START = '.1073741823';

/** The znodes of a subtree, by path. */
class Tree {
  /** @type {Map<string, Znode>} */
  znodes = new Map();
  /** @type {Map<string, Set<string>>} */
  children = new Map();

  /** @param {import('../index.js').WatchEvent} event */
  apply(event) {
    const { type, path } = event;
    const cut = path.lastIndexOf('/');
    const [parent, name] = [path.slice(0, cut) || '/', path.slice(cut + 1)];
    if (type === 'deleted') {
      this.znodes.delete(path);
      this.children.delete(path);
      this.children.get(parent)?.delete(name);
    } else if (type === 'created' || type === 'changed') {
      this.znodes.set(path, Znode.of(path, event));
      if (name) {
        this.children.set(parent, (this.children.get(parent) ?? new Set()).add(name));
      }
    }
  }
}

/**
 * Whether the error describes the znode at the error's zxid.
 *
 * @param {QuorateError} error
 * @returns {boolean}
 */
function isResultOfRead(error) {
  return ['NONODE', 'NOAUTH'].includes(error?.code) && error.zxid !== undefined;
}

/**
 * @param {Promise<import('./http.js').BufferedResponse>} read of a znode, which may be absent or unreadable
 * @returns {Promise<import('./cache-progress.js').Position>}
 */
function positionOf(read) {
  return read.then(
    (response) => ({ zxid: BigInt(response.header('Quorate-Zxid')), cluster: response.headers.get('Quorate-Cluster') }),
    (e) => (isResultOfRead(e) ? { zxid: BigInt(e.zxid), cluster: e.cluster } : Promise.reject(e)),
  );
}

/** A local cache of an entire subtree, kept up to date by a watch until it is closed. */
export class Cache {
  #members;
  #tree = new Tree();
  #listeners;
  #closed = new AbortController();
  #isComplete = false;
  #isCurrent = false;
  #sinceProgress = new Stopwatch();
  #currentListeners;
  #reloadListeners;
  /** @type {Watch | undefined} */
  #watch;
  #progress = new CacheProgress(() => this.#watch?._requestProgress());

  /**
   * @param {import('../index.js').CallOptions} options apply to loading the initial snapshot
   * @param {boolean} [mayOpenStale] whether to open without a quorum
   * @returns {Promise<Cache>} resolves when the initial snapshot is loaded
   */
  static async open(members, path, { timeout = members.timeoutMs, signal } = {}, mayOpenStale = false) {
    const timeoutMs = milliseconds(timeout);
    const cache = new Cache(members, path);
    const cleanups = [];
    try {
      await new Promise((resolve, reject) => {
        const message = `loading the snapshot of ${path} timed out after ${timeoutMs} ms: check the connection, or raise the timeout`;
        cleanups.push(after(timeoutMs, () => reject(new QuorateError('CONNECTIONLOSS', message, { path }))));
        cleanups.push(onAbort([signal], reject));
        cache.#follow(resolve, mayOpenStale ? Math.min(QUORUM_PROBE_MS, timeoutMs / 4) : undefined).then(() => reject(closedError()), reject);
      });
      return cache;
    } catch (e) {
      cache.close();
      throw e;
    } finally {
      cleanups.forEach((each) => each());
    }
  }

  constructor(members, path) {
    this.#members = members;
    this.#listeners = new Listeners(members.logger);
    this.#currentListeners = new Listeners(members.logger);
    this.#reloadListeners = new Listeners(members.logger);
    this.path = path;
  }

  get size() {
    return this.#tree.znodes.size;
  }

  find(path) {
    return this.#tree.znodes.get(path);
  }

  children(path) {
    return [...(this.#tree.children.get(path) ?? [])].sort(byCodePoints);
  }

  [Symbol.iterator]() {
    return [...this.#tree.znodes.keys()].sort(byCodePoints).values();
  }

  onChange(listener) {
    return this.#listeners.add(listener);
  }

  get current() {
    return this.#isCurrent && this.#sinceProgress.elapsedMs < IDLE_TIMEOUT_MS;
  }

  onCurrent(listener) {
    return this.#currentListeners.add(listener);
  }

  /**
   * Calls `listener` when a new snapshot replaces the tree, before the listeners of `onChange` get the differences.
   *
   * @param {() => unknown} listener
   */
  _onReload(listener) {
    this.#reloadListeners.add(listener);
  }

  /** @param {import('../index.js').CallOptions} [options] */
  async sync({ timeout = this.#members.timeoutMs, signal } = {}) {
    const { closed } = this.#members;
    const timeoutMs = milliseconds(timeout);
    const ended = new AbortController();
    const unsubscribe = onAbort([signal, this.#closed.signal, closed], (reason) => ended.abort(reason === closed.reason ? closedError() : reason));
    const message = `the cache of ${this.path} did not catch up in ${timeoutMs} ms: check the connection and the permissions`;
    const cancel = after(timeoutMs, () => ended.abort(new QuorateError('CONNECTIONLOSS', message, { path: this.path })));
    try {
      const target = await positionOf(this.#members.reads.readLinearizably({ ...this.#statRequest, withinMs: timeoutMs, signal: ended.signal }));
      await this.#progress.reach(target, ended.signal);
    } finally {
      cancel();
      unsubscribe();
    }
  }

  async close() {
    this.#closed.abort(new QuorateError('CLOSED', 'the cache is closed', { path: this.path }));
    this.#setCurrent(false);
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close();
  }

  /**
   * Watches the subtree until the cache or its client is closed. Rejects only before the initial snapshot is loaded.
   *
   * @param {() => void} completed
   * @param {number} [probeMs] how long to wait for a quorum before opening without one
   */
  async #follow(completed, probeMs) {
    const { closed, logger } = this.#members;
    for (let failures = 0; ; failures++) {
      try {
        const options = { snapshot: true, untilAccessChange: true, signal: this.#closed.signal, [BOOKMARKS]: true };
        if (probeMs !== undefined && !this.#isComplete && !(await this.#hasQuorum(probeMs))) {
          await this.#loadWithoutQuorum(options, completed);
        }
        await this.#read(new Watch(this.#members, this.path, options), () => {
          failures = 0;
          completed();
        });
        return;
      } catch (e) {
        if (e.code !== 'GONE' && !this.#isComplete) {
          throw e;
        }
        logger?.warn?.(`Cache is stale; loading a new snapshot: path=${this.path}, reason=${e.message}`);
      } finally {
        this.#progress.onWatchEnded();
        this.#setCurrent(false);
      }
      await sleep(backoffMs(failures), this.#closed.signal, closed);
    }
  }

  /** @type {import('./call.js').Request} */
  get #statRequest() {
    return { query: { path: this.path, view: 'stat' }, signal: this.#closed.signal };
  }

  /** @param {number} withinMs */
  #hasQuorum(withinMs) {
    return this.#members.send('GET', '/znodes', { ...this.#statRequest, withinMs }).then(() => true, isResultOfRead);
  }

  /**
   * Loads a snapshot that may be stale. The linearizable one that replaces it is never older.
   *
   * @param {object} options of the watch
   * @param {() => void} completed
   */
  async #loadWithoutQuorum(options, completed) {
    const { zxid } = await positionOf(this.#members.reads.read(this.#statRequest));
    await this.#read(new Watch(this.#members, this.path, { ...options, since: `0x${zxid.toString(16)}${SNAPSHOT_START}` }), completed, true);
  }

  /** A provisional snapshot ends the read, and does not make the cache current. */
  async #read(watch, completed, isProvisional = false) {
    this.#watch = watch;
    let isInSnapshot = true;
    let pending = []; // an incomplete snapshot or transaction
    for await (const event of watch) {
      if (event.type === 'interrupted') {
        this.#setCurrent(false);
        continue;
      }
      const isBookmark = event.type === 'bookmark';
      if (!isBookmark) {
        pending.push(event);
      }
      if (isBookmark ? event.position.includes('.') : isInSnapshot || event.more) {
        continue;
      }
      if (isInSnapshot) {
        this.#swap(pending, event.position);
        isInSnapshot = false;
        completed();
        if (isProvisional) {
          return;
        }
      } else {
        pending.forEach((change) => this.#tree.apply(change));
        pending.forEach((change) => this.#listeners.notify(change));
      }
      pending = [];
      this.#sinceProgress = new Stopwatch();
      if (isBookmark) {
        this.#setCurrent(!event.stale);
      }
      this.#progress.onApplied(event, watch._cluster);
    }
  }

  #setCurrent(isCurrent) {
    if (this.#isCurrent !== isCurrent) {
      this.#isCurrent = isCurrent;
      this.#currentListeners.notify(isCurrent);
    }
  }

  /** Replaces the tree with a complete snapshot and notifies the listeners of the differences. */
  #swap(snapshot, position) {
    const before = this.#tree.znodes;
    this.#tree = new Tree();
    this.#isComplete = true;
    this.#reloadListeners.notify();
    for (const event of snapshot) {
      this.#tree.apply(event);
      const [known, znode] = [before.get(event.path), this.find(event.path)];
      if (known?.etag !== znode.etag || known.text !== znode.text) {
        this.#listeners.notify({ ...event, type: known ? 'changed' : 'created', initial: false });
      }
    }
    for (const { path, version, etag } of [...before.values()].reverse()) {
      if (!this.find(path)) {
        this.#listeners.notify({ type: 'deleted', path, position, zxid: position.split('.')[0], version, etag: etag.slice(1, -1) });
      }
    }
  }
}
