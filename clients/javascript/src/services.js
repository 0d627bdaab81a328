import { Cache } from './cache.js';
import { QuorateError } from './error.js';
import { Listeners } from './listeners.js';
import { backoffMs, limitsOf, sleep } from './time.js';

/** @typedef {import('../index.js').CallOptions} CallOptions */
/** @typedef {import('../index.js').ServiceInstance} ServiceInstance */
/** @typedef {import('./members.js').Members} Members */
/** @typedef {import('./presence.js').Presence} Presence */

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

/** A registered instance of a service. `Presence` registers it again after a session expiry. */
export class Registration {
  #members;
  #presence;
  #resource;
  #path = '';
  /** @type {Cache | undefined} */
  #ownZnode;
  /** @type {ServiceInstance} */
  instance;

  /** Never replaces a successor. */
  #recreation = () => ({ method: 'PUT', resource: this.#resource, json: { ...this.instance, id: undefined }, headers: { 'If-None-Match': '*' } });

  /**
   * @param {{members: Members, presence: Presence}} client
   * @param {string} service
   * @param {Partial<ServiceInstance>} instance
   * @param {CallOptions} [options]
   * @returns {Promise<Registration>}
   */
  static async open({ members, presence }, service, { id, ...json } = {}, options = {}) {
    const registration = new Registration(members, presence, resourceOf(service, id));
    await registration.#register(json, options);
    await registration.#followDrains(options).catch((e) => {
      members.logger?.warn?.(`Cannot watch the instance; a session expiry will undo an operator's drain: path=${registration.#path}, reason=${e?.message}`);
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
   * @param {Partial<ServiceInstance>} json
   * @param {CallOptions} options
   */
  #register(json, options) {
    return this.#presence.write({ then: [{ mode: 'ephemeral', recreation: this.#recreation }], ...limitsOf(options) }, async (_, request) => {
      const result = (await this.#members.send('PUT', this.#resource, { ...request, json })).fields('path');
      this.#path = result.path;
      this.instance = instanceOf(result);
      return { results: [result] };
    });
  }

  /**
   * Watches the instance's znode, so that an operator's drain outlasts a session expiry.
   *
   * @param {CallOptions} options
   */
  async #followDrains(options) {
    /** @param {{text?: string}} [znode] */
    const onData = (znode) => {
      if (this.#isSuperseded) {
        this.#ownZnode.close();
      } else if (znode?.text?.startsWith('{')) {
        this.instance = { ...this.instance, enabled: JSON.parse(znode.text).enabled !== false };
      }
    };
    this.#ownZnode = await Cache.open(this.#members, this.#path, options);
    this.#ownZnode.onChange(onData);
    onData(this.#ownZnode.find(this.#path));
  }
}

/** A live list of the enabled instances of a service. */
export class Service {
  #members;
  #resource;
  /** Only signals changes: the member interprets the znodes, which have several formats. */
  #znodes;
  #listeners;
  #closed = new AbortController();
  #isOutdated = false;
  #isRefreshing = false;
  #failures = 0;

  /**
   * @param {Members} members
   * @param {string} name
   * @param {CallOptions} [options]
   * @returns {Promise<Service>}
   */
  static async open(members, name, options) {
    const resource = resourceOf(name);
    const { path, instances } = (await members.send('GET', resource, limitsOf(options))).fields('path', 'instances');
    return new Service(members, resource, await Cache.open(members, path, options), instances.map(instanceOf));
  }

  /**
   * @param {Members} members
   * @param {string} resource
   * @param {Cache} znodes
   * @param {ServiceInstance[]} instances
   */
  constructor(members, resource, znodes, instances) {
    this.#members = members;
    this.#resource = resource;
    this.#znodes = znodes;
    this.#listeners = new Listeners(members.logger);
    this.instances = instances;
    znodes.onChange(() => this.#refresh());
    this.#refresh(); // for changes before the cache was loaded
  }

  get current() {
    return this.#znodes.current && this.#failures === 0;
  }

  /** @param {(instances: ServiceInstance[]) => unknown} listener */
  onChange(listener) {
    return this.#listeners.add(listener);
  }

  async close() {
    this.#closed.abort();
    await this.#znodes.close();
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close();
  }

  async #refresh() {
    this.#isOutdated = true;
    if (this.#isRefreshing) {
      return;
    }
    this.#isRefreshing = true;
    const [{ closed, logger }, { signal }] = [this.#members, this.#closed];
    while (this.#isOutdated || this.#failures > 0) {
      this.#isOutdated = false;
      try {
        const latest = (await this.#members.send('GET', this.#resource, { signal })).fields('instances').instances.map(instanceOf);
        this.#failures = 0;
        if (JSON.stringify(latest) !== JSON.stringify(this.instances)) {
          this.instances = latest;
          this.#listeners.notify(latest);
        }
      } catch (e) {
        if (signal.aborted || closed.aborted) {
          return;
        }
        if (this.#failures === 0) {
          logger?.warn?.(`Cannot list instances; retrying: resource=${this.#resource}, reason=${e.message}`);
        }
        await sleep(backoffMs(this.#failures++), signal, closed);
      }
    }
    this.#isRefreshing = false;
  }
}
