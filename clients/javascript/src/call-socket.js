import { Kind, ResponseHead, decodeFrame, emptyRecord, encodeFrame, sizeOf } from './records.js';
import { Stopwatch, after } from './time.js';

/** A member admits a wait only below this number of calls in flight. Further calls are queued. */
const MAX_IN_FLIGHT = 750;

/** Leaves capacity for the calls that end the waits. */
const MAX_WAITS = 500;

const MAX_FRAME_BYTES = 128 << 10;

/** Silence is counted in ticks of a timer, so that a blocked event loop is not mistaken for a dead connection. */
const TICK_MS = 1_000;
const PING_TICKS = 2;
const DEAD_TICKS = 7;
const HANDSHAKE_TICKS = 10;

/** Proxies and NAT gateways drop idle connections, often silently. */
const IDLE_TICKS = 30;

/** @typedef {{status: number, headers: ResponseHead, chunks: Uint8Array[]}} CallResponse */

/**
 * @typedef {object} Listener
 * @property {() => void} onPart called when a part of a large response arrives
 * @property {(response: CallResponse) => void} onResponse
 * @property {(failure: Error) => void} onFailure
 */

/**
 * @typedef {object} Exchange
 * @property {import('./records.js').CallRecord} record
 * @property {Listener} listener
 * @property {boolean} isWait
 * @property {boolean} isSent false guarantees that no member has received the call
 * @property {Uint8Array[]} chunks
 */

/**
 * One `/calls` WebSocket. It sends each call once; retries and failover are in `Call`.
 *
 * Its handshake ends with the first pong, because a proxy may accept the upgrade, and then close the socket or drop its frames.
 */
export class CallSocket {
  #handle;
  #onUpgradeFailed;
  /** @type {'opening' | 'open' | 'draining' | 'closed'} only moves to a later state */
  #state = 'opening';
  #handshake = new AbortController();
  /** @type {Set<Exchange>} the calls that have neither ended nor been abandoned */
  #awaited = new Set();
  /** @type {Set<Exchange>} the awaited calls that are not sent yet, in order */
  #queued = new Set();
  /** @type {Map<number, Exchange>} the sent calls without a response, including cancelled ones */
  #inFlight = new Map();
  #waitCount = 0;
  #lastId = 0;
  #isFlushScheduled = false;
  #silentTicks = 0;
  #cancelTick;

  sinceCreated = new Stopwatch();

  /**
   * @param {import('./network.js').SocketHandle} handle
   * @param {() => void} onUpgradeFailed
   */
  constructor(handle, onUpgradeFailed) {
    this.#handle = handle;
    this.#onUpgradeFailed = onUpgradeFailed;
    const { socket } = handle;
    socket.onopen = () => this.#onUpgraded();
    socket.onmessage = ({ data }) => this.#onFrame(data);
    socket.onclose = () => this.#fail('the WebSocket was closed');
    socket.onerror = ({ message }) => this.#fail(message ?? 'the WebSocket failed');
    this.#scheduleTick();
  }

  /** @type {boolean} */
  get isOpening() {
    return this.#state === 'opening';
  }

  /** @type {boolean} whether it accepts calls */
  get isOpen() {
    return this.#state === 'open' && this.#handle.socket.readyState === 1;
  }

  /** @type {AbortSignal} aborted when the handshake succeeds or fails */
  get handshakeEnded() {
    return this.#handshake.signal;
  }

  /** @type {boolean} a queued wait could not get its lock or item, so further waits need plain HTTP */
  get hasCapacityForWait() {
    return this.#waitCount < MAX_WAITS;
  }

