import { authFailure } from './auth.js';
import { QuorateError } from './error.js';
import { after, retryAfterMs, sleep } from './time.js';

const PING_INTERVAL_MS = 10_000;
const IDLE_TIMEOUT_MS = 25_000;
const MIN_BACKOFF_MS = 400;
const MAX_BACKOFF_MS = 10_000;
const CONNECT_TIMEOUT_MS = 10_000;

/** Backpressure: a watch is paused when its buffer reaches either limit, and resumed when the buffer is drained. */
const MAX_BUFFERED_EVENTS = 1_000;
const MAX_BUFFERED_CHARS = 4 << 20;

/** One watch on the shared WebSocket, with its buffered events. */
class Subscription {
  id;
  #connection;
  #origin;
  #buffer = [];
  #bufferedChars = 0;
  #isPaused = false;
  #failure;
  #isClosed = false;
  #wake = () => {};
  #readyResolvers;

  /** Resolves once the watch is established, so that no later change can be missed. */
  ready = new Promise((resolve, reject) => {
    this.#readyResolvers = { resolve, reject };
  });

  constructor(connection, query, position, origin, takesBookmarks) {
    this.takesBookmarks = takesBookmarks;
    this.ready.catch(() => {}); // `next` throws the same error.
    this.#connection = connection;
    this.#origin = origin;
    this.query = query;
    /** The position of the last message received. */
    this.position = position;
  }

