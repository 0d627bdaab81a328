/** Compares a znode with its desired state, for Import and Apply folder. The CLI has the same rules in `SubtreePlan`. */

import { asText } from './client.js';
import { isRecipeMarker } from './in-use.js';
import { toBase64 } from './value.js';
import { hasValue, readSubtree } from './walk.js';

/** The content type that distinguishes an empty folder from an empty value. */
export const FOLDER_TYPE = 'inode/directory';

/**
 * @typedef {{path: string, code?: string, data?: string, contentType?: string, mode?: string, ttl?: string, sequence?: number,
 *   stat?: {mzxid: number, ephemeralOwner: number | string, dataLength: number}}} Znode `code` is set if it is unreadable
 * @typedef {Omit<import('./export-file.js').ExportRecord, 'line'> & {origin?: object, inheritsAcl: boolean}} DesiredState `origin` has
 *   the restrictions of an imported value, as `POST /txn` takes them
 */

/**
 * @param {import('./client.js').Client} client
 * @param {string} root
 * @return {Promise<Map<string, Znode>>} by path, parents first; empty if `root` does not exist
 */
export async function currentSubtree(client, root) {
  try {
    return new Map((await readSubtree(client, root, { include: 'acl', reveal: 'false' })).map((node) => [node.path, node]));
  } catch (failure) {
    if (failure.status !== 404) {
      throw failure;
    }
    return new Map();
  }
}

/**
 * Returns the operation that brings a znode to its desired state, or null if it needs none.
 *
 * @param {import('./client.js').Client} client
 * @param {DesiredState} desired
 * @param {Znode | undefined} current
 * @param {string[]} warnings receives a difference in lifetime, which an existing znode keeps; with a value, that is an error
 * @return {Promise<import('./transaction.js').Operation | null>}
 */
export async function reconcile(client, desired, current, warnings) {
  const { path, bytes, acl, mode, ttl, origin } = desired;
  if (!current) {
    return {
      create: path, parents: true, contentType: desired.contentType, acl, mode, ttl, origin,
      ...(desired.inheritsAcl && { inheritAcl: true }), ...asData(bytes ?? new Uint8Array()),
    };
  }
  if (bytes === null) {
    return null;
  }
  const hasMarker = isRecipeMarker(requireReadable(current).contentType);
  const becomesPersistent = hasMarker && current.mode === 'container' && bytes.length > 0;
  if (!becomesPersistent && lifetimeOf(current) !== lifetimeOf(desired)) {
    const difference = `${path} stays ${lifetimeOf(current)}, but is ${lifetimeOf(desired)} in the source. Delete it first to change its lifetime`;
    if (bytes.length > 0) {
      throw new Error(`${difference}, or remove it from the source. Nothing was changed.`);
    }
    warnings.push(`${difference}.`);
  }
  const currentType = hasMarker ? undefined : current.contentType;
  const contentType = desired.contentType ?? (currentType === FOLDER_TYPE ? undefined : currentType);
  const isUnchanged = (contentType === currentType || isRecipeMarker(contentType)) && await hasValue(client, current, bytes);
  return isUnchanged ? null : { set: path, contentType, origin, ...asData(bytes) };
}

/**
 * @param {Znode} node
 * @return {Znode}
 */
export function requireReadable(node) {
  if (node.code !== undefined) {
    throw new Error(`You do not have permission to read ${node.path}, so it cannot be compared. Nothing was changed.`);
  }
  return node;
}

/**
 * @param {Znode | DesiredState} node
 * @return {string}
 */
export function lifetimeOf({ stat, mode, ttl }) {
  if (stat?.ephemeralOwner) {
    return 'ephemeral';
  }
  return ttl !== undefined ? 'a TTL znode' : mode === 'container' ? 'a container' : 'persistent';
}

/**
 * @param {Uint8Array} bytes
 * @return {{data: string} | {dataBase64: string}}
 */
function asData(bytes) {
  const text = asText(bytes);
  return text !== null ? { data: text } : { dataBase64: toBase64(bytes) };
}
