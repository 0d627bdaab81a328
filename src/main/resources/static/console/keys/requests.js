/** Reads etcd keys and writes them with compare-and-set. */

import { el } from '../dom.js';
import { signInButton } from '../signin.js';
import { toBase64 } from '../value.js';
import { bytesIn, label, link, option } from './names.js';

/**
 * @typedef {import('../client.js').Client} Client
 * @typedef {{bytes: Uint8Array, size: number, version: number, created: number, modified: number, lease?: string,
 *     leaseTtlSeconds?: number, leaseRemainingSeconds?: number, secret?: boolean}} Entry
 */

/**
 * @param {Client} client
 * @param {Uint8Array} key
 * @param {number} [revision] defaults to the latest revision
 * @param {boolean} [reveal] whether to read a secret value, which is audited; otherwise the entry is marked `secret`
 * @return {Promise<Entry | null>} null if the key does not exist
 */
export async function readKey(client, key, revision, reveal = false) {
  try {
    const { document } = await client.read(`keys/entry?${option('key', key)}${revision ? `&revision=${revision}` : ''}&reveal=${reveal}`);
    return { ...document, bytes: bytesIn(document, 'value') };
  } catch (failure) {
    if (failure.code === 'NONODE') {
      return null;
    }
    throw failure;
  }
}

/**
 * Puts or deletes a key unless it has changed since it was read. A put keeps the key's lease.
 *
 * @param {Client} client
 * @param {Uint8Array} key
 * @param {{modified: number, lease?: string} | null} expected the entry that was read; null if the key must not exist
 * @param {Uint8Array | null} value null deletes the key
 * @return {Promise<boolean>} whether the write was applied
 */
export async function compareAndSet(client, key, expected, value) {
  const keyBase64 = toBase64(key);
  const { document } = await client.write('POST', 'txn', {
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({
      if: [{ keyBase64, modified: expected?.modified ?? 0 }],
      then: [value === null ? { deleteKey: '', keyBase64 } : { put: '', keyBase64, valueBase64: toBase64(value), lease: expected?.lease }],
    }),
  });
  return document.succeeded;
}

/**
 * Returns the card shown when a read fails, so that an error never looks like an empty list.
 *
 * @param {Error & {status?: number}} failure
 * @param {string} remedy shown when permission is denied
 * @return {HTMLElement}
 */
export function errorCard(failure, remedy) {
  const isDenied = failure.status === 401 || failure.status === 403;
  // Replace the server's message for a missing token, which describes HTTP headers.
  const message = failure.status === 401 ? 'These keys require valid credentials: those of an etcd user, if etcd authentication is enabled' : failure.message;
  const reason = `${message[0].toUpperCase()}${message.slice(1).replace(/[^.]$/, '$&.')}`;
  const readable = (failure.problem?.readable ?? []).map((range) => {
    const [prefix, key] = [bytesIn(range, 'prefix'), bytesIn(range, 'key')];
    return el('li', {}, el('a', { class: 'path', href: key.length > 0 ? link(prefix, key) : link(prefix) }, el('bdi', {}, label(key.length > 0 ? key : prefix))));
  });
  return el('section', { class: 'card key-error', role: 'alert' },
    el('h2', {}, isDenied ? 'Permission denied' : 'Failed to read keys'),
    el('p', {}, reason, isDenied && ` ${remedy}`),
    readable.length > 0 && [el('h3', {}, 'Readable prefixes and keys'), el('ul', { class: 'paths' }, readable)],
    isDenied && signInButton());
}
