/**
 * Parses and writes JSON with whole numbers that are too long for JavaScript, such as invoice numbers. In memory they are strings, so that
 * they keep all digits.
 */

const TEXT_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
const LONG_NUMBER = /^-?\d{16,}$/;
/** A JSON string, with the colon after it if it is a member's name. */
const TEXT = /"((?:[^"\\]|\\.)*)"(:?)/g;

/** Parses JSON. Long numbers become strings. */
export function parseWithAllDigits(json: string): unknown {
  return JSON.parse(json.replace(TEXT_OR_NUMBER, (part) => (LONG_NUMBER.test(part) ? `"${part}"` : part)));
}

/** Returns the long numbers in some JSON, except those that also occur in it as strings. */
export function longNumbersIn(json: string): ReadonlySet<string> {
  const parts = new Set(json.match(TEXT_OR_NUMBER));
  return new Set([...parts].filter((part) => LONG_NUMBER.test(part) && !parts.has(`"${part}"`)));
}

/** Turns a value into JSON. The strings in `longNumbers` become numbers again. */
export function jsonWithAllDigits(value: unknown, longNumbers: ReadonlySet<string>): string {
  return JSON.stringify(value).replace(TEXT, (part, text: string, colon: string) => (colon === '' && longNumbers.has(text) ? text : part));
}
