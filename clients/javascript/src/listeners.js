/** The application's listeners for one kind of event. They are called in order, and their exceptions are logged. */
export class Listeners {
  #entries = new Set();
  #logger;

  /** @param {import('../index.js').Logger | undefined} logger */
  constructor(logger) {
    this.#logger = logger;
  }

  /**
   * @param {(value: any) => unknown} listener
   * @returns {() => void} removes the listener
   */
  add(listener) {
    const entry = { listener };
    this.#entries.add(entry);
    return () => {
      this.#entries.delete(entry);
    };
  }

  /** @type {boolean} */
  get isEmpty() {
    return this.#entries.size === 0;
  }

  /** Calls the listeners in microtasks, so that a listener that triggers another event cannot reorder the two. */
  notify(value) {
    for (const { listener } of this.#entries) {
      Promise.resolve(value)
        .then(listener)
        .catch((e) => this.#report(e));
    }
  }

  /**
   * Calls the listeners before it returns.
   *
   * @param {unknown} value
   * @returns {unknown[]} their results
   */
  notifyNow(value) {
    return [...this.#entries].map(({ listener }) => this.run(listener, value));
  }

  /**
   * @param {(value: any) => unknown} listener
   * @param {unknown} value
   * @returns {unknown} undefined if the listener throws
   */
  run(listener, value) {
    try {
      const result = listener(value);
      Promise.resolve(result).catch((e) => this.#report(e));
      return result;
    } catch (e) {
      this.#report(e);
      return undefined;
    }
  }

  /** @param {unknown} error */
  #report(error) {
    (this.#logger ?? console).warn?.('Listener failed', error);
  }
}
