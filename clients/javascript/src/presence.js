import { abortable, onAbort } from './abort.js';
import { operationJson } from './data.js';
import { QuorateError, closedError, notSent } from './error.js';
import { randomKey } from './http.js';
import { Session } from './session.js';
import { after, backoffMs, shareLimits, sleep } from './time.js';

/**
 * @typedef {object} Ephemeral
 * @property {object} operation the `create` operation, with the most recently written data. For a service instance, its
 *   `recreation` returns the request to send instead
 * @property {string} firstPath
 * @property {string} path differs from `firstPath` once a sequential znode has been re-created
 * @property {Session} session
 * @property {'displaced' | 'due'} [standing] of a service instance that another client has deleted or replaced: it is not
 *   re-created, or as soon as its path is free
 * @property {bigint} [recreationZxid]
 * @property {bigint} [vacancyZxid] of an `onVacated` during a re-creation, which may have preceded it
 * @property {Promise<void>} [busy] mutex between the application's writes and a re-creation
 * @property {{session: Session, request: object, key: string}} [unconfirmed] a re-creation to retry with the same idempotency key
 */

/**
 * @typedef {object} Write
 * @property {object[]} then its operations, as in a transaction
 * @property {object[]} [else]
 * @property {() => Session | undefined} [owner] returns another session, which is to own the ephemeral znodes that the write creates
 * @property {number} [withinMs]
 * @property {AbortSignal} [signal]
 */

function isTakeover({ set, mode }) {
  return set !== undefined && mode === 'ephemeral';
}

/**
 * Returns the zxid in a write's ETag. Unlike Quorate-Zxid, it is the same for a retry.
 *
 * @param {import('./http.js').BufferedResponse} response
 */
function mzxidOf({ headers }) {
  return BigInt(/0x[0-9a-f]+/.exec(headers.get('ETag') ?? headers.get('Quorate-Zxid') ?? '')?.[0] ?? 0);
}

/**
 * Tracks the ephemeral znodes of a client and re-creates them after a session expiry. Every write of the client passes
 * through this class, so that it knows which ephemerals the client owns and their current data.
 */
export class Presence {
  #members;
  #timeoutMs;
  #opening;
  #session;

  /** @type {Map<string, Ephemeral>} keyed by both original and current path */
  #owned = new Map();

  /** @type {Map<string, Promise<unknown>>} the takeovers in flight of paths that are not in `#owned` yet */
  #firstTakeovers = new Map();

  constructor(members, timeoutMs) {
    this.#members = members;
    this.#timeoutMs = timeoutMs;
  }

  /** The session ID; undefined while there is no session. */
  get sessionId() {
    return this.#session?.id;
  }

  /** @type {object | undefined} */
  get sessionHeaders() {
    return this.#session?.headers;
  }

  /**
   * @param {string} path
   * @returns {string} another path for a sequential ephemeral that has been re-created
   */
  currentPath(path) {
    return this.#owned.get(path)?.path ?? path;
  }

  /**
   * Whether this client has created the znode again since the registration with this `recreation` did.
   *
   * @param {string} path
   * @param {Function} recreation
   */
  isSuperseded(path, recreation) {
    return this.#owned.has(path) && this.#owned.get(path).operation.recreation !== recreation;
  }

  /**
   * Re-creates a service instance whose replacement was deleted at `zxid`, unless it has been since.
   *
   * @param {string} path
   * @param {Function} recreation
   * @param {bigint} zxid
   */
  onVacated(path, recreation, zxid) {
    const ephemeral = this.#owned.get(path);
    if (ephemeral?.operation.recreation !== recreation || (ephemeral.recreationZxid ?? 0n) > zxid) {
      return;
    }
    ephemeral.vacancyZxid = zxid;
    if (ephemeral.standing !== 'due') {
      ephemeral.session.ephemerals.delete(path);
      ephemeral.standing = 'due';
      this.#recreateAll();
    }
  }

