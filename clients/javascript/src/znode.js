import { bytesOf, textOf } from './data.js';

/** The content type that a member reports for a znode without one. */
export const UNTYPED = 'application/octet-stream';

/** The result of reading a znode. */
export class Znode {
  /**
   * Converts a watch event, or an entry of a listing.
   *
   * @param {string} path
   * @param {{data?: string | Uint8Array, dataBase64?: string, contentType?: string, version: number, etag: string}} json
   * @returns {Znode}
   */
  static of(path, json) {
    const data = json.data instanceof Uint8Array ? json.data : (bytesOf(json) ?? new Uint8Array());
    return new Znode(path, { data, contentType: json.contentType, version: json.version, etag: `"${json.etag}"` });
  }

  /**
   * @param {string} path
   * @param {{data: Uint8Array, contentType?: string | null, version: number, etag: string}} content
   */
  constructor(path, { data, contentType, version, etag }) {
    this.path = path;
    this.data = data;
    this.contentType = contentType ?? UNTYPED;
    this.version = version;
    this.etag = etag;
  }

  /** The data as UTF-8. */
  get text() {
    return textOf(this.data);
  }
}
