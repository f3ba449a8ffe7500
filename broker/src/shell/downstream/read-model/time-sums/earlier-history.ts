/**
 * Fills the time series of a history that was written before they existed, by counting its rows of instances, jobs and incidents. Those
 * rows do not tell how long jobs waited and ran, so no histograms are made.
 */
import { JOB_STATES } from '../collections.ts';
import type { Dialect } from '../dialect.ts';
import { COMPLETE_SINCE, noteSumsIncomplete, readNumber } from '../meta.ts';
import { query, type Statements } from '../statements.ts';
import { Additions } from './additions.ts';
import { IS_OPEN_JOB } from './open-jobs-sql.ts';
import type { Series } from './series.ts';
import { addTo, COUNTERS, keptSince, stepMsOf } from './sum-rows.ts';

/** Rows that one statement counts. */
const ROWS_PER_SLICE = 100_000;

const oneIf = (condition: string): string => `CASE WHEN ${condition} THEN 1 ELSE 0 END`;

/** 1 unless the row was created when its instance moved here from another partition, where it has been counted already. */
const IS_NEW = oneIf(
  'NOT EXISTS (SELECT 1 FROM instance i WHERE i.key = x.instance AND i.moved_from IS NOT NULL AND i.started = x.created)',
);

/** Each with its table, its column of the time, and what a row `x` adds to counters then. */
const EVENTS: readonly (readonly [string, string, { readonly [C in keyof typeof COUNTERS]?: string }])[] = [
  ['instance', 'started', { startedInstances: oneIf('x.moved_from IS NULL'), openInstances: '1' }],
  [
    'instance',
    'ended',
    {
      completedInstances: oneIf('x.state = 1 AND x.end_unknown = 0'),
      canceledInstances: oneIf('x.state = 2 AND x.moved_to IS NULL'),
      openInstances: '-1',
    },
  ],
  ['incident', 'created', { incidents: IS_NEW }],
  ['job', 'created', { createdJobs: IS_NEW, openJobs: '1' }],
  ['job', 'ended', { completedJobs: oneIf(`x.state = ${JOB_STATES.indexOf('COMPLETED')}`), openJobs: `${oneIf(IS_OPEN_JOB)} - 1` }],
  ['job_failure', 'at', { failedJobs: 'x.failures' }],
];

export function* countEarlierHistory(dialect: Dialect, series: Series, nowMs: number): Statements<void> {
  // A clock that is ahead must not make the history too old for the sums.
  const [newest] = yield query('SELECT started FROM instance ORDER BY key DESC LIMIT 1');
  const since = keptSince(Math.min(nowMs, Number(newest?.['started'] ?? nowMs)));
  const additions = new Additions();
  for (const [table, column, counters] of EVENTS) {
    const starts = since.map((fromMs, step) => `WHEN x.${column} >= ${fromMs} THEN x.${column} - x.${column} % ${stepMsOf(step)}`);
    const added = Object.entries(counters).map(([name, sql]) => `sum(${sql}) AS "${name}"`);
    const text = `SELECT x.definition, ${table.startsWith('job') ? 'x.type' : 'CAST(NULL AS TEXT)'} AS job_type,
      CASE ${starts.join(' ')} END AS begins, ${added.join(', ')} FROM ${table} x
      WHERE x.key >= ? AND x.key < ? AND +x.${column} >= ${since.at(-1)} GROUP BY 1, 2, 3`;
    for (let from = Number.MIN_SAFE_INTEGER; from < Number.MAX_SAFE_INTEGER;) {
      const [next] = yield query(`SELECT key FROM ${table} WHERE key >= ? ORDER BY key LIMIT 1 OFFSET ${ROWS_PER_SLICE}`, [from]);
      const to = Number(next?.['key'] ?? Number.MAX_SAFE_INTEGER);
      for (const row of yield query(text, [from, to])) {
        const sums = additions.at(Number(row['definition']), row['job_type'] as string | null, Number(row['begins']));
        for (const name of Object.keys(counters)) addTo(sums, COUNTERS[name as keyof typeof COUNTERS], Number(row[name]));
      }
      yield* additions.write(dialect, series, (atMs) => since.findIndex((fromMs) => atMs >= fromMs));
      from = to;
    }
  }
  const completeSinceMs = yield* readNumber(COMPLETE_SINCE);
  if (completeSinceMs !== undefined) yield* noteSumsIncomplete(completeSinceMs);
}
