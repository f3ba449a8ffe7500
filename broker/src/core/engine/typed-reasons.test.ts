/** The typed reason of a rejection is in the log from feature level 3 on. Below it, a rejection is what older builds write. */
import { expect, test } from 'vitest';
import { reasonOfRecord, reasonOfText } from '../protocol/legacy-texts.ts';
import { DEFINITION_NOT_FOUND } from '../protocol/reasons.ts';
import type { AnyRecord } from '../protocol/record.ts';
import { decodeRecord, encodeRecord } from '../protocol/record-codec.ts';
import { valueTypes } from '../protocol/value-types.ts';
import { OnePartition } from './testing/one-partition.suite.ts';

function rejectionAt(level: number): AnyRecord {
  const partition = new OnePartition();
  partition.run({ valueType: 'PARTITION', intent: 'CONFIGURE', key: -1, value: valueTypes.PARTITION.codec.complete({ level }) });
  const [written] = partition.create({ bpmnProcessId: 'missing' }).records;
  if (written === undefined) throw new Error('Expected a rejection, but nothing was written');
  return decodeRecord(encodeRecord({ ...written, position: 9 }));
}

test.each([1, 2])('at level %i the text alone is written, and gives the reason', (level) => {
  const record = rejectionAt(level);
  expect(record).not.toHaveProperty('typedReason');
  expect(reasonOfRecord(record)).toEqual(DEFINITION_NOT_FOUND);
});

test('at level 3 the reason is written beside the same type and text', () => {
  const [{ rejectionType, rejectionReason, value }, record] = [rejectionAt(2), rejectionAt(3)];
  expect(record).toMatchObject({ rejectionType, rejectionReason, value, typedReason: DEFINITION_NOT_FOUND });
  expect(reasonOfText(rejectionReason)).toEqual(DEFINITION_NOT_FOUND);
  expect(reasonOfRecord({ ...record, rejectionReason: 'other words' })).toEqual(DEFINITION_NOT_FOUND);
});
