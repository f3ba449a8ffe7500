/**
 * Finds the parts of a JSON text that can identify a person: its numbers, and its strings that are not empty. An erasure of personal data
 * searches by them. Where the history drops a value, it keeps an outline (the JSON without long strings) or fingerprints (hashes) of them.
 */
import { hash } from 'node:crypto';
import { comparedForms } from './json-value.ts';

/** A string, with its colon if it is a name; a number; or a brace. */
const TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|-?\d[\d.eE+-]*|[{}]/g;

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
/** The longest string that an outline keeps, in JSON characters. The clients' payload codec has the same limit for the id of a person. */
export const OUTLINED_LENGTH_MAX = 256;

/** Hexadecimal digits of a fingerprint. The first ones depend only on the path. */
const FINGERPRINT_DIGITS = 20;
export const PATH_DIGITS = 4;

export interface JsonId {
  /** The names of the members around it, each behind a dot. Lists add nothing. */
  readonly path: string;
  /** The value as plain text, so that 17 and "17" are the same id. */
  readonly text: string;
}

/** Reads a valid JSON text. Numbers keep all their digits. */
export function* idsIn(json: string): Iterable<JsonId> {
  const outer: string[] = [];
  let path = '';
  for (const [token, string, colon] of json.matchAll(TOKEN)) {
    if (token === '{') outer.push(path);
    else if (token === '}') path = outer.pop() ?? '';
    else if (string === undefined) yield { path, text: comparedForms(token).plain ?? token };
    else {
      const text = string.includes('\\') ? (JSON.parse(string) as string) : string.slice(1, -1);
      if (colon !== undefined) path = `${outer.at(-1)}.${text}`;
      else if (text !== '') yield { path, text };
    }
  }
}

/** Empties the strings of a JSON text that are too long for an id. */
export function outlineOf(json: string): string {
  return json.replace(STRING, (quoted) => (quoted.length - 2 > OUTLINED_LENGTH_MAX ? '""' : quoted));
}

/** A hash of an id and its path. Fingerprints are stored, so this function must never change. */
export function fingerprintOf({ path, text }: JsonId): string {
  return (hash('sha256', path).slice(0, PATH_DIGITS) + hash('sha256', `${path}\n${text}`)).slice(0, FINGERPRINT_DIGITS);
}
