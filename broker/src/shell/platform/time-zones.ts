/** Compares the names of time zones. */

/** Whether two names mean one zone, as `UTC` and `Etc/UTC` do. A name that the platform does not know equals only itself. */
export function isSameZone(one: string, other: string): boolean {
  if (one === other) return true;
  try {
    return epochIn(one).equals(epochIn(other));
  } catch {
    return false;
  }
}

function epochIn(zone: string): Temporal.ZonedDateTime {
  return new Temporal.ZonedDateTime(0n, /^(Z|[+-]00:00)$/.test(zone) ? 'UTC' : zone);
}
