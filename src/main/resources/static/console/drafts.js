/**
 * Unsaved editor drafts, in `sessionStorage`. They survive Cancel, navigation and a reload, and are lost when the tab
 * closes.
 */

import { fromBase64, toBase64 } from './value.js';

const PREFIX = 'draft ';

/**
 * Stores a draft.
 *
 * @param draft the editor state, `{form, content, newline, type, file, base}`
 * @return false if the storage quota was exceeded
 */
export function keepDraft(path, { file, base, ...fields }) {
  const { bytes, contentType, etag, stat } = base;
  return store(path, { ...fields, file: file && toBase64(file), base: { path, contentType, etag, stat, data: toBase64(bytes) } });
}

function store(path, draft) {
  try {
    sessionStorage.setItem(PREFIX + path, JSON.stringify(draft));
    return true;
  } catch {
    // Remove the previous draft, which would otherwise be mistaken for this one.
    sessionStorage.removeItem(PREFIX + path);
    return false;
  }
}

/** Returns the draft for a path, or null. */
export function draftOf(path) {
  const stored = fieldsOf(path);
  return stored && {
    ...stored, file: stored.file === null ? null : fromBase64(stored.file), base: { ...stored.base, bytes: fromBase64(stored.base.data) },
  };
}

/**
 * Stores the fields of a form. They are lost if the storage quota is exceeded.
 *
 * @param {string} name must not begin with a slash
 * @param {object} fields
 */
export function keepFields(name, fields) {
  return store(name, fields);
}

/** Returns what {@link keepFields} has stored, or null. */
export function fieldsOf(name) {
  return JSON.parse(sessionStorage.getItem(PREFIX + name));
}

export function hasDraft(path) {
  return sessionStorage.getItem(PREFIX + path) !== null;
}

export function dropDraft(path) {
  sessionStorage.removeItem(PREFIX + path);
}

/** Deletes all drafts. They contain values that the next user to sign in may have no permission to read. */
export function dropAllDrafts() {
  Object.keys(sessionStorage).filter((key) => key.startsWith(PREFIX)).forEach((key) => sessionStorage.removeItem(key));
}
