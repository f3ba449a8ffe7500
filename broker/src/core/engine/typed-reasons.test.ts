/** A rejection has a typed reason. One that an old release has stored has only its text. */
import { expect, test } from 'vitest';
import { reasonOfRecord } from '../protocol/legacy-texts.ts';
import { DEFINITION_NOT_FOUND } from '../protocol/reasons.ts';
import type { AnyRecord } from '../protocol/record.ts';
import { decodeRecord, encodeRecord } from '../protocol/record-codec.ts';
import { OnePartition } from './testing/one-partition.suite.ts';

function stored(change: object): AnyRecord {
  const written = new OnePartition().create({ bpmnProcessId: 'missing' }).records.at(-1) as AnyRecord;
  return decodeRecord(encodeRecord({ ...written, ...change, position: 9 }));
}

test('the reason is written beside the text', () => {
  expect(reasonOfRecord(stored({ rejectionReason: 'other words' }))).toEqual(DEFINITION_NOT_FOUND);
});

test('the text alone gives the reason', () => {
  const record = stored({ typedReason: undefined });
  expect(record).not.toHaveProperty('typedReason');
  expect(reasonOfRecord(record)).toEqual(DEFINITION_NOT_FOUND);
});
