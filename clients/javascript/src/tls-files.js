import { X509Certificate, createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';

const NAMES = ['ca', 'cert', 'key'];

/** @typedef {{ca?: string, cert?: string, key?: string}} Contents */

/** Reads and validates the PEM files that the `tls` option names. */
export class TlsFiles {
  /** @type {Record<string, string | URL>} */
  #paths = {};

  /** @param {import('../index.js').Tls} tls */
  constructor(tls) {
    for (const name of NAMES.filter((each) => tls[`${each}File`] !== undefined)) {
      const file = tls[`${name}File`];
      if (tls[name]) {
        throw new TypeError(`tls.${name} and tls.${name}File are both set; keep one of them`);
      }
      if (!existsSync(file)) { // The name may be a key, which an error of the file system would quote.
        throw new TypeError(`tls.${name}File takes the name of a file, and none has this one; pass content as tls.${name}`);
      }
      // Symbolic links stay unresolved, because Kubernetes replaces them to update a secret.
      this.#paths[name] = file instanceof URL ? file : resolve(file);
    }
  }

  /** @returns {Contents} */
  read() {
    return Object.fromEntries(Object.entries(this.#paths).map(([name, path]) => {
      if (!statSync(path).isFile()) {
        throw new TypeError(`${path} is not a regular file; pass the content of a pipe as tls.${name}`);
      }
      return [name, readFileSync(path, 'utf8')];
    }));
  }

  /**
   * Node.js itself ignores a corrupt CA certificate, an empty file, and a key of another algorithm.
   *
   * @param {Contents} contents
   */
  validate(contents) {
    const parsed = {};
    for (const [name, pem] of Object.entries(contents)) {
      try {
        parsed[name] = name === 'key' ? createPrivateKey(pem) : parseCertificates(pem);
      } catch (cause) {
        const expected = name === 'key' ? 'an unencrypted private key' : 'complete certificates';
        throw new TypeError(`${this.#paths[name]} must contain ${expected}, as PEM in ASCII or UTF-8`, { cause });
      }
    }
    if (parsed.cert && parsed.key && !parsed.cert[0].checkPrivateKey(parsed.key)) {
      throw new TypeError(`${this.#paths.key} is not the private key of ${this.#paths.cert}`);
    }
  }
}

/** @param {string} pem */
function parseCertificates(pem) {
  const blocks = pem.match(/^.*-----BEGIN CERTIFICATE[^]*?(-----END.*|(?![^]))/gm) ?? [pem];
  return blocks.map((block) => new X509Certificate(block));
}
