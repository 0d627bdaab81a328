import { isFromProxy } from './error.js';
import { sleepInBackground } from './time.js';

const MIN_PROBE_INTERVAL_MS = 5_000;
const PROBE_TIMEOUT_MS = 5_000;

/** The option `prefer`: after a failover from that member, probes it until it has recovered, and then returns to it. */
export class Preference {
  #members;
  #isProbing = false;

  /**
   * @param {import('./members.js').Members} members
   * @param {number} member
   */
  constructor(members, member) {
    this.#members = members;
    this.member = member;
  }

  /**
   * Whether a stream at `member` should move to the preferred member.
   *
   * @param {number} member
   * @returns {boolean}
   */
  shouldLeave(member) {
    return member !== this.member && !this.#isProbing;
  }

  /** @param {number} member */
  onFailover(member) {
    if (member === this.member && !this.#isProbing) {
      this.#isProbing = true;
      this.#returnAfterRecovery();
    }
  }

  async #returnAfterRecovery() {
    const members = this.#members;
    do {
      await sleepInBackground(MIN_PROBE_INTERVAL_MS * (1 + Math.random()), members.closed);
      if (members.closed.aborted) {
        return;
      }
    } while (!(await this.#hasRecovered()));
    this.#isProbing = false;
    members.current = this.member;
    members.logger?.info?.(`Returned to the preferred member: member=${members.addresses[this.member]}`);
  }

  /** The read is linearizable, so that a partitioned member fails it. */
  #hasRecovered() {
    const probe = { member: this.member, tries: 1, withinMs: PROBE_TIMEOUT_MS, needsHttp: true, isBackground: true };
    return this.#members.send('HEAD', '/znodes/', probe).then(
      (response) => response.headers.has('Quorate-Zxid'),
      (e) => e.status >= 400 && e.status < 500 && e.status !== 429 && e.code !== 'CONNECTIONLOSS' && !isFromProxy(e),
    );
  }
}
