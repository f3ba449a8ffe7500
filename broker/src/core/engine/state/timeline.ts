/**
 * What a partition stores for backup and disaster recovery, in one row: the positions in other partitions' logs that it depends on, its
 * last restore, whether it is still paused after that, and how far the planned promotion of a standby has come.
 *
 * A timeline is one unbroken history of a cluster. Each restore, and each promotion of a standby, begins a new one, which is identified by
 * the log position of its event RESTORED. A planned promotion loses nothing; a restore or a forced promotion may lose the latest work.
 */

import type { Cause } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { INTAKES, UNTIL_RESUME } from '../../protocol/values/timeline.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** Key of the only row. */
const TIMELINE = 0;

interface TimelineRow {
  readonly causes: readonly number[];
  readonly isPaused: boolean;
  readonly restore?: LastRestore;
  readonly quiescence?: Quiescence;
  readonly losses?: Losses;
  /**
   * Until when the replaced timeline may have kept running, in milliseconds since 1970, or UNTIL_RESUME. Schedules skip the occurrences up
   * to then, which may have started there. It is stored only until the resume.
   */
  readonly lostUntil?: number;
}

/** The restores and forced promotions of a partition, each of which may have lost work. */
interface Losses {
  readonly count: number;
  /** All keys that were given out since the latest loss are higher than this. */
  readonly lastKey: number;
  /** The last key before the point that was restored. The keys above it, up to `lastKey`, may have been used in the lost work. */
  readonly cutKey: number;
}

/** Which attempt at a planned promotion is under way, and whether the partition still takes commands (`intake`). */
export type Quiescence = Pick<Value<'TIMELINE'>, 'attempt' | 'intake'>;

/** The last restore of a partition. The commands between `cutPosition` and `position` have had no effect. */
export interface LastRestore {
  /** The position of the last command that was kept from the former timeline. */
  readonly cutPosition: number;
  /** The position of the event RESTORED, with which this timeline begins. */
  readonly position: number;
  /**
   * Only for a promoted standby: the oldest timeline since which nothing was lost. A planned promotion takes it over from the replaced
   * cluster. After a forced one it is this timeline itself.
   */
  readonly completeSince?: number;
}

const FIRST_ROW: TimelineRow = { causes: [], isPaused: false };

/** Merges `causes` into `positions`, which has the highest log position of each partition at the index of its id minus 1. */
export function withCauses(positions: readonly number[], causes: readonly Cause[]): readonly number[] {
  const highest = [...positions];
  for (const { partitionId, position } of causes) {
    while (highest.length < partitionId) highest.push(0);
    highest[partitionId - 1] = Math.max(highest[partitionId - 1] ?? 0, position);
  }
  return highest;
}

/** Reads and changes the row. Only appliers of TIMELINE events change it. */
export class Timeline {
  readonly #table: Table<number, TimelineRow>;
  #row = FIRST_ROW;

  constructor(undoLog: UndoLog) {
    this.#table = new Table('timeline', undoLog);
    this.#table.watch((_key, _before, after) => {
      this.#row = after ?? FIRST_ROW;
    });
  }

  /**
   * The highest position of each other partition that this state depends on, at the index of its id minus 1. A consistent restore must
   * include these.
   */
  get causes(): readonly number[] {
    return this.#row.causes;
  }

  /** Whether it is paused after a restore. Then no job is activated, and only the repeats of requests between partitions become due. */
  get isPaused(): boolean {
    return this.#row.isPaused;
  }

  /** Undefined if the partition was never restored. */
  get lastRestore(): LastRestore | undefined {
    return this.#row.restore;
  }

  get losses(): Losses | undefined {
    return this.#row.losses;
  }

  get lostUntil(): number {
    return this.#row.lostUntil ?? 0;
  }

  /** Whether the leader takes no commands, because a standby is about to replace the cluster. */
  get isQuiescent(): boolean {
    const { quiescence } = this.#row;
    return quiescence !== undefined && quiescence.intake !== 'OPEN';
  }

  isAt({ attempt, intake }: Quiescence): boolean {
    return this.#row.quiescence?.attempt === attempt && this.#row.quiescence.intake === intake;
  }

  /** Whether the stored phase precedes this one. Phases only advance, so a broker that acts on an outdated request does no harm. */
  isBefore({ attempt, intake }: Quiescence): boolean {
    const { quiescence: own } = this.#row;
    return own === undefined || (attempt - own.attempt || INTAKES.indexOf(intake) - INTAKES.indexOf(own.intake)) > 0;
  }

  quiesced({ attempt, intake }: Quiescence): void {
    this.#table.put(TIMELINE, { ...this.#row, quiescence: { attempt, intake } });
  }

  note(causes: readonly Cause[]): void {
    this.#table.put(TIMELINE, { ...this.#row, causes: withCauses(this.causes, causes) });
  }

  restored(position: number, { cutPosition, promotion, ...value }: Value<'TIMELINE'>): void {
    const { causes, restore: before, losses } = this.#row;
    // A cluster can be restored or promoted again before its resume.
    const ends = [this.lostUntil, value.lostUntil];
    const lostUntil = ends.includes(UNTIL_RESUME) ? UNTIL_RESUME : Math.max(...ends);
    const completeSince = promotion === 'PLANNED' ? (before?.completeSince ?? before?.position ?? 0) : position;
    const restore = { position, cutPosition, ...(promotion !== 'NONE' && { completeSince }) };
    this.#table.put(TIMELINE, { causes, isPaused: true, restore, ...(losses && { losses }), ...(lostUntil !== 0 && { lostUntil }) });
  }

  noteLoss(lastKey: number, cutKey: number): void {
    this.#table.put(TIMELINE, { ...this.#row, losses: { count: (this.losses?.count ?? 0) + 1, lastKey, cutKey } });
  }

  resumed(): void {
    const { lostUntil: _, ...row } = this.#row;
    this.#table.put(TIMELINE, { ...row, isPaused: false });
  }
}
