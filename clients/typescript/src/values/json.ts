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
 * Matches a run of this many digits at a place where a number can begin, so it skips most hashes and ids inside strings. The `\d` is
 * repeated literally, which lets V8 skip ahead in the text. With a count in braces, the search took nine times as long.
 */
const numberWith = (digits: number): RegExp => new RegExp(`(?:^|[\\s:,[-])${'\\d'.repeat(digits)}`);
const MANY_DIGITS = numberWith(16);
/** From this size on, a broker takes a number only with an exponent. JSON.stringify writes one only from 1e21 on. */
const EXPONENT_FROM = 2 ** 64;
const TWENTY_DIGITS = numberWith(20);
const BIG_INTEGER = /^-?\d{16,}$/;
/** TypeScript's library does not declare it yet. */
const { rawJSON } = JSON as JSON & { rawJSON(text: string): unknown };

/**
 * Parses JSON. Integers beyond Number.MAX_SAFE_INTEGER become bigint, if they have neither fraction
 * nor exponent; all other numbers stay numbers. Throws SyntaxError like JSON.parse.
 *
 * @example
 * parseJson('{"id":12345678901234567890}'); // { id: 12345678901234567890n }
 */
export function parseJson(text: string): unknown {
  return JSON.parse(text, MANY_DIGITS.test(text) ? reviveDigits : undefined);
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
  // If the program has patched `BigInt.prototype.toJSON`, JSON.stringify would silently write bigints as strings.
  if ('toJSON' in BigInt.prototype) return stringifyDigits(value);
  try {
    const text = JSON.stringify(value);
    return TWENTY_DIGITS.test(text) ? stringifyDigits(value) : text;
  } catch (error) {
    // A TypeError means a bigint or a cycle. A cycle fails again in `stringifyDigits`, with its own message.
    if (error instanceof TypeError) return stringifyDigits(value);
    throw error;
  }
}

function reviveDigits(_name: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown {
  return typeof value === 'number' && !Number.isSafeInteger(value) && BIG_INTEGER.test(source) ? BigInt(source) : value;
}

function stringifyDigits(value: unknown): string | undefined {
  return JSON.stringify(value, function (this: Record<string, unknown>, name: string, member: unknown) {
    const raw = this[name];
    if (typeof raw === 'bigint') return rawJSON(String(raw));
    const needsExponent = typeof member === 'number' && Math.abs(member) >= EXPONENT_FROM && Number.isFinite(member);
    return needsExponent ? rawJSON(member.toExponential()) : member;
  });
}
