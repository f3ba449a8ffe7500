/** Finds where the time of a log was set back. The commands before that place have time stamps from a future that had not come. */
import { BatchReader } from '../../../core/protocol/batch-codec.ts';
import { lastEntryOf } from '../../partition/log/batch.ts';
import { isRecord } from '../../partition/replica/raft/raft-entries.ts';
import type { LogRun } from '../archive/catalogue.ts';
import { readLog } from '../archive/format/log-chunks.ts';
import type { PartitionPlace } from '../archive/format/timelines.ts';

/** Resolves with the position of a command that is behind the last reset before `toMs`, and not newer than that; 0 if there is none. */
export async function findReset(place: PartitionPlace, { chunks, bases }: LogRun, toMs: number | undefined): Promise<number> {
  if (toMs === undefined) return 0;
  const basePosition = bases.findLast(({ timeMs }) => timeMs <= toMs)?.position ?? 0;
  // A reset shows as a chunk that ends earlier than the one before it. After an outage of the store, one chunk may have it all.
  const lastIndex = chunks.findLastIndex(({ untilMs }) => untilMs <= toMs);
  const candidates = chunks.filter((chunk, index) => index <= lastIndex || isSetBack(chunks[index - 1], chunk));
  // The last of them may have only events.
  for (const chunk of candidates.filter(({ lastPosition }) => lastPosition > basePosition).reverse()) {
    let position = 0;
    for await (const { body } of readLog(place, [chunk], chunk.firstPosition)) {
      if (!isRecord(lastEntryOf(body) ?? new Uint8Array(0))) continue;
      for (const record of new BatchReader(body).rest())
        if (record.recordType === 'COMMAND' && record.sourcePosition <= 0 && record.timestampMs <= toMs) position = record.position;
    }
    if (position > 0) return position;
  }
  return 0;
}

function isSetBack(before: { readonly untilMs: number } | undefined, { untilMs }: { readonly untilMs: number }): boolean {
  return before !== undefined && untilMs < before.untilMs;
}
