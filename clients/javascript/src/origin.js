import { QuorateError } from './error.js';

/** The cluster that a watch's position belongs to, and the read access with which its events were filtered. */
export class Origin {
  #path;
  #tracksAccess;
  /** @type {string | null | undefined} */
  #cluster;
  /** @type {string | null | undefined} */
  #access;

  /**
   * @param {string} path
   * @param {boolean} tracksAccess
   */
  constructor(path, tracksAccess) {
    this.#path = path;
    this.#tracksAccess = tracksAccess;
  }

  /** @type {string | null | undefined} */
  get cluster() {
    return this.#cluster;
  }

  /**
   * Checks that a new stream continues the previous ones. A proxy may remove either value.
   *
   * @param {string | null | undefined} cluster
   * @param {string | null} [access]
   * @returns {QuorateError | undefined}
   */
  checkStream(cluster, access) {
    this.#cluster ||= cluster;
    this.#access ||= access;
    return cluster && cluster !== this.#cluster
      ? this.#gone('the position belongs to another cluster')
      : this.checkBookmark({ reload: Boolean(access) && access !== this.#access });
  }

  /**
   * @param {{reload?: boolean}} bookmark
   * @returns {QuorateError | undefined}
   */
  checkBookmark({ reload }) {
    return reload && this.#tracksAccess ? this.#gone('the read access has changed') : undefined;
  }

  /** @param {string} reason */
  #gone(reason) {
    return new QuorateError('GONE', `${reason}: start a new watch`, { status: 410, path: this.#path });
  }
}
