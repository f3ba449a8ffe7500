/** Writes FEEL values as text: for the function `string` and for warnings. */

import { formatDay } from './calendar.ts';
import { formatDaysDuration, formatMonthsDuration } from './duration.ts';
import { expectReadable } from './envelope.ts';
import { STRING_LENGTH_MAX, WARNING_VALUE_LENGTH_MAX } from './limits.ts';
import { formatNumber } from './number.ts';
import { formatDateTime, formatTime } from './temporal.ts';
import { entriesOf, type FeelValue, isContext, isFunction, isList, isNumber, isRange } from './value.ts';

/**
 * The text of a value; texts inside lists and contexts are quoted, functions in contexts are left
 * out. Empty for null.
 */
export function feelString(value: FeelValue): string {
  return typeof value === 'string' ? value : displayText(value);
}

/** The rest of a list, context or range whose text has begun. */
interface OpenValue {
  readonly parts: readonly FeelValue[];
  /** Texts in front of the parts; none for a list. */
  readonly labels: readonly string[];
  readonly separator: string;
  readonly end: string;
  next: number;
}

/**
 * The text of a value as it is written inside another: a text in quotes, `null` for null. It ends soon after `lengthMax`.
 * The function does not call itself, because a value can be nested deeper than the stack allows.
 */
export function displayText(value: FeelValue, lengthMax: number = STRING_LENGTH_MAX): string {
  let text = '';
  const open: OpenValue[] = [];
  const write = (part: FeelValue): void => {
    const compound = compoundOf(part);
    if (compound === undefined) text += singleText(part);
    else {
      text += compound.start;
      open.push({ ...compound, next: 0 });
    }
  };
  write(value);
  for (let inner = open.at(-1); inner !== undefined; inner = open.at(-1)) {
    const part = inner.parts[inner.next];
    if (part === undefined) {
      text += inner.end;
      open.pop();
    } else {
      if (text.length > lengthMax) return `${text}...`;
      text += (inner.next === 0 ? '' : inner.separator) + (inner.labels[inner.next] ?? '');
      inner.next++;
      write(part);
    }
  }
  return text;
}

/** The parts of a value that contains others. */
function compoundOf(value: FeelValue): (Omit<OpenValue, 'next'> & { readonly start: string }) | undefined {
  if (isList(value)) return { start: '[', parts: value, labels: [], separator: ', ', end: ']' };
  if (isContext(value)) {
    const entries = [...entriesOf(value)].filter(([, entry]) => !isFunction(entry));
    return { start: '{', parts: entries.map(([, entry]) => entry), labels: entries.map(([name]) => `${name}:`), separator: ', ', end: '}' };
  }
  if (!isRange(value)) return undefined;
  const { start, end } = value;
  return {
    start: `${value.startIncluded ? '[' : '('}${start === undefined ? '..' : ''}`,
    parts: [start, end].filter((bound) => bound !== undefined),
    labels: [],
    separator: '..',
    end: `${end === undefined ? '..' : ''}${value.endIncluded ? ']' : ')'}`,
  };
}

/** The text of a value that contains no others. */
function singleText(value: FeelValue): string {
  if (typeof value === 'string') return `"${value}"`;
  if (value === null || typeof value === 'boolean') return String(value);
  if (isNumber(value)) return formatNumber(value);
  if (isList(value)) return '';
  switch (value.kind) {
    case 'date':
      return formatDay(value.days);
    case 'time':
      return formatTime(value);
    case 'date-time':
      return formatDateTime(value);
    case 'days-duration':
      return formatDaysDuration(value);
    case 'months-duration':
      return formatMonthsDuration(value);
    case 'function':
      return `function(${value.parameters.join(', ')})`;
    case 'unreadable':
      // An operator that cannot use its operands formats them here for its warning. For an encrypted or otherwise encoded value, this call
      // turns that warning into a failure.
      expectReadable(value);
      return value.json;
    default:
      return '';
  }
}

/** The text of a value in a warning, cut to a readable length. */
export function warningText(value: FeelValue): string {
  const text = displayText(value, WARNING_VALUE_LENGTH_MAX);
  return text.length > WARNING_VALUE_LENGTH_MAX ? `${text.slice(0, WARNING_VALUE_LENGTH_MAX)}...` : text;
}
