/** The message that replaces a page or a znode that the caller may not read. */

import { el } from './dom.js';
import { signInButton } from './signin.js';

/**
 * @param {{status?: number}} failure
 * @return {boolean}
 */
export function isDenied({ status }) {
  return status === 401 || status === 403;
}

/**
 * @param {import('./client.js').Client} client
 * @param {string} action completes "has no permission to"
 * @return {string}
 */
export function denialText(client, action) {
  return client.name ? `${client.name}${client.user && !client.hasToken ? ', with this password,' : ''} has no permission to ${action}.`
    : `Anonymous users have no permission to ${action}.`;
}

/**
 * Returns a list that fills itself with what the policy and the ACL at `path` grant to the caller.
 *
 * @param {import('./client.js').Client} client
 * @param {string} path
 * @return {HTMLElement}
 */
export function denialReasons(client, path) {
  const list = el('ul', { class: 'because', id: 'denial-reasons' });
  client.read(`policies?path=${encodeURIComponent(path)}`).then(
    ({ document }) => list.append(...document.because.map((/** @type {string} */ reason) => el('li', {}, reason))),
    () => {}); // the denial is complete without them
  return list;
}

/**
 * @param {string} title
 * @param {string} reason
 * @param {...(Node | Node[] | false)} details
 * @return {HTMLElement}
 */
export function deniedPanel(title, reason, ...details) {
  return el('div', { class: 'absent' }, el('h1', {}, title), el('p', {}, reason), details, signInButton());
}
