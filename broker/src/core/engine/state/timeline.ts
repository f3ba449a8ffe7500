/** What a restore needs to know of a partition, and whether it is paused after one. */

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
  /** See `lostUntil` of TIMELINE. Only until the resume. */
  readonly lostUntil?: number;
}

/** The restores and forced promotions of a partition. */
interface Losses {
  readonly count: number;
  /** Higher keys were given out after the last of them. */
  readonly lastKey: number;
  /** The keys above it, up to `lastKey`, belong to the work that the last of them has lost. */
  readonly cutKey: number;
}

/** How far a partition is with a planned promotion. */
export type Quiescence = Pick<Value<'TIMELINE'>, 'attempt' | 'intake'>;

/** Where the last restore of a partition has left out positions. */
export interface LastRestore {
  /** The last command of the former timeline that has happened. */
  readonly cutPosition: number;
  /** That of the event RESTORED, with which this timeline begins. */
  readonly position: number;
  /** Only of a promoted standby: the position of the oldest timeline of which it has lost nothing. After a forced promotion, its own. */
  readonly completeSince?: number;
}

const FIRST_ROW: TimelineRow = { causes: [], isPaused: false };

/** Returns the highest position of each partition in both, at the index of its id minus 1. */
export function withCauses(positions: readonly number[], causes: readonly Cause[]): readonly number[] {
  const highest = [...positions];
  for (const { partitionId, position } of causes) {
    while (highest.length < partitionId) highest.push(0);
    highest[partitionId - 1] = Math.max(highest[partitionId - 1] ?? 0, position);
  }
  return highest;
}

/** See the value type TIMELINE. */
export class Timeline {
  readonly #table: Table<number, TimelineRow>;
  #row = FIRST_ROW;

  constructor(undoLog: UndoLog) {
    this.#table = new Table('timeline', undoLog);
    this.#table.watch((_key, _before, after) => {
      this.#row = after ?? FIRST_ROW;
    });
  }

  /** The highest position of each other partition that this state depends on, at the index of its id minus 1. */
  get causes(): readonly number[] {
    return this.#row.causes;
  }

  /** While it is, no job is activated, and nothing becomes due but the repeats of requests between partitions. */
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

  /** Phases only advance, so a broker that has read an outdated request does no harm. */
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
