/**
 * Handles damage that a query finds in a partition's history (its SQLite file): logs it, and fetches a copy from another replica if there
 * is one. The damaged file stays in use until the copy is complete, because most of it can still be read.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { QueryProblem } from '../queries.ts';

/** Least time between two reports and copies of a partition's history, in milliseconds. The copy may be damaged, too. */
const REPEAT_MS = 60_000;

export interface HistoryDamageParts {
  readonly clock: Clock;
  readonly log: Logger;
  hasOtherReplicas(partitionId: number): boolean;
  fetchCopy(partitionId: number): void;
}

export class HistoryDamage {
  readonly #parts: HistoryDamageParts;
  readonly #reportedMs = new Map<number, number>();

  constructor(parts: HistoryDamageParts) {
    this.#parts = parts;
  }

  found(partitionId: number, cause: string): QueryProblem {
    const { clock, log, hasOtherReplicas, fetchCopy } = this.#parts;
    const isLasting = !hasOtherReplicas(partitionId);
    const remedy = isLasting
      ? "Check the disk, and restore a backup with 'millrace restore'. Until then, only queries that read the damaged part fail"
      : 'The broker fetches a copy from another replica: try again';
    const problem = `the history of partition ${partitionId} is damaged (${cause}). ${remedy}`;
    if (clock.monotonicMs() - (this.#reportedMs.get(partitionId) ?? Number.NEGATIVE_INFINITY) >= REPEAT_MS) {
      this.#reportedMs.set(partitionId, clock.monotonicMs());
      log.error({ partition: partitionId }, problem);
      if (!isLasting) fetchCopy(partitionId);
    }
    return { kind: 'unavailable', problem, isLasting };
  }
}
