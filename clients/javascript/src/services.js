import { Cache } from './cache.js';
import { QuorateError } from './error.js';
import { hostAddress } from './host.js';
import { randomKey } from './http.js';
import { LiveList } from './live-list.js';
import { byCodePoints } from './order.js';
import { Ownership } from './ownership.js';
import { Stopwatch, backoffMs, limitsOf, sleep } from './time.js';

/** @typedef {import('../index.js').CallOptions} CallOptions */
/** @typedef {import('../index.js').ServiceInstance} ServiceInstance */
/** @typedef {import('./members.js').Members} Members */
/** @typedef {import('./presence.js').Presence} Presence */

/** With less time left, a retry would replace the member's error with a timeout. */
const MIN_ATTEMPT_MS = 1_000;

/**
 * @param {string[]} names
 * @returns {string} the URL path of a service or an instance
 */
function resourceOf(...names) {
  for (const name of names) {
    if (typeof name !== 'string' || name.includes('/') || ['', '.', '..'].includes(name)) {
      throw new QuorateError('BADARGUMENTS', `a service name or instance ID must be one znode name, not ${JSON.stringify(name)}`);
    }
  }
  return `/services/${names.map(encodeURIComponent).join('/')}`;
}

/**
 * @param {ServiceInstance} json
 * @returns {ServiceInstance}
 */
function instanceOf({ id, address, port, secure, metadata, enabled }) {
  return { id, address, port, secure, metadata, enabled };
}

/** A registered instance of a service. `Presence` registers it again after a session expiry or a takeover. */
export class Registration {
  #members;
  #presence;
  #resource;
  /** @type {{acl?: string}} */
  #query = {};
  /** Lets the member distinguish a return of this registration, which keeps a drain, from a restart. */
  #process = randomKey();
  #ownership = new Ownership(this.#process);
  #closed = new AbortController();
  #path = '';
  /** @type {Cache | undefined} */
  #ownZnode;
  /** @type {ServiceInstance} */
  instance;

