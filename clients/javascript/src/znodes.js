import { Counter } from './counter.js';
import { TEXT, bytesOf, encode, operationJson, requireData, textOf } from './data.js';
import { QuorateError, ifAbsent } from './error.js';
import { Lease } from './lease.js';
import { PAGE_SIZE, getAll, list } from './listing.js';
import { Queue } from './queue.js';
import { Stopwatch, limitsOf, milliseconds, shareLimits, sleep } from './time.js';
import { callUpdateFunction } from './update-queue.js';
import { UNTYPED, Znode } from './znode.js';

const MAX_CONFLICT_BACKOFF_MS = 200;

/** `update` starts no read in this last fraction of its timeout, since a write that times out has an unknown outcome. */
const UPDATE_RESERVE_FRACTION = 0.1;

/**
 * @param {string} path
 * @param {import('./http.js').BufferedResponse} response that of a read or a write
 * @param {Uint8Array} data
 * @param {string | null} [contentType]
 */
function znodeOf(path, response, data, contentType) {
  return new Znode(path, { data, contentType, version: Number(response.header('Quorate-Version')), etag: response.headers.get('ETag') });
}

/**
 * Names the content type that a write of `data` stores, so that a re-created ephemeral znode gets the same.
 *
 * @param {import('../index.js').Data} data
 * @param {string} [contentType]
 */
function storedType(data, contentType) {
  return contentType || (typeof data === 'string' ? TEXT : undefined);
}

/**
 * Rejects a version such as `null` or `NaN`, which would make the write unconditional.
 *
 * @param {unknown} version
 */
function requireVersion(version) {
  if (version !== undefined && !Number.isInteger(version)) {
    throw new TypeError(`version must be an integer, not ${typeof version === 'string' ? 'a string' : version}; omit it to accept any version`);
  }
}

/**
 * Validates an operation of a transaction like the call of the same name, and gives it the same content type.
 *
 * @param {Record<string, any>} operation
 * @returns {Record<string, any>}
 */
function checkedOperation(operation) {
  const { data, dataBase64, version, contentType } = operation;
  requireVersion(version);
  const needsData = 'set' in operation || 'upsert' in operation || data !== undefined;
  if (!needsData || typeof dataBase64 === 'string') {
    return operation;
  }
  requireData(data);
  return { ...operation, contentType: storedType(data, contentType) };
}

/**
 * Writes one of the client's ephemeral znodes, and creates it if it is missing. A mode on an existing znode would take it
 * back from a client that has taken it over.
 */
async function putOwnEphemeral(put) {
  for (;;) {
    try {
      return (await put(undefined, { 'If-Match': '*' }).catch(ifAbsent)) ?? (await put('ephemeral', { 'If-None-Match': '*' }));
    } catch (e) {
      if (e?.code !== 'NODEEXISTS') {
        throw e;
      }
    }
  }
}

/** Znode operations, shared by the client and by lock holders, whose writes carry a fencing token. */
export class Znodes {
  #members;
  #presence;
  #fence;

  /** @param {import('./fence.js').Fence} [fence] */
  constructor(members, presence, fence) {
    this.#members = members;
    this.#presence = presence;
    this.#fence = fence;
  }

  /** Returns the session that owns new ephemeral znodes; undefined for the client's own session. */
  _owner() {
    return undefined;
  }

  async get(path, options) {
    const response = await this.#read({ path }, options);
    return znodeOf(path, response, response.bytes, response.headers.get('Content-Type'));
  }

