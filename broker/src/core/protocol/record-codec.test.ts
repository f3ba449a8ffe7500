/**
 * Every value type survives the codec, older data still reads, and bytes that were once written
 * stay readable: the golden ones below.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ByteReader, ByteWriter } from './bytes.ts';
import { int, list, shape, text } from './field.ts';
import type { AnyRecord } from './record.ts';
import { decodeRecord, encodeRecord } from './record-codec.ts';
import { recordJson } from './record-json.ts';
import { anyRecord } from './testing/any-record.suite.ts';
import { type ValueTypeName, valueTypes } from './value-types.ts';

const names = Object.keys(valueTypes) as ValueTypeName[];

describe('record codec', () => {
  test.each(names)('%s survives', async (name) => {
    await fc.assert(
      fc.property(anyRecord(name), (record) => {
        expect(decodeRecord(encodeRecord(record))).toEqual(record);
      }),
      { numRuns: 40 },
    );
  });

  test.each(names)('%s is valid JSON', async (name) => {
    const origin = { partition: 5, deploymentPartition: 1, partitionId: 5, brokerVersion: '0.1.0' };
    await fc.assert(
      fc.property(anyRecord(name), (record) => {
        expect(JSON.parse(recordJson(record, origin))).toMatchObject({ valueType: name, intent: record.intent });
      }),
      { numRuns: 10 },
    );
  });

  test('names that mean something to objects are names like any other', () => {
    const value = valueTypes.JOB.codec.complete({
      customHeaders: JSON.parse('{"__proto__":"a","constructor":"b"}') as Record<string, string>,
    });
    const out = new ByteWriter();
    valueTypes.JOB.codec.write(out, value);
    expect(valueTypes.JOB.codec.read(new ByteReader(out.take()))).toEqual(value);
  });

  test('text of any length and of any script', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 5000 }), (value) => {
        const out = new ByteWriter();
        out.text(value);
        expect(new ByteReader(out.take()).text()).toBe(value);
      }),
    );
  });

  test('text whose length in bytes needs a longer number than its length in characters', () => {
    for (const value of [64, 65, 127, 128, 8191, 8192, 16_383, 16_384].flatMap((length) => ['a'.repeat(length), 'ä'.repeat(length)])) {
      const out = new ByteWriter();
      out.text(value);
      out.byte(7);
      const input = new ByteReader(out.take());
      expect([input.text(), input.byte(), input.done]).toEqual([value, 7, true]);
    }
  });

  test('every safe integer', async () => {
    await fc.assert(
      fc.property(fc.maxSafeNat(), fc.integer({ min: 0, max: 52 }), (large, shift) => {
        const value = Math.floor(large / 2 ** shift);
        const out = new ByteWriter();
        out.varint(value);
        expect(new ByteReader(out.take()).varint()).toBe(value);
      }),
    );
  });

  test('a record with fewer fields, from an older version, reads with initial values', () => {
    const older = shape({ a: text() });
    const newer = shape({ a: text(), b: int(7) });
    const out = new ByteWriter();
    older.write(out, { a: 'x' });
    expect(newer.read(new ByteReader(out.take()))).toEqual({ a: 'x', b: 7 });
  });

  test('a record with more fields, from a newer version, reads without them', () => {
    const fields = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`f${index}`, int()]));
    const newer = list(shape(fields));
    const older = list(shape({ f0: int(), f1: int() }));
    const out = new ByteWriter();
    newer.write(out, [{ ...newer.item.initial, f1: 5 }, newer.item.initial]);
    expect(older.read(new ByteReader(out.take()))).toEqual([
      { f0: 0, f1: 5 },
      { f0: 0, f1: 0 },
    ]);
  });

  test('an intent that the value type does not have is not written as another one', () => {
    expect(() => encodeRecord({ ...golden, intent: 'DONE' as never })).toThrow(`Expected an intent of ${golden.valueType}, but got DONE`);
  });

  test('bytes of a newer version are refused by name', () => {
    const bytes = encodeRecord(golden);
    bytes[0] = 6;
    expect(() => decodeRecord(bytes)).toThrow('written by a newer Millrace');
  });

  test('numbers and intents are unique', () => {
    expect(new Set(names.map((name) => valueTypes[name].number)).size).toBe(names.length);
    for (const name of names) {
      const numbers = Object.values(valueTypes[name].intents);
      expect(new Set(numbers).size, name).toBe(numbers.length);
    }
  });
});

const golden = {
  position: 12,
  sourcePosition: 9,
  key: 2251799813685,
  timestampMs: 1_700_000_000_123,
  recordType: 'EVENT',
  valueType: 'VARIABLE',
  intent: 'CREATED',
  rejectionType: 'NULL_VAL',
  rejectionReason: '',
  operationReference: 42,
  requestId: 0,
  value: valueTypes.VARIABLE.codec.complete({
    name: 'größe',
    value: '12345678901234567890',
    scopeKey: 7,
    processInstanceKey: 7,
    processDefinitionKey: 3,
    bpmnProcessId: 'order',
  }),
} as const satisfies AnyRecord;

describe('golden bytes', () => {
  const hex = '04420011000c06b6bce9cdc441fbd095ffbc312a483f076772c3b6c39f651431323334353637383930313233343536373839300e0e06056f72646572';
  /** Written by releases whose VARIABLE has one field less. Only the count differs. */
  const earlierHex = hex.replace('2a483f', '2a473f');
  /** As versions before 0.2 wrote it. */
  const wideHex =
    '01020011000c000000000000000a00000000000000365eba490c0200007b68e5cf8b0100002a07076772c3b6c39f651431323334353637383930313233343536373839300e0e06056f72646572093c64656661756c743e';

  test('are written as ever', () => {
    expect(Buffer.from(encodeRecord(golden)).toString('hex')).toBe(hex);
  });

  test.each([hex, earlierHex, wideHex])('are read as ever: %s', (bytes) => {
    expect(decodeRecord(Buffer.from(bytes, 'hex'))).toEqual(golden);
  });
});
