/**
 * The syntax of durations, for the SDK, the broker and the web page. The other languages follow `duration-cases.json`.
 *
 * @packageDocumentation
 */

/** Both patterns have a group for each of these units, from weeks down. */
const UNITS_MS = [604_800_000, 86_400_000, 3_600_000, 60_000, 1_000, 1];
/** Lower case only, because `1M` is a month to many people. */
const UNIT_NAMES = ['w|weeks?', 'd|days?', 'h|hours?', 'm|min|minutes?', 's|seconds?', 'ms|milliseconds?'];
const WITH_UNITS = new RegExp(`^(?!$)${UNIT_NAMES.map((names) => String.raw`(?:(\d+(?:\.\d+)?)\s*(?:${names})\s*)?`).join('')}$`);
const ISO = /^P(?!$)(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i;

/**
 * Reads numbers with units, largest first (`1.5s`, `1h30m`, `1w`, `1 hour`), or ISO 8601 (`PT10M`), as whole milliseconds.
 * A day has 24 hours. Returns undefined for any other text, also for a sign, a number without a unit, months and years.
 */
export function readDurationMs(text: string): number | undefined {
  const parts = WITH_UNITS.exec(text.trim()) ?? ISO.exec(text.trim());
  if (parts === null) return undefined;
  const ms = UNITS_MS.reduce((sum, unitMs, index) => sum + Number(parts[index + 1] ?? 0) * unitMs, 0);
  return Number.isFinite(ms) ? Math.round(ms) : undefined;
}
