/**
 * Shapes of JSON values. A shape reads a value from the body of a request, and describes itself in
 * the OpenAPI document. Values are read from JSON text, so that numbers in variables keep all their
 * digits.
 */
import { JsonScan } from '../../gateway/service/requests/json-scan.ts';
import { invalidRequest } from '../http/problem-document.ts';

/** A JSON Schema as OpenAPI 3.1 has it. */
export type Schema = Readonly<Record<string, unknown>>;

/** The shape of one JSON value. `T` is what it becomes. */
export interface Shape<T> {
  readonly schema: Schema;
  /** Whether a member of an object may be missing or null. */
  readonly isOptional?: boolean;
  /**
   * Reads the value from its JSON text. Throws a RequestError if it is not valid; `at` names the
   * value in its message.
   */
  read(text: string, at: string): T;
}

type TypeOf<S> = S extends Shape<infer T> ? T : never;

function scalar<T>(schema: Schema, expected: string, isValid: (value: unknown) => boolean): Shape<T> {
  return {
    schema,
    read(text, at) {
      const value = valueOf(text, at);
      if (!isValid(value)) throw invalidRequest(`'${at}' is ${shortened(text)}: use ${expected}`);
      return (typeof value === 'string' ? value.toWellFormed() : value) as T;
    },
  };
}

function valueOf(text: string, at: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw invalidRequest(`'${at}' is not valid JSON`);
  }
}

/** Most characters of a wrong value in a message. */
const SHOWN_MAX = 80;

function shortened(text: string): string {
  return text.length <= SHOWN_MAX ? text : `${text.slice(0, SHOWN_MAX)}...`;
}

export const text: Shape<string> = scalar({ type: 'string' }, 'a string', (value) => typeof value === 'string');
export const flag: Shape<boolean> = scalar({ type: 'boolean' }, 'true or false', (value) => typeof value === 'boolean');
export const integer: Shape<number> = scalar({ type: 'integer', format: 'int64' }, 'a whole number', Number.isSafeInteger);
/** For the fields of the contract that have 32 bits. */
export const int32: Shape<number> = scalar({ type: 'integer', format: 'int32' }, 'a whole number of 32 bits', isInt32);
export const count: Shape<number> = scalar(
  { ...int32.schema, minimum: 0 },
  `a whole number from 0 to ${2 ** 31 - 1}`,
  (value) => isInt32(value) && value >= 0,
);
/** For the fields of the contract that have 64 bits. */
export const int64: Shape<bigint> = { schema: integer.schema, read: (json, at) => BigInt(integer.read(json, at)) };

function isInt32(value: unknown): value is number {
  return typeof value === 'number' && (value | 0) === value;
}

const DATE = /^(\d{4}-\d\d-(\d\d))(?:T.+(?:Z|[+-]\d\d:?\d\d))?$/i;
/** `Date.parse` alone takes "1", reads a time without an offset in the zone of the machine, and puts the 30th of February into March. */
function isDate(value: unknown): boolean {
  const [whole = '', day = '', dayOfMonth] = (typeof value === 'string' && DATE.exec(value)) || [];
  return !Number.isNaN(Date.parse(whole)) && new Date(day).getUTCDate() === Number(dayOfMonth);
}
/** A date and time in ISO 8601 with an offset, or a date alone, which begins at 00:00 UTC. */
export const date: Shape<string> = scalar(
  { type: 'string', format: 'date-time' },
  'a date such as 2026-01-31T12:00:00Z, with Z or an offset after the time',
  isDate,
);

const KEY = /^-?\d{1,19}$/;
/** A key: decimal digits as text, because JavaScript cannot hold all of them as numbers. */
export const key: Shape<bigint> = {
  schema: { type: 'string', pattern: KEY.source },
  read(text, at) {
    const value = valueOf(text, at);
    if (typeof value !== 'string' || !KEY.test(value)) throw invalidRequest(`'${at}' is ${shortened(text)}: use a key, as text of digits`);
    return BigInt(value);
  },
};

