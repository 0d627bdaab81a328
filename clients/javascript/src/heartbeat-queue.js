import { sleep } from './time.js';

/**
 * Sends the heartbeats of a client's sessions one at a time, so that they share one HTTP connection. A heartbeat that
 * has waited for `maxDelayMs` is sent anyway, so a slow or dead connection cannot expire the other sessions.
 */
export class HeartbeatQueue {
  /** @type {AbortSignal | undefined} aborted when the last heartbeat in the queue has ended */
  #lastEnded;

  /**
   * @template T
   * @param {number} maxDelayMs
   * @param {AbortSignal | undefined} signal ends the wait
   * @param {() => Promise<T>} send
   * @returns {Promise<T>}
   */
  async run(maxDelayMs, signal, send) {
    const previousEnded = this.#lastEnded;
    const ended = new AbortController();
    this.#lastEnded = ended.signal;
    try {
      if (previousEnded?.aborted === false) {
        await sleep(maxDelayMs, previousEnded, signal);
      }
      return await send();
    } finally {
      ended.abort();
    }
  }
}
