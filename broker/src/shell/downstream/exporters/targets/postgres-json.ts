/** JSON that PostgreSQL can store. */
import { replaceScalars } from './json-text.ts';

/** An escape sequence. Two halves of a surrogate pair are one. */
const ESCAPES = /\\(?:u0000|ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2}|ud[89a-f][0-9a-f]{2}|[\s\S])/gi;
const HALF = /^\\ud...$/i;

/** Replaces what PostgreSQL refuses: the zero character by its symbol, and halves of a surrogate pair. */
export function storableJson(json: string): string {
  if (!json.includes('\\u')) return json;
  return json.replace(ESCAPES, (found) => (found === '\\u0000' ? '\u2400' : HALF.test(found) ? '\ufffd' : found));
}

/**
 * Writes each character beyond ASCII as the six characters of its escape, such as `\u0141`, for a database whose encoding
 * lacks some. The strings of the result contain the backslash: PostgreSQL would turn a real escape into the character.
 */
export function asciiJson(json: string): string {
  return json.replace(/\\u(?!00[0-7])([0-9a-f]{4})|\\[\s\S]|[\u0080-\uffff]/gi, (found, digits?: string) => {
    if (digits === undefined && found.startsWith('\\')) return found;
    return `\\\\u${digits ?? found.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** Digits of the type `numeric` behind the point. It has more before it. */
const NUMERIC_DIGITS_MAX = 16_383;

/** Writes numbers that `jsonb` may not hold, such as 1e999999, as strings. */
export function withHugeNumbersAsText(json: string): string {
  return replaceScalars(json, (token) => {
    if (token.startsWith('"')) return token;
    const exponent = Math.abs(Number(/e(.*)/i.exec(token)?.[1] ?? 0));
    return exponent + token.length > NUMERIC_DIGITS_MAX ? `"${token}"` : token;
  });
}
