/** Hashes the input of a job, so that a repeated request id can be told from one that is used for another call. */
import { createHash } from 'node:crypto';

/** The member of a value that a codec has sealed or offloaded. Such a value differs each time that it is written. */
const ENVELOPE = 'millrace:codec';
const PLACES_BYTES = 6;
const VALUES_BYTES = 12;

/**
 * The order of members and the spelling of JSON do not count, because SDKs differ in them. `salt` keeps a small input from being
 * guessed by its hash.
 */
export function inputDigestOf(input: string, salt: string): string {
  const places: string[] = [];
  const canonical = (value: unknown, path: readonly (string | number)[]): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((item: unknown, index) => canonical(item, [...path, index]));
    if (ENVELOPE in value) return void places.push(JSON.stringify(path));
    const members = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(members.map(([name, member]) => [name, canonical(member, [...path, name])]));
  };
  const values = JSON.stringify(canonical(JSON.parse(input, withAllDigits), [])) ?? '';
  const hash = (text: string, bytes: number): string =>
    createHash('sha256').update(salt).update(text).digest().toString('base64', 0, bytes);
  return `${hash(places.join(), PLACES_BYTES)}:${hash(values, VALUES_BYTES)}`;
}

/** Two ids of 64 bits can be the same double. */
function withAllDigits(_name: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown {
  return typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? { 'millrace:digits': source } : value;
}
