import { abortable, onAbort } from './abort.js';
import { QuorateError } from './error.js';

/**
 * Browsers log every response with status 400 or above as a page error. With this request header, a member responds
 * with status 200 and puts the real status in a response header of the same name. It is sent to same-origin members
 * only, because other origins would have to allow it through CORS.
 */
export const STATUS = 'Quorate-Status';

/** Node.js error codes for a connection that was never established, so that the request cannot have arrived. */
const NEVER_SENT = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'EHOSTUNREACH', 'ENETUNREACH', 'ETIMEDOUT', 'UND_ERR_CONNECT_TIMEOUT']);

/** Node.js error codes for a certificate that either side rejects, and for a port without TLS. */
const HANDSHAKE = /CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$|WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|ALERT_(UNKNOWN_CA|HANDSHAKE|PROTOCOL)/;

/** Whether `fetch` failed in the TLS handshake. */
export function isHandshakeFailure(error) {
  const { code = '', message } = error?.cause ?? {};
  // A request that was queued during the handshake has OpenSSL's reason only in its message.
  return HANDSHAKE.test(code === 'EPROTO' ? message.toUpperCase().replaceAll(' ', '_') : code);
}

/** Whether `fetch` is certain to have failed before sending the request. Browsers do not expose this. */
export function isNeverSent(error) {
  const { code, syscall, message } = error?.cause ?? {};
  if (code === 'ECONNRESET') {
    return /before secure TLS connection was established/.test(message);
  }
  return (NEVER_SENT.has(code) && syscall !== 'read' && syscall !== 'write') || isHandshakeFailure(error);
}

/** @param {Response} response */
export function statusOf(response) {
  return response.type === 'opaqueredirect' ? 302 : Number(response.headers.get(STATUS) ?? response.status);
}

/** Builds a query string, omitting parameters that have no value. */
export function queryOf(parameters) {
  const present = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== null && value !== false);
  return new URLSearchParams(present).toString().replaceAll('+', '%20'); // A plus means a space only in form encoding.
}

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/**
 * Draws from the secure random source, without a buffer that a clone of the process would share. `randomUUID` is not
 * available on pages served without TLS.
 *
 * @param {number} bytes
 * @returns {string}
 */
export function randomHex(bytes) {
  return crypto.getRandomValues(new Uint8Array(bytes)).reduce((text, byte) => text + HEX[byte], '');
}

/** Generates a plain idempotency key, or another unique name. */
export function randomKey() {
  return randomHex(16);
}

/**
 * Yields the chunks of a body until `signal` is aborted. The signal passed to `fetch` is not enough: Node.js 20 and 22
 * link it to the connection by a weak reference, which a GC clears.
 *
 * @param {Response} response
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Uint8Array>}
 */
export async function* chunksOf(response, signal) {
  const reader = response.body?.getReader();
  const cancel = () => reader?.cancel().catch(() => {});
  const unsubscribe = onAbort([signal], cancel);
  try {
    while (reader) {
      const { done, value } = await abortable(reader.read(), signal);
      signal.throwIfAborted(); // A cancelled body looks complete.
      if (done) {
        return;
      }
      yield value;
    }
  } finally {
    unsubscribe();
    cancel();
  }
}

const DECODER = new TextDecoder();

/** A fully buffered HTTP response; `Answer` in index.d.ts. */
export class BufferedResponse {
  #isWrite;

  /**
   * @param {Response | import('./call-socket.js').CallResponse} response
   * @param {Uint8Array[]} chunks
   * @param {{isWrite: boolean, sent: import('./time.js').Stopwatch, begun: import('./time.js').Stopwatch}} call
   */
  constructor(response, chunks, { isWrite, sent, begun }) {
    this.#isWrite = isWrite;
    this.status = statusOf(response);
    this.headers = response.headers;
    this.bytes = new Uint8Array(chunks.reduce((size, chunk) => size + chunk.length, 0));
    let offset = 0;
    for (const chunk of chunks) {
      this.bytes.set(chunk, offset);
      offset += chunk.length;
    }
    /** Started at the attempt that received this response. */
    this.sent = sent;
    /** Started at the first attempt, which may be the one that was applied. */
    this.begun = begun;
  }

  text() {
    return DECODER.decode(this.bytes);
  }

  json() {
    return JSON.parse(this.text());
  }

  /** Parses the body as a JSON object. Throws `BADRESPONSE` if any of the named fields is missing. */
  fields(...names) {
    let document;
    try {
      document = this.json();
    } catch {
      throw this.bad('is not JSON');
    }
    const missing = names.find((name) => document?.[name] === undefined);
    if (missing) {
      throw this.bad(`has no field ${missing}`);
    }
    return document;
  }

  /** Throws `BADRESPONSE` when the header is missing. */
  header(name) {
    if (!this.headers.has(name)) {
      throw this.bad(`has no ${name} header`);
    }
    return this.headers.get(name);
  }

  /** Throws `BADRESPONSE` unless the response has this status. */
  expect(status) {
    if (this.status !== status) {
      throw this.bad(`has status ${this.status}`);
    }
  }

  /** Creates the error for a successful response that did not come from a member, such as a proxy's login page. */
  bad(fault) {
    return new QuorateError('BADRESPONSE', `the response ${fault}: check that the address leads to a member`, {
      status: this.status,
      outcome: this.#isWrite ? 'unknown' : 'not-applied',
    });
  }
}
