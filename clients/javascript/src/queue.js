import { requireData } from './data.js';
import { Stopwatch, limitsOf, milliseconds, sleep } from './time.js';

const LEASE_MS = 30_000;
const WAIT_SECONDS = 10;
const MAX_REDELIVERY_MS = 30_000;
const RETURN_MS = 5_000;

/** A queue item that is leased to this client. */
export class Item {
  #members;
  #query;
  #fence;

  /** @param {() => object} fence returns the fencing headers for a write */
  constructor(members, path, response, fence) {
    this.#members = members;
    this.#fence = fence;
    this.data = response.bytes;
    this.attempt = Number(response.header('Quorate-Attempt'));
    this.#query = { path, item: response.header('Quorate-Item'), fence: response.header('Quorate-Fence') };
    this.fence = Number(this.#query.fence);
  }

  get text() {
    return new TextDecoder().decode(this.data);
  }

  /** The operation that removes the item, for use in the transaction that writes its result. */
  get ending() {
    const { path, item, fence } = this.#query;
    this._isInTransaction = true;
    return { done: path, item, fence };
  }

  /** Whether `done` or `giveBack` was called. */
  _isSettled = false;
  _isInTransaction = false;

  async done(options) {
    this._isSettled = true;
    (await this.#members.send('DELETE', '/queues', { query: this.#query, fence: this.#fence, ...limitsOf(options) })).expect(204);
  }

  /** Renews the lease, so that it expires `lease` from now. */
  async extend(lease = LEASE_MS, options = {}) {
    await this._lease(milliseconds(lease), limitsOf(options));
  }

  /** Returns the item to the queue for redelivery after `delay`. */
  async giveBack({ delay = 0, ...options } = {}) {
    this._isSettled = true;
    await this.extend(delay, options);
  }

  _lease(leaseMs, request) {
    return this.#members.send('PUT', '/queues', { query: { ...this.#query, lease: `${Math.round(leaseMs)}ms` }, ...request });
  }
}

export class Queue {
  #members;
  #fence;

  /** @param {() => object} fence returns the fencing headers for a write */
  constructor(members, path, fence) {
    this.#members = members;
    this.#fence = fence;
    this.path = path;
  }

  async put(data, { priority, delay, contentType, ...options } = {}) {
    requireData(data);
    const response = await this.#members.send('POST', '/queues', {
      query: { path: this.path, priority, delay: delay === undefined ? undefined : `${milliseconds(delay)}ms` },
      headers: contentType && { 'Content-Type': contentType },
      fence: this.#fence,
      body: data,
      ...limitsOf(options),
    });
    response.expect(201);
  }

  async depth(options) {
    return (await this.#members.send('GET', '/queues', { query: { path: this.path }, ...limitsOf(options) })).fields('ready').ready;
  }

  async take({ lease = LEASE_MS, wait, signal } = {}) {
    const waitMs = wait === undefined ? Infinity : milliseconds(wait);
    const begun = new Stopwatch();
    for (;;) {
      const remainingMs = Math.max(0, waitMs - begun.elapsedMs);
      try {
        const response = await this.#members.send('POST', '/queues', {
          query: { path: this.path, take: 1, lease: `${milliseconds(lease)}ms` },
          waitSeconds: Math.min(WAIT_SECONDS, Math.ceil(remainingMs / 1000)),
          withinMs: wait === undefined ? Infinity : undefined,
          tokenWaitMs: remainingMs,
          signal,
        });
        if (response.status !== 204) {
          return new Item(this.#members, this.path, response, this.#fence);
        }
      } catch (e) {
        // The lease expired before the response arrived, so another client may have taken the item.
        if (e?.code !== 'FENCED') {
          throw e;
        }
      }
      if (begun.elapsedMs >= waitMs) {
        return undefined;
      }
    }
  }

  /** Runs `task` for each item in sequence, until `signal` is aborted or the client is closed. */
  async work(task, { lease = LEASE_MS, signal, onError } = {}) {
    const { closed, logger = console } = this.#members;
    const report = onError ?? ((e, item) => logger.error?.(`Task failed: queue=${this.path}, attempt=${item.attempt}`, e));
    while (!signal?.aborted && !closed.aborted) {
      let item;
      try {
        item = await this.take({ lease, signal });
      } catch (e) {
        if (signal?.aborted || closed.aborted) {
          return;
        }
        throw e;
      }
      try {
        await this.#run(task, item, milliseconds(lease), signal);
      } catch (failure) {
        try {
          await report(failure, item);
        } catch (e) {
          logger.warn?.('Listener failed', e);
        }
      }
    }
  }

  async #run(task, item, leaseMs, signal) {
    const { closed } = this.#members;
    const ended = new AbortController();
    const renewals = renew(item, leaseMs, ended.signal, closed);
    let returning;
    const giveBack = (delayMs) => {
      returning ??= item._isSettled ? undefined : item._lease(delayMs, { withinMs: RETURN_MS, cleanup: true }).catch(() => {}); // The lease expires anyway.
      return returning;
    };
    const unregister = this.#members.onClose(() => giveBack(0));
    try {
      await task(item);
      ended.abort();
      if (!item._isSettled && !closed.aborted) {
        await item.done().catch((e) => {
          // Either the task's transaction removed the item, or it will be redelivered.
          if (!item._isInTransaction || e.code !== 'FENCED') {
            throw e;
          }
        });
      }
    } catch (e) {
      ended.abort();
      await renewals; // An in-flight renewal would overwrite the delay.
      // The backoff lets later items proceed.
      await giveBack(signal?.aborted ? 0 : Math.min(MAX_REDELIVERY_MS, 1000 * 2 ** (item.attempt - 1)));
      throw e;
    } finally {
      unregister();
    }
  }
}

async function renew(item, leaseMs, ended, closed) {
  for (let pauseMs = leaseMs / 3; ; ) {
    await sleep(pauseMs, ended, closed);
    if (ended.aborted || closed.aborted || item._isSettled) {
      return;
    }
    try {
      await item.extend(leaseMs, { timeout: leaseMs / 3 });
      pauseMs = leaseMs / 3;
    } catch (e) {
      if (e.code === 'FENCED' || e.code === 'NONODE') {
        return; // Another client has taken the item, so done() will be rejected.
      }
      pauseMs = leaseMs / 10;
    }
  }
}
