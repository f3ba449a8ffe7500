/**
 * Maintains the history's time series: counts and durations of instances and jobs by interval. Additions are collected in memory and
 * written in the transaction of their records, so a crash neither loses nor repeats an event. They use the records' times, so all replicas
 * agree.
 */
import { type Dialect, isAmong } from '../dialect.ts';
import { change, query, type Statements } from '../statements.ts';
import { Additions } from './additions.ts';
import { countEarlierHistory } from './earlier-history.ts';
import { IS_OPEN_JOB } from './open-jobs-sql.ts';
import { Series } from './series.ts';
import { Stopwatches } from './stopwatches.ts';
import { addStored, addTo, COUNTERS, keptSince, partsOfKey, SumRows, sumKey } from './sum-rows.ts';

/** Rows of each step that one transaction rolls up: some milliseconds of work. */
const ROWS_PER_SLICE = 500;

export class TimeSums {
  readonly additions = new Additions();
  readonly stopwatches = new Stopwatches(this.additions);
  #series = new Series();
  /** The times at which instances have moved to another partition, by their keys. */
  readonly #left = new Map<number, number>();

  left(instanceKey: number, atMs: number): void {
    this.#left.set(instanceKey, atMs);
  }

  /** Counts the rows of a history that had no sums. */
  countEarlier(dialect: Dialect, nowMs: number): Statements<void> {
    return countEarlierHistory(dialect, this.#series, nowMs);
  }

  /**
   * Subtracts moved instances and their open jobs from the backlog. It must run after the transaction's rows were written, and before the
   * move marks them as ended.
   */
  *countLeft(dialect: Dialect): Statements<void> {
    if (this.#left.size === 0) return;
    const keys = JSON.stringify([...this.#left.keys()]);
    const text = `SELECT key AS instance, definition, CAST(NULL AS TEXT) AS type FROM instance WHERE ${isAmong(dialect, 'key')}
      UNION ALL SELECT x.instance, x.definition, x.type FROM job x WHERE ${isAmong(dialect, 'x.instance')} AND ${IS_OPEN_JOB}`;
    for (const { instance, definition, type } of yield query(text, [keys, keys])) {
      const sums = this.additions.at(Number(definition), type as string | null, this.#left.get(Number(instance)) ?? 0);
      addTo(sums, type === null ? COUNTERS.openInstances : COUNTERS.openJobs, -1);
    }
    this.#left.clear();
  }

  /** Must run after all other changes of the transaction. */
  *write(dialect: Dialect): Statements<void> {
    this.stopwatches.trim();
    yield* this.additions.write(dialect, this.#series);
  }

  /** Merges some old rows into rows of longer intervals, and deletes those that have expired. Returns whether there may be more. */
  *rollUp(dialect: Dialect, nowMs: number): Statements<boolean> {
    const since = keptSince(nowMs);
    const oldest = `SELECT * FROM (SELECT key, sums FROM time_sum WHERE key >= ? AND key < ? ORDER BY key LIMIT ${ROWS_PER_SLICE}) s`;
    const ranges = since.flatMap((fromMs, step) => [sumKey(step, 0, 0), sumKey(step, fromMs, 0)]);
    const old = yield query(since.map(() => oldest).join(' UNION ALL '), ranges);
    if (old.length === 0) return false;
    const rows = new SumRows();
    const expired = new Set<number>();
    for (const { key, sums } of old) {
      const { atMs, series } = partsOfKey(Number(key));
      const step = since.findIndex((fromMs) => atMs >= fromMs);
      if (step < 0) expired.add(series);
      else addStored(rows.of(sumKey(step, atMs, series)), sums);
    }
    yield change(`DELETE FROM time_sum WHERE ${isAmong(dialect, 'key')}`, [JSON.stringify(old.map(({ key }) => key))]);
    yield* rows.write(dialect);
    if (expired.size > 0) {
      const isUnused = 'NOT EXISTS (SELECT 1 FROM time_sum s WHERE s.series = time_series.key)';
      yield change(`DELETE FROM time_series WHERE ${isAmong(dialect, 'key')} AND ${isUnused}`, [JSON.stringify([...expired])]);
      this.#series = new Series();
    }
    return old.length >= ROWS_PER_SLICE;
  }

  /** Forgets all that is in memory: its transaction was not possible, or the tables do not exist yet. */
  clear(): void {
    this.additions.clear();
    this.stopwatches.clear();
    this.#series = new Series();
    this.#left.clear();
  }
}
