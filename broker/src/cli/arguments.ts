/**
 * Reads the values of command-line options and arguments. Throws a {@link UsageError} when one is
 * not valid.
 */

import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { type Key, type KeyKind, key } from '@millrace/client';
import { parseJson } from '@millrace/client/internal';
import { decodeText } from '../core/protocol/decode-text.ts';
import { isProblem } from '../core/protocol/problem.ts';
import { readTextFile } from '../shell/platform/text-file.ts';
import { UsageError } from './exit.ts';
import { shellWord } from './terminal.ts';

/**
 * Returns a JSON object, given as text or as `@FILE`. Integers keep all their digits. Returns undefined when the option was not
 * given.
 */
export function jsonObject(given: string | undefined, option: string): object | undefined {
  if (given === undefined) return undefined;
  // Node reads arguments as UTF-8, and puts this character for every byte that is not.
  if (given.includes('\ufffd'))
    throw new UsageError(
      `${option} has characters that did not arrive as UTF-8: change the encoding of the terminal, or use ${option} @FILE`,
    );
  const isFile = given.startsWith('@');
  const text = isFile ? fileText(given.slice(1), option) : given;
  let reason = '';
  try {
    const value = parseJson(text);
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value;
  } catch (error) {
    if (isFile && error instanceof Error) reason = `: ${error.message}`;
  }
  throw new UsageError(`${option} '${given}' is not a JSON object such as {"total": 12}${reason}`);
}

function fileText(file: string, option: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new UsageError(`${option}: the file ${file} ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** All text on standard input. */
export async function standardInput(): Promise<string> {
  const text = decodeText(await buffer(process.stdin));
  if (isProblem(text)) throw new UsageError(`standard input ${text.problem}`);
  return text;
}

/** The lowest key of any cluster. The upper bits of a key are the number of its partition, from 1. */
const KEY_MIN = 2n ** 51n;

/** Returns a key. One that no cluster has is refused here, because the answer of the gateway would be about partition 0. */
export function keyOf<K extends KeyKind>(text: string): Key<K> {
  if (!/^-?\d+$/.test(text))
    throw new UsageError(
      `'${text}' is not a key: keys have only digits. If it is a business id, \`millrace show ${shellWord(text)}\` tells the key`,
    );
  const value = key<K>(text);
  if (BigInt(value) >= KEY_MIN) return value;
  throw new UsageError(`'${text}' is not a key: keys have at least 16 digits. \`millrace instances\` and \`millrace show\` tell them`);
}

/** Returns a whole number, or undefined when the option was not given. */
export function wholeNumber(text: string | undefined, option: string): number | undefined {
  if (text === undefined) return undefined;
  if (/^-?\d{1,15}$/.test(text)) return Number(text);
  throw new UsageError(`${option} '${text}' is not a whole number`);
}

/** Returns the node ids of an option that takes several. Blanks and commas separate them. */
export function nodeIdList(texts: readonly string[], option: string): readonly number[] {
  const parts = texts.flatMap((text) => text.split(',')).filter((text) => text !== '');
  return parts.map((text) => wholeNumber(text, option) ?? 0);
}

/** A whole number of at least 1; undefined when the option is absent. */
export function positiveNumber(text: string | undefined, option: string): number | undefined {
  const value = wholeNumber(text, option);
  if (value === undefined || value >= 1) return value;
  throw new UsageError(`${option} '${text}' is too small: use a whole number of at least 1`);
}

/** Splits `left=right`. */
export function pair(text: string, option: string): readonly [string, string] {
  const at = text.indexOf('=');
  if (at > 0 && at < text.length - 1) return [text.slice(0, at), text.slice(at + 1)];
  throw new UsageError(`${option} '${text}' is not of the form source=target`);
}

/** The content of a file that was named on the command line. */
export function fileBytes(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new UsageError(`${file} cannot be read: ${error instanceof Error ? error.message : String(error)}`);
  }
}
