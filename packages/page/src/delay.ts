/** Reads the delay that a person types. */
import { readDurationMs } from '@millrace/proto/duration';
import { t } from './words.ts';

/** In milliseconds. Throws for what is no duration. */
export function delayOf(text: string): number {
  const ms = text === '' || text === '0' ? 0 : readDurationMs(text);
  if (ms === undefined) throw new Error(t('The delay is “{text}”. Write a number with a unit: 30s, 15m, 2h or 1d.', { text }));
  return ms;
}
