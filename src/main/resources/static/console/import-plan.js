/** Plans and writes an import, like `quorate import`. */

import { isInUse } from './in-use.js';
import { ROOT, lineage, parentOf } from './paths.js';
import { currentSubtree, lifetimeOf, reconcile } from './reconcile.js';
import { errorMessage } from './restore.js';
import { commit, dryRun, guarded } from './transaction.js';
import { hasValue } from './walk.js';

/** 1/2 of what a cluster accepts in one transaction by default. */
const MAX_CHUNK = { operations: 5_000, bytes: 2 << 20 };
const MAX_EXPLICIT_SEQUENCE = 1_000_000_000;
/** The leading zero distinguishes a sequence number from a Unix time in seconds. */
const SEQUENCE_SUFFIX = /0\d{9}$/;
/** The identities that an `auth` entry of an ACL stands for. */
const AUTHENTICATED = /^(digest|x509|sasl|jwt):/;

/**
 * @typedef {import('./client.js').Client} Client
 * @typedef {import('./export-file.js').AclEntry} AclEntry
 * @typedef {import('./transaction.js').Operation} Operation
 * @typedef {import('./transaction.js').Transaction} Transaction
 */

/**
 * Several transactions are not atomic, so each has a dry run before the first is written.
 *
 * @param {Client} client
 * @param {string} root
 * @param {Map<string, import('./export-file.js').ExportRecord>} records
 * @param {{overwrites: boolean, route: string}} options
 * @return {Promise<{transactions: Transaction[], warnings: string[], keptCount: number, rejection: Error | null}>}
 */
export async function planImport(client, root, records, { overwrites, route }) {
  const existing = await currentSubtree(client, root);
  const warnings = [];
  const folders = foldersOf([...records.keys()].filter((path) => path !== root));
  const operations = [];
  let keptCount = 0;
  for (const path of depthFirst([...records.keys()])) {
    const [record, current, folder] = [records.get(path), existing.get(path), folders.get(path)];
    const origin = { acl: record.acl, restricted: record.restricted, secret: record.secret };
    // An export omits open ACLs, so below a line with an ACL, a line without one is open.
    const inheritsAcl = ![ROOT, ...lineage(path)].some((ancestor) => records.get(ancestor)?.acl);
    const isKept = current && !overwrites && !takesFirstValue(current, record);
    // A secret is not read just to be counted.
    if (isKept && record.bytes !== null && (current.code !== undefined || current.secret || !(await hasValue(client, current, record.bytes)))) {
      keptCount++;
    }
    const operation = isKept ? null : await reconcile(client, { ...record, origin, inheritsAcl }, current, warnings);
    const entry = operation?.acl && folder && provisionalEntry(record.acl, client.access.identities);
    if (entry) {
      operations.push({ ...operation, acl: [...record.acl, entry] }, { setAcl: path, acl: record.acl });
    } else if (operation) {
      operations.push(operation);
    }
    // Exports of older releases lack the counter. Each child that the import creates also increments it.
    const next = (record.sequence > 0 ? record.sequence : folder?.nextSuffix ?? 0) - (current ? 0 : folder?.childCount ?? 0);
    if (next > (current?.sequence ?? 0)) {
      operations.push({ sequence: path, next: Math.min(next, MAX_EXPLICIT_SEQUENCE) });
    }
  }
  if (keptCount > 0) {
    warnings.unshift(`Existing values kept instead of those in the file: ${keptCount}. To replace them, check “Overwrite existing values”.`);
  }
  const chunks = inChunks(operations);
  let rejection = null;
  for (const chunk of chunks) {
    rejection ??= await dryRun(client, route, finalAclsLast(chunk), { origin: (path) => `Line ${records.get(path).line} (${path})`, isSplit: chunks.length > 1 });
  }
  return { transactions: inChunks(finalAclsLast(operations)).map((chunk) => guarded(chunk, existing)), warnings, keptCount, rejection };
}

/**
 * A znode that was created empty, such as the destination of an import, has no value to keep.
 *
 * @param {import('./reconcile.js').Znode} current
 * @param {import('./export-file.js').ExportRecord} record
 * @return {boolean}
 */
function takesFirstValue(current, record) {
  const wasNeverWritten = current.stat?.dataLength === 0 && current.stat.version === 0;
  return record.bytes?.length > 0 && wasNeverWritten && !isInUse(current) && lifetimeOf(current) === lifetimeOf(record);
}

