/**
 * A sorted index of the names of a partition's schedules, and totals over them. So neither a listing nor a metric has to scan all
 * schedules.
 */
import type { ScheduleProgress } from '../../protocol/values/schedule.ts';
import { RankedKeys } from './ranked-keys.ts';

/** The number of schedules in each state, and of their waiting and skipped occurrences. */
export type ScheduleSums = Record<'active' | 'paused' | 'ended' | 'failing' | 'waiting' | 'skipped', number>;

/**
 * The two lists of the index: all schedules, and those that may be failing. One with an open run may have an incident that its row lacks.
 */
const [ALL, SUSPECTS] = [0, 1];
const NAMES_PER_READ = 128;

export function isFailing({ lastRun, pausedByKey }: Pick<ScheduleProgress, 'lastRun' | 'pausedByKey'>): boolean {
  const { state, failedAttempts } = lastRun;
  return state === 'INCIDENT' || state === 'FAILED' || state === 'NOT_STARTED' || failedAttempts > 0 || pausedByKey >= 0n;
}

export class ScheduleIndex {
  readonly sums: ScheduleSums = { active: 0, paused: 0, ended: 0, failing: 0, waiting: 0, skipped: 0 };
  readonly #names = new RankedKeys<string>(Uint8Array);

  /** `progress` is undefined if there is no such schedule. */
  place(name: string, progress: ScheduleProgress | undefined): void {
    const isSuspect = progress !== undefined && (progress.runKey >= 0 || isFailing(progress));
    this.#names[progress === undefined ? 'delete' : 'add'](ALL, name);
    this.#names[isSuspect ? 'add' : 'delete'](SUSPECTS, name);
  }

  count(progress: ScheduleProgress | undefined, sign: 1 | -1): void {
    if (progress === undefined) return;
    const { sums } = this;
    const stateOfClock = progress.nextMs < 0 ? 'ended' : 'active';
    sums[progress.isPaused ? 'paused' : stateOfClock] += sign;
    sums.failing += sign * Number(isFailing(progress));
    sums.waiting += sign * progress.waiting.length;
    sums.skipped += sign * progress.skipped;
  }

  /** `onlySuspects`: those that may be failing. */
  *namesAfter(after: string, onlySuspects: boolean): Generator<string> {
    const rank = onlySuspects ? SUSPECTS : ALL;
    for (let last: string | undefined = after; last !== undefined;) {
      const names = this.#names.range(rank, rank, NAMES_PER_READ, `${last}\0`);
      yield* names;
      last = names.at(-1);
    }
  }
}
