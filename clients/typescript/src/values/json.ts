/** JSON without loss of digits: integers beyond 2^53 are bigint. */

/** A value that JSON can hold, with bigint for integers that do not fit into a number. */
export type JsonValue = null | boolean | number | bigint | string | readonly JsonValue[] | { readonly [name: string]: JsonValue };

type Callable = (...args: never[]) => unknown;

/** What JSON makes of a value: a `Date` becomes a string, methods are gone, and a small `bigint` becomes a number. */
export type Jsonified<T> = unknown extends T
  ? T
  : T extends string | number | boolean | null | undefined | void
    ? T
    : T extends bigint
      ? number | bigint
      : T extends { toJSON(): infer Written }
        ? Jsonified<Written>
        : T extends Callable | symbol | ReadonlyMap<unknown, unknown> | ReadonlySet<unknown>
          ? never
          : // A type that has itself as an item would be unfolded without end.
            JsonValue[] extends T
            ? T
            : T extends readonly unknown[]
              ? { [K in keyof T]: Jsonified<Exclude<T[K], undefined>> | (undefined extends T[K] ? null : never) }
              : {
                  [K in keyof T as K extends symbol ? never : 0 extends 1 & T[K] ? K : T[K] extends Callable ? never : K]: Jsonified<T[K]>;
                };

/**
 * Finds so many digits where a number can begin, and so passes over most hashes and ids in strings. The digits are written out, because
 * V8 then skips ahead in the text. With a count in braces, the search took nine times as long.
 */
const numberWith = (digits: number): RegExp => new RegExp(`(?:^|[\\s:,[-])${'\\d'.repeat(digits)}`);
const MANY_DIGITS = numberWith(16);
/** From this size on, a broker takes a number only with an exponent. JSON.stringify writes one only from 1e21 on. */
const EXPONENT_FROM = 2 ** 64;
const TWENTY_DIGITS = numberWith(20);
const BIG_INTEGER = /^-?\d{16,}$/;
/**
 * Finds the strings and numbers of a valid JSON text. A string with a colon behind it is a name.
 */
const STRINGS_AND_NUMBERS = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

/**
 * Parses JSON. Integers beyond Number.MAX_SAFE_INTEGER become bigint, if they have neither fraction
 * nor exponent; all other numbers stay numbers. Throws SyntaxError like JSON.parse.
 *
 * @example
 * parseJson('{"id":12345678901234567890}'); // { id: 12345678901234567890n }
 */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  return MANY_DIGITS.test(text) ? parseDigits(text) : value;
}

/**
 * Writes JSON. A bigint is written with all its digits, a number beyond 64 bits with an exponent, and
 * everything else as JSON.stringify does it. Returns undefined for values that JSON has no text for.
 * Throws TypeError for cycles.
 *
 * @example
 * stringifyJson({ id: 12345678901234567890n }); // '{"id":12345678901234567890}'
 */
export function stringifyJson(value: unknown): string | undefined {
  // Where somebody taught bigint to be a string, JSON.stringify would not notice that digits turn
  // into text.
  if ('toJSON' in BigInt.prototype) return stringifyDigits(value);
  try {
    const text = JSON.stringify(value);
    return TWENTY_DIGITS.test(text) ? stringifyDigits(value) : text;
  } catch (error) {
    // A cycle fails there again, with its own message.
    if (error instanceof TypeError) return stringifyDigits(value);
    throw error;
  }
}

/**
 * Marks every string with `s`, turns every big integer into a string marked `b`, and lets
 * JSON.parse do the rest. With the marks, the two cannot be confused.
 */
function parseDigits(text: string): unknown {
  const marked = text.replace(STRINGS_AND_NUMBERS, (token: string, quoted: string | undefined, colon: string | undefined) => {
    if (colon !== undefined) return token;
    if (quoted !== undefined) return `"s${quoted.slice(1)}`;
    return BIG_INTEGER.test(token) && !Number.isSafeInteger(Number(token)) ? `"b${token}"` : token;
  });
  return JSON.parse(marked, (_name, value: unknown) => {
    if (typeof value !== 'string') return value;
    return value.startsWith('b') ? BigInt(value.slice(1)) : value.slice(1);
  });
}

/** Writes the same marks as `parseDigits` reads, then removes them from the text. */
function stringifyDigits(value: unknown): string | undefined {
  const marked: string | undefined = JSON.stringify(value, function (this: Record<string, unknown>, name: string, member: unknown) {
    const raw = this[name];
    if (typeof raw === 'bigint') return `b${raw}`;
    if (typeof member === 'number' && Math.abs(member) >= EXPONENT_FROM && Number.isFinite(member)) return `b${member.toExponential()}`;
    if (typeof member === 'string' || member instanceof String) return `s${member}`;
    return member;
  });
  return marked?.replace(STRINGS_AND_NUMBERS, (token: string, quoted: string | undefined, colon: string | undefined) => {
    if (quoted === undefined || colon !== undefined) return token;
    return quoted.startsWith('"b') ? quoted.slice(2, -1) : `"${quoted.slice(2)}`;
  });
}
