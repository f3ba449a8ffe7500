/**
 * Converts between JSON texts and FEEL values. Numbers keep all their digits, and entries their order. Values that JSON does not have are
 * written as Zeebe 8.6 writes them.
 */

import { formatDay } from './calendar.ts';
import { formatDaysDurationJson, formatMonthsDurationJson } from './duration.ts';
import { ENVELOPE_MEMBER, Envelope, envelopeFields } from './envelope.ts';
import { numberFromJson, numberLength, numberToJson } from './json-number.ts';
import { JSON_DEPTH_MAX } from './limits.ts';
import { formatDateTimeJson, formatTimeJson } from './temporal.ts';
import { contextOf, type FeelContext, type FeelValue, isList, isNumber } from './value.ts';

/**
 * Reads a JSON text. Invalid JSON, and values nested deeper than {@link JSON_DEPTH_MAX}, become
 * null.
 */
export function fromJson(jsonText: string): FeelValue {
  const value = parseJson(jsonText);
  return value === undefined ? null : value;
}

/**
 * Like {@link fromJson}, for the value of a variable. An object that an SDK's payload codec has written, such as an encrypted value,
 * becomes an opaque `Envelope` and not a context.
 */
export function fromVariable(jsonText: string): FeelValue {
  return parseJson(jsonText, jsonText.includes(ENVELOPE_MEMBER)) ?? null;
}

/** The value of a JSON text, or undefined if it is not valid JSON. */
export function parseJson(jsonText: string, hasEnvelopes = false): FeelValue | undefined {
  const reader = new Reader(jsonText, numberOrUnreadable, hasEnvelopes);
  const value = reader.value(0);
  if (value === undefined) return undefined;
  reader.blanks();
  return reader.position === jsonText.length ? value : undefined;
}

/**
 * Reads the first value of a text for the function `from json`. Text
 * after the value is ignored. Undefined if the text does not begin with a JSON
 * value.
 */
export function firstJsonValue(text: string): FeelValue | undefined {
  const reader = new Reader(text, numberOrNull);
  const value = reader.value(0);
  // A number or a word must be followed by white space.
  const isOpenEnded = value === null || typeof value === 'boolean' || (value !== undefined && isNumber(value));
  return isOpenEnded && !/^(?:[ \n\r\t]|$)/.test(text.slice(reader.position, reader.position + 1)) ? undefined : value;
}

const NUMBER_FORM = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const ESCAPE_OR_CONTROL = /[\\\u0000-\u001f]/;
/** A whole number with so many digits is exact as a double. */
const EXACT_DIGITS_MAX = 15;
/** Up to so many entries, a search through the names is faster than a map. */
const LISTED_ENTRIES_MAX = 12;
const NO_NAMES: readonly string[] = [];

/** A small object of a JSON text. The objects of a list mostly have the same names, and then share them. */
class ListedContext implements FeelContext {
  readonly kind = 'context';
  readonly #names: readonly string[];
  readonly #values: readonly FeelValue[];

  constructor(names: readonly string[], values: readonly FeelValue[]) {
    this.#names = names;
    this.#values = values;
  }

  get(name: string): FeelValue | undefined {
    const index = this.#names.indexOf(name);
    return index < 0 ? undefined : this.#values[index];
  }

  names(): Iterable<string> {
    return this.#names;
  }
}

class Reader {
  readonly #text: string;
  readonly #numberOf: (text: string) => FeelValue;
  /** Whether each string ends at the next quote, and stands for itself. */
  readonly #isPlain: boolean;
  readonly #hasEnvelopes: boolean;
  /** The names of the last small object of each depth. */
  readonly #lastNames: (readonly string[] | undefined)[] = [];
  position = 0;

  constructor(text: string, numberOf: (text: string) => FeelValue, hasEnvelopes = false) {
    this.#hasEnvelopes = hasEnvelopes;
    this.#text = text;
    this.#isPlain = !ESCAPE_OR_CONTROL.test(text);
    this.#numberOf = numberOf;
  }

  blanks(): void {
    for (; this.position < this.#text.length; this.position++) {
      const code = this.#text.charCodeAt(this.position);
      if (code !== 32 && code !== 10 && code !== 13 && code !== 9) return;
    }
  }

