/**
 * The schedules of a partition. A schedule is frozen while it moves to another partition: it is then out of the table, but still counts.
 */

import { TenantUse } from '../../protocol/shared-limit.ts';
import { type ScheduleValue, scheduleName } from '../../protocol/values/schedule.ts';
import { indexBy } from './group-index.ts';
import { DueIndex } from './heap.ts';
import type { Moves } from './moves.ts';
import { ScheduleIndex } from './schedule-index.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export interface ScheduleRow {
  readonly value: ScheduleValue;
}

export function nameOfSchedule({ tenantId, scheduleId }: Pick<ScheduleValue, 'tenantId' | 'scheduleId'>): string {
  return scheduleName(tenantId, scheduleId);
}

/** Schedules by key, by name, and by the run that has not ended. */
export class Schedules {
  readonly table: Table<number, ScheduleRow>;
  readonly due: DueIndex<ScheduleRow>;
  /** With the frozen ones. */
  readonly count = new TenantUse();
  /** With the frozen ones. */
  readonly index = new ScheduleIndex();
  /** The length of all variables. */
  readonly characters = new TenantUse();
  /** The frozen schedules, by name. */
  readonly #frozen = new Map<string, ScheduleValue>();
  readonly #byName;
  readonly #byRun;

  constructor(undoLog: UndoLog, moves: Moves) {
    this.table = new Table('schedules', undoLog);
    this.due = new DueIndex(this.table, ({ value: { progress } }) => (progress.dueAtMs < 0 ? undefined : progress.dueAtMs));
    this.#byName = indexBy(this.table, ({ value }) => nameOfSchedule(value));
    this.#byRun = indexBy(this.table, ({ value: { progress } }) => (progress.runKey < 0 ? undefined : progress.runKey));
    this.table.watch((_key, before, after) => {
      const tenantId = (after ?? before)?.value.tenantId ?? '';
      this.count.add(tenantId, Number(after !== undefined) - Number(before !== undefined));
      this.characters.add(tenantId, (after?.value.settings.variables.length ?? 0) - (before?.value.settings.variables.length ?? 0));
      this.#reindex(before?.value, after?.value);
    });
    moves.departures.watch((_key, before, after) => {
      for (const { value } of before?.phase === 'SEALED' ? before.value.rows.schedules : []) {
        this.#frozen.delete(nameOfSchedule(value));
        this.count.add(value.tenantId, -1);
        this.#reindex(value, undefined);
      }
      for (const { value } of after?.phase === 'SEALED' ? after.value.rows.schedules : []) {
        this.#frozen.set(nameOfSchedule(value), value);
        this.count.add(value.tenantId, 1);
        this.#reindex(undefined, value);
      }
    });
  }

  /** With the frozen ones. */
  get size(): number {
    return this.count.total;
  }

  keyOf(name: string): number | undefined {
    return this.#byName.first(name);
  }

  /** With the frozen ones. */
  named(name: string): ScheduleValue | undefined {
    return this.table.get(this.keyOf(name))?.value ?? this.frozen(name);
  }

  frozen(name: string): ScheduleValue | undefined {
    return this.#frozen.get(name);
  }

  /** The key of the schedule whose last run this is. */
  ofRun(processInstanceKey: number): number | undefined {
    return this.table.size === 0 ? undefined : this.#byRun.first(processInstanceKey);
  }

  /**
   * After a restore: marks the schedules that may have started runs in the lost period, which ends at `lostUntilMs`, and makes them due.
   * Their next command skips those occurrences. The mark is part of the row, so it survives a move.
   */
  noteLoss(lostUntilMs: number): void {
    for (const [key, { value }] of [...this.table.entries()]) {
      const { dueAtMs, waiting } = value.progress;
      if (waiting.length > 0 || (dueAtMs >= 0 && dueAtMs <= lostUntilMs))
        this.table.put(key, { value: { ...value, progress: { ...value.progress, lostUntilMs, dueAtMs: 0 } } });
    }
  }

  /** With the frozen ones, in any order. */
  *all(): Generator<ScheduleValue> {
    for (const [, { value }] of this.table.entries()) yield value;
    yield* this.#frozen.values();
  }

  /** Within a step of a move, a schedule is both in the table and frozen. */
  #reindex(before: ScheduleValue | undefined, after: ScheduleValue | undefined): void {
    const name = nameOfSchedule((after ?? before) as ScheduleValue);
    this.index.count(before?.progress, -1);
    this.index.count(after?.progress, 1);
    this.index.place(name, (after ?? this.named(name))?.progress);
  }
}
