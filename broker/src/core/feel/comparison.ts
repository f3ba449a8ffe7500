/** Compares FEEL values. The result is `undefined` where FEEL defines none. */

import { durationNanos } from './duration.ts';
import { expectReadable } from './envelope.ts';
import { MEMBER_LEVELS } from './levels.ts';
import { compareNumbers } from './number.ts';
import type { Budget } from './run.ts';
import { type DateTimeValue, epochSecondsOf, NANOS_PER_SECOND, type TimeValue } from './temporal.ts';
import { type FeelContext, type FeelRange, type FeelValue, isContext, isList, isNumber, kindOf } from './value.ts';
import type { Zone } from './zone.ts';

/**
 * Whether two values are equal. Null equals only null. Undefined for values of different types, and
 * for a local and a zoned time.
 */
export function equalValues(a: FeelValue, b: FeelValue, budget: Budget): boolean | undefined {
  if (a === null || b === null) return a === b;
  if (typeof a === 'object' || typeof b === 'object') return equalObjects(a, b, budget);
  return typeof a === typeof b ? a === b : undefined;
}

/** Whether two values are equal. Values that cannot be compared are different. */
export function sameValues(a: FeelValue, b: FeelValue, budget: Budget): boolean {
  return equalValues(a, b, budget) === true;
}

function equalObjects(a: FeelValue, b: FeelValue, budget: Budget): boolean | undefined {
  expectReadable(a);
  expectReadable(b);
  if (isNumber(a)) return isNumber(b) ? compareNumbers(a, b) === 0 : undefined;
  if (isList(a)) return isList(b) ? budget.nested(MEMBER_LEVELS, () => equalLists(a, b, budget)) : undefined;
  if (isContext(a)) return isContext(b) ? budget.nested(MEMBER_LEVELS, () => equalContexts(a, b, budget)) : undefined;
  return equalTagged(a, b, budget);
}

function equalLists(a: readonly FeelValue[], b: readonly FeelValue[], budget: Budget): boolean {
  if (a.length !== b.length) return false;
  for (const [i, item] of a.entries()) if (!sameValues(item, b[i] ?? null, budget)) return false;
  return true;
}

function equalContexts(a: FeelContext, b: FeelContext, budget: Budget): boolean {
  const names = [...a.names()];
  if (names.length !== [...b.names()].length) return false;
  for (const name of names) {
    const other = b.get(name);
    if (other === undefined || !sameValues(a.get(name) ?? null, other, budget)) return false;
  }
  return true;
}

function equalTagged(a: FeelValue, b: FeelValue, budget: Budget): boolean | undefined {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null || !('kind' in a) || !('kind' in b)) return undefined;
  if (a.kind === 'date' && b.kind === 'date') return a.days === b.days;
  if (a.kind === 'time' && b.kind === 'time') {
    return isLocal(a) === isLocal(b) ? a.nanos === b.nanos && sameZones(a.zone, b.zone) : undefined;
  }
  if (a.kind === 'date-time' && b.kind === 'date-time') {
    return isLocal(a) === isLocal(b) ? a.days === b.days && a.nanos === b.nanos && sameZones(a.zone, b.zone) : undefined;
  }
  if (a.kind === 'days-duration' && b.kind === 'days-duration') return a.seconds === b.seconds && a.nanos === b.nanos;
  if (a.kind === 'months-duration' && b.kind === 'months-duration') return a.months === b.months;
  if (a.kind === 'range' && b.kind === 'range') return budget.nested(MEMBER_LEVELS, () => equalRanges(a, b, budget));
  return undefined;
}

function isLocal(t: TimeValue | DateTimeValue): boolean {
  return t.zone === undefined;
}

function sameZones(a: Zone | undefined, b: Zone | undefined): boolean {
  return a?.offsetSeconds === b?.offsetSeconds && a?.id === b?.id;
}

function equalRanges(a: FeelRange, b: FeelRange, budget: Budget): boolean {
  const sameStart = sameValues(a.start ?? null, b.start ?? null, budget) && a.startIncluded === b.startIncluded;
  return sameStart && sameValues(a.end ?? null, b.end ?? null, budget) && a.endIncluded === b.endIncluded;
}

/** Negative, zero or positive; undefined if the two have no order. */
export function compareValues(a: FeelValue, b: FeelValue): number | undefined {
  if (isNumber(a)) return isNumber(b) ? compareNumbers(a, b) : undefined;
  if (typeof a === 'string') return typeof b === 'string' ? (a < b ? -1 : a > b ? 1 : 0) : undefined;
  if (kindOf(a) === undefined) return undefined;
  return compareTagged(a, b);
}

function compareTagged(a: FeelValue, b: FeelValue): number | undefined {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null || !('kind' in a) || !('kind' in b)) return undefined;
  if (a.kind === 'date' && b.kind === 'date') return a.days - b.days;
  if (a.kind === 'time' && b.kind === 'time') {
    return isLocal(a) === isLocal(b) ? utcNanosOf(a) - utcNanosOf(b) : undefined;
  }
  if (a.kind === 'date-time' && b.kind === 'date-time') {
    if (isLocal(a) !== isLocal(b)) return undefined;
    return epochSecondsOf(a) - epochSecondsOf(b) || (a.nanos % NANOS_PER_SECOND) - (b.nanos % NANOS_PER_SECOND);
  }
  if (a.kind === 'days-duration' && b.kind === 'days-duration') {
    const difference = durationNanos(a) - durationNanos(b);
    return difference < 0n ? -1 : difference > 0n ? 1 : 0;
  }
  if (a.kind === 'months-duration' && b.kind === 'months-duration') return a.months - b.months;
  return undefined;
}

/** Nanoseconds since midnight UTC of the same day; may lie outside of the day. */
export function utcNanosOf(t: TimeValue): number {
  return t.nanos - (t.zone?.offsetSeconds ?? 0) * NANOS_PER_SECOND;
}
