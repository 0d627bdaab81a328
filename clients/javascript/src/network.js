/**
 * @typedef {object} SocketHandle
 * @property {WebSocket} socket
 * @property {(isNeeded: boolean) => void} keepProcessAlive as an open socket does at first
 * @property {() => void} destroy closes the socket without waiting for the member
 */

/** HTTP and WebSockets through a browser's own APIs. `NodeNetwork` has the same methods. */
export class BrowserNetwork {
  /** @param {import('../index.js').Options} options */
  constructor({ tls }) {
    if (tls) {
      throw new TypeError('the tls option requires Node.js; in a browser, import the certificates into the browser');
    }
  }

  /** @returns {object | undefined} another object after each reload of the TLS files */
  tlsOptions() {
    return undefined;
  }

  /**
   * @param {string} url
   * @param {RequestInit} init
   * @returns {Promise<Response>}
   */
  fetch(url, init) {
    return fetch(url, init);
  }

  /**
   * A page cannot set the headers of the upgrade.
   *
   * @param {string} url
   * @returns {SocketHandle}
   */
  openSocket(url) {
    const socket = new WebSocket(url);
    socket.binaryType = 'arraybuffer';
    return { socket, keepProcessAlive() {}, destroy: () => socket.close() };
  }

  /** A page has no access to the browser's connection pool. */
  closeIdleConnections() {}
}

/**
 * Only Node.js loads its module, so a page needs no bundler. The field `browser` of package.json empties it in a bundle.
 *
 * @returns {Promise<typeof BrowserNetwork>}
 */
export async function loadNetwork() {
  const node = globalThis.process?.versions?.node ? await import('./node-network.js') : undefined;
  return node?.NodeNetwork ?? BrowserNetwork;
}
