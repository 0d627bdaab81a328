import { createSecureContext } from 'node:tls';
import { randomKey } from './http.js';
import { Stopwatch } from './time.js';
import { TlsFiles } from './tls-files.js';

const POLL_MS = 1_000;

/** The TLS options of new connections. They are replaced when the content of a file changes. */
export class ReloadingTls {
  #tls;
  #logger;
  #files;
  /** @type {import('./tls-files.js').Contents | undefined} */
  #contents;
  /** @type {import('node:tls').ConnectionOptions} */
  #options;
  #sincePoll = new Stopwatch();
  #problem = '';

  /**
   * @param {import('../index.js').Tls} tls
   * @param {import('../index.js').Logger} [logger]
   */
  constructor(tls, logger) {
    this.#tls = tls;
    this.#logger = logger;
    this.#files = new TlsFiles(tls);
    this.#loadIfChanged();
  }

  /** @returns {import('node:tls').ConnectionOptions} those of the last usable files */
  current() {
    if (this.#sincePoll.elapsedMs >= POLL_MS) {
      this.#sincePoll = new Stopwatch();
      try {
        this.#loadIfChanged();
        this.#problem = '';
      } catch ({ message }) {
        if (message !== this.#problem) {
          this.#problem = message;
          this.#logger?.warn?.(`Ignoring the changed TLS files until they are usable: ${message}`);
        }
      }
    }
    return this.#options;
  }

  #loadIfChanged() {
    const contents = this.#files.read();
    if (!this.#contents || Object.keys(contents).some((name) => contents[name] !== this.#contents[name])) {
      this.#files.validate(contents);
      this.#options = connectionOptions({ ...this.#tls, ...contents });
      this.#contents = contents;
    }
  }
}

/**
 * @param {import('../index.js').Tls} tls
 * @returns {import('node:tls').ConnectionOptions}
 */
function connectionOptions(tls) {
  for (const name of ['ca', 'cert', 'key']) {
    if (typeof tls[name] === 'string' && !tls[name].includes('-----BEGIN')) {
      throw new TypeError(`tls.${name} is not in PEM format; pass the content of the file, or its name as tls.${name}File`);
    }
  }
  if (!tls.cert !== !tls.key) {
    throw new TypeError('tls.cert and tls.key must be set together');
  }
  // Rejects a key that does not match its certificate, which would otherwise look like an outage.
  const secureContext = createSecureContext(tls);
  // An agent names its pools and cached TLS sessions after these options, but its own certificates replace ours in that
  // name. The unique ID keeps a connection from serving another identity.
  return { ...tls, secureContext, sessionIdContext: randomKey() };
}
