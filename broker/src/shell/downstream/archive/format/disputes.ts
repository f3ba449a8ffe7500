/**
 * Records a dispute in the archive (the continuous backup): two running brokers, the original and a clone of its data, have written
 * different logs for one partition. The archive keeps the log of the one that wrote first, and cannot tell which is the original. Only the
 * other broker notices, and it may be gone when somebody restores. So it leaves a note, an empty document, to warn restores.
 */
import { ArchiveError, type ArchiveStore } from '../stores/archive-store.ts';
import { putDocument } from './objects.ts';
import type { PartitionPlace } from './timelines.ts';

/** A note's name holds all its data (partition, position, time), so a note with damaged content still counts. */
const NOTE_NAME = /\/(\d+)-(\d+)-(\d+)\.json$/;

/** The archive has log that the broker has not written. */
export class AnotherPast extends ArchiveError {}

/** Where the two logs of a partition diverge. */
export interface Fork {
  /** The chunks that begin here or later may be those of a clone. */
  readonly position: number;
  /** Both logs have the same commands up to this time. Milliseconds since 1970. */
  readonly sharedMs: number;
}

/** The summary of all notes of a timeline (one unbroken history of the cluster). */
export interface Dispute {
  /** The earliest {@link Fork.position} by partition id. */
  readonly positions: ReadonlyMap<number, number>;
  /** The earliest {@link Fork.sharedMs}. */
  readonly sharedMs: number;
  /** The cause, and how the notes are removed. Both are clauses for messages. */
  readonly cause: string;
  readonly dismissal: string;
}

export function putDispute({ store, timeline, partitionId }: PartitionPlace, { position, sharedMs }: Fork): Promise<void> {
  return putDocument(store, `${folderOf(timeline)}${partitionId}-${position}-${Math.max(0, Math.floor(sharedMs))}.json`, {});
}

/** Resolves with undefined if a timeline has no notes. */
export async function readDispute(store: ArchiveStore, timeline: string): Promise<Dispute | undefined> {
  const positions = new Map<number, number>();
  let sharedMs = Number.POSITIVE_INFINITY;
  for await (const { key } of store.list(folderOf(timeline))) {
    const name = NOTE_NAME.exec(key);
    if (name === null) continue;
    const partitionId = Number(name[1]);
    positions.set(partitionId, Math.min(positions.get(partitionId) ?? Infinity, Number(name[2])));
    sharedMs = Math.min(sharedMs, Number(name[3]));
  }
  if (positions.size === 0) return undefined;
  return {
    positions,
    sharedMs,
    cause: `a copy of a broker ran beside the original, so after ${new Date(sharedMs).toISOString()} the archive ${store.location} may have its work in place of the original's in partition ${[...positions.keys()].join(', ')}`,
    dismissal: `If the original still writes this archive, stop the copy and delete ${folderOf(timeline)} in it`,
  };
}

function folderOf(timeline: string): string {
  return `disputes/${timeline}/`;
}
