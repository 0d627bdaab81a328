const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

/** The content type of a string, as in `fetch`. */
export const TEXT = 'text/plain;charset=UTF-8';

/**
 * @param {Uint8Array} bytes
 * @returns {string}
 */
export function textOf(bytes) {
  return DECODER.decode(bytes);
}

/**
 * @param {import('../index.js').Data} data
 * @returns {Uint8Array} a copy
 */
export function encode(data) {
  return typeof data === 'string' ? ENCODER.encode(data) : new Uint8Array(data);
}

/** @param {string} text */
function fromBase64(text) {
  const chars = atob(text);
  const bytes = new Uint8Array(chars.length);
  for (let index = 0; index < chars.length; index++) {
    bytes[index] = chars.charCodeAt(index); // `Uint8Array.from` is many times slower.
  }
  return bytes;
}

function base64(bytes) {
  let text = '';
  for (const byte of bytes) {
    text += String.fromCharCode(byte);
  }
  return btoa(text);
}

/** Decodes the `data` or `dataBase64` field of a JSON object; undefined if it has neither. */
export function bytesOf({ data, dataBase64 }) {
  if (dataBase64 !== undefined) {
    return fromBase64(dataBase64);
  }
  return data === undefined ? undefined : ENCODER.encode(data);
}

/** Converts an operation to the JSON format of `POST /txn`. */
export function operationJson(operation) {
  const { data, ...rest } = operation;
  return data instanceof Uint8Array ? { ...rest, dataBase64: base64(data) } : operation;
}

/** Rejects other types, because an object would be sent as "[object Object]". */
export function requireData(data) {
  if (typeof data !== 'string' && !(data instanceof Uint8Array)) {
    throw new TypeError('data must be a string or a Uint8Array; serialize objects with JSON.stringify');
  }
}
