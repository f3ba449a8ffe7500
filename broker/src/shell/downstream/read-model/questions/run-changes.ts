/** Finds runs by the time of their last change. Each source of that time has an index. */
import { POSITION, readNumber } from '../meta.ts';
import { IS_UNFINISHED_JOB } from '../schema.ts';
import { query, type Sql } from '../statements.ts';
import type { Items } from './grouped-counts.ts';
import type { PartitionNumbers } from './values.ts';

/** Each with the condition of its index. */
const SOURCES = [
  { table: 'instance', key: 'key', time: 'ended', where: 'root IS NULL AND ended IS NOT NULL' },
  { table: 'instance', key: 'key', time: 'ended', where: 'root IS NOT NULL AND ended IS NOT NULL' },
  { table: 'instance', key: 'key', time: 'started', where: 'state = 0' },
  { table: 'job', key: 'instance', time: 'updated', where: IS_UNFINISHED_JOB },
  { table: 'job', key: 'instance', time: 'reported', where: `${IS_UNFINISHED_JOB} AND reported IS NOT NULL` },
];

/** Selects at least the keys of the runs whose last change lies between two times. */
export function changedBetween(fromMs: number, untilMs: number): Sql {
  const selects = SOURCES.map(
    ({ table, key, time, where }) => `SELECT ${key} AS key FROM ${table} WHERE ${where} AND ${time} BETWEEN ? AND ?`,
  );
  return { text: selects.join(' UNION ALL '), parameters: SOURCES.flatMap(() => [fromMs, untilMs]) };
}

export function* lastRunChange({ number: partition }: PartitionNumbers): Items<'lastRunChange'> {
  const position = (yield* readNumber(POSITION)) ?? 0;
  const selects = SOURCES.map(({ table, time, where }, index) => `(SELECT max(${time}) FROM ${table} WHERE ${where}) AS time${index}`);
  const [times = {}] = yield query(`SELECT ${selects.join(', ')}`);
  return [{ partition, position, timeMs: Math.max(...Object.values(times).map(Number)) }];
}
