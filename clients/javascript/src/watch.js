import { errorOf, QuorateError } from './error.js';
import { after, sleep } from './time.js';
import { bytesOf } from './znodes.js';

/** A member says something every 15 seconds at least. */
const SILENCE_MS = 25_000;
const PAUSE_MS = 100;

/** The messages of a stream of server-sent events, as `{event, id, data}`. */
async function* messages(response, silent) {
  const reader = response.body.getReader();
  const decoder = new TextDecoder();
  let text = '';
  let message = {};
  for (;;) {
    const cancel = after(SILENCE_MS, silent);
    const { done, value } = await reader.read().finally(cancel);
    if (done) {
      return;
    }
    const lines = (text + decoder.decode(value, { stream: true })).split('\n');
    text = lines.pop();
    for (const line of lines) {
      if (line === '') {
        if (message.event) {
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
  return { type: event, position: pos, ...rest, ...(bytes && { data: bytes, text: new TextDecoder().decode(bytes) }) };
}

/**
 * The changes of a znode and what is below it, each once, in their order. It goes on with another member, after the last
 * event that it gave, when its stream breaks.
 */
export class Watch {
  #members;
  #query;
  #position;
  /** By the connection that all watches of the client have in common; undefined when each has a stream. */
  #subscription;
  #closed = new AbortController();
  #events = this.#run();

  /** Resolves once the position is known that the watch begins at: no later change is missed. */
  ready;

  constructor(members, path, { depth = '*', data = true, snapshot = false, since, signal } = {}) {
    this.#members = members;
    this.#query = { path, depth, include: data ? 'data' : undefined, initial: snapshot ? 'snapshot' : undefined };
    this.#position = since;
    if (members.connection) {
      const query = { path, depth: String(depth), include: data ? ['data'] : undefined, initial: this.#query.initial };
      this.#subscription = members.connection.subscribe(query, since);
      this.#closed.signal.addEventListener('abort', () => this.#subscription.end());
    }
    this.ready = this.#subscription?.ready ?? (since || snapshot ? Promise.resolve() : this.#begin(path));
    this.ready.catch(() => {}); // The first event tells of it, too.
    signal?.addEventListener('abort', () => this.#closed.abort(), { once: true });
    if (signal?.aborted) {
      this.#closed.abort();
    }
  }

  async #begin(path) {
    const answer = await this.#members.ask('GET', '/znodes', {
      query: { path, view: 'stat' },
      accept: [401, 403, 404], // The client may read what is below the znode all the same.
      signal: this.#closed.signal,
      withinMs: Infinity,
    });
    this.#position = answer.headers.get('Quorate-Zxid');
    if (!this.#position) {
      throw errorOf(answer);
    }
  }

  /** That of the last event; as `since` it lets a later watch go on from there. */
  get position() {
    return this.#position ?? this.#subscription?.position;
  }

  async *#run() {
    const closed = this.#closed.signal;
    try {
      if (this.#subscription) {
        yield* this.#shared();
        return;
      }
      await this.ready;
      while (!closed.aborted) {
        const stream = await this.#members.ask('GET', '/watch', {
          query: { ...this.#query, since: this.#position },
          stream: true,
          signal: closed,
          withinMs: Infinity,
        });
        try {
          for await (const message of messages(stream.response, stream.end)) {
            this.#position = message.id ?? this.#position;
            if (message.event !== 'bookmark' && message.event !== 'lagging') {
              yield eventOf(JSON.parse(message.data));
            }
          }
        } catch (e) {
          if (e instanceof QuorateError) {
            throw e;
          }
          // The stream broke: another member has the rest.
        } finally {
          stream.end();
        }
        stream.fail();
        await sleep(PAUSE_MS, closed);
      }
    } catch (e) {
      if (!closed.aborted) {
        throw e;
      }
    }
  }

  async *#shared() {
    for (let frame = await this.#subscription.next(); frame; frame = await this.#subscription.next()) {
      this.#position = frame.pos;
      delete frame.id;
      delete frame.op;
      yield eventOf(frame);
    }
  }

  next() {
    return this.#events.next();
  }

  /** Ends the watch; `break` in a loop does so, too. */
  async return() {
    this.#closed.abort();
    return this.#events.return();
  }

  close() {
    return this.return();
  }

  [Symbol.asyncIterator]() {
    return this;
  }
}
