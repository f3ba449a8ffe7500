/** Reads the durations of options and requests. */

type Unit = 's' | 'm' | 'h' | 'd';

const UNITS_MS: Readonly<Record<Unit, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const WITH_UNIT = /^(\d{1,6})([smhd])$/;
/** ISO 8601 without years and months, which have no fixed length. */
const ISO = /^P(?!$)(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d{1,3})?)S)?)?$/;
const ISO_UNITS_MS = [7 * UNITS_MS.d, UNITS_MS.d, UNITS_MS.h, UNITS_MS.m, UNITS_MS.s];

/** For how long data is kept. Somebody who writes `3m` there means months. */
export const HOURS_OR_DAYS: readonly Unit[] = ['h', 'd'];

/** The milliseconds of a duration such as `30s`, or with the form `iso` such as `P1DT30M`. Undefined if it has none of the forms, or overflows. */
export function parseDurationMs(text: string, forms: readonly (Unit | 'iso')[] = ['s', 'm', 'h', 'd']): number | undefined {
  const [, count, unit] = WITH_UNIT.exec(text.trim()) ?? [];
  if (forms.includes(unit as Unit)) return Number(count) * UNITS_MS[unit as Unit];
  const parts = forms.includes('iso') ? ISO.exec(text) : null;
  if (parts === null) return undefined;
  const ms = Math.round(ISO_UNITS_MS.reduce((sum, unitMs, at) => sum + Number(parts[at + 1] ?? 0) * unitMs, 0));
  return Number.isSafeInteger(ms) ? ms : undefined;
}
