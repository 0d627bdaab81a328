const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
const HEADER_VALUE = /^[ -~]*$/;

/** These would change the meaning of a request, its identity or its framing. */
const RESERVED_HEADERS = [
  /^(quorate|content|if|accept|proxy|sec)-/i,
  /^(accept|authorization|idempotency-key|last-event-id|prefer|range)$/i,
  /^(connection|expect|host|keep-alive|te|trailer|transfer-encoding|upgrade)$/i,
];

/**
 * Shows an attempt to the listeners of `onCall`, in the caller's context.
 *
 * @param {import('./listeners.js').Listeners} listeners
 * @param {{method: string, resource: string, query?: {path?: string, name?: string}, member: string, number: number}} attempt
 * @returns {{headers: Record<string, string>, end: (status?: number, error?: unknown) => void}} the added headers, with
 *   lower-case names; `end` must be called once
 */
export function announceAttempt(listeners, { method, resource, query, member, number }) {
  const headers = Object.create(null);
  const [, route, rest] = /^\/?([^/?]*)([^?]*)/.exec(resource);
  const setHeader = (name, value) => {
    requireHeader(name, value);
    headers[name.toLowerCase()] = value.trim();
  };
  const results = listeners.notifyNow(Object.freeze({ method, route, path: pathOf(rest, query ?? {}), member, number, setHeader }));
  const callbacks = results.filter((result) => typeof result === 'function');
  const begunMs = performance.now();
  const end = (status, error) => {
    const result = Object.freeze({ status, error, durationMs: performance.now() - begunMs });
    callbacks.forEach((callback) => listeners.run(callback, result));
  };
  return { headers, end };
}

/**
 * @param {string} rest the URL's path after the route
 * @param {{path?: string, name?: string}} query `name` is that of a child to create
 */
function pathOf(rest, { path, name }) {
  if (path !== undefined) {
    return name === undefined ? String(path) : `${path === '/' ? '' : path}/${name}`;
  }
  try {
    return decodeURIComponent(rest) || '/';
  } catch {
    return rest; // The member rejects this raw request.
  }
}

/**
 * @param {unknown} name
 * @param {unknown} value
 */
function requireHeader(name, value) {
  if (typeof name !== 'string' || !HEADER_NAME.test(name)) {
    throw new TypeError(`${JSON.stringify(name)} is not a header name`);
  }
  if (RESERVED_HEADERS.some((pattern) => pattern.test(name))) {
    throw new TypeError(`the header ${name} belongs to the client; use another name`);
  }
  if (typeof value !== 'string' || !HEADER_VALUE.test(value)) {
    throw new TypeError(`the value of the header ${name} must be a string of printable ASCII; percent-encode other characters`);
  }
}
