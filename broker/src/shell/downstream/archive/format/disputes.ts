/**
 * Notes that two running brokers had the data of one partition. The archive keeps the past of the one that wrote first, and cannot tell
 * which is the original. Only the other one learns of it, and it may be gone when somebody restores.
 */
import { ArchiveError, type ArchiveStore } from '../stores/archive-store.ts';
import { putDocument } from './objects.ts';
import type { PartitionPlace } from './timelines.ts';

const NOTE_NAME = /\/(\d+)-(\d+)\.json$/;

/** The archive has log that the broker has not written. */
export class AnotherPast extends ArchiveError {}

/** `timeMs`: when the broker has noticed it, in milliseconds since 1970. */
export function putDispute({ store, timeline, partitionId }: PartitionPlace, timeMs: number): Promise<void> {
  return putDocument(store, `${folderOf(timeline)}${partitionId}-${Math.floor(timeMs)}.json`, {});
}

/** Resolves with a warning if a timeline has such notes. */
export async function describeDisputes(store: ArchiveStore, timeline: string): Promise<readonly string[]> {
  const partitionIds = new Set<number>();
  let firstMs = Number.POSITIVE_INFINITY;
  for await (const { key } of store.list(folderOf(timeline))) {
    const name = NOTE_NAME.exec(key);
    if (name === null) continue;
    partitionIds.add(Number(name[1]));
    firstMs = Math.min(firstMs, Number(name[2]));
  }
  if (partitionIds.size === 0) return [];
  return [
    `a copy of a broker ran beside the original, which one of them noticed at ${new Date(firstMs).toISOString()}. Since the copy's start, the archive may have its work in place of the original's in partition ${[...partitionIds].join(', ')}: choose a --to before that start, or check the data before the resume. If the archive is the original's, delete ${folderOf(timeline)} in it`,
  ];
}

function folderOf(timeline: string): string {
  return `disputes/${timeline}/`;
}