  /** Never replaces a successor. */
  #recreation = () => ({
    method: 'PUT',
    resource: this.#resource,
    query: this.#query,
    json: { ...this.instance, id: undefined },
    headers: { 'If-None-Match': '*', 'Quorate-Process': this.#process },
  });

  /**
   * @param {{members: Members, presence: Presence}} client
   * @param {string} service
   * @param {Partial<ServiceInstance>} instance
   * @param {CallOptions & {acl?: readonly import('../index.js').AclEntry[]}} [options]
   * @returns {Promise<Registration>}
   */
  static async open({ members, presence }, service, { id, ...json } = {}, { acl, ...options } = {}) {
    const registration = new Registration(members, presence, resourceOf(service, id));
    registration.#query = { acl: acl && JSON.stringify(acl) };
    await registration.#registerWhenWritable(json, options);
    await registration.#watch(options).catch((e) => {
      members.logger?.warn?.(`Cannot watch the instance, so it would not return after a takeover: path=${registration.#path}, reason=${e?.message}`);
      registration.#retryWatch(e);
    });
    return registration;
  }

  /**
   * @param {Members} members
   * @param {Presence} presence
   * @param {string} resource
   */
  constructor(members, presence, resource) {
    this.#members = members;
    this.#presence = presence;
    this.#resource = resource;
  }

  /** @param {CallOptions} [options] */
  drain(options) {
    return this.setEnabled(false, options);
  }

  /**
   * @param {boolean} enabled
   * @param {CallOptions} [options]
   */
  async setEnabled(enabled, options) {
    if (typeof enabled !== 'boolean') {
      throw new TypeError(`enabled must be true or false, not ${JSON.stringify(enabled)}`);
    }
    if (this.#isSuperseded) {
      throw new QuorateError('CONFLICT', `a later registration has replaced ${this.#path}`);
    }
    this.instance = { ...this.instance, enabled };
    await this.#presence.write({ then: [{ set: this.#path }], ...limitsOf(options) }, async (_, request) => {
      const headers = request.headers ?? this.#presence.sessionHeaders;
      if (!headers) {
        throw new QuorateError('NONODE', `${this.#path} is no longer registered`);
      }
      return (await this.#members.send('PATCH', this.#resource, { ...request, headers, json: { enabled } })).fields('enabled');
    });
  }

  /** @param {CallOptions} [options] */
  async close(options) {
    this.#closed.abort();
    await this.#ownZnode?.close();
    if (this.#members.closed.aborted || this.#isSuperseded) {
      return;
    }
    await this.#presence.write({ then: [{ delete: this.#path }], ...limitsOf(options) }, async (_, request) => {
      const headers = this.#presence.sessionHeaders; // With them, the member does not delete a successor.
      try {
        if (headers) {
          (await this.#members.send('DELETE', this.#resource, { ...request, headers })).expect(204);
        }
      } catch (e) {
        if (!['NONODE', 'CONFLICT', 'SESSIONEXPIRED'].includes(e?.code)) {
          throw e;
        }
      }
      return {};
    });
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close();
  }

  get #isSuperseded() {
    return this.#presence.isSuperseded(this.#path, this.#recreation);
  }

  /**
   * A standby's promotion is awaited like the end of an outage.
   *
   * @param {Partial<ServiceInstance>} json
   * @param {CallOptions} options
   */
  async #registerWhenWritable(json, options) {
    const { withinMs = this.#members.timeoutMs, signal } = limitsOf(options);
    const begun = new Stopwatch();
    const address = json.address || (await hostAddress(this.#members, { withinMs, signal }));
    for (let failures = 0; ; failures++) {
      try {
        return await this.#register({ ...json, address }, { withinMs: withinMs - begun.elapsedMs, signal });
      } catch (e) {
        const delayMs = backoffMs(failures);
        if (e?.code !== 'NOTREADONLY' || begun.elapsedMs + delayMs + MIN_ATTEMPT_MS >= withinMs) {
          throw e;
        }
        await sleep(delayMs, signal, this.#members.closed);
      }
    }
  }

  /**
   * @param {Partial<ServiceInstance>} json
   * @param {import('./call.js').Request} limits
   */
  #register(json, limits) {
    return this.#presence.write({ then: [{ mode: 'ephemeral', recreation: this.#recreation }], ...limits }, async (_, request) => {
      const headers = { ...request.headers, 'Quorate-Process': this.#process };
      const response = await this.#members.send('PUT', this.#resource, { ...request, headers, query: this.#query, json });
      const result = response.fields('path');
      this.#path = result.path;
      this.instance = instanceOf(result);
      if (response.headers.has('Quorate-Warning')) {
        // Without a logger, nothing else would show that the instance cannot be discovered.
        (this.#members.logger ?? console).warn?.(`Registered with a warning: path=${result.path}, warning=${response.header('Quorate-Warning')}`);
      }
      return { results: [result] };
    });
  }

  /**
   * Watches the instance's znode for takeovers and drains.
   *
   * @param {CallOptions} options
   */
  async #watch(options) {
    this.#ownZnode = await Cache.open(this.#members, this.#path, options);
    this.#ownZnode.onChange((event) => this.#onEvent(event));
    const znode = this.#ownZnode.find(this.#path);
    if (znode) {
      this.#onData(parseData(znode.text));
    } else {
      this.#presence.onVacated(this.#path, this.#recreation, 0n);
    }
  }

  /** @param {QuorateError | undefined} failure */
  async #retryWatch(failure) {
    const [{ closed }, { signal }] = [this.#members, this.#closed];
    for (let failures = 0; failure && failure.code !== 'NOAUTH'; failures++) {
      await sleep(backoffMs(failures), signal, closed);
      if (signal.aborted || closed.aborted) {
        return;
      }
      failure = await this.#watch({ signal }).catch((e) => e);
    }
  }

  /** @param {import('../index.js').WatchEvent} event */
  #onEvent({ type, zxid, position, text }) {
    const wasReplaced = this.#ownership.isReplaced;
    if (this.#isSuperseded) {
      this.#ownZnode.close();
    } else if (type === 'created') {
      const data = parseData(text);
      this.#ownership.onCreated(BigInt(zxid), data);
      this.#onData(data);
    } else if (type === 'changed') {
      this.#onData(parseData(text));
    } else if (type === 'deleted') {
      this.#ownership.onDeleted(BigInt(zxid));
      // After a gap in the watch, the cache reports a deletion of unknown cause at a bookmark.
      if ((wasReplaced || !position.includes('.')) && !this.#ownZnode.find(this.#path)) {
        this.#presence.onVacated(this.#path, this.#recreation, BigInt(zxid));
      }
    }
    if (this.#ownership.isReplaced && !wasReplaced) {
      this.#members.logger?.warn?.(`Another registration has replaced the instance; waiting until it ends: path=${this.#path}`);
    }
  }

  /**
   * Keeps the drain of its own znode, for members that do not store drains themselves.
   *
   * @param {{process?: string, enabled?: unknown}} data
   */
  #onData(data) {
    this.#ownership.onData(data);
    if (this.#ownership.isOwned && typeof data.enabled === 'boolean') {
      this.instance = { ...this.instance, enabled: data.enabled };
    }
  }
}

/**
 * @param {string | undefined} text
 * @returns {{process?: string, enabled?: unknown}}
 */
function parseData(text) {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {}; // another format
  }
}

/** @type {import('./live-list.js').Format<ServiceInstance>} */
const INSTANCES = { field: 'instances', entryOf: instanceOf, keyOf: ({ id }) => id, compareKeys: byCodePoints };

/** A live list of the enabled instances of a service. */
export class Service extends LiveList {
  /**
   * @param {Members} members
   * @param {string} name
   * @param {CallOptions} [options]
   * @returns {Promise<Service>}
   */
  static async open(members, name, options) {
    const service = new Service(members, resourceOf(name), INSTANCES);
    await service._open(options);
    return service;
  }

  /** @type {readonly ServiceInstance[]} */
  get instances() {
    return this._entries;
  }
}
