/** The clocks of the broker. Only this folder may read a clock of the machine. */
import { readlinkSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { isZoneId } from '../../core/feel/zone.ts';

/**
 * A source of time. The system time may jump, because NTP or an operator sets it. So durations are
 * measured with the monotonic time, which never jumps.
 */
export interface Clock {
  /** Milliseconds since 1970-01-01T00:00Z, an integer. It may go back. */
  nowMs(): number;
  /** Milliseconds since an arbitrary moment, with fractions. It never goes back in one process. */
  monotonicMs(): number;
}

/** UTC as the value of `TZ`, or as a file of the zone database. */
const UTC_NAME = /(^|\/zoneinfo\/)(Etc\/)?UTC$/;

/** Returns the file with the rules of the machine's time zone (localtime(5)); empty if the machine has no such link. */
function linkedZone(): string {
  try {
    return readlinkSync('/etc/localtime');
  } catch {
    return '';
  }
}

/** Returns the IANA name of the machine's time zone, or UTC if it has none. */
export function systemTimeZone(): string {
  // The first format of `Intl` takes 15 ms of a start, and most servers need none.
  if (UTC_NAME.test(process.env['TZ'] ?? linkedZone())) return 'UTC';
  const zone: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return zone !== undefined && isZoneId(zone) ? zone : 'UTC';
}

/** Version of the rules of time zones that this process uses, such as 2026a. */
export const zoneRulesVersion: string = process.versions['tz'] ?? 'unknown';

/** The clock of this machine. */
export const systemClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
};
