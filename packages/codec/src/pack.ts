/**
 * The first, synchronous half of writing: it copies a value into the form that JSON would give it. Names are escaped, and binary
 * values and references become leaves that JSON writes as envelopes.
 */
import { isUint8Array } from 'node:util/types';
import { checkVariables, MillraceError } from '@millrace/client';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { escaped, type Fields, MEMBER, type Members } from './envelope.ts';
import { type Reference, referenceOf, unopenedOf } from './reference.ts';

/** Deeper values are taken for cycles. */
const DEPTH_MAX = 1_000;

export class Binary {
  readonly bytes: Buffer;

  constructor(bytes: Uint8Array) {
    // The caller may reuse its buffer before a store has taken it.
    this.bytes = Buffer.from(bytes);
  }

  toJSON(): Members {
    return { [MEMBER]: { v: 1, type: 'bytes', data: this.bytes.toString('base64') } };
  }
}

/** An envelope that is ready. */
export class Written {
  readonly fields: Fields;
  /** Of one that a handler passes on. */
  readonly reference: Reference | undefined;

  constructor(fields: Fields, reference?: Reference) {
    this.fields = fields;
    this.reference = reference;
  }

  toJSON(): Members {
    return { [MEMBER]: this.fields };
  }
}

/** Whether a part of a packed value has members. */
export function isMembers(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Binary || value instanceof Written);
}

/** Throws a `MillraceError` for what the client refuses without a codec, too. */
export function pack(value: unknown, name = '', depth = 0): unknown {
  // Once it is sealed, the client cannot see it.
  if (typeof value === 'number' && !Number.isFinite(value)) checkVariables({ [name]: value });
  if (typeof value !== 'object' || value === null) return value;
  const reference = referenceOf(value);
  if (reference !== undefined) return new Written(reference.fields, reference);
  // A copy of what `encode` has returned has these.
  if (value instanceof Binary) return value;
  if (isUint8Array(value)) return new Binary(value);
  if (depth > DEPTH_MAX)
    throw new MillraceError('INVALID_ARGUMENT', `Expected variables that can be written as JSON, but '${name}' contains itself`);
  const packPart = (key: string | number, nearest: string): unknown => {
    const fields = unopenedOf(value, key);
    return fields ? new Written(fields) : pack(Reflect.get(value, key), nearest, depth + 1);
  };
  if (Array.isArray(value)) return Array.from(value.keys(), (index) => packPart(index, name));
  const members = value as Members;
  const isRecord =
    Object.prototype.toString.call(value) === '[object Object]' && !(Symbol.iterator in value || Symbol.asyncIterator in value);
  if (isRecord && typeof members['toJSON'] !== 'function')
    return Object.fromEntries(Object.keys(members).map((key) => [escaped(key), packPart(key, key)]));
  // The client knows which of the other objects JSON would damage.
  checkVariables({ [name]: value });
  return pack(parseJson(stringifyJson(value) ?? 'null'), name, depth + 1);
}
