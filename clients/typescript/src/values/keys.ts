/**
 * Keys as programs see them: strings of digits, each of a kind. A JavaScript number cannot hold
 * every key, because keys exceed 2^53 from partition 4 on.
 */
import type { KeyKind } from '../api/gen/key-kind.ts';
import { invalidArgument } from '../errors/errors.ts';

declare const kindOfKey: unique symbol;

export type { KeyKind };

/**
 * The key of something, as decimal digits. The compiler knows the kind of keys that the client
 * returns, so that a job key cannot be passed as an instance key. A plain string from a URL or a
 * database fits everywhere.
 */
export type Key<K extends KeyKind = KeyKind> = string & { readonly [kindOfKey]?: K };
/** Key of a deployed version of a process. */
export type ProcessDefinitionKey = Key<'processDefinition'>;
export type ProcessInstanceKey = Key<'processInstance'>;
export type ElementInstanceKey = Key<'elementInstance'>;
export type JobKey = Key<'job'>;
export type IncidentKey = Key<'incident'>;
export type UserTaskKey = Key<'userTask'>;

/**
 * A key as calls accept it: one that the client returned, or digits from elsewhere, as text or
 * bigint.
 */
export type KeyInput<K extends KeyKind = KeyKind> = Key<K> | bigint;

const KEY_MIN = -(2n ** 63n);
const KEY_MAX = 2n ** 63n - 1n;

/**
 * Marks digits as a key of a kind, for functions of your own that ask for one. Calls of the client
 * need no marking. Throws MillraceError INVALID_ARGUMENT for what is no 64-bit integer in decimal
 * digits.
 *
 * @example
 * const processInstanceKey = key<'processInstance'>('2251799813685249');
 */
export function key<K extends KeyKind>(digits: KeyInput): Key<K> {
  return keyFromWire(keyToWire(digits));
}

/** Converts a key for the wire. Throws MillraceError INVALID_ARGUMENT for what is no key. */
export function keyToWire(digits: KeyInput): bigint {
  if (typeof digits !== 'bigint' && (typeof digits !== 'string' || !/^-?\d{1,19}$/.test(digits))) throw notAKey(digits);
  const value = BigInt(digits);
  if (value < KEY_MIN || value > KEY_MAX) throw notAKey(digits);
  return value;
}

/** Converts a key from the wire. */
export function keyFromWire<K extends KeyKind>(value: bigint): Key<K> {
  return value.toString();
}

function notAKey(value: unknown): Error {
  const got = Object(value) === value ? 'an object: pass its key' : `${typeof value} ${JSON.stringify(String(value))}`;
  return invalidArgument(`Expected a key as a string of decimal digits within 64 bits, but got ${got}`);
}
