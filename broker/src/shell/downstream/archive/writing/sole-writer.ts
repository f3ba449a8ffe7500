/**
 * Checks that a leader is the only writer of its partition in the archive, and that the other partitions are written to the same store.
 * Another writer is a different cluster, or a clone: a broker that was started on a copy of this one's data. A clone shows itself by chunks
 * (uploaded pieces of log) that differ from this leader's log.
 */
import { putDispute } from '../format/disputes.ts';
import { type LogChunk, listChunks } from '../format/log-chunks.ts';
import { ignoreDamage } from '../format/objects.ts';
import { claimArchive, listPartitions, type PartitionPlace } from '../format/timelines.ts';
import { type ArchiveEnd, checkSamePast, findFork } from './archive-end.ts';
import { type ArchivedReplica, type ArchiverParts, partitionCountOf } from './archiver-parts.ts';

/** Time between two looks for foreign chunks, while the partition writes and while it is idle. In milliseconds. */
const BUSY_MS = 10_000;
const IDLE_MS = 60_000;
/** Time after which the archive's owner is read again, and between two checks for a partition that is missing. In milliseconds. */
const SETTLE_MS = 5_000;
/** Looks in a row that must miss a partition. A new one needs a moment for its first object. */
const MISSES_MIN = 2;

/** It lasts as long as the replica leads in one term. */
export class SoleWriter {
  readonly #parts: ArchiverParts;
  readonly #replica: ArchivedReplica;
  readonly #place: PartitionPlace;
  /** Chunks that begin before this position are known to match this leader's log. */
  #checkedPosition: number | undefined;
  #wasWriting = false;
  #isDisputed = false;
  #hasNoted = false;
  #hasOwner = false;
  #misses = 0;
  #missingId = 0;
  /** By the monotonic clock. */
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #settleAtMs = Number.POSITIVE_INFINITY;

  constructor(parts: ArchiverParts, replica: ArchivedReplica, place: PartitionPlace) {
    this.#parts = parts;
    this.#replica = replica;
    this.#place = place;
  }

  /** Empty if the store has all partitions. */
  get problem(): string {
    return this.#misses < MISSES_MIN ? '' : notShared(this.#place, this.#missingId);
  }

  /** Call it when the end of the archive was read and compared. */
  opened(end: ArchiveEnd | undefined): void {
    const nowMs = this.#parts.platform.clock.monotonicMs();
    if (!this.#isDisputed) [this.#checkedPosition, this.#checkedAtMs] = [end?.chunkPosition ?? 0, nowMs];
    this.#settleAtMs = Math.min(this.#settleAtMs, nowMs + SETTLE_MS);
  }

  /**
   * Call it before each write. Rejects if another cluster or a clone has written. A clone passes its own first check only while the
   * original is idle, so chunks are checked whenever this leader changes between idle and writing, and periodically.
   */
  async look(end: ArchiveEnd | undefined): Promise<void> {
    const nowMs = this.#parts.platform.clock.monotonicMs();
    if (nowMs >= this.#settleAtMs) await this.#settle(nowMs);
    if (end === undefined) return;
    const isWriting = this.#replica.committedLog.committedPosition > end.position;
    const isDue = this.#isDisputed || isWriting !== this.#wasWriting || nowMs - this.#checkedAtMs >= (isWriting ? BUSY_MS : IDLE_MS);
    if (isDue) await this.checkChunks(end);
    this.#wasWriting = isWriting;
  }

  /** Rejects if a chunk differs from this leader's log. Chunks of a former leader may overlap, but they match. */
  async checkChunks(end: ArchiveEnd): Promise<void> {
    const suspects = new Set<LogChunk>();
    let longest: LogChunk | undefined;
    for await (const chunk of listChunks(this.#place, Math.min(this.#checkedPosition ?? 0, end.chunkPosition))) {
      if (longest !== undefined && chunk.firstPosition <= longest.lastPosition) suspects.add(longest).add(chunk);
      if (chunk.lastPosition > end.position) suspects.add(chunk);
      if (chunk.lastPosition > (longest?.lastPosition ?? 0)) longest = chunk;
    }
    this.#isDisputed = suspects.size > 0;
    for (const chunk of suspects) await checkSamePast(this.#place, chunk, this.#replica.committedLog).catch(ignoreDamage);
    this.#isDisputed = false;
    [this.#checkedPosition, this.#checkedAtMs] = [end.chunkPosition, this.#parts.platform.clock.monotonicMs()];
  }

  /**
   * Writes a warning for restores if the archive matched this leader's log earlier, and has diverged since. A broker on an old copy of the
   * data never matched, so it writes nothing.
   */
  async noteDispute(): Promise<void> {
    if (this.#checkedPosition === undefined || this.#hasNoted) return;
    try {
      const fork = await findFork(this.#place, this.#checkedPosition, this.#replica.committedLog);
      if (fork === undefined) return;
      // The clock of a clone may be ahead, so the time is capped at the present.
      await putDispute(this.#place, { ...fork, sharedMs: Math.min(fork.sharedMs, this.#parts.platform.clock.nowMs()) });
      this.#hasNoted = true;
    } catch {
      // The next try of the upload fails in the same way, and repeats this.
    }
  }

  async #settle(nowMs: number): Promise<void> {
    const { store, timeline } = this.#place;
    const { clusterId, firstPartitionCount } = this.#parts;
    // Two clusters may have found the store empty at the same moment. The later claim counts.
    if (!this.#hasOwner) await claimArchive(store, { identity: timeline, clusterId, firstPartitionCount });
    this.#hasOwner = true;
    const ids = Array.from({ length: partitionCountOf(this.#parts, this.#replica) }, (_, index) => index + 1);
    const found = ids.length === 1 ? ids : (await listPartitions(store, timeline)).map(({ partitionId }) => partitionId);
    this.#missingId = ids.find((id) => !found.includes(id)) ?? 0;
    this.#misses = this.#missingId === 0 ? 0 : this.#misses + 1;
    this.#settleAtMs = this.#misses === 0 ? Number.POSITIVE_INFINITY : nowMs + SETTLE_MS;
  }
}

export function notShared({ store }: PartitionPlace, partitionId: number): string {
  return `the archive ${store.location}, as this broker sees it, lacks partition ${partitionId}: give all brokers the same --archive, and check that each has mounted it`;
}
