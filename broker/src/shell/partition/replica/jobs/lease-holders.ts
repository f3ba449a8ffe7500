/**
 * Counts the leases of each worker name in all replicas of a broker. New jobs go to the worker with the fewest. Followers count too, so a
 * broker also knows what a worker holds of partitions that it does not lead, through whichever gateway.
 */
import type { JobRow } from '../../../../core/engine/state/jobs.ts';
import type { Table } from '../../../../core/engine/state/table.ts';
import type { Cancel } from '../../../platform/timers.ts';
import type { WorkerLoad } from './worker-slots.ts';

/**
 * Names without leases are dropped only once all names together exceed this many characters, and have doubled since the last clean-up. A
 * polling worker looks unused between two polls, and must not lose its turn then.
 */
const KEPT_CHARACTERS_MIN = 100_000;

/** All workers of one name. */
export interface LeaseHolder extends WorkerLoad {
  /** Open subscriptions. */
  waiters: number;
  /** Its last job has failed or timed out, or the worker has returned it unfinished. */
  isFailing: boolean;
}

export class LeaseHolders {
  /** Counts activations. Each worker remembers the count at its last one (`turn`), so that equally loaded workers take turns. */
  lastTurn = 0;
  readonly #holders = new Map<string, LeaseHolder>();
  #characters = 0;
  #charactersMax = KEPT_CHARACTERS_MIN;

  of(name: string): LeaseHolder {
    let holder = this.#holders.get(name);
    if (holder !== undefined) return holder;
    if (this.#characters > this.#charactersMax) this.#forgetUnused();
    holder = { held: 0, underWay: 0, turn: 0, waiters: 0, isFailing: false };
    this.#holders.set(name, holder);
    this.#characters += name.length;
    return holder;
  }

  /** Counts the leases of one replica until the result is called. A leased job is never paged out. */
  follow(jobs: Table<number, JobRow>): Cancel {
    let isFollowed = true;
    this.#countAll(jobs, 1);
    jobs.watch((_key, before, after) => {
      if (!isFollowed) return;
      if (after?.state === 'ACTIVATED') this.of(after.value.worker).held++;
      if (before?.state !== 'ACTIVATED') return;
      const holder = this.of(before.value.worker);
      holder.held--;
      if (after === undefined || after.state === 'PARKED') holder.isFailing = false;
      else if (isSetback(before, after)) holder.isFailing = true;
    });
    return () => {
      if (isFollowed) this.#countAll(jobs, -1);
      isFollowed = false;
    };
  }

  #countAll(jobs: Table<number, JobRow>, by: number): void {
    for (const [, { state, value }] of jobs.entries()) if (state === 'ACTIVATED') this.of(value.worker).held += by;
  }

  #forgetUnused(): void {
    for (const [name, { held, underWay, waiters }] of this.#holders)
      if (held + underWay + waiters === 0 && this.#holders.delete(name)) this.#characters -= name.length;
    this.#charactersMax = Math.max(KEPT_CHARACTERS_MIN, 2 * this.#characters);
  }
}

/**
 * Whether the worker failed the job, lost its lease, or gave it back. A job that a gateway could not deliver does not count against the
 * worker.
 */
function isSetback(before: JobRow, after: JobRow): boolean {
  return (
    after.state === 'FAILED' ||
    after.value.attempt > before.value.attempt ||
    after.value.handBacks > before.value.handBacks ||
    (after.givenBack?.count ?? 0) > (before.givenBack?.count ?? 0)
  );
}