  /** Resolves to the next event frame, or to undefined once the subscription is closed. */
  async next() {
    for (;;) {
      if (this.#isClosed) {
        return undefined;
      }
      const next = this.#buffer.shift();
      if (next) {
        this.#bufferedChars -= next.chars;
        return next.frame;
      }
      if (this.#failure) {
        throw this.#failure;
      }
      if (this.#isPaused) {
        this.#isPaused = false;
        this.#connection.begin(this);
      }
      await new Promise((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  onBookmark(frame, chars) {
    const failure = this.#origin.checkBookmark(frame);
    if (failure) {
      this.fail(failure);
    } else if (this.takesBookmarks) {
      this.enqueue({ ...frame, event: 'bookmark' }, chars);
    } else {
      this.position = frame.pos;
    }
  }

  onInterrupted() {
    if (this.takesBookmarks) {
      this.enqueue({ event: 'interrupted', pos: this.position }, 0);
    }
  }

  onSubscribed({ zxid, clusterId, access }) {
    const failure = this.#origin.checkStream(clusterId, access);
    if (failure) {
      this.fail(failure);
      return;
    }
    if (!this.query.initial) {
      this.position ??= zxid;
    }
    this.#readyResolvers.resolve();
  }

  enqueue(frame, chars) {
    this.position = frame.pos;
    this.#buffer.push({ frame, chars });
    this.#bufferedChars += chars;
    if (this.#buffer.length >= MAX_BUFFERED_EVENTS || this.#bufferedChars >= MAX_BUFFERED_CHARS) {
      this.#isPaused = true;
      this.#connection.drop(this);
    }
    this.#wake();
  }

  fail(failure) {
    this.#failure = failure;
    this.#readyResolvers.reject(failure);
    this.#connection.drop(this);
    this.#wake();
  }

  end() {
    this.#isClosed = true;
    this.#readyResolvers.resolve();
    this.#connection.drop(this);
    this.#wake();
  }
}

/**
 * Multiplexes all watches of a client over one WebSocket. When the socket breaks, it reconnects to another member and
 * resumes each watch after its last event. Dispatches a `state` event on each state change.
 */
export class Connection extends EventTarget {
  #members;
  #socket;
  #subscriptions = new Map();
  #lastId = 0;
  #attempts = 0;
  /** The `Authorization` value that the socket sent last. */
  #authorization;
  /** Closes the socket and fails over to the next member. */
  #fail = () => {};
  #backoffMs = MIN_BACKOFF_MS;
  #lastFrameAtMs = 0;
  #cancel = () => {};
  #closed = new AbortController();

  /** `idle` until the first watch is opened; then `connecting`, `live` or `lost`. */
  state = 'idle';

  /** The time of the next reconnect attempt. */
  retryAtMs = 0;

  constructor(members) {
    super();
    this.#members = members;
    if (typeof WebSocket === 'undefined') {
      throw new TypeError('the socket option requires WebSocket support (Node.js 22 or later)');
    }
    const options = { signal: this.#closed.signal };
    globalThis.addEventListener?.('online', () => this.retry(), options);
    globalThis.document?.addEventListener('visibilitychange', () => document.hidden || this.retry(), options);
  }

  subscribe(query, position, origin, takesBookmarks = false) {
    const subscription = new Subscription(this, query, position, origin, takesBookmarks);
    if (this.#closed.signal.aborted) {
      subscription.end();
      return subscription;
    }
    this.begin(subscription);
    if (this.state === 'idle') {
      this.#open();
    }
    return subscription;
  }

  /** Subscribes under a new ID, because the member may not have released the previous one yet. */
  begin(subscription) {
    this.#subscriptions.delete(subscription.id);
    subscription.id = String(++this.#lastId);
    this.#subscriptions.set(subscription.id, subscription);
    this.#sendSubscribe(subscription);
  }

  drop({ id }) {
    if (this.#subscriptions.delete(id)) {
      this.#send({ op: 'unsubscribe', id });
    }
  }

  /** Reconnects immediately, for example when the network is back. */
  retry() {
    if (this.state === 'lost' && !this.#closed.signal.aborted) {
      this.#cancel();
      this.#open();
    }
  }

  close() {
    this.#closed.abort();
    this.#attempts++;
    this.#cancel();
    this.#closeSocket();
    this.#subscriptions.forEach((subscription) => subscription.end());
  }

  async #open() {
    this.#setState(this.state === 'lost' ? 'lost' : 'connecting');
    this.#closeSocket();
    const attempt = ++this.#attempts;
    let { authorization } = this.#members;
    let failure;
    if (typeof authorization === 'function') {
      authorization = await this.#token().catch((error) => {
        failure = error;
      });
    }
    if (attempt !== this.#attempts) {
      return;
    }
    if (failure && this.#members.tokenState.awaitsNewToken(failure)) {
      this.#scheduleReconnect();
      return;
    }
    if (failure) {
      this.#subscriptions.forEach((each) => each.fail(failure));
      this.#setState('idle');
      return;
    }
    this.#connect(authorization);
  }

  #token() {
    return new Promise((resolve, reject) => {
      const cancel = after(this.#members.timeoutMs, () => reject(authFailure(undefined, { isTimeout: true })));
      this.#cancel = cancel;
      this.#members.authorization().then(resolve, (cause) => reject(authFailure(cause, {}))).finally(cancel);
    });
  }

  /** Sends a new token before the previous one expires, so that the watches continue without a reconnect. */
  async #reauthenticate() {
    const socket = this.#socket;
    const authorization = await this.#members.authorization().catch(() => {}); // The reconnect after the expiry reports it.
    if (authorization && authorization !== this.#authorization && socket === this.#socket) {
      this.#authorization = authorization;
      this.#send({ op: 'authenticate', authorization });
    }
  }

  #connect(authorization) {
    const { socket, opened, fail } = this.#members.openSocket('/watch');
    this.#socket = socket;
    this.#authorization = authorization;
    this.#fail = () => {
      this.#closeSocket();
      fail();
      this.#scheduleReconnect();
    };
    this.#cancel = after(CONNECT_TIMEOUT_MS, this.#fail);
    socket.onopen = () => {
      this.#cancel();
      opened();
      this.#onOpen(authorization);
    };
    socket.onmessage = ({ data }) => {
      this.#lastFrameAtMs = Date.now();
      this.#onFrame(JSON.parse(data), data.length);
    };
    socket.onclose = this.#fail;
    socket.onerror = this.#fail; // Node.js 22 sends no close event when the handshake fails.
  }

