import { onAbort } from './abort.js';
import { TOKEN_CHECK_INTERVAL_MS } from './auth.js';
import { bytesOf, textOf } from './data.js';
import { QuorateError, closedError } from './error.js';
import { chunksOf } from './http.js';
import { Origin } from './origin.js';
import { RequiredConnection } from './required-connection.js';
import { within } from './stall.js';
import { isResumable } from './subscription.js';
import { Stopwatch, after, backoffMs, sleep } from './time.js';

/** A member sends a bookmark every 10 s, so a stream that is idle for this long is considered dead. */
export const IDLE_TIMEOUT_MS = 25_000;

/** A cache stays current for this long while its stream is opened again by choice. */
const RENEWAL_TIMEOUT_MS = 5_000;

/** Internal option: the watch also yields `{type: 'bookmark', position, stale}` and `{type: 'interrupted'}`. */
export const BOOKMARKS = Symbol('bookmarks');

/**
 * Parses a stream of server-sent events into `{event, id, data}` messages.
 *
 * @param {import('./call.js').Stream} stream
 */
async function* messages({ response, signal, end }) {
  const chunks = chunksOf(response, signal);
  const decoder = new TextDecoder();
  let text = '';
  let message = {};
  for (;;) {
    const cancel = after(IDLE_TIMEOUT_MS, end);
    const { done, value } = await chunks.next().finally(cancel);
    if (done) {
      return;
    }
    const lines = (text + decoder.decode(value, { stream: true })).split('\n');
    text = lines.pop();
    for (const line of lines) {
      if (line === '') {
        if (message.event) {
          signal.throwIfAborted();
          yield message;
        }
        message = {};
      } else if (!line.startsWith(':')) {
        const colon = line.indexOf(':');
        message[line.slice(0, colon)] = line.slice(colon + 1).trimStart();
      }
    }
  }
}

function eventOf({ event, pos, data, dataBase64, ...rest }) {
  const bytes = bytesOf({ data, dataBase64 });
  return { type: event, position: pos, ...rest, ...(bytes && { data: bytes, text: textOf(bytes) }) };
}

/**
 * A stream of the changes to a znode and its subtree, each delivered once and in order. When the connection breaks, the
 * watch resumes on another member after the last delivered event.
 */
export class Watch {
  #members;
  #query;
  #position;
  #origin;
  #yieldsBookmarks;
  /** The subscription on the client's shared WebSocket; undefined unless the client requires a WebSocket. */
  #subscription;
  /** @type {(() => void) | undefined} requests a bookmark on the current stream */
  #requestProgress;
  #closed = new AbortController();
  #events = this.#run();

  /** Resolves once the start position is known, so that no later change can be missed. */
  ready;

