/**
 * Estimates the disk space that accepted work will still need, for all replicas of a process: to compact each store, and to write what the
 * stores and the history have not taken from the log yet. New work gets only the rest. These "claims" come on top of a fixed reserve.
 */
import type { Log } from '../../log/log.ts';
import { placeBefore } from '../../log/segment.ts';
import type { StateStore } from '../../store/state-store.ts';

const MIB = 1024 * 1024;
/** RocksDB frees space only by copying the rows that remain, up to this much at once: its `max_compaction_bytes`. */
const COMPACTION_BYTES_MAX = 1600 * MIB;
/**
 * Until a compaction, a changed row is on the disk twice. For example, a lease rewrites the input of its job. Up to this much is claimed
 * for that, which is also what RocksDB allocates in advance for one file: its `target_file_size_base`.
 */
const TABLE_FILE_BYTES = 64 * MIB;
/** Records that the store lacks will be in one of its files, and in the copy of that. */
const STORED_COPIES = 2;
/**
 * The most that is claimed for a history (the database for queries) that lags. While it writes more, the log that it has read is deleted.
 */
const HISTORY_BYTES_MAX = 128 * MIB;

/** What a replica has on the disk. */
export interface DiskUser {
  readonly log: Pick<Log, 'segmentAt' | 'firstPosition' | 'lastPosition'>;
  readonly store: Pick<StateStore, 'durablePosition' | 'files'>;
  /** The history and the exporters have the records up to here. */
  readonly exportedPosition: number;
  /** Variables that have come into the state since the store was flushed. They can be larger than their log. */
  readonly unflushedPayloadBytes: number;
}

/** Returns the free bytes that a compaction of a store needs. */
export function compactionBytes(tableBytes: number): number {
  return Math.min(tableBytes, COMPACTION_BYTES_MAX);
}

export class DiskClaims {
  readonly #processes: number;
  readonly #claims = new Map<number, number>();

  /** `processes`: how many brokers share the disk. The others are taken to claim as much as this one. */
  constructor(processes: number) {
    this.#processes = processes;
  }

  /** Number of replicas on the disk. */
  get replicas(): number {
    return this.#processes * Math.max(1, this.#claims.size);
  }

  /** The sum of all claims. */
  get bytes(): number {
    let bytes = 0;
    for (const claim of this.#claims.values()) bytes += claim;
    return this.#processes * bytes;
  }

  /** Renews the claim of a replica. Returns what all claims leave of `freeBytes`; negative if they need more. */
  renew(partitionId: number, { log, store, exportedPosition, unflushedPayloadBytes }: DiskUser, freeBytes: number): number {
    const { files, durablePosition } = store;
    const tableBytes = files?.tableBytes ?? 0;
    const ofCompaction = compactionBytes(tableBytes) + Math.min(tableBytes, TABLE_FILE_BYTES);
    const ofStore = ofCompaction + STORED_COPIES * Math.max(bytesBehind(log, durablePosition), unflushedPayloadBytes);
    const ofHistory = Math.min(HISTORY_BYTES_MAX, bytesBehind(log, exportedPosition));
    this.#claims.set(partitionId, ofStore + ofHistory);
    // A running compaction has already written a part of its claim, which must not count twice. Measuring that reads the folder, so it is
    // done only when space is short.
    if (files !== undefined && freeBytes < 2 * this.bytes)
      this.#claims.set(partitionId, Math.max(0, ofStore - files.temporaryBytes()) + ofHistory);
    return freeBytes - this.bytes;
  }

  release(partitionId: number): void {
    this.#claims.delete(partitionId);
  }
}

/** The size of the log after a position, as exactly as the indexes of its segments tell. */
function bytesBehind(log: DiskUser['log'], position: number): number {
  let bytes = 0;
  for (let next = Math.max(position + 1, log.firstPosition); next <= log.lastPosition;) {
    const segment = log.segmentAt(next);
    if (segment === undefined || segment.lastPosition < next) break;
    bytes += segment.endOffset - placeBefore(segment, next).offset;
    next = segment.lastPosition + 1;
  }
  return bytes;
}
