import { QuorateError } from './error.js';
import { Stopwatch, after, sleep } from './time.js';

const RETURN_MS = 5_000;

/** @type {Map<string, Lease>} the unsettled leases of all clients, since any of them can commit an item */
const leases = new Map();

/** @param {{done: string, item: string, fence: string}} operation */
function keyOf({ done, item, fence }) {
  return `${done} ${item} ${Number(fence)}`;
}

/**
 * Whether a false condition shows a duplicate. A response does not say which condition was false.
 *
 * @param {import('../index.js').Transaction} transaction
 */
function hasOnlyAbsenceConditions(transaction) {
  return [transaction.if].flat().every((condition) => condition?.exists === false);
}

/**
 * Whether a member rejected an item's fencing token. It rejects that of a lock with 412.
 *
 * @param {any} error
 * @returns {boolean}
 */
export function isLeaseGone(error) {
  return error?.code === 'FENCED' && error.status === 409;
}

/** The lease of one delivery of a queue item. It is settled when the item is acknowledged or returned. */
export class Lease {
  #members;
  #query;
  #key;
  #lost = new AbortController();
  #cancelDeadline = () => {};
  #unregister = () => {};
  #hasWorker = false;
  /** @type {Promise<void> | undefined} */
  #returning;

  isSettled = false;

  /** Whether the last transaction that named the item must be repeated, so that a worker must not acknowledge it. */
  needsRedelivery = false;

  /**
   * Records the result of a transaction in the leases of the items that it names.
   *
   * @param {import('../index.js').Transaction} transaction
   * @param {() => Promise<import('../index.js').TransactionResult>} commit
   * @returns {Promise<import('../index.js').TransactionResult>}
   */
  static async observe(transaction, commit) {
    const leasesIn = (operations) => (operations ?? []).flatMap((operation) => (operation.done && leases.get(keyOf(operation))) || []);
    const [ifTrue, ifFalse] = [leasesIn(transaction.then), leasesIn(transaction.else)];
    const record = (needsRedelivery) => [...ifTrue, ...ifFalse].forEach((lease) => Object.assign(lease, { needsRedelivery }));
    record(true); // The outcome is unknown until the response.
    try {
      const result = await commit();
      record(result.succeeded === false && !hasOnlyAbsenceConditions(transaction));
      (result.succeeded === false ? ifFalse : ifTrue).forEach((lease) => lease.settle());
      return result;
    } catch (e) {
      record(e?.outcome !== 'not-applied' || e.code !== 'NODEEXISTS');
      throw e;
    }
  }

  /**
   * @param {import('./members.js').Members} members
   * @param {{path: string, item: string, fence: string}} query
   * @param {number} leaseMs
   */
  constructor(members, query, leaseMs) {
    this.#members = members;
    this.#query = query;
    this.#key = keyOf({ done: query.path, item: query.item, fence: query.fence });
    this.#track(leaseMs);
  }

  /** @type {AbortSignal} */
  get lost() {
    return this.#lost.signal;
  }

  settle() {
    this.isSettled = true;
    this.#forget();
  }

  /**
   * @param {number} leaseMs
   * @param {import('./call.js').Request} request
   * @returns {Promise<void>}
   */
  async extend(leaseMs, request) {
    const begun = new Stopwatch();
    try {
      await this.#members.send('PUT', '/queues', { query: { ...this.#query, lease: `${Math.round(leaseMs)}ms` }, ...request });
    } catch (e) {
      if (isItemGone(e)) {
        this.#lose('a member rejected its renewal');
      }
      throw e;
    }
    if (!this.isSettled) {
      this.#track(leaseMs - begun.elapsedMs);
    }
  }

  /**
   * Renews the lease for a worker until `ended`. The worker must settle it afterwards.
   *
   * @param {number} leaseMs
   * @param {AbortSignal} ended
   * @returns {Promise<void>} never rejects
   */
  async keepAlive(leaseMs, ended) {
    const { closed } = this.#members;
    this.#hasWorker = true;
    this.#returnOnClose();
    for (let pauseMs = leaseMs / 3; ; ) {
      await sleep(pauseMs, ended, closed);
      if (ended.aborted || closed.aborted || this.isSettled) {
        return;
      }
      try {
        await this.extend(leaseMs, { withinMs: leaseMs / 3 });
        pauseMs = leaseMs / 3;
      } catch (e) {
        if (isItemGone(e)) {
          return;
        }
        pauseMs = leaseMs / 10;
      }
    }
  }

  /**
   * Returns the item to its queue, unless it is settled.
   *
   * @param {number} delayMs
   * @returns {Promise<void> | undefined} never rejects, since the lease expires anyway
   */
  abandon(delayMs) {
    if (!this.isSettled) {
      this.isSettled = true;
      this.#returning = this.extend(delayMs, { withinMs: RETURN_MS, cleanup: true })
        .catch(() => {})
        .then(() => this.#forget());
    }
    return this.#returning;
  }

  /** @param {number} remainingMs */
  #track(remainingMs) {
    this.#forget();
    leases.set(this.#key, this);
    this.#cancelDeadline = after(remainingMs, () => this.#onDeadline(), { isBackground: true });
    if (this.#hasWorker) {
      this.#returnOnClose();
    }
  }

  /** Only for a worker's item. An application may pass on an item that it took itself, and then close its client. */
  #returnOnClose() {
    this.#unregister = this.#members.onClose(() => {
      this.#lose('the client is closed');
      return this.abandon(0);
    });
  }

  #onDeadline() {
    this.#lose('it was not renewed in time');
    if (!this.#hasWorker) {
      this.#forget();
    }
  }

  #forget() {
    leases.delete(this.#key);
    this.#cancelDeadline();
    this.#unregister();
  }

  /** @param {string} reason */
  #lose(reason) {
    if (this.isSettled || this.lost.aborted) {
      return;
    }
    const { path, item } = this.#query;
    if (this.#hasWorker && !this.#members.closed.aborted) {
      this.#members.logger?.warn?.(`Lease lost: queue=${path}, item=${item}, reason=${reason}`);
    }
    this.#lost.abort(new QuorateError('FENCED', `the lease of item ${item} in ${path} is lost: ${reason}`, { path }));
  }
}

/** @param {any} error */
function isItemGone(error) {
  return error?.code === 'FENCED' || error?.code === 'NONODE';
}
