import { QuorateError } from './error.js';
import { LiveList } from './live-list.js';
import { byCodePoints } from './order.js';

/** @typedef {import('../index.js').GroupMember} GroupMember */

const SEQUENCE_DIGITS = 10;

/**
 * @param {{leader?: {id: string, data: string, fence: string} | null}} group
 * @returns {import('../index.js').Leader | undefined}
 */
export function leaderOf({ leader }) {
  return leader ? { id: leader.id, data: leader.data, fence: Number(leader.fence) } : undefined;
}

/** @type {import('./live-list.js').Format<GroupMember>} */
const MEMBERS = {
  field: 'members',
  entryOf: ({ id, data, leads, place, sinceMs }) => ({ id, data, leads, place, since: sinceMs }),
  keyOf: ({ place }) => place,
  compareKeys: (left, right) => byCodePoints(left.slice(-SEQUENCE_DIGITS), right.slice(-SEQUENCE_DIGITS)) || byCodePoints(left, right),
  summaryOf: leaderOf,
};

/**
 * With the path in its query, a request would also list all groups below it.
 *
 * @param {string} path
 */
function resourceOf(path) {
  const names = typeof path === 'string' ? path.split('/') : [];
  if (names[0] !== '' || path === '' || names.some((name) => name === '.' || name === '..')) {
    throw new QuorateError('BADARGUMENTS', `the path must start with a slash and have no name . or .., but is ${JSON.stringify(path)}`);
  }
  return `/groups${names.map(encodeURIComponent).join('/')}`;
}

/** A live list of the members of a group, with its leader. */
export class Group extends LiveList {
  /**
   * @param {import('./members.js').Members} members
   * @param {string} path
   * @param {import('../index.js').CallOptions} [options]
   * @returns {Promise<Group>}
   */
  static async open(members, path, options) {
    const group = new Group(members, resourceOf(path), MEMBERS);
    await group._open(options, path);
    return group;
  }

  /** @type {readonly GroupMember[]} */
  get members() {
    return this._entries;
  }

  /** @type {import('../index.js').Leader | undefined} */
  get leader() {
    return this._summary;
  }
}
