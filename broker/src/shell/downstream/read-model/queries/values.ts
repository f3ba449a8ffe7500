/** Converts values between queries and answers on one side and the database on the other. */
import { counterOfKey, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { type CollectionName, collections } from '../collections.ts';
import { dateMs } from '../date-text.ts';
import type { ItemField } from '../field.ts';
import type { QueryProblem } from '../queries.ts';
import type { SqlValue } from '../statements.ts';
import { DEFINITION_KEYS, REMOTE_KEYS } from './columns.ts';

/** The partition of a database. */
export interface PartitionNumbers {
  /** As operators count: from 1. */
  readonly partitionId: number;
  /** The number in the upper bits of its keys. */
  readonly number: number;
  /** The same of the deployment partition. */
  readonly deploymentPartition: number;
}

/** A field of a collection, with what its values need. */
export interface NamedField {
  /** `collection.field` */
  readonly name: string;
  readonly field: ItemField<unknown>;
}

/** A counter above all others, for keys of partitions with higher numbers. */
export const ABOVE_ALL = Number.MAX_SAFE_INTEGER;
const KEY_DIGITS = /^-?\d{1,19}$/;
/** Most characters of a wrong value in a message. */
const SHOWN_MAX = 80;
const INTEGER = /^-?\d{1,16}$/;

export function invalid(problem: string): QueryProblem {
  return { kind: 'invalid', problem };
}

/** Returns a field of a collection; undefined if it has none with this name. */
export function namedField(collection: CollectionName, name: string): NamedField | undefined {
  const fields: Readonly<Record<string, ItemField<unknown>>> = collections[collection];
  const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
  return field && { name: `${collection}.${name}`, field };
}

/** Returns SQL for a key that is stored as digits, with zeros in front: as text it has the order of the numbers. */
export function paddedKey(sql: string): string {
  return `substr('${'0'.repeat(19)}' || ${sql}, length(${sql}) + 1)`;
}

/** Returns the number of the partition that has made the keys of a field. */
export function ownerOf({ name }: NamedField, numbers: PartitionNumbers): number {
  return DEFINITION_KEYS.has(name.slice(name.indexOf('.') + 1)) ? numbers.deploymentPartition : numbers.number;
}

/**
 * Returns the stored form of a value of a filter. A key of another partition is below or above all
 * that are stored.
 */
export function toStored(field: NamedField, value: unknown, numbers: PartitionNumbers): string | number | QueryProblem {
  const { kind, enumValues, unusedValues } = field.field;
  const text = String(value);
  const wrong = (remedy: string): QueryProblem => invalid(`${field.name} is compared with '${text.slice(0, SHOWN_MAX)}': use ${remedy}`);
  switch (kind) {
    case 'key':
      return KEY_DIGITS.test(text) ? storedKey(field, BigInt(text), numbers) : wrong('a key in decimal digits');
    case 'date':
      return dateMs(text) ?? wrong('a date that exists, such as 2026-01-31T08:00:00Z');
    case 'enum': {
      const index = enumValues.indexOf(text.toUpperCase());
      return index >= 0 || unusedValues.includes(text.toUpperCase()) ? index : wrong(`one of ${enumValues.join(', ')}`);
    }
    case 'integer':
      return INTEGER.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : wrong('an integer');
    case 'flag':
      return typeof value === 'boolean' ? Number(value) : wrong('true or false');
    default:
      return text;
  }
}

function storedKey(field: NamedField, key: bigint, numbers: PartitionNumbers): string | number {
  if (REMOTE_KEYS.has(field.name)) return String(key < 0n ? 0n : key);
  const difference = partitionOfKey(key) - ownerOf(field, numbers);
  return difference === 0 ? counterOfKey(key) : difference < 0 ? -1 : ABOVE_ALL;
}

/** Returns the value of an item. */
export function fromStored(field: NamedField, stored: SqlValue | undefined, numbers: PartitionNumbers): unknown {
  const { kind, enumValues, isNullable } = field.field;
  if (stored === null || stored === undefined) {
    if (kind === 'list') return [];
    if (kind === 'map') return {};
    return isNullable ? null : kind === 'text' ? '' : null;
  }
  if (kind === 'key') return typeof stored === 'string' ? stored : String(wireKey(ownerOf(field, numbers), Number(stored)));
  if (kind === 'date') return new Date(Number(stored)).toISOString();
  if (kind === 'flag') return stored === 1;
  if (kind === 'enum') return enumValues[Number(stored)] ?? enumValues[0];
  if (kind === 'list' || kind === 'map') return JSON.parse(String(stored));
  return stored;
}
