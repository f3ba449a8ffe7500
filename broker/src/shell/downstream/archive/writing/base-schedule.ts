/**
 * Decides when the leader of a partition writes a base (a full backup of state and history) to the archive, and deletes expired objects.
 */

import { Backoff } from '../../../platform/backoff.ts';
import { type Base, type BaseFacts, completeBases } from '../format/bases.ts';
import type { ArchiveEnd } from './archive-end.ts';
import { partitionCountOf } from './archiver-parts.ts';
import { applyRetention } from './retention.ts';
import { type BaseOrder, putOrigin, takeBase } from './take-base.ts';

/** Pauses after a base has failed. They grow long, because a try may upload much. */
const RETRY_PAUSES = { firstMs: 2_000, maxMs: 600_000 };
/** Old objects are deleted at least this often, and four times within the time that the log is kept. In milliseconds. */
const RETENTION_MS_MAX = 3_600_000;
/**
 * A new leader begins with this pause between deletions, and doubles it. Objects age only by the time between two deletions of one leader,
 * so with frequent elections a long pause would let nothing expire. In milliseconds.
 */
const RETENTION_MS_MIN = 300_000;

/** A base whose time is further ahead of both the clock and the log came from a wrong clock. In milliseconds. */
const AHEAD_MS_MAX = 3_600_000;

/** Runs the bases of all partitions of a broker one after the other, which limits memory and copies of the history. */
export type InTurn = <T>(run: () => Promise<T>) => Promise<T>;

/** It lasts as long as the replica leads in one term. */
export class BaseSchedule {
  readonly #order: BaseOrder;
  readonly #inTurn: InTurn;
  #bases: readonly Base[] = [];
  #taking = 0;
  #isDeleting = false;
  readonly #backoff: Backoff;
  /** By the monotonic clock. */
  #retryAtMs = 0;
  #retentionAtMs = 0;
  #deletedAtMs: number | undefined;
  #retentionMs = RETENTION_MS_MIN;
  #problem = '';

  constructor(order: BaseOrder, inTurn: InTurn) {
    this.#order = order;
    this.#backoff = new Backoff(RETRY_PAUSES, order.parts.platform.random);
    this.#inTurn = inTurn;
  }

  /** Why the last base has failed; empty if it has not. */
  get problem(): string {
    return this.#problem;
  }

  /** Time of the newest base; 0 if there is none. */
  get newestMs(): number {
    return Math.max(0, ...this.#bases.map(({ timeMs }) => timeMs));
  }

  /** Reads which bases the archive has. */
  async load(): Promise<void> {
    this.#bases = await completeBases(this.#order.place, (message) => this.#warn(message));
  }

  async beginAtOrigin(timeMs: number): Promise<void> {
    this.#bases = [await putOrigin(this.#order, timeMs)];
  }

  /** The newest base that can be restored with the log up to this end. */
  covering(end: ArchiveEnd): Base | undefined {
    return this.#bases.findLast((base) => base.firstLogPosition >= end.runPosition && isReached(base, end));
  }

  has({ id }: Base): boolean {
    return this.#bases.some((base) => base.id === id);
  }

  /** Begins what is due, in the background. */
  look(end: ArchiveEnd): void {
    const { platform, settings } = this.#order.parts;
    const nowMs = platform.clock.monotonicMs();
    const reason = this.#taking > 0 || nowMs < this.#retryAtMs ? undefined : this.#reasonFor(end);
    if (reason !== undefined) this.take(reason, end).catch(() => undefined);
    // A restored cluster deletes nothing until it is resumed, because the operator may find that the restore must be repeated.
    if (this.#isDeleting || nowMs < this.#retentionAtMs || this.#order.replica.state().timeline.isPaused) return;
    this.#retentionAtMs = nowMs + Math.min(this.#retentionMs, settings.keepLogMs / 4);
    this.#retentionMs = Math.min(RETENTION_MS_MAX, 2 * this.#retentionMs);
    void this.#deleteOld(nowMs - (this.#deletedAtMs ?? nowMs));
    this.#deletedAtMs = nowMs;
  }

  async take(reason: BaseFacts['reason'], end: ArchiveEnd): Promise<Base> {
    const { parts, place } = this.#order;
    this.#taking++;
    try {
      const base = await this.#inTurn(() => takeBase(this.#order, reason, end));
      this.#bases = [...this.#bases.filter((other) => other.firstLogPosition >= end.runPosition).slice(-1), base];
      this.#problem = '';
      this.#backoff.reset();
      parts.log.info({ partition: place.partitionId, position: base.position, reason }, 'a base is in the archive');
      return base;
    } catch (error) {
      this.#problem = `no base can be taken: ${(error as Error).message}`;
      this.#warn(this.#problem);
      this.#retryAtMs = parts.platform.clock.monotonicMs() + this.#backoff.nextMs();
      throw error;
    } finally {
      this.#taking--;
    }
  }

  #reasonFor({ runPosition, untilMs }: ArchiveEnd): BaseFacts['reason'] | undefined {
    const { platform, settings } = this.#order.parts;
    const { baseIntervalMs } = settings;
    const newest = this.#bases.findLast(({ firstLogPosition }) => firstLogPosition >= runPosition);
    if (newest === undefined) return this.#bases.length === 0 ? 'first' : 'gap';
    const periods = Math.floor(untilMs / baseIntervalMs) - Math.floor(newest.timeMs / baseIntervalMs);
    // A base from a clock that was far ahead must not end the schedule.
    if (periods > 0 || newest.timeMs - Math.max(untilMs, platform.clock.nowMs()) > AHEAD_MS_MAX) return 'schedule';
    // No base is due, so an earlier failure was of a requested base, and its caller has been told.
    this.#problem = '';
    return undefined;
  }

  async #deleteOld(passedMs: number): Promise<void> {
    const { parts, replica, place } = this.#order;
    this.#isDeleting = true;
    const run = { partitionCount: partitionCountOf(parts, replica), passedMs };
    await applyRetention(place, run, parts.settings).catch((error: unknown) =>
      this.#warn(`old objects of the archive cannot be deleted, and are tried again later: ${(error as Error).message}`),
    );
    this.#isDeleting = false;
  }

  #warn(message: string): void {
    const { parts, place, signal } = this.#order;
    if (!signal.aborted) parts.log.warn({ partition: place.partitionId }, message);
  }
}

/** Whether the archived log has reached what a base needs. */
export function isReached(base: Pick<Base, 'lastLogPosition' | 'timeMs'>, end: ArchiveEnd): boolean {
  return base.lastLogPosition <= end.position && base.timeMs <= end.untilMs;
}