/** An object with any members, such as variables. It stays JSON text. */
export const document: Shape<string> = {
  schema: { type: 'object', additionalProperties: true },
  // The gateway checks the text when it makes the command.
  read: (text) => text,
};

/** Any JSON value. It stays JSON text. */
export const anything: Shape<string> = { schema: {}, read: (text) => text };

/** One of these values. Their case does not matter. */
export function enumValue<const W extends readonly string[]>(enumValues: W): Shape<W[number]> {
  return {
    schema: { type: 'string', enum: enumValues },
    read(text, at) {
      const value = valueOf(text, at);
      const found = typeof value === 'string' ? enumValues.find((known) => known.toUpperCase() === value.toUpperCase()) : undefined;
      if (found === undefined) throw invalidRequest(`'${at}' is ${shortened(text)}: use one of ${enumValues.join(', ')}`);
      return found;
    },
  };
}

/** Most objects in a list of a request, unless it has a lower limit. A journal may have as many entries. */
const OBJECTS_MAX = 10_000;

/** A list of values with the same shape. The items of a request are counted before any of them is read. */
export function list<T>(
  item: Shape<T>,
  itemsMax = item.schema.type === 'object' ? OBJECTS_MAX : Number.POSITIVE_INFINITY,
): Shape<readonly T[]> {
  return {
    schema: { type: 'array', items: item.schema },
    read(text, at) {
      const scan = new JsonScan(text);
      const items = scan.items();
      if (items === undefined) throw invalidRequest(`'${at}' is not a list: ${scan.problem}`);
      if (items.length > itemsMax) throw invalidRequest(`'${at}' has ${items.length} items: send 1 to ${itemsMax}, and split the call`);
      return items.map((part, index) => item.read(part, `${at}[${index}]`));
    },
  };
}

/** A member that may be missing or null. It is then undefined. */
export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return {
    schema: shape.schema,
    isOptional: true,
    read: (text, at) => (text === 'null' ? undefined : shape.read(text, at)),
  };
}

/** A member of an answer that is always there and can be null. */
export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  const { type } = shape.schema;
  return {
    schema: typeof type === 'string' ? { ...shape.schema, type: [type, 'null'] } : { anyOf: [shape.schema, { type: 'null' }] },
    read: (text, at) => (text === 'null' ? null : shape.read(text, at)),
  };
}

/**
 * An object with these members. An unknown member is refused, because it may be a misspelled one
 * that the caller relies on.
 */
export function object<M extends Readonly<Record<string, Shape<unknown>>>>(members: M): Shape<{ readonly [N in keyof M]: TypeOf<M[N]> }> {
  const names = Object.keys(members);
  return {
    schema: {
      type: 'object',
      properties: Object.fromEntries(names.map((name) => [name, members[name]?.schema])),
      required: names.filter((name) => members[name]?.isOptional !== true),
    },
    read(text, at) {
      const scan = new JsonScan(text);
      const given = scan.members();
      if (given === undefined) throw invalidRequest(`${at === '' ? 'the body' : `'${at}'`} is not a JSON object: ${scan.problem}`);
      const place = (name: string): string => (at === '' ? name : `${at}.${name}`);
      for (const name of given.keys())
        if (!Object.hasOwn(members, name))
          throw invalidRequest(`'${place(name)}' is unknown: use ${names.join(', ') || 'an empty object'}`);
      return Object.fromEntries(
        Object.entries(members).map(([name, member]) => {
          const part = given.get(name);
          if (part !== undefined) return [name, member.read(part, place(name))];
          if (member.isOptional !== true) throw invalidRequest(`'${place(name)}' is missing`);
          return [name, undefined];
        }),
      ) as { readonly [N in keyof M]: TypeOf<M[N]> };
    },
  };
}