  async getAll(paths, options) {
    return getAll((request) => this.#sendRead(request), paths, limitsOf(options));
  }

  async list(path, options) {
    const { timeoutMs, closed } = this.#members;
    return list((request) => this.#sendRead(request), path, shareLimits(limitsOf(options), timeoutMs), closed);
  }

  async find(path, options) {
    return this.get(path, options).catch(ifAbsent);
  }

  async stat(path, options) {
    const response = await this.#read({ path, view: 'stat' }, options);
    const stat = response.fields('version', 'ephemeralOwner');
    // A 64-bit session ID does not fit in a JavaScript number.
    const owner = BigInt.asUintN(64, BigInt(/"ephemeralOwner":\s*(-?\d+)/.exec(response.text())[1]));
    return { ...stat, ephemeralOwner: owner ? `0x${owner.toString(16)}` : undefined };
  }

  async exists(path, options) {
    return Boolean(await this.stat(path, options).catch(ifAbsent));
  }

  async acl(path, options) {
    return (await this.#read({ path, view: 'acl' }, options)).fields('acl').acl;
  }

  async children(path, { timeout, signal } = {}) {
    const begun = new Stopwatch();
    const names = [];
    let from = {};
    do {
      const left = timeout === undefined ? undefined : Math.max(0, milliseconds(timeout) - begun.elapsedMs);
      try {
        const page = (await this.#read({ path, view: 'children', limit: PAGE_SIZE, ...from }, { timeout: left, signal })).fields('children');
        names.push(...page.children);
        from = page.next ? { page: page.next } : undefined;
      } catch (e) {
        if (e?.code !== 'GONE' || !from.page) {
          throw e;
        }
        from = { after: names.at(-1) };
      }
    } while (from);
    return names;
  }

  async set(path, data, { version, ephemeral = false, contentType, ...options } = {}) {
    requireData(data);
    requireVersion(version);
    const operation = { set: path, data, contentType: storedType(data, contentType), mode: ephemeral ? 'ephemeral' : undefined };
    const result = await this.#write({ then: [operation] }, options, async (resolve, request, session) => {
      const begun = new Stopwatch();
      const { withinMs, signal, headers } = request;
      const put = (mode, condition) =>
        this.#send('PUT', '/znodes', { withinMs: withinMs - begun.elapsedMs, signal, headers: { ...headers, ...condition } }, contentType, {
          query: { path: resolve(operation).set, version, parents: version === undefined, mode },
          body: data,
        });
      const response = await (session && !ephemeral && version === undefined ? putOwnEphemeral(put) : put(operation.mode));
      return { version: Number(response.header('Quorate-Version')) };
    });
    return result.version;
  }

