import { Stopwatch } from './time.js';

const LEVELS = ['linearizable', 'session', 'local'];
const MAX_SESSION_READ_MS = 30_000;

/**
 * Sends the application's znode reads at the level of the option `reads`, and tracks the highest zxid that the client has
 * seen, as specified in clients/RULES.md.
 */
export class ReadPolicy {
  #members;
  #level;
  #min = { zxid: 0n };
  /** @type {Set<{zxid: bigint}>} for each linearizable fallback in flight, the highest zxid seen since it began */
  #replacements = new Set();

  /**
   * @param {import('./members.js').Members} members
   * @param {string} [level]
   */
  constructor(members, level = 'linearizable') {
    if (!LEVELS.includes(level)) {
      throw new TypeError(`reads must be "linearizable", "session" or "local", not ${JSON.stringify(level)}`);
    }
    this.#members = members;
    this.#level = level;
  }

  /** @type {boolean} */
  get allowsStaleReads() {
    return this.#level !== 'linearizable';
  }

  /**
   * Records the zxid of a response, or the position of an event.
   *
   * @param {string | null | undefined} position
   */
  observe(position) {
    if (this.#level !== 'session') {
      return;
    }
    const zxid = BigInt(/^0x[0-9a-f]+/.exec(position ?? '')?.[0] ?? 0);
    for (const highest of [this.#min, ...this.#replacements]) {
      highest.zxid = zxid > highest.zxid ? zxid : highest.zxid;
    }
  }

  /**
   * Sends `GET /znodes`, or `POST /get` for a request with a body.
   *
   * @param {import('./call.js').Request} request
   * @returns {Promise<import('./http.js').BufferedResponse>}
   */
  read(request) {
    if (this.#level === 'session') {
      return this.#readInSession(request);
    }
    return this.#send(this.#level === 'local' ? { ...request, query: { ...request.query, consistency: 'local' } } : request);
  }

  /**
   * Like `read`, whatever the level.
   *
   * @param {import('./call.js').Request} request
   * @returns {Promise<import('./http.js').BufferedResponse>}
   */
  readLinearizably(request) {
    return this.#send(request);
  }

  /** @param {import('./call.js').Request} request */
  async #readInSession(request) {
    const begun = new Stopwatch();
    const timeoutMs = request.withinMs ?? this.#members.timeoutMs;
    try {
      return await this.#send({
        ...request,
        query: { ...request.query, consistency: 'session' },
        headers: { 'Quorate-Min-Zxid': `0x${this.#min.zxid.toString(16)}` },
        withinMs: Math.min(timeoutMs / 2, MAX_SESSION_READ_MS),
      });
    } catch (e) {
      if (e?.code !== 'CONNECTIONLOSS') {
        throw e;
      }
    }
    return this.#readAndReplaceMinZxid({ ...request, withinMs: Math.max(0, timeoutMs - begun.elapsedMs) });
  }

  /**
   * A replaced cluster may never reach the zxid. A linearizable read includes all that the client has seen of the present
   * cluster, so only the zxids from its start on are still needed.
   *
   * @param {import('./call.js').Request} request
   */
  async #readAndReplaceMinZxid(request) {
    const replacement = { zxid: 0n };
    this.#replacements.add(replacement);
    try {
      const response = await this.#send(request);
      this.#min = replacement;
      return response;
    } catch (e) {
      if (e?.code === 'NONODE') {
        this.#min = replacement;
      }
      throw e;
    } finally {
      this.#replacements.delete(replacement);
    }
  }

  /** @param {import('./call.js').Request} request */
  #send(request) {
    return request.json ? this.#members.send('POST', '/get', { ...request, isRead: true }) : this.#members.send('GET', '/znodes', request);
  }
}
