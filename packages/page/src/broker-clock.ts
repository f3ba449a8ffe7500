/** The present by the clock of the broker, which wrote all times that the page shows. The reader's clock may be wrong. */
import { signal } from '@preact/signals';

/** How far the broker's clock is ahead of the browser's, ms. */
const aheadMs = signal(0);

/** Counts up to draw again what shows an age. */
export const ticks = signal(0);

/** Milliseconds since 1970. Until the first answer, it is the time of the browser. */
export function brokerNowMs(): number {
  void ticks.value;
  return Date.now() + aheadMs.value;
}

/** The broker's clock read `brokerMs` at some moment since `sentAtMs`. The difference changes no more than that requires. */
export function noteBrokerTime(brokerMs: number, sentAtMs: number): void {
  aheadMs.value = Math.min(Math.max(aheadMs.peek(), brokerMs - Date.now()), brokerMs - sentAtMs);
}
