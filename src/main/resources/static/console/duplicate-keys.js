/** Finds the keys that one object or section of a configuration file has twice. */

const JSON_TOKEN = /"((?:[^"\\]|\\.)*)"(\s*:)?|[{}]/g;
/** `key: value` or `key = value`, possibly as the first field of a YAML list item. */
const KEY_LINE = /^(\s*)(- +)?([\w.$/-]+|"[^"]*")\s*[:=]/;

/**
 * @param {string} text JSON, or a line-based format such as YAML, properties or TOML
 * @param {boolean} isJson
 * @return {Set<string>} the names, as the text spells them
 */
export function duplicateKeys(text, isJson) {
  return isJson ? duplicatesInJson(text) : duplicatesInLines(text);
}

/**
 * @param {string} text a part of a file
 * @param {boolean} isJson
 * @return {string[]} the names of all keys, at any depth
 */
export function keysIn(text, isJson) {
  return isJson ? [...text.matchAll(JSON_TOKEN)].filter(([, , colon]) => colon).map(([, name]) => name)
    : text.split('\n').map((line) => line.match(KEY_LINE)?.[3]).filter(Boolean);
}

/**
 * @param {string} text
 * @return {Set<string>}
 */
function duplicatesInJson(text) {
  const duplicates = new Set();
  const objects = [];
  for (const [token, name, colon] of text.matchAll(JSON_TOKEN)) {
    if (token === '{') {
      objects.push(new Set());
    } else if (token === '}') {
      objects.pop();
    } else if (colon && objects.at(-1)?.has(name)) {
      duplicates.add(name);
    } else if (colon) {
      objects.at(-1)?.add(name);
    }
  }
  return duplicates;
}

/**
 * @param {string} text
 * @return {Set<string>}
 */
function duplicatesInLines(text) {
  const duplicates = new Set();
  /** @type {Set<string>[]} the keys of the open blocks, by indentation */
  const blocks = [];
  for (const line of text.split('\n')) {
    const [, indent, dash = '', name] = line.match(KEY_LINE) ?? [];
    if (/^(\[|---)/.test(line)) {
      blocks.length = 0;
    } else if (name) {
      blocks.length = indent.length + 1;
      const keys = (blocks[indent.length + dash.length] ??= new Set());
      if (keys.has(name)) {
        duplicates.add(name);
      }
      keys.add(name);
    }
  }
  return duplicates;
}