  #onOpen(authorization) {
    this.#lastFrameAtMs = Date.now();
    if (authorization) {
      // Browsers cannot set headers on a WebSocket.
      this.#send({ op: 'authenticate', authorization });
    } else {
      this.#backoffMs = MIN_BACKOFF_MS;
    }
    this.#subscriptions.forEach((subscription) => this.#sendSubscribe(subscription));
    this.#schedulePing();
    this.#setState('live');
  }

  #sendSubscribe({ id, query, position }) {
    this.#send({ op: 'subscribe', id, ...query, ...(position && { since: position }) });
  }

  #onFrame(frame, chars) {
    const { tokenState } = this.#members;
    if (frame.op === 'authenticated') {
      this.#backoffMs = MIN_BACKOFF_MS;
      tokenState.onAccepted();
    }
    // An error without an ID is the response to `authenticate`.
    const isTokenError = frame.op === 'error' && (frame.status === 401 || !frame.id);
    if (isTokenError && tokenState.awaitsNewToken(new QuorateError(frame.code, frame.detail))) {
      this.#fail(); // Reconnects with the current token.
      return;
    }
    const subscription = this.#subscriptions.get(frame.id);
    if (frame.op === 'error' && !subscription) {
      // An authentication error. Fail every watch, since events would otherwise be missed silently.
      const failure = new QuorateError(frame.code, frame.detail, { status: frame.status, problem: frame });
      this.#subscriptions.forEach((each) => each.fail(failure));
    }
    if (!subscription) {
      return;
    }
    switch (frame.op) {
      case 'event':
        subscription.enqueue(frame, chars);
        break;
      case 'bookmark':
        subscription.onBookmark(frame, chars);
        if (frame.stale && subscription.takesBookmarks) {
          this.#fail();
        }
        break;
      case 'subscribed':
        subscription.onSubscribed(frame);
        break;
      case 'lagging':
        this.begin(subscription); // `frame.resume` would skip events silently.
        break;
      case 'gone':
        subscription.fail(
          new QuorateError('GONE', 'the next event is no longer in the history', { status: 410, path: subscription.query.path, problem: frame }),
        );
        break;
      case 'error':
        if (frame.status === 503 || frame.status === 429) {
          this.#retryRejected(subscription, frame);
        } else {
          subscription.fail(new QuorateError(frame.code, frame.detail, { status: frame.status, path: subscription.query.path, problem: frame }));
        }
        break;
      default: // Other frames only show that the connection is alive.
    }
  }

  /** After a 503 the retry goes to the next member, since this one may be partitioned. */
  async #retryRejected(subscription, { id, status }) {
    const socket = this.#socket;
    subscription.onInterrupted();
    await sleep(retryAfterMs(), this.#closed.signal);
    if (socket !== this.#socket || !this.#subscriptions.has(id)) {
      return;
    }
    if (status === 503 && this.#members.addresses.length > 1) {
      this.#fail();
    } else {
      this.begin(subscription);
    }
  }

  #send(frame) {
    if (this.#socket?.readyState === 1) {
      this.#socket.send(JSON.stringify(frame));
    }
  }

  /** Detects a half-open connection: pings periodically, and fails over after IDLE_TIMEOUT_MS without a frame. */
  #schedulePing() {
    this.#cancel = after(PING_INTERVAL_MS, () => {
      if (Date.now() - this.#lastFrameAtMs > IDLE_TIMEOUT_MS) {
        this.#fail();
      } else {
        this.#send({ op: 'ping' });
        this.#schedulePing();
        if (typeof this.#members.authorization === 'function') {
          this.#reauthenticate();
        }
      }
    });
  }

  #closeSocket() {
    if (this.#socket) {
      this.#socket.onclose = null;
      this.#socket.onerror = null;
      this.#socket.onopen = null;
      this.#socket.onmessage = null;
      this.#socket.close();
      this.#socket = undefined;
    }
  }

  #scheduleReconnect() {
    this.#socket = undefined;
    this.#cancel();
    if (this.#closed.signal.aborted) {
      return;
    }
    const pauseMs = this.#backoffMs * (0.5 + Math.random());
    this.#backoffMs = Math.min(MAX_BACKOFF_MS, this.#backoffMs * 2);
    this.retryAtMs = Date.now() + pauseMs;
    this.#cancel = after(pauseMs, () => this.#open());
    this.#subscriptions.forEach((subscription) => subscription.onInterrupted());
    this.#setState('lost');
  }

  #setState(state) {
    if (this.state !== state) {
      this.state = state;
      this.dispatchEvent(new Event('state'));
    }
  }
}
