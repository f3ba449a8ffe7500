/** Tests how records become frames of the log when the disk is full in between. */
import { expect, test } from 'vitest';
import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { isContinued } from '../../../../core/protocol/record-codec.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { lastEntryOf } from '../../log/batch.ts';
import { RecordBatch } from './record-batch.ts';

function variable(bytes: number): AnyRecord {
  return {
    position: 0,
    sourcePosition: 1,
    key: 1,
    timestampMs: 1,
    recordType: 'EVENT',
    valueType: 'VARIABLE',
    intent: 'CREATED',
    rejectionType: 'NULL_VAL',
    rejectionReason: '',
    operationReference: -1,
    requestId: 0,
    randomBytes: new Uint8Array(16),
    value: valueTypes.VARIABLE.codec.complete({ name: 'a', value: JSON.stringify('x'.repeat(bytes)) }),
  };
}

test('the last frame does not wait for another one when the commands behind it were refused', () => {
  const batch = new RecordBatch(0, 1000);
  batch.add(variable(500));
  const mark = batch.mark();
  batch.add(variable(800));
  expect(batch.frames().map(({ body }) => isContinued(lastEntryOf(body) ?? new Uint8Array()))).toEqual([true, false]);
  batch.cutTo(mark);
  expect(batch.frames().map(({ body }) => isContinued(lastEntryOf(body) ?? new Uint8Array()))).toEqual([false]);
});

test('the frames of a large batch have all other records in order, after its end was cut and its first frame dropped', () => {
  const batch = new RecordBatch(10, 2000);
  const add = (count: number): void => {
    for (let left = count; left > 0; left--) batch.add(variable(left % 7));
  };
  add(150);
  batch.encode();
  add(150);
  const mark = batch.mark();
  add(150);
  batch.cutTo(mark);
  const dropped = batch.frames()[0]?.count ?? 0;
  batch.drop(dropped);
  add(150);
  let next = 11 + dropped;
  for (const { firstPosition, count, body } of batch.frames()) {
    expect(firstPosition).toBe(next);
    expect(new BatchReader(body).rest().map(({ position }) => position)).toEqual(Array.from({ length: count }, () => next++));
    expect(body.length).toBeLessThanOrEqual(2000);
    expect(isContinued(lastEntryOf(body) ?? new Uint8Array())).toBe(next <= 460);
  }
  expect([next, batch.records]).toEqual([461, 450 - dropped]);
});
