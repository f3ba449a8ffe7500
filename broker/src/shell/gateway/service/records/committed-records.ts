/** Reads the committed records of a partition for readers outside the broker. */
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { ignoreSilence } from '../../../partition/replica/silent-leader.ts';

/** Selects the records to read. */
export interface RecordRange {
  /** First position. */
  readonly from: number;
  /**
   * Whether to wait for new records. Otherwise, reading ends at the last record that is committed
   * when it starts.
   */
  readonly follow: boolean;
  /** Most records in one batch. */
  readonly batchMax: number;
}

/**
 * Yields committed records in log order, in batches of at least one. The next batch is read only
 * when the caller asks for it, so a slow reader costs no memory. Ends when the signal aborts.
 * Throws when records cannot be read. With `follow`, it waits for a leader that is silent.
 */
export async function* committedRecords(
  partition: Partition,
  { from, follow, batchMax }: RecordRange,
  signal: AbortSignal,
): AsyncGenerator<readonly AnyRecord[], void> {
  const { committedPosition: end } = partition.status();
  const reader = partition.readRecords(from);
  let position = from - 1;
  try {
    while (!signal.aborted && (follow || position < end)) {
      const records = follow ? ((await reader.next(batchMax).catch(ignoreSilence)) ?? []) : await reader.next(batchMax);
      position = records.at(-1)?.position ?? position;
      if (records.length > 0) yield records;
      else if (follow) await reader.more(signal);
      else return;
    }
  } finally {
    reader.close();
  }
}
