/**
 * The first, synchronous half of encoding a value: "packing" copies it into the form that JSON would give it. Binary and offloaded values
 * become leaves that JSON writes as "envelopes", objects with the single member `millrace:codec`. User members of that name are escaped.
 * The second half, which encrypts and uploads, is in `writer.ts`.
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

/** A finished envelope, which needs no further encryption or upload. */
export class Written {
  readonly fields: Fields;
  /** Set if the envelope refers to an offloaded value that a handler passes on without having loaded it. */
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
  // Refuse NaN and infinities here: once a value is encrypted, the client's own check cannot see them.
  if (typeof value === 'number' && !Number.isFinite(value)) checkVariables({ [name]: value });
  if (typeof value !== 'object' || value === null) return value;
  const reference = referenceOf(value);
  if (reference !== undefined) return new Written(reference.fields, reference);
  // The result of `encode` contains `Binary` leaves, and a copy of that result may be encoded again.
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
