/**
 * Reads a backed-up log for a restore as a replica would: without Raft's own entries, and without groups of batches that lack their end.
 */
import { type LogBatch, lastEntryOf } from '../../partition/log/batch.ts';
import { CompleteBatches } from '../../partition/replica/raft/complete-batches.ts';
import type { Advance, PartitionSource } from './source.ts';

/** Yields the batches that were appended together, from those with `position` on. The progress is measured to `endPosition`. */
export async function* appendedBatches(
  source: PartitionSource,
  { position, endPosition }: { readonly position: number; readonly endPosition: number },
  advance: Advance,
): AsyncIterable<readonly LogBatch[]> {
  const from = Math.max(position, source.firstPosition);
  const complete = new CompleteBatches<LogBatch>();
  for await (const batch of source.read(from)) {
    advance(Math.min(1, (batch.lastPosition - from) / Math.max(1, endPosition - from)));
    const batches = complete.add(batch, lastEntryOf(batch.body));
    if (batches.length > 0) yield batches;
  }
}
