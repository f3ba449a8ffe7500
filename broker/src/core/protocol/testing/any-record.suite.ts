/** Random records of every value type, for property tests. */
import * as fc from 'fast-check';
import type { Field } from '../field.ts';
import { type AnyRecord, RANDOM_BYTES, REJECTION_TYPES } from '../record.ts';
import { type ValueTypeName, valueTypes } from '../value-types.ts';

const COUNTER_MAX = 2 ** 51 - 1;

/** Any value of a field, made from what the field says of its kind. */
function anyOf(field: Field<unknown>): fc.Arbitrary<unknown> {
  const { kind } = field;
  if ('fields' in field) return fc.record(mapValues((field as unknown as { fields: Record<string, Field<unknown>> }).fields, anyOf));
  if (kind === 'text') return fc.string({ unit: 'grapheme' });
  if (kind === 'int') return fc.integer({ min: -(2 ** 51), max: 2 ** 51 });
  if (kind === 'flag') return fc.boolean();
  if (kind === 'key' || kind === 'definitionKey') return fc.integer({ min: -1, max: COUNTER_MAX });
  if (kind === 'remoteKey') return fc.bigInt({ min: -1n, max: 2n ** 63n - 1n });
  if (kind === 'document') return fc.dictionary(fc.string(), fc.integer()).map((value) => JSON.stringify(value));
  if (kind === 'bytes') return fc.uint8Array({ maxLength: 300 });
  if (kind.startsWith('word(')) return fc.constantFrom(...kind.slice(5, -1).split('|'));
  const { item } = field as unknown as { item: Field<unknown> };
  return kind.startsWith('list(')
    ? fc.array(anyOf(item), { maxLength: 4 })
    : fc.dictionary(fc.string(), anyOf(item), { noNullPrototype: true });
}

function mapValues<A, B>(object: Record<string, A>, change: (value: A) => B): Record<string, B> {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value)]));
}

/** Any record of a value type. */
export function anyRecord(name: ValueTypeName): fc.Arbitrary<AnyRecord> {
  const type = valueTypes[name];
  const header = {
    position: fc.integer({ min: 1, max: COUNTER_MAX }),
    sourcePosition: fc.integer({ min: -1, max: COUNTER_MAX }),
    key: fc.integer({ min: -1, max: COUNTER_MAX }),
    timestampMs: fc.integer({ min: 0, max: 8_640_000_000_000_000 }),
    recordType: fc.constantFrom('EVENT', 'COMMAND', 'COMMAND_REJECTION'),
    intent: fc.constantFrom(...Object.keys(type.intents)),
    rejectionType: fc.constantFrom(...REJECTION_TYPES),
    operationReference: fc.integer({ min: -1, max: COUNTER_MAX }),
    requestId: fc.integer({ min: 0, max: COUNTER_MAX }),
    randomBytes: fc.option(fc.uint8Array({ minLength: RANDOM_BYTES, maxLength: RANDOM_BYTES }), { nil: undefined }),
    actor: fc.option(fc.oneof(fc.string({ unit: 'grapheme' }), fc.constant('\nred\nname')), { nil: undefined }),
    tenantIds: fc.option(fc.array(fc.constantFrom('<default>', 'red', 'blue.2'), { maxLength: 3 }), { nil: undefined }),
    value: anyOf(type.codec),
  };
  return fc.record(header).map((record) => ({
    ...record,
    valueType: name,
    rejectionReason: record.rejectionType === 'NULL_VAL' ? '' : 'Expected é, but 日本',
  })) as fc.Arbitrary<AnyRecord>;
}