  /**
   * Sends a write, with the current paths of sequential ephemerals, and records its effect.
   *
   * @template {{succeeded?: boolean, results?: {path?: string}[]}} Result
   * @param {Write} write
   * @param {(resolve: (operation: object) => object, request: import('./call.js').Request, session?: Session) => Promise<Result>} send
   * @returns {Promise<Result>}
   */
  async write(write, send) {
    const limits = this.#limits(write);
    // Concurrent takeovers may return in any order, and the first has no ephemeral whose mutex would order them.
    const path = write.then.find(isTakeover)?.set;
    while (this.#firstTakeovers.has(path)) {
      await this.#within(limits, this.#firstTakeovers.get(path));
    }
    const result = this.#write(write, limits, send);
    if (path !== undefined && !this.#owned.has(path)) {
      const finish = () => this.#firstTakeovers.delete(path);
      this.#firstTakeovers.set(path, result.then(finish, finish));
    }
    return result;
  }

  async #write(write, limits, send) {
    const operations = [...write.then, ...(write.else ?? [])];
    const creates = operations.some(({ mode }) => mode === 'ephemeral');
    const owner = creates ? write.owner?.() : undefined;
    const affected = operations.flatMap((operation) => this.#affected(operation));
    if ((!creates || owner) && affected.length === 0) {
      return send((operation) => operation, { headers: owner?.headers, ...limits() }, owner);
    }
    return this.#exclusively(affected, limits, async () => {
      for (;;) {
        // Sending the session makes the write fail instead of replacing an expired ephemeral with a persistent znode.
        const changed = operations.map((each) => !isTakeover(each) && this.#owned.get(each.set ?? each.upsert)).filter(Boolean);
        const session = !owner && (creates || changed.length > 0) ? await this.#open(limits) : undefined;
        try {
          for (const ephemeral of changed) {
            await this.#recreate(ephemeral, limits);
          }
          const sender = owner ?? session;
          return await this.#send(write, session, { ...limits(), headers: sender?.headers }, (resolve, request) => send(resolve, request, sender));
        } catch (e) {
          if (e?.code !== 'SESSIONEXPIRED' || !session) {
            throw e;
          }
          session.expire();
          // If a write with an ETag was applied, its repetition would be reported as a conflict.
          if (e.outcome === 'unknown' && (operations.length > 1 || operations[0].etag !== undefined)) {
            throw e;
          }
        }
      }
    });
  }

  /** Returns a function that gives each request of one call the remaining timeout and the abort signal. */
  #limits(limits = {}) {
    return shareLimits(limits, this.#members.timeoutMs);
  }

  async #send(write, session, request, send) {
    request.signal?.throwIfAborted();
    let result;
    try {
      result = await send((operation) => this.#resolve(this.#keepEphemeral(operation, write)), request);
    } catch (e) {
      const operations = [...write.then, ...(write.else ?? [])];
      const absent = e?.code === 'NONODE' && operations.length === 1 ? operations[0].delete : undefined;
      const hasExpired = this.#owned.get(absent)?.session.lost.aborted;
      if (absent || e?.outcome !== 'not-applied') {
        this.#record(operations);
      }
      if (!hasExpired) {
        throw e;
      }
      return { succeeded: true, zxid: e.zxid, results: [{ op: 'delete', path: absent }] }; // The session expired just before the delete.
    }
    this.#record(result.succeeded === false ? (write.else ?? []) : write.then, session, result.results);
    return result;
  }

  #affected({ set, upsert, delete: deleted, recursive }) {
    if (recursive && typeof deleted === 'string') {
      const below = `${deleted.replace(/\/$/, '')}/`;
      return [...this.#owned].filter(([path]) => `${path}/`.startsWith(below)).map(([, ephemeral]) => ephemeral);
    }
    return [this.#owned.get(set ?? upsert ?? deleted)].filter(Boolean);
  }

  /**
   * Turns an upsert of an ephemeral into a `set`, unless its branch deletes it. The upsert would create a persistent znode
   * if the ephemeral is missing, as after an expiry that a write in a lock's session does not notice.
   *
   * @param {object} operation
   * @param {Write} write
   * @returns {object}
   */
  #keepEphemeral(operation, write) {
    const ephemeral = this.#owned.get(operation.upsert);
    if (!ephemeral) {
      return operation;
    }
    const branch = write.then.includes(operation) ? write.then : write.else;
    const isDeleted = branch.some((each) => each.delete !== undefined && this.#affected(each).includes(ephemeral));
    return isDeleted ? operation : { ...operation, set: operation.upsert, upsert: undefined, parents: undefined };
  }

  #resolve(operation) {
    const kind = ['set', 'upsert', 'delete', 'check', 'get'].find((each) => this.#owned.has(operation[each]));
    return kind ? { ...operation, [kind]: this.#owned.get(operation[kind]).path } : operation;
  }

  #record(operations, session, results) {
    operations.forEach((operation, index) => {
      if (isTakeover(operation) && session) {
        this.#takeOver(operation.set, session);
      } else if (operation.mode === 'ephemeral' && session) {
        const { path } = results[index];
        this.#add({ operation: { ...operationJson(operation), parents: true }, firstPath: path, path, session });
      }
      for (const ephemeral of this.#affected(operation)) {
        if (operation.delete !== undefined) {
          this.#forget(ephemeral);
        } else if (operation.acl) {
          ephemeral.operation = { ...ephemeral.operation, acl: operation.acl };
        } else {
          const { data, dataBase64, contentType } = operationJson(operation);
          ephemeral.operation = { ...ephemeral.operation, data, dataBase64, contentType };
        }
      }
    });
  }

  #takeOver(path, session) {
    const ephemeral = this.#owned.get(path) ?? { operation: { create: path, mode: 'ephemeral', parents: true }, firstPath: path, path, session };
    this.#forget(ephemeral);
    this.#add(Object.assign(ephemeral, { session, standing: undefined, unconfirmed: undefined }));
  }

  #add(ephemeral) {
    this.#owned.set(ephemeral.firstPath, ephemeral).set(ephemeral.path, ephemeral);
    ephemeral.session.ephemerals.set(ephemeral.path, () => this.#missed(ephemeral));
    if (ephemeral.session.expired.aborted) {
      this.#recreateAll();
    }
  }

  /**
   * Handles a heartbeat that does not list the ephemeral.
   *
   * @param {Ephemeral} ephemeral
   */
  #missed(ephemeral) {
    if (ephemeral.operation.recreation) {
      ephemeral.session.ephemerals.delete(ephemeral.path);
      ephemeral.standing = 'displaced';
    } else {
      this.#forget(ephemeral);
    }
  }

  #forget(ephemeral) {
    ephemeral.session.ephemerals.delete(ephemeral.path);
    for (const path of [ephemeral.firstPath, ephemeral.path]) {
      if (this.#owned.get(path) === ephemeral) {
        this.#owned.delete(path);
      }
    }
  }

  /** Runs `work` when no other request about `ephemerals` is in flight. */
  async #exclusively(ephemerals, limits, work) {
    for (let busy; (busy = ephemerals.find((each) => each.busy)?.busy); ) {
      await this.#within(limits, busy);
    }
    let release;
    const busy = new Promise((resolve) => {
      release = resolve;
    });
    ephemerals.forEach((each) => Object.assign(each, { busy }));
    try {
      return await work();
    } finally {
      ephemerals.forEach((each) => delete each.busy);
      release();
    }
  }

  /** Waits for another call's request, but no longer than this call's timeout. */
  async #within(limits, promise) {
    const { withinMs, signal } = limits();
    const ended = new AbortController();
    const unsubscribe = onAbort([signal, this.#members.closed], (reason) => ended.abort(signal?.aborted ? reason : closedError()));
    const cancel = after(withinMs, () => ended.abort(new QuorateError('CONNECTIONLOSS', 'no member responded in time; nothing was applied')));
    try {
      return await abortable(promise, ended.signal);
    } finally {
      cancel();
      unsubscribe();
    }
  }

  /** @returns {Promise<Session>} */
  async #open(limits) {
    if (this.#session) {
      return this.#session;
    }
    if (this.#opening) {
      await this.#within(limits, this.#opening.catch(() => {}));
      return this.#open(limits);
    }
    this.#opening = Session.open(this.#members, this.#timeoutMs, limits())
      .then((session) => {
        this.#session = session;
        onAbort([session.expired], () => this.#expired(session));
        return session;
      })
      .finally(() => {
        this.#opening = undefined;
      });
    return this.#opening;
  }

  #expired(session) {
    this.#session = undefined;
    this.#members.logger?.warn?.(`Session expired; re-creating its ephemeral znodes: session=${session.id}`);
    this.#members.state.change('expired');
    this.#recreateAll();
  }

  /** Re-creates all ephemerals. Opens a session even if there are none, so that the state returns to `connected`. */
  async #recreateAll() {
    const { closed, logger } = this.#members;
    const reported = new Set();
    for (let failures = 0; !closed.aborted; failures++) {
      const reasons = [];
      await this.#open(this.#limits()).catch((e) => reasons.push(`path=*, code=${e.code}`));
      for (const ephemeral of new Set(this.#owned.values())) {
        const limits = this.#limits();
        await this.#exclusively([ephemeral], limits, () => this.#recreate(ephemeral, limits)).catch((e) =>
          reasons.push(`path=${ephemeral.path}, code=${e.code}`),
        );
      }
      if (reasons.length === 0 || closed.aborted) {
        return;
      }
      for (const reason of reasons.filter((each) => !reported.has(each))) {
        logger?.warn?.(`Failed to re-create ephemeral znode; retrying: ${reason}`);
        reported.add(reason);
      }
      await sleep(backoffMs(failures), closed);
    }
  }

  /** Re-creates the ephemeral in the current session, unless it still exists or was deleted. */
  async #recreate(ephemeral, limits) {
    const isMissing = ephemeral.standing ? ephemeral.standing === 'due' : ephemeral.session.expired.aborted;
    if (this.#owned.get(ephemeral.firstPath) !== ephemeral || !isMissing) {
      return;
    }
    const session = await this.#open(limits);
    if (ephemeral.unconfirmed?.session !== session) {
      const request = ephemeral.operation.recreation?.() ?? { method: 'POST', resource: '/txn', json: { then: [ephemeral.operation] } };
      ephemeral.unconfirmed = { session, request, key: randomKey() };
    }
    const { request: { method, resource, query, json, headers }, key } = ephemeral.unconfirmed;
    let path;
    try {
      const response = await this.#members.send(method, resource, { ...limits(), query, json, headers: { ...headers, ...session.headers, 'Idempotency-Key': key } });
      [{ path }] = ephemeral.operation.recreation ? [response.fields('path')] : response.fields('results').results;
      ephemeral.recreationZxid = mzxidOf(response);
    } catch (e) {
      if (e?.code === 'SESSIONEXPIRED') {
        session.expire();
      } else if (e?.zxid && e.outcome === 'not-applied') {
        delete ephemeral.unconfirmed; // A member would replay this rejection for the same key.
      }
      throw notSent(e);
    }
    if (this.isSuperseded(path, ephemeral.operation.recreation)) {
      return;
    }
    this.#forget(ephemeral);
    this.#add(Object.assign(ephemeral, { path, session, standing: undefined, unconfirmed: undefined }));
    this.#members.logger?.info?.(`Re-created ephemeral znode: path=${path}`);
    const { vacancyZxid = 0n } = ephemeral;
    delete ephemeral.vacancyZxid;
    if (vacancyZxid > ephemeral.recreationZxid) {
      this.onVacated(path, ephemeral.operation.recreation, vacancyZxid);
    }
  }
}
