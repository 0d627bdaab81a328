/** The locks and groups in which sessions take part. */

import { el } from './dom.js';
import { join } from './paths.js';
import { pathLink } from './table.js';

/**
 * @typedef {'holder' | 'waiter' | 'leader' | 'member'} Kind
 * @typedef {{kind: Kind, path: string, owner: string, session: string, lockNode: string, waiterCount: number}} Role
 * @typedef {{owner: string, place: string, session: string}} LockNode
 * @typedef {{path: string, holders: LockNode[], waiting: LockNode[]}} Lock
 * @typedef {{path: string, members: {id: string, leads: boolean, place: string, session: string}[]}} Group
 */

/** @type {Record<Kind, {present: string, onClose: string}>} The worst to lose come first. */
const PHRASES = {
  holder: { present: 'holds', onClose: 'Releases the lock' },
  leader: { present: 'leads', onClose: 'Gives up the leadership of' },
  waiter: { present: 'awaits', onClose: 'Stops waiting for' },
  member: { present: 'is in', onClose: 'Leaves the group' },
};

/**
 * @param {Lock[]} locks
 * @param {Group[]} groups
 * @return {Map<string, Role[]>} by session ID
 */
export function rolesBySession(locks, groups) {
  const kinds = Object.keys(PHRASES);
  const roles = [...locks.flatMap(rolesInLock), ...groups.flatMap(rolesInGroup)];
  roles.sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind) || b.waiterCount - a.waiterCount);
  return Map.groupBy(roles, ({ session }) => session);
}

/**
 * @param {Lock} lock
 * @return {Role[]}
 */
function rolesInLock({ path, holders, waiting }) {
  const roleOf = (/** @type {LockNode} */ { owner, place, session }, /** @type {Kind} */ kind) =>
    ({ kind, path, owner, session, lockNode: join(path, place), waiterCount: kind === 'holder' ? waiting.length : 0 });
  return [...holders.map((holder) => roleOf(holder, 'holder')), ...waiting.map((waiter) => roleOf(waiter, 'waiter'))];
}

/**
 * @param {Group} group
 * @return {Role[]}
 */
function rolesInGroup({ path, members }) {
  const candidates = members.filter(({ leads }) => leads);
  return members.map((member) => {
    const isLeader = member === candidates[0];
    return {
      kind: isLeader ? 'leader' : 'member',
      path,
      owner: member.id,
      session: member.session,
      lockNode: join(path, member.place),
      waiterCount: isLeader ? candidates.length - 1 : 0,
    };
  });
}

/**
 * @param {Role} role
 * @return {HTMLElement} such as "web-1 holds /till"
 */
export function describeRole({ kind, path, owner }) {
  return el('span', {}, el('bdi', { class: 'strong' }, owner || 'unnamed'), ` ${PHRASES[kind].present} `, pathLink(path));
}

/**
 * @param {Role} role
 * @return {HTMLElement} what closing its session does, as a list item
 */
export function describeLoss({ kind, path, owner, waiterCount }) {
  return el('li', {}, `${PHRASES[kind].onClose} `, el('bdi', { class: 'mono strong' }, path),
    owner ? [' as ', el('bdi', {}, owner)] : null, waiterCount > 0 && `, with ${waiterCount} waiting`);
}

/**
 * Drops a heartbeat that is older than the timeout. The session is still open, so its client has moved to another member.
 *
 * @template {{heard?: string, timeoutMs: number}} Session
 * @param {Session} session
 * @return {Session}
 */
export function withoutOutdatedHeartbeat(session) {
  const isOutdated = session.heard !== undefined && Date.now() - Date.parse(session.heard) > session.timeoutMs;
  return isOutdated ? { ...session, heard: undefined } : session;
}

/**
 * Renders the name of a holder or a member. For an operator, it links to the session.
 *
 * @param {import('./client.js').Client} client
 * @param {string} owner
 * @param {string} session "0x0" if the caller may not read the lock node
 * @return {HTMLElement}
 */
export function sessionLink(client, owner, session) {
  const name = el('bdi', { class: 'strong', title: `session ${session}` }, owner || 'unnamed');
  return client.isOperator && session !== '0x0' ? el('a', { class: 'session-link', href: `#sessions?${session}` }, name) : name;
}
