/** The times of the records in a batch of the log. */
import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import { type LogBatch, lastEntryOf } from '../../../partition/log/batch.ts';
import { isRecord } from '../../../partition/replica/raft/raft-entries.ts';

export function hasRecords({ body }: LogBatch): boolean {
  return isRecord(lastEntryOf(body) ?? new Uint8Array(0));
}

/** An event has the time of its command, so no command behind a record is older than it. */
export function timeOf(batch: LogBatch | undefined, which: 'first' | 'last'): number | undefined {
  if (batch === undefined) return undefined;
  const reader = new BatchReader(batch.body);
  do reader.next();
  while (which === 'last' && reader.end < batch.body.length);
  return reader.record().timestampMs;
}
