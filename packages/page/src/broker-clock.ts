/** The current time by the broker's clock, which wrote all times that the page shows. The user's clock may be wrong. */
import { signal } from '@preact/signals';

/** How far the broker's clock is ahead of the browser's, ms. */
const aheadMs = signal(0);

/** Is incremented periodically, so that components which show an age are rendered again. */
export const ticks = signal(0);

/** Milliseconds since 1970. Until the first answer, it is the time of the browser. */
export function brokerNowMs(): number {
  void ticks.value;
  return Date.now() + aheadMs.value;
}

/**
 * Takes the broker's time from a response. Its clock read `brokerMs` at some moment between `sentAtMs` and now, which bounds the offset.
 * The offset changes only as far as those bounds require, so that shown ages do not jitter.
 */
export function noteBrokerTime(brokerMs: number, sentAtMs: number): void {
  aheadMs.value = Math.min(Math.max(aheadMs.peek(), brokerMs - Date.now()), brokerMs - sentAtMs);
}
