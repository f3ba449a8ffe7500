/**
 * Remembers the latest erasures of personal data, and says when their purge is due: each replica then removes the erased bytes from its log
 * and its store.
 */
import type { AgeIndex } from './heap.ts';
import { REQUEST_KEPT_MS } from './requests.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/**
 * Milliseconds from an erasure to its purge. Remembered answers to requests contain results and ids, so the purge waits until they have
 * expired. The delay also lets restarting replicas get the records.
 */
const PURGE_DELAY_MS = REQUEST_KEPT_MS + 2 * 60_000;
/** The erasures of such a period share a purge, which rewrites the whole store. In milliseconds. */
const PERIOD_MS = 3 * 60_000;
/** Longest time from an erasure to the start of its purge, in milliseconds. */
export const PURGE_START_MS_MAX = PURGE_DELAY_MS + PERIOD_MS;
/** Periods that are remembered. A purge covers all earlier erasures, too. */
const PERIODS_MAX = 10;

const LATEST = 'latest';

interface Erasure {
  /** The log position of its command. */
  readonly position: number;
  readonly atMs: number;
}

export class Erasures {
  /** The last erasure of each period, the oldest first. */
  readonly #table: Table<string, { readonly erasures: readonly Erasure[] }>;
  readonly #requestAges: readonly Pick<AgeIndex<Erasure>, 'hasRowUntil'>[];

  constructor(undoLog: UndoLog, requestAges: readonly Pick<AgeIndex<Erasure>, 'hasRowUntil'>[]) {
    this.#table = new Table('erasures', undoLog);
    this.#requestAges = requestAges;
  }

  add(erasure: Erasure): void {
    const periodOf = ({ atMs }: Erasure): number => Math.floor(atMs / PERIOD_MS);
    const earlier = this.#table.get(LATEST)?.erasures.filter((one) => periodOf(one) < periodOf(erasure)) ?? [];
    this.#table.put(LATEST, { erasures: [...earlier, erasure].slice(-PERIODS_MAX) });
  }

  /** The position of the last erasure whose purge is due; 0 if there is none. A clock that was set back does not put it off. */
  duePosition(nowMs: number): number {
    const isDue = ({ atMs }: Erasure): boolean =>
      Math.abs(nowMs - atMs) >= PURGE_DELAY_MS && !this.#requestAges.some((ages) => ages.hasRowUntil(atMs));
    return this.#table.get(LATEST)?.erasures.findLast(isDue)?.position ?? 0;
  }
}
