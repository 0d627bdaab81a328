import { Counter } from './counter.js';
import { bytesOf, operationJson, requireData } from './data.js';
import { ifAbsent } from './error.js';
import { Lease } from './lease.js';
import { Queue } from './queue.js';
import { Stopwatch, limitsOf, milliseconds } from './time.js';
import { Znode } from './znode.js';

const PAGE = 10_000;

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
    return new Znode(path, { data: response.bytes, version: Number(response.header('Quorate-Version')), etag: response.headers.get('ETag') });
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
        const page = (await this.#read({ path, view: 'children', limit: PAGE, ...from }, { timeout: left, signal })).fields('children');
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
    const operation = { set: path, data, contentType, mode: ephemeral ? 'ephemeral' : undefined };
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

  async setAcl(path, acl, { version, ...options } = {}) {
    const operation = { set: path, acl };
    const { stat } = await this.#write({ then: [operation] }, options, async (resolve, request) => {
      const query = { path: resolve(operation).set, view: 'acl', version };
      return (await this.#send('PUT', '/znodes', request, undefined, { query, json: acl })).fields('stat');
    });
    return stat.aversion;
  }

  async create(path, data = '', { ephemeral = false, sequential = false, ttl, contentType, acl, ...options } = {}) {
    requireData(data);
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
    const operation = { create: path, data, mode, sequential, contentType, acl };
    const { results } = await this.#write({ then: [operation] }, options, async (_, request) => ({
      results: [(await this.#send('POST', '/znodes', request, contentType, { query, body: data })).fields('path')],
    }));
    return results[0].path;
  }

  async delete(path, { version, recursive, ...options } = {}) {
    const operation = { delete: path, recursive };
    await this.#write({ then: [operation] }, options, async (resolve, request) => {
      const query = { path: resolve(operation).delete, version, recursive };
      (await this.#send('DELETE', '/znodes', request, undefined, { query })).expect(204);
      return {};
    });
  }

  async transaction(transaction, options) {
    const branches = Array.isArray(transaction) ? { then: transaction } : transaction;
    return Lease.observe(branches, () => this.#commit(branches, options));
  }

  #commit(branches, options) {
    return this.#write({ then: branches.then ?? [], else: branches.else }, options, async (resolve, request) => {
      const json = { ...branches };
      for (const branch of ['then', 'else']) {
        json[branch] = branches[branch]?.map((operation) => operationJson(resolve(operation)));
      }
      const document = (await this.#send('POST', '/txn', request, undefined, { json })).fields('results');
      for (const result of document.results) {
        const data = bytesOf(result);
        if (data) {
          Object.assign(result, { data, text: new TextDecoder().decode(data) });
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
    const request = { query, ...limitsOf(options) };
    return this.#fence ? this.#members.send('GET', '/znodes', request) : this.#members.reads.read(request);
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
