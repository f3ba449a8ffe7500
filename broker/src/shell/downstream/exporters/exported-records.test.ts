/** Tests what an exporter gets of the events of plain runs, which take several positions each. */
import { expect, test } from 'vitest';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { RecordBatch } from '../../partition/replica/leader/record-batch.ts';
import { packBatches } from '../../partition/replica/records/packed-records.ts';
import { recordSelection } from './exported-records.ts';
import type { ExportedPartition } from './exporter.ts';

function event(valueType: 'PLAIN_RUN' | 'JOB_BATCH', intent: string, value: object): AnyRecord {
  const header = { position: 0, sourcePosition: 1, key: 9, timestampMs: 1, operationReference: -1, requestId: 0 };
  const kind = { recordType: 'EVENT', valueType, intent, rejectionType: 'NULL_VAL', rejectionReason: '' };
  return { ...header, ...kind, value: valueTypes[valueType].codec.complete(value) } as AnyRecord;
}

test.each([50, 5_000])('an exporter goes on from any position in frames of %i bytes, without a gap or a repeat', (frameBytes) => {
  const batch = new RecordBatch(10, frameBytes);
  batch.add(event('PLAIN_RUN', 'STARTED', { input: '{"a":1,"b":2}', inputCount: 2 }));
  batch.add(event('JOB_BATCH', 'ACTIVATED', {}));
  const mark = batch.mark();
  batch.add(event('PLAIN_RUN', 'COMPLETED', {}));
  batch.cutTo(mark);
  batch.add(event('PLAIN_RUN', 'COMPLETED', { resultKey: 12 }));
  expect([batch.records, batch.lastPosition]).toEqual([15, 25]);
  const frames = batch.frames().map((frame) => ({ ...frame, term: 1, lastPosition: frame.firstPosition + frame.count - 1, entries: [] }));
  const partition = { partitionId: 1, number: 1, deploymentPartition: 1 } as ExportedPartition;
  const select = recordSelection({ spec: { recordTypes: ['event'], valueTypes: [] }, brokerVersion: '1' }, partition);
  const from = (firstPosition: number) => {
    const rest = frames.filter(({ lastPosition }) => lastPosition >= firstPosition);
    return [...select([packBatches(rest, { firstPosition, lastPosition: 25, term: 1 })], false)];
  };
  const all = from(11);
  expect(all.map(({ position }) => position)).toEqual(Array.from({ length: 15 }, (_, index) => 11 + index));
  expect(all.map(({ valueType }) => valueType)).not.toContain('PLAIN_RUN');
  for (const [index, { position }] of all.entries()) expect(from(position)).toEqual(all.slice(index));
});
