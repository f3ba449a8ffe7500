/** For each scalar type in the messages of `client.api`: how to check a value, and how to convert it to and from the wire. */
import type { PositionToken as WireToken } from '@millrace/proto/v1/position';
import { type Duration, parseDuration } from '../values/duration.ts';
import { keyFromWire, keyToWire } from '../values/keys.ts';
import { type PositionToken, tokensFromWire, tokensToWire } from '../values/position-token.ts';
import { decodeValue, decodeVariables, encodeVariablesLeniently } from '../values/variables.ts';
import { timeToWire } from '../values/wire-values.ts';
import type { ValueShape } from './shapes.ts';

const INT32_MAX = 2 ** 31 - 1;

const same = (value: unknown): unknown => value;

function ofType(expected: string, zero: unknown, ...types: readonly string[]): ValueShape {
  return { expected, zero, fits: (value) => types.includes(typeof value), toWire: same, fromWire: same };
}

function integer(min: number, max: number): ValueShape {
  const fits = (value: unknown) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max;
  return { ...ofType(`a whole number from ${min} to ${max}`, 0), fits };
}

function duration(maxMs: number): ValueShape {
  return {
    ...ofType(`a duration such as '10s', of at most ${maxMs} ms`, 0),
    fits: (value) => (typeof value === 'string' || typeof value === 'number') && Math.abs(parseDuration(value)) <= maxMs,
    toWire: (value: Duration) => parseDuration(value),
  };
}

/** The wire code has a bigint for each integer of 64 bits. */
function wide(shape: ValueShape): ValueShape {
  return { ...shape, zero: 0n, toWire: (value, name) => BigInt(shape.toWire(value, name) as number), fromWire: Number };
}

/** Serializes any JSON value. One that is no plain object is wrapped in an object first, so that it gets the same checks as variables. */
function encodeValue(value: unknown): string {
  if (typeof value === 'object' && value !== null && !Array.isArray(value) && !('toJSON' in value)) return encodeVariablesLeniently(value);
  return encodeVariablesLeniently({ value }).slice('{"value":'.length, -1);
}

export const VALUES = {
  string: ofType('a text', '', 'string'),
  bool: ofType('true or false', false, 'boolean'),
  double: ofType('a number', 0, 'number'),
  bytes: { ...ofType('a Uint8Array', Buffer.alloc(0)), fits: (value) => ArrayBuffer.isView(value) },
  int32: integer(-INT32_MAX - 1, INT32_MAX),
  uint32: integer(0, 2 ** 32 - 1),
  int64: wide(integer(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)),
  uint64: {
    ...ofType('a bigint from 0 to 2^64 - 1', 0n),
    fits: (value) => typeof value === 'bigint' && BigInt.asUintN(64, value) === value,
  },
  duration: wide(duration(Number.MAX_SAFE_INTEGER)),
  duration32: duration(INT32_MAX),
  time: { ...ofType('a time', 0n, 'object', 'number', 'string'), toWire: timeToWire, fromWire: (ms) => new Date(Number(ms)) },
  key: { ...ofType('a key as a string of digits', 0n, 'string', 'bigint'), toWire: keyToWire, fromWire: keyFromWire },
  json: { ...ofType('a JSON value', '', 'object', 'string', 'number', 'bigint', 'boolean'), toWire: encodeValue, fromWire: decodeValue },
  variables: { ...ofType('an object', '', 'object'), toWire: encodeVariablesLeniently, fromWire: decodeVariables },
  position: {
    ...ofType('one of the `positions` of a response', undefined),
    fits: (token: PositionToken | null) => Number.isInteger(token?.partitionId) && /^\d+$/.test(token?.position ?? ''),
    toWire: (token: PositionToken) => tokensToWire([token])[0],
    fromWire: (token: WireToken) => tokensFromWire([token])[0],
  },
} satisfies Record<string, ValueShape>;

/** An enum, whose values programs see as strings. */
export function enumOf(numbers: Readonly<Record<string, number>>): ValueShape {
  const words = Object.keys(numbers);
  return {
    zero: 0,
    expected: `one of ${words.join(', ')}`,
    fits: (word: string) => words.includes(word),
    toWire: (word: string) => numbers[word],
    fromWire: (number) => words.find((word) => numbers[word] === number) ?? 'unrecognized',
  };
}
