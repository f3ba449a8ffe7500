/** Compares the names of time zones. */

/** Whether two names mean one zone, as `UTC` and `Etc/UTC` do. */
export function isSameZone(one: string, other: string): boolean {
  return one === other || canonicalZone(one) === canonicalZone(other);
}

/** `Intl` takes a millisecond for a zone. There is one entry for each name that a broker was started with. */
const canonicalZones = new Map<string, string>();

function canonicalZone(zone: string): string {
  const canonical = canonicalZones.get(zone) ?? resolveZone(zone);
  canonicalZones.set(zone, canonical);
  return canonical;
}

function resolveZone(zone: string): string {
  if (/^(Z|[+-]00:00)$/.test(zone)) return 'UTC';
  try {
    return new Intl.DateTimeFormat('en', { timeZone: zone }).resolvedOptions().timeZone;
  } catch {
    // Node 20 knows no offsets as zones.
    return zone;
  }
}