  /**
   * Queues a call. All that the current task queues goes in one frame.
   *
   * @param {import('./records.js').Content} content
   * @param {boolean} isWait
   * @param {Listener} listener
   * @returns {Exchange}
   */
  send({ head, body }, isWait, listener) {
    this.#lastId = (this.#lastId + 1) >>> 0;
    const exchange = { record: { kind: Kind.CALL, id: this.#lastId, head, body }, listener, isWait, isSent: false, chunks: [] };
    if (this.#awaited.size === 0) {
      this.#handle.keepProcessAlive(true);
    }
    this.#awaited.add(exchange);
    this.#queued.add(exchange);
    this.#waitCount += isWait ? 1 : 0;
    this.#scheduleFlush();
    return exchange;
  }

  /**
   * Cancels a call at the member. The call stays awaited until its response arrives, or until `abandon`.
   *
   * @param {Exchange} exchange
   * @returns {Promise<CallResponse | undefined> | undefined} undefined unless the call is in flight. Resolves to undefined if the socket fails
   */
  cancel(exchange) {
    if (!exchange.isSent || !this.#awaited.has(exchange)) {
      return undefined;
    }
    this.#write([emptyRecord(Kind.CANCEL, exchange.record.id)]);
    return new Promise((resolve) => {
      exchange.listener = { onPart() {}, onResponse: resolve, onFailure: () => resolve(undefined) };
    });
  }

  /**
   * Lets the socket close and the process exit without the call's response. A queued call is never sent.
   *
   * @param {Exchange} exchange
   */
  abandon(exchange) {
    this.#queued.delete(exchange);
    this.#stopAwaiting(exchange);
  }

  /** Accepts no further call, and closes once the awaited calls have ended. */
  drain() {
    if (this.#awaited.size === 0) {
      this.#close();
    } else {
      this.#state = 'draining';
    }
  }

  #onUpgraded() {
    this.#handle.keepProcessAlive(false);
    this.#write([emptyRecord(Kind.PING, 0)]);
  }

  #scheduleFlush() {
    if (!this.#isFlushScheduled && this.#queued.size > 0) {
      this.#isFlushScheduled = true;
      Promise.resolve().then(() => this.#flush());
    }
  }

  #flush() {
    this.#isFlushScheduled = false;
    if (this.#handle.socket.readyState !== 1) {
      this.#fail('the WebSocket was closed');
      return;
    }
    if (this.#inFlight.size === 0) {
      this.#silentTicks = 0;
    }
    let records = [];
    let frameBytes = 0;
    for (const exchange of this.#queued) {
      if (this.#inFlight.size >= MAX_IN_FLIGHT) {
        break;
      }
      const { record } = exchange;
      if (frameBytes + sizeOf(record) > MAX_FRAME_BYTES) {
        this.#write(records);
        [records, frameBytes] = [[], 0];
      }
      this.#queued.delete(exchange);
      this.#inFlight.set(record.id, exchange);
      exchange.isSent = true;
      records.push(record);
      frameBytes += sizeOf(record);
    }
    this.#write(records);
  }

  /** @param {import('./records.js').CallRecord[]} records */
  #write(records) {
    const { socket } = this.#handle;
    if (records.length > 0 && socket.readyState === 1) {
      socket.send(encodeFrame(records));
    }
  }

  /** @param {ArrayBuffer | Uint8Array} data */
  #onFrame(data) {
    let records;
    try {
      records = decodeFrame(data instanceof ArrayBuffer ? new Uint8Array(data) : data);
    } catch {
      this.#fail('the WebSocket received a malformed frame');
      return;
    }
    this.#silentTicks = 0;
    if (this.isOpening) {
      this.#state = 'open';
      this.#handshake.abort();
    }
    records.forEach((record) => this.#onRecord(record));
    this.#scheduleFlush();
  }

  /** @param {import('./records.js').CallRecord} record */
  #onRecord({ kind, id, head, body }) {
    const exchange = this.#inFlight.get(id);
    switch (exchange && kind) {
      case Kind.PART:
        exchange.chunks.push(body);
        exchange.listener.onPart();
        break;
      case Kind.RESET:
        exchange.chunks = [];
        break;
      case Kind.RESPONSE: {
        const headers = new ResponseHead(head);
        exchange.chunks.push(body);
        this.#inFlight.delete(id);
        this.#stopAwaiting(exchange);
        exchange.listener.onResponse({ status: headers.status, headers, chunks: exchange.chunks });
        break;
      }
      default: // A pong only shows that the connection is alive.
    }
  }

  /** @param {Exchange} exchange */
  #stopAwaiting(exchange) {
    if (!this.#awaited.delete(exchange)) {
      return;
    }
    this.#waitCount -= exchange.isWait ? 1 : 0;
    if (this.#awaited.size === 0) {
      this.#handle.keepProcessAlive(false);
      if (this.#state === 'draining') {
        this.#close();
      }
    }
  }

  #scheduleTick() {
    this.#cancelTick = after(TICK_MS, () => this.#onTick(), { isBackground: true });
  }

  #onTick() {
    this.#scheduleTick();
    const ticks = ++this.#silentTicks;
    if (this.isOpening) {
      if (ticks >= HANDSHAKE_TICKS) {
        this.#fail('the handshake timed out');
      }
    } else if (this.#inFlight.size === 0) {
      if (ticks >= IDLE_TICKS) {
        this.drain();
      }
    } else if (ticks === PING_TICKS) {
      this.#write([emptyRecord(Kind.PING, 0)]);
    } else if (ticks >= DEAD_TICKS) {
      this.#fail('no response to a ping');
    }
  }

  /** @param {string} reason */
  #fail(reason) {
    if (this.isOpening) {
      this.#onUpgradeFailed();
    }
    this.#close();
    this.#awaited.forEach(({ listener }) => listener.onFailure(new Error(reason)));
    this.#awaited.clear();
  }

  #close() {
    if (this.#state !== 'closed') {
      this.#state = 'closed';
      this.#cancelTick();
      this.#queued.clear();
      this.#inFlight.clear();
      Object.assign(this.#handle.socket, { onopen: null, onmessage: null, onclose: null, onerror: null });
      this.#handle.destroy();
      this.#handshake.abort();
    }
  }
}
