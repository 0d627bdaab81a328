/** The result of reading a znode. */
export class Znode {
  /** @param {{data: Uint8Array, version: number, etag: string}} content */
  constructor(path, { data, version, etag }) {
    this.path = path;
    this.data = data;
    this.version = version;
    this.etag = etag;
  }

  /** The data as UTF-8. */
  get text() {
    return new TextDecoder().decode(this.data);
  }
}