  value(depth: number): FeelValue | undefined {
    this.blanks();
    switch (this.#text.charAt(this.position)) {
      case '{':
        if (depth >= JSON_DEPTH_MAX) return undefined;
        return this.#hasEnvelopes ? this.#objectOrEnvelope(depth + 1) : this.#object(depth + 1);
      case '[':
        return depth >= JSON_DEPTH_MAX ? undefined : this.#array(depth + 1);
      case '"':
        return this.#string();
      case 't':
        return this.#word('true', true);
      case 'f':
        return this.#word('false', false);
      case 'n':
        return this.#word('null', null);
      default:
        return this.#naturalNumber() ?? this.#number();
    }
  }

  #word(word: string, value: boolean | null): FeelValue | undefined {
    if (!this.#text.startsWith(word, this.position)) return undefined;
    this.position += word.length;
    return value;
  }

  #string(): string | undefined {
    const start = this.position;
    const end = this.#text.indexOf('"', start + 1);
    if (end < 0) return undefined;
    const plain = this.#text.slice(start + 1, end);
    this.position = end + 1;
    return this.#isPlain || !ESCAPE_OR_CONTROL.test(plain) ? plain : this.#escapedString(start);
  }

  /** Scans by hand, because a regular expression for the whole string would run out of memory on a very long one. */
  #escapedString(start: number): string | undefined {
    let end = start + 1;
    for (let code = this.#text.charCodeAt(end); code !== 34 && end < this.#text.length; code = this.#text.charCodeAt(end)) {
      end += code === 92 ? 2 : 1;
    }
    this.position = end + 1;
    try {
      const unquoted: unknown = JSON.parse(this.#text.slice(start, end + 1));
      return typeof unquoted === 'string' ? unquoted : undefined;
    } catch (error) {
      if (error instanceof SyntaxError) return undefined;
      throw error;
    }
  }

  /** Most numbers are short, whole and positive. Undefined for all others. */
  #naturalNumber(): number | undefined {
    const start = this.position;
    let end = start;
    let value = 0;
    for (; end < this.#text.length; end++) {
      const code = this.#text.charCodeAt(end);
      if (code === 46 || code === 69 || code === 101) return undefined;
      if (code < 48 || code > 57) break;
      value = value * 10 + (code - 48);
    }
    const digits = end - start;
    if (digits === 0 || digits > EXACT_DIGITS_MAX || (digits > 1 && this.#text.charCodeAt(start) === 48)) return undefined;
    this.position = end;
    return value;
  }

  #number(): FeelValue | undefined {
    NUMBER_FORM.lastIndex = this.position;
    const text = NUMBER_FORM.exec(this.#text)?.[0];
    if (text === undefined) return undefined;
    this.position = NUMBER_FORM.lastIndex;
    return this.#numberOf(text);
  }

  #array(depth: number): FeelValue | undefined {
    const items: FeelValue[] = [];
    this.position++;
    this.blanks();
    if (this.#take(']')) return items;
    for (;;) {
      const item = this.value(depth);
      if (item === undefined) return undefined;
      items.push(item);
      this.blanks();
      if (this.#take(']')) return items;
      if (!this.#take(',')) return undefined;
    }
  }

  #objectOrEnvelope(depth: number): FeelValue | undefined {
    const start = this.position;
    const value = this.#object(depth);
    const fields = envelopeFields(value ?? null);
    return fields === undefined ? value : new Envelope(this.#text.slice(start, this.position), fields);
  }

  #object(depth: number): FeelValue | undefined {
    const expected = this.#lastNames[depth] ?? NO_NAMES;
    /** Undefined while all names were the expected ones. */
    let names: string[] | undefined;
    const values: FeelValue[] = [];
    this.position++;
    this.blanks();
    if (this.#take('}')) return new ListedContext(NO_NAMES, values);
    for (;;) {
      this.blanks();
      const name = this.#text.charAt(this.position) === '"' ? this.#string() : undefined;
      this.blanks();
      if (name === undefined || !this.#take(':')) return undefined;
      if (values.length >= expected.length || name !== expected[values.length]) names ??= expected.slice(0, values.length);
      names?.push(name);
      const value = this.value(depth);
      if (value === undefined) return undefined;
      values.push(value);
      this.blanks();
      if (this.#take('}')) break;
      if (!this.#take(',')) return undefined;
    }
    // The array is copied to drop its spare capacity, because it may live as long as its variable.
    if (names === undefined && values.length === expected.length) return new ListedContext(expected, values.slice());
    return this.#contextWith(names ?? expected.slice(0, values.length), values, depth);
  }

  /** A repeated name keeps its first place and its last value. */
  #contextWith(names: readonly string[], values: readonly FeelValue[], depth: number): FeelContext {
    if (names.length > LISTED_ENTRIES_MAX || names.some((name, index) => names.indexOf(name) < index))
      return contextOf(new Map(names.map((name, index) => [name, values[index] ?? null])));
    this.#lastNames[depth] = names;
    return new ListedContext(names, values);
  }

  #take(mark: string): boolean {
    if (this.#text.charAt(this.position) !== mark) return false;
    this.position++;
    return true;
  }
}

function numberOrUnreadable(text: string): FeelValue {
  return numberFromJson(text) ?? { kind: 'unreadable', json: text };
}

function numberOrNull(text: string): FeelValue {
  return numberFromJson(text) ?? null;
}

/** A value that contains no others. */
export type Single = Exclude<FeelValue, null | boolean | string | readonly FeelValue[] | FeelContext>;

/**
 * The JSON text of a value as records store it. Functions in contexts are left out. `single` writes
 * the values that contain no others.
 */
export function toJson(value: FeelValue, single: (value: Single) => string = singleToJson): string {
  return write(value, 0, single);
}

/** Replaces unpaired surrogates by question marks, because UTF-8 cannot contain them. */
function wellFormed(text: string): string {
  return /[\ud800-\udfff]/.test(text) ? text.replace(/\p{Surrogate}/gu, '?') : text;
}

function write(value: FeelValue, depth: number, single: (value: Single) => string): string {
  if (value === null) return 'null';
  if (typeof value === 'string') return JSON.stringify(wellFormed(value));
  if (typeof value === 'boolean' || typeof value === 'number') return String(value);
  if (isNumber(value)) return single(value);
  if (depth >= JSON_DEPTH_MAX) return 'null';
  if (isList(value)) return `[${value.map((item) => write(item, depth + 1, single)).join(',')}]`;
  return value.kind === 'context' ? contextToJson(value, depth + 1, single) : single(value);
}

/** A single value as records store it. Functions and ranges become null. */
export function singleToJson(value: Single): string {
  if (isNumber(value)) return numberToJson(value);
  switch (value.kind) {
    case 'date':
      return `"${formatDay(value.days)}"`;
    case 'time':
      return `"${formatTimeJson(value)}"`;
    case 'date-time':
      return `"${formatDateTimeJson(value)}"`;
    case 'days-duration':
      return `"${formatDaysDurationJson(value)}"`;
    case 'months-duration':
      return `"${formatMonthsDurationJson(value)}"`;
    case 'unreadable':
      return value.json;
    case 'function':
    case 'range':
      return 'null';
  }
}

function contextToJson(context: FeelContext, depth: number, single: (value: Single) => string): string {
  const parts: string[] = [];
  for (const name of context.names()) {
    const value = context.get(name) ?? null;
    if (typeof value === 'object' && value !== null && 'kind' in value && value.kind === 'function') continue;
    parts.push(`${JSON.stringify(wellFormed(name))}:${write(value, depth, single)}`);
  }
  return `{${parts.join(',')}}`;
}

/**
 * Texts up to this length are counted without their escapes, because the search would cost too
 * much. UTF-16 units.
 */
const SHORT_LENGTH = 256;

/** Estimated length of a date or duration. */
const SCALAR_LENGTH = 24;

/**
 * The estimated length of the JSON text of a value, in UTF-16 units. The text is not built, because
 * shared parts can make it much larger than the value. Counting ends soon after `max`.
 */
export function jsonLength(value: FeelValue, max: number): number {
  return max - left(value, max, 0);
}

/** The room that is left after the value. Negative if the value did not fit. */
function left(value: FeelValue, room: number, depth: number): number {
  if (typeof value === 'string') return room - textLength(value, room);
  if (value === null || typeof value !== 'object') return room - 5;
  if (isNumber(value)) return room - numberLength(value);
  if (depth >= JSON_DEPTH_MAX) return room - 4;
  if (isList(value)) {
    let rest = room - 2;
    for (let index = 0; index < value.length && rest >= 0; index++) rest = left(value[index] ?? null, rest - 1, depth + 1);
    return rest;
  }
  if (value.kind !== 'context') return room - (value.kind === 'unreadable' ? value.json.length : SCALAR_LENGTH);
  let rest = room - 2;
  for (const name of value.names()) {
    if (rest < 0) return rest;
    rest = left(value.get(name) ?? null, rest - name.length - 4, depth + 1);
  }
  return rest;
}

/** The length with escapes, except for very long texts. */
function textLength(text: string, room: number): number {
  const isPlain = text.length < SHORT_LENGTH || text.length > room || !/["\\\u0000-\u001f]/.test(text);
  return isPlain ? text.length + 2 : JSON.stringify(text).length;
}
