/**
 * SQL for watching runs (enqueued jobs) in the history: which runs changed in a period, when the last change was, and which runs were
 * removed. No single column has a run's last change, so each source of that time is read through its own index.
 */
import { JOB_VERSION_TAG } from '../../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { HAS_REMOVED_RUNS, POSITION, readNumber, remembered } from '../meta.ts';
import type { QueryProblem, Statistics } from '../queries.ts';
import { IS_UNFINISHED_JOB } from '../schema.ts';
import { query, type Sql } from '../statements.ts';
import type { Condition, Items } from './grouped-counts.ts';
import type { PartitionNumbers } from './values.ts';

/** Most removed runs in one answer. */
const REMOVED_RUNS_MAX = 250;

/** The columns that can hold a run's last change, each with the condition of its partial index. */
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
  const known = yield* remembered();
  const position = Number(known.get(POSITION) ?? 0);
  const selects = SOURCES.map(({ table, time, where }, index) => `(SELECT max(${time}) FROM ${table} WHERE ${where}) AS time${index}`);
  const [times = {}] = yield query(`SELECT ${selects.join(', ')}`);
  const [removed] = known.has(HAS_REMOVED_RUNS) ? yield query('SELECT max(position) AS position FROM removed_run') : [];
  return [{ partition, position, timeMs: Math.max(...Object.values(times).map(Number)), removedAt: Number(removed?.['position'] ?? 0) }];
}

export function* removedRuns(
  _numbers: PartitionNumbers,
  { definitions, sinceMs, position, counter }: Statistics['removedRuns']['about'],
  condition: Condition,
): Items<'removedRuns'> {
  const found = yield* condition('processDefinitions', { ...definitions, versionTag: JOB_VERSION_TAG });
  if (isProblem<QueryProblem>(found)) return found;
  if ((yield* readNumber(HAS_REMOVED_RUNS)) === undefined) return [];
  const rows = yield query(
    `SELECT r.key, r.position, r.started, x.process, x.tenant FROM removed_run r JOIN definition x ON x.key = r.definition
      WHERE (r.position, r.key) > (?, ?) AND r.at >= ? AND ${found.text} ORDER BY r.position, r.key LIMIT ${REMOVED_RUNS_MAX}`,
    [position, counter, sinceMs, ...found.parameters],
  );
  return rows.map((row) => ({
    counter: Number(row['key']),
    position: Number(row['position']),
    startMs: Number(row['started']),
    processDefinitionId: String(row['process']),
    tenantId: String(row['tenant']),
  }));
}
