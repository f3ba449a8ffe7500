/** Finds out when a client is gone, and keeps proxies from closing an idle connection. */
import { type Cancel, scheduleAnswerTimeout, type Timers } from '../../platform/timers.ts';

/**
 * Time between two pings on a connection, ms. Two pings fit into the shortest common time-out of
 * proxies.
 */
export const PING_INTERVAL_MS = 25_000;
/**
 * A connection is closed when a ping is not answered within this time, ms. The jobs of a dead
 * worker then become available to others.
 */
export const PING_TIMEOUT_MS = 20_000;

export class Keepalive {
  readonly #timers: Timers;
  readonly #ping: () => void;
  readonly #expire: () => void;
  #cancel: Cancel;

  /** `ping` sends a ping. `expire` is called when its answer does not come. */
  constructor(timers: Timers, ping: () => void, expire: () => void) {
    this.#timers = timers;
    this.#ping = ping;
    this.#expire = expire;
    this.#cancel = this.#arm();
  }

  /** The client has answered. */
  answered(): void {
    this.#cancel();
    this.#cancel = this.#arm();
  }

  stop(): void {
    this.#cancel();
  }

  #arm(): Cancel {
    return this.#timers.schedule(PING_INTERVAL_MS, () => {
      this.#cancel = scheduleAnswerTimeout(this.#timers, PING_TIMEOUT_MS, this.#expire);
      this.#ping();
    });
  }
}
