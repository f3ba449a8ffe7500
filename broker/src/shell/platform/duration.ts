/** Reads the durations of options and requests, within the bounds that the broker needs. */
import { readDurationMs } from '@millrace/proto/duration';

const SETTING_MS_MIN = 1_000;
/** Added to the present time, this is still a valid date. */
const SETTING_MS_MAX = 999_999 * 86_400_000;
const RETENTION_MS_MIN = 3_600_000;

/** The milliseconds of a duration in a request. Undefined if it is none, or overflows. */
export function parseRequestDurationMs(text: string): number | undefined {
  const ms = readDurationMs(text);
  return Number.isSafeInteger(ms) ? ms : undefined;
}

/** The milliseconds of a duration in a setting, which is 0 or at least a second. Otherwise undefined. */
export function parseDurationMs(text: string): number | undefined {
  const ms = readDurationMs(text);
  return ms === 0 || (ms !== undefined && ms >= SETTING_MS_MIN && ms <= SETTING_MS_MAX) ? ms : undefined;
}

/** For how long data is kept: 0 or at least an hour. Somebody who writes `PT3M` or `120m` there may mean months, so these are refused. */
export function parseRetentionMs(text: string): number | undefined {
  const ms = /^[\d.\s]+m$/.test(text.trim()) ? undefined : parseDurationMs(text);
  return ms === 0 || (ms !== undefined && ms >= RETENTION_MS_MIN) ? ms : undefined;
}
