/**
 * Keeps idle calls open behind proxies. Proxies measure idle time in different ways
 * (docs/guide/behind-a-proxy.md). nginx closes a stream after 60 s without a frame from the broker,
 * and counts pings only after the response headers. HAProxy closes it after 50 s without a message
 * (Debian's default), and never counts pings.
 */
import type { Cancel, Timers } from '../../platform/timers.ts';

/**
 * An idle stream gets an empty message after this time at the earliest, and after twice this time
 * at the latest, ms.
 */
export const KEEPALIVE_STEP_MS = 12_000;

/**
 * Calls back when nothing was sent on a stream for a while, so that the caller sends an empty
 * message.
 */
export class StreamKeepalive {
  readonly #timers: Timers;
  readonly #sendEmpty: () => void;
  #hasSent = true;
  #cancel: Cancel;

  constructor(timers: Timers, sendEmpty: () => void) {
    this.#timers = timers;
    this.#sendEmpty = sendEmpty;
    this.#cancel = this.#arm();
  }

  /**
   * Reports that a message was sent. It sets a flag and no timer, because a stream can send
   * thousands of messages a second.
   */
  sent(): void {
    this.#hasSent = true;
  }

  stop(): void {
    this.#cancel();
  }

  #arm(): Cancel {
    return this.#timers.schedule(KEEPALIVE_STEP_MS, () => {
      this.#cancel = this.#arm();
      if (this.#hasSent) this.#hasSent = false;
      else this.#sendEmpty();
    });
  }
}
