/** Hashes the input of a call, so that a repeated request id can be told from one that is used for another call. */

import { hash } from 'node:crypto';
import { TRACE_VARIABLE } from '../../../../core/protocol/job-definition.ts';

/**
 * The member that marks a value as encrypted or stored externally. Such a value differs each time that it is written, so only its path
 * counts.
 */
const ENVELOPE = 'millrace:codec';
/** Characters of the two hashes: of the paths of such values, and of all other values. */
const PLACES_LENGTH = 8;
const VALUES_LENGTH = 16;
/** Finds integers that a double may not hold exactly. An input without one is parsed without a reviver, which is several times faster. */
const LONG_NUMBER = /\d{16}/;

/**
 * The order of members and the spelling of JSON do not count, because SDKs differ in them. Nor does the context of a trace, which
 * each call has anew. `salt` keeps a small input from being guessed by its hash. `target` counts like a value.
 */
export function inputDigestOf(input: string, salt: string, target = ''): string {
  const places: string[] = [];
  const canonical = (value: unknown, path: readonly (string | number)[]): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((item: unknown, index) => canonical(item, [...path, index]));
    if (ENVELOPE in value) return void places.push(JSON.stringify(path));
    const members = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(members.map(([name, member]) => [name, canonical(member, [...path, name])]));
  };
  const parsed = JSON.parse(input || '{}', LONG_NUMBER.test(input) ? withAllDigits : undefined) as object;
  const values = JSON.stringify([target, canonical({ ...parsed, [TRACE_VARIABLE]: undefined }, [])]);
  const digest = (text: string, length: number): string => hash('sha256', salt + text, 'base64').slice(0, length);
  return `${digest(places.join(), PLACES_LENGTH)}:${digest(values, VALUES_LENGTH)}`;
}

/** The digest of a call that names a process or a message, and has variables. Empty without a request id. */
export function callDigestOf(requestId: string, target: string, variables: string): string {
  return requestId && inputDigestOf(variables, requestId, target);
}

/** Keeps all digits of a large integer, because two 64-bit ids can be the same double. */
function withAllDigits(_name: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown {
  return typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? { 'millrace:digits': source } : value;
}
