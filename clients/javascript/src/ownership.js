/**
 * Follows the events of an instance's znode, to distinguish a takeover by another process from a deletion. A
 * registration returns after the first, but not after an operator's delete.
 *
 * A takeover is a deletion and a creation with the same zxid. If the watch has missed it, the field `process` shows it.
 * Other writers of the znode may omit that field.
 */
export class Ownership {
  #process;
  /** @type {'owned' | 'deleted' | 'replaced'} */
  #state = 'owned';
  #deletionZxid = -1n;

  /** @param {string} process */
  constructor(process) {
    this.#process = process;
  }

  get isOwned() {
    return this.#state === 'owned';
  }

  get isReplaced() {
    return this.#state === 'replaced';
  }

  /** @param {bigint} zxid */
  onDeleted(zxid) {
    if (this.#state !== 'deleted') {
      this.#deletionZxid = zxid;
    }
    if (this.#state === 'owned') {
      this.#state = 'deleted';
    }
  }

  /**
   * @param {bigint} zxid
   * @param {{process?: string}} data
   */
  onCreated(zxid, data) {
    if (zxid === this.#deletionZxid) {
      this.#state = 'replaced';
    } else if (data.process === undefined) {
      this.#state = 'owned';
    }
    this.onData(data);
  }

  /** @param {{process?: string}} data */
  onData({ process }) {
    if (process === this.#process) {
      this.#state = 'owned';
    } else if (process !== undefined && this.#state === 'owned') {
      this.#state = 'replaced';
    }
  }
}