  async update(path, change, options) {
    const limits = shareLimits(limitsOf(options), this.#members.timeoutMs);
    const reserveMs = limits().withinMs * UPDATE_RESERVE_FRACTION;
    return this.#members.updates.run(this.#presence.currentPath(path), limits, reserveMs, () => this.#update(path, change, limits, reserveMs));
  }

  /**
   * @param {string} path
   * @param {(znode: Znode) => import('../index.js').Data | Promise<import('../index.js').Data>} change
   * @param {ReturnType<typeof shareLimits>} limits
   * @param {number} reserveMs
   * @returns {Promise<Znode>}
   */
  async #update(path, change, limits, reserveMs) {
    for (let conflicts = 0; ; conflicts++) {
      const currentPath = this.#presence.currentPath(path);
      const response = await this.#members.reads.readLinearizably({ query: { path: currentPath }, ...limits() });
      const znode = znodeOf(currentPath, response, response.bytes, response.headers.get('Content-Type'));
      const expected = { path, contentType: znode.contentType, etag: response.header('ETag') };
      const value = await callUpdateFunction(() => change(znode));
      requireData(value);
      try {
        return await this.#replace(expected, encode(value), limits());
      } catch (e) {
        const { withinMs, signal } = limits();
        const pauseMs = Math.random() * Math.min(MAX_CONFLICT_BACKOFF_MS, 2 ** (conflicts + 2));
        const isConflict = e?.code === 'BADVERSION' && e.outcome === 'not-applied';
        if (!isConflict || withinMs - pauseMs < reserveMs) {
          throw e;
        }
        await sleep(pauseMs, signal, this.#members.closed);
      }
    }
  }

  /**
   * Replaces the data if the znode still has its ETag. Unlike a version, that changes if the znode is deleted and created again.
   *
   * @param {{path: string, contentType: string, etag: string}} znode
   * @param {Uint8Array} data
   * @param {{withinMs: number, signal?: AbortSignal}} limits
   * @returns {Promise<Znode>}
   */
  async #replace({ path, contentType, etag }, data, { withinMs, signal }) {
    if (withinMs <= 0) {
      throw new QuorateError('TIMEOUT', `the update of ${path} timed out before its write; nothing was applied: raise the timeout`, { path });
    }
    const operation = { set: path, data, contentType: contentType === UNTYPED ? undefined : contentType, etag };
    const { znode } = await this.#write({ then: [operation] }, { timeout: withinMs, signal }, async (resolve, request) => {
      const conditional = { ...request, headers: { ...request.headers, 'If-Match': etag } };
      const currentPath = resolve(operation).set;
      const response = await this.#send('PUT', '/znodes', conditional, operation.contentType, { query: { path: currentPath }, body: data });
      return { znode: znodeOf(currentPath, response, data, contentType) };
    });
    return znode;
  }

  async setAcl(path, acl, { version, recursive, ...options } = {}) {
    requireVersion(version);
    const operation = { set: path, acl };
    const { stat } = await this.#write({ then: [operation] }, options, async (resolve, request) => {
      const query = { path: resolve(operation).set, view: 'acl', version, recursive: recursive?.toString() };
      return (await this.#send('PUT', '/znodes', request, undefined, { query, json: acl })).fields('stat');
    });
    return stat.aversion;
  }

  async create(path, data = '', { ephemeral = false, sequential = false, ttl, contentType, acl, ...options } = {}) {
    requireData(data);
    if (!/^\/(?!\/)/.test(path)) {
      // A member sees only the parent and the name, so it would create a child of the root.
      throw new QuorateError('BADARGUMENTS', `a path must start with one slash, unlike ${JSON.stringify(path)}`);
    }
    const cut = path.lastIndexOf('/');
    const mode = ephemeral ? 'ephemeral' : undefined;
    const query = {
      path: path.slice(0, cut) || '/',
      name: path.slice(cut + 1),
      parents: true,
      sequential,
      mode,
      ttl: ttl === undefined ? undefined : `${milliseconds(ttl)}ms`,
      acl: acl && JSON.stringify(acl),
    };
    const operation = { create: path, data, mode, sequential, contentType: storedType(data, contentType), acl };
    const { results } = await this.#write({ then: [operation] }, options, async (_, request) => ({
      results: [(await this.#send('POST', '/znodes', request, contentType, { query, body: data })).fields('path')],
    }));
    return results[0].path;
  }

  async delete(path, { version, recursive, ...options } = {}) {
    requireVersion(version);
    const operation = { delete: path, recursive };
    await this.#write({ then: [operation] }, options, async (resolve, request) => {
      const query = { path: resolve(operation).delete, version, recursive };
      (await this.#send('DELETE', '/znodes', request, undefined, { query })).expect(204);
      return {};
    });
  }

  async transaction(transaction, options) {
    const branches = Array.isArray(transaction) ? { then: transaction } : transaction;
    return Lease.observe(branches, () =>
      this.#commit({ ...branches, then: branches.then?.map(checkedOperation), else: branches.else?.map(checkedOperation) }, options),
    );
  }

  #commit(branches, options) {
    return this.#write({ then: branches.then ?? [], else: branches.else }, options, async (resolve, request) => {
      const json = { ...branches };
      for (const branch of ['then', 'else']) {
        json[branch] = branches[branch]?.map((operation) => operationJson(resolve(operation)));
      }
      const document = (await this.#send('POST', '/txn', request, undefined, { json })).fields('results');
      for (const result of document.results) {
        if (result.stat) {
          result.version = result.stat.version;
        }
        const data = bytesOf(result);
        if (data) {
          Object.assign(result, { data, text: textOf(data) });
          delete result.dataBase64;
        }
      }
      return document;
    });
  }

  queue(path) {
    return new Queue(this.#members, path, this.#fence);
  }

  counter(path) {
    return new Counter(this.#members, path, this.#fence);
  }

  #read(query, options) {
    return this.#sendRead({ query, ...limitsOf(options) });
  }

  /** @param {import('./call.js').Request} request */
  #sendRead(request) {
    const { reads } = this.#members;
    return this.#fence ? reads.readLinearizably(request) : reads.read(request);
  }

  #write(branches, options, send) {
    const { withinMs, signal } = limitsOf(options);
    return this.#presence.write({ then: branches.then, else: branches.else, withinMs, signal, owner: () => this._owner() }, send);
  }

  #send(method, resource, { withinMs, signal, headers: given }, contentType, { query, body, json }) {
    const headers = contentType ? { ...given, 'Content-Type': contentType } : given;
    return this.#members.send(method, resource, { withinMs, signal, headers, query, body, json, fence: this.#fence });
  }
}
