/**
 * Finds where a partition's clock was set back, for a restore from the archive to a given time. The commands before such a reset have time
 * stamps in the future, so a restore that went by time stamps alone would stop too early.
 */
import { BatchReader } from '../../../core/protocol/batch-codec.ts';
import { lastEntryOf } from '../../partition/log/batch.ts';
import { isRecord } from '../../partition/replica/raft/raft-entries.ts';
import type { LogRun } from '../archive/catalogue.ts';
import { readLog } from '../archive/format/log-chunks.ts';
import type { PartitionPlace } from '../archive/format/timelines.ts';

/**
 * Resolves with the position of a command after the last reset whose time is at most `toMs`; 0 if there is none. The restore keeps
 * everything up to that position, whatever its time stamps.
 */
export async function findReset(place: PartitionPlace, { chunks, bases }: LogRun, toMs: number | undefined): Promise<number> {
  if (toMs === undefined) return 0;
  const basePosition = bases.findLast(({ timeMs }) => timeMs <= toMs)?.position ?? 0;
  // A reset shows as a chunk that ends earlier than the one before it. After an outage of the store, one chunk may have it all.
  const lastIndex = chunks.findLastIndex(({ untilMs }) => untilMs <= toMs);
  const candidates = chunks.filter((chunk, index) => index <= lastIndex || isSetBack(chunks[index - 1], chunk));
  // Search backwards, because the last chunk may have only events, and no command.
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