/**
 * @param {Client} client
 * @param {string} route
 * @param {Transaction[]} transactions
 * @param {(fraction: number) => void} onProgress
 * @return {Promise<number>} the number of znodes that were created or set
 */
export async function writeImport(client, route, transactions, onProgress) {
  let written = 0;
  for (const [index, transaction] of transactions.entries()) {
    try {
      await commit(client, route, transaction);
    } catch (failure) {
      const partial = `${written} znodes were written before transaction ${index + 1} failed.${transactions.at(-1).then.at(-1).setAcl
        ? ' New read-only folders may still grant you create and admin; delete them before you import again.' : ''} `;
      throw new Error((index > 0 ? partial : '') + errorMessage(failure), { cause: failure });
    }
    written += transaction.then.filter(({ create, set }) => create ?? set).length;
    onProgress((index + 1) / transactions.length);
  }
  return written;
}

/**
 * @param {string[]} paths
 * @return {string[]}
 */
function depthFirst(paths) {
  return paths.map((path) => [path.replaceAll('/', '\0'), path]).sort(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
}

/**
 * @param {string[]} paths
 * @return {Map<string, {childCount: number, nextSuffix: number}>} an entry for each of their ancestors
 */
function foldersOf(paths) {
  const folders = new Map();
  for (const path of paths) {
    for (let ancestor = parentOf(path); !folders.has(ancestor); ancestor = parentOf(ancestor)) {
      folders.set(ancestor, { childCount: 0, nextSuffix: 0 });
    }
    const parent = folders.get(parentOf(path));
    parent.childCount++;
    parent.nextSuffix = Math.max(parent.nextSuffix, Number(path.match(SEQUENCE_SUFFIX)?.[0] ?? -1) + 1);
  }
  return folders;
}

/**
 * Returns the entry that a new folder needs until its children exist, or null if its ACL lets the caller create them.
 *
 * @param {AclEntry[]} acl not validated yet
 * @param {string[]} identities
 * @return {AclEntry | null}
 */
function provisionalEntry(acl, identities) {
  const creators = acl.filter((entry) => Array.isArray(entry?.perms) && entry.perms.some((name) => name === 'create' || name === 'all'));
  if (creators.some(({ scheme, id }) => scheme === 'world' || scheme === 'auth' || identities.includes(`${scheme}:${id}`))) {
    return null;
  }
  const caller = identities.find((identity) => AUTHENTICATED.test(identity)) ?? identities.find((identity) => identity.startsWith('ip:')) ?? 'world:anyone';
  const [scheme, ...id] = caller.split(':');
  return { scheme, id: id.join(':'), perms: ['create', 'admin'] };
}

/**
 * @param {Operation[]} operations
 * @return {Operation[]}
 */
function finalAclsLast(operations) {
  return [...operations.filter(({ setAcl }) => !setAcl), ...operations.filter(({ setAcl }) => setAcl)];
}

/**
 * @param {Operation[]} operations
 * @return {Operation[][]}
 */
function inChunks(operations) {
  const chunks = [];
  let bytes = Infinity;
  for (const group of inseparableGroups(operations)) {
    const size = group.reduce((sum, operation) => sum + new TextEncoder().encode(JSON.stringify(operation)).length, 0);
    if (bytes + size > MAX_CHUNK.bytes || chunks.at(-1).length + group.length > MAX_CHUNK.operations) {
      chunks.push([]);
      bytes = 0;
    }
    chunks.at(-1).push(...group);
    bytes += size;
  }
  return chunks;
}

/**
 * Only the transaction that creates a znode may set its counter regardless of its ACL. A rule accepts an empty znode as a folder
 * only in the transaction that gives it a child.
 *
 * @param {Operation[]} operations
 * @return {Operation[][]}
 */
function inseparableGroups(operations) {
  const groups = [];
  for (const operation of operations) {
    const last = groups.at(-1)?.findLast(({ create }) => create);
    if (last && (last.create === (operation.sequence ?? operation.setAcl) || (last.data === '' && operation.create?.startsWith(`${last.create}/`)))) {
      groups.at(-1).push(operation);
    } else {
      groups.push([operation]);
    }
  }
  return groups;
}