  constructor(members, path, { depth = '*', data = true, snapshot = false, since, untilAccessChange = false, signal, [BOOKMARKS]: bookmarks } = {}) {
    this.#members = members;
    this.#yieldsBookmarks = bookmarks;
    this.#origin = new Origin(path, untilAccessChange);
    this.#query = { path, depth, include: data ? 'data' : undefined, initial: snapshot ? 'snapshot' : undefined };
    this.#position = since || undefined;
    if (members.connection instanceof RequiredConnection) {
      this.#subscription = this.#subscribe();
      this.#closed.signal.addEventListener('abort', () => this.#subscription.end());
    }
    this.ready = this.#subscription?.ready ?? (since || snapshot ? Promise.resolve() : this.#begin(path));
    this.ready.catch(() => {}); // Reading the first event throws the same error.
    const unsubscribe = onAbort([signal, members.closed], () => this.#closed.abort(closedError()));
    onAbort([this.#closed.signal], unsubscribe);
  }

  #subscribe() {
    const { depth, include } = this.#query;
    const query = { ...this.#query, depth: String(depth), include: include && [include] };
    return this.#members.connection.subscribe(query, this.#position, this.#origin, this.#yieldsBookmarks);
  }

  async #begin(path) {
    const send = (resource, request) => this.#members.send('GET', resource, { ...request, signal: this.#closed.signal, withinMs: Infinity });
    const response = await send('/znodes', { query: { path, view: 'stat' } }).catch((e) => {
      if (e?.code === 'NOAUTH') {
        // Its descendants may be readable. A member authorizes only a watch without a position.
        return send('/watch', { query: { path, depth: this.#query.depth, duration: '0s' }, needsHttp: true });
      }
      if (e?.code !== 'NONODE' || !e.zxid) {
        throw e;
      }
      this.#position = e.zxid;
    });
    this.#position ??= response.header('Quorate-Zxid');
  }

  /** The position of the last event. Pass it as `since` to resume in a new watch. */
  get position() {
    return this.#position ?? this.#subscription?.position;
  }

  /** @type {string | null | undefined} the ID of the cluster that the position belongs to */
  get _cluster() {
    return this.#origin.cluster;
  }

  /** Requests a bookmark for a cache. The request may be lost. */
  _requestProgress() {
    this.#subscription?.requestProgress();
    this.#requestProgress?.();
  }

  async *#run() {
    const closed = this.#closed.signal;
    try {
      if (this.#subscription) {
        yield* this.#shared(() => this.#subscription.next());
        return;
      }
      await this.ready;
      for (let failures = 0; !closed.aborted; failures++) {
        const before = this.#position;
        yield* this.#stream();
        if (this.#yieldsBookmarks) {
          yield { type: 'interrupted' };
        }
        failures = this.#position === before ? failures : 0;
        await sleep(backoffMs(failures), closed);
      }
    } catch (e) {
      if (!closed.aborted) {
        throw e;
      }
    } finally {
      this.#closed.abort(closedError());
    }
  }

  /** Yields the events from one member until its stream breaks. */
  async *#stream() {
    const signal = this.#closed.signal;
    const attempt = (isReachable) => this.#members.connection?.attempt(() => this.#subscribe(), { signal, isReachable });
    let subscription = await attempt(false);
    if (!subscription) {
      // A WebSocket does not reveal why it failed. This request outlasts an outage, or reports the exact error.
      let stream = await this.#openEventStream(Infinity);
      try {
        subscription = await attempt(true);
        while (!subscription && stream && (yield* this.#read(stream))) {
          stream = await this.#openEventStream(RENEWAL_TIMEOUT_MS).catch(() => {}); // The next attempt outlasts or reports it.
        }
      } finally {
        stream?.end();
      }
    }
    if (subscription) {
      yield* this.#follow(subscription);
    }
  }

  /** Yields the events of a subscription on an optional connection, until it breaks. */
  async *#follow(subscription) {
    const unsubscribe = onAbort([this.#closed.signal], () => subscription.end());
    this.#requestProgress = () => subscription.requestProgress();
    try {
      yield* this.#shared(() => within(IDLE_TIMEOUT_MS, this.#closed.signal, subscription.next(), () => this.#members.connection.partialFrameAtMs));
    } catch (e) {
      if (e?.code === 'GONE') {
        throw e;
      }
      this.#members.logger?.debug?.(`Watch interrupted: path=${this.#query.path}, reason=${e?.message}`);
    } finally {
      unsubscribe();
      subscription.end();
    }
  }

  /**
   * @param {number} withinMs
   * @returns {Promise<import('./call.js').Stream>}
   */
  #openEventStream(withinMs) {
    return this.#members.send('GET', '/watch', {
      query: { ...this.#query, since: this.#position },
      stream: true,
      signal: this.#closed.signal,
      withinMs,
    });
  }

  /**
   * Returns true if it closed the stream by choice: for a new token, for the preferred member, or to get a bookmark.
   *
   * @param {import('./call.js').Stream} stream
   */
  async *#read(stream) {
    if (stream.response.headers.get('Content-Type')?.startsWith('text/html')) {
      stream.end();
      throw new QuorateError('BADRESPONSE', 'the response is not an event stream: check that the address leads to a member', { status: stream.status });
    }
    const { headers } = stream.response;
    const sinceOpened = new Stopwatch();
    let isEndedForBookmark = false;
    let failure = this.#origin.checkStream(headers.get('Quorate-Cluster'), headers.get('Quorate-Access'));
    try {
      for await (const message of failure ? [] : messages(stream)) {
        const frame = JSON.parse(message.data);
        const event = eventOf({ event: message.event, ...frame });
        failure = this.#origin.checkBookmark(event);
        if (failure) {
          break;
        }
        this.#position = message.id ?? this.#position;
        this.#members.reads.observe(this.#position);
        if (message.event === 'bookmark' && isResumable(frame) && !event.stale) {
          // A resumed stream sends a bookmark once it has caught up, and is not ended before that.
          this.#requestProgress = () => {
            isEndedForBookmark = true;
            stream.end();
          };
        }
        if (message.event !== 'lagging' && (message.event !== 'bookmark' || this.#yieldsBookmarks)) {
          yield event;
        }
        if (event.stale) {
          break;
        }
        // A stream makes progress even if the `auth` function returns a new token for each call.
        if (isResumable(frame) && sinceOpened.elapsedMs >= TOKEN_CHECK_INTERVAL_MS && this.#isOutdated(stream)) {
          return true;
        }
      }
    } catch (e) {
      if (!isEndedForBookmark) {
        this.#members.logger?.debug?.(`Watch interrupted: path=${this.#query.path}, reason=${e?.message}`);
      }
    } finally {
      this.#requestProgress = undefined;
      stream.end();
    }
    if (failure) {
      throw failure;
    }
    if (isEndedForBookmark) {
      return true;
    }
    if (!this.#closed.signal.aborted) {
      stream.fail();
    }
    return false;
  }

  /** @param {import('./call.js').Stream} stream */
  #isOutdated({ authorization, member }) {
    const { tokenMonitor, preference } = this.#members;
    return tokenMonitor?.isSuperseded(authorization) || preference?.shouldLeave(member);
  }

  async *#shared(next) {
    for (let frame = await next(); frame; frame = await next()) {
      this.#position = frame.pos;
      this.#members.reads.observe(frame.pos);
      delete frame.id;
      delete frame.op;
      if (this.#yieldsBookmarks || !['bookmark', 'interrupted'].includes(frame.event)) {
        yield eventOf(frame);
      }
    }
  }

  next() {
    return this.#events.next();
  }

  /** Closes the watch. `break` in a `for await` loop also calls this. */
  async return() {
    this.#closed.abort(closedError());
    return this.#events.return();
  }

  close() {
    return this.return();
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close();
  }

  [Symbol.asyncIterator]() {
    return this;
  }
}
