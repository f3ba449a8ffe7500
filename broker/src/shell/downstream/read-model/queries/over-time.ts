/**
 * The statistic `overTime`: counts, backlog and durations of instances and jobs for each interval of a period. It reads sums that the
 * history keeps by interval, in one series for each tenant, process and job type.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { boundOf, type Durations, durationsOf } from '../../../../summaries/durations.ts';
import { dateMs } from '../date-text.ts';
import { remembered, SUMS_INCOMPLETE_UNTIL } from '../meta.ts';
import type { QueryProblem } from '../queries.ts';
import { query, type Sql, type SqlRow, type Statement } from '../statements.ts';
import { IS_STOPPED_BY_ERROR } from '../time-sums/open-jobs-sql.ts';
import type { OverTime } from '../time-sums/over-time-types.ts';
import { addStored, BINS_MAX, COUNTERS, HISTOGRAMS, MINUTE_MS, partsOfKey, type Sums, startOf, stepMsOf } from '../time-sums/sum-rows.ts';
import type { Condition, Items } from './grouped-counts.ts';
import { invalid, type PartitionNumbers } from './values.ts';

/** Intervals of one answer. */
const INTERVALS_MAX = 1_000;
/** Rows of one partition that a query reads. */
const ROWS_MAX = 100_000;

const NAMES = ['processDefinitionId', 'jobType', 'tenantId'] as const;
const MEMBERS: readonly string[] = ['from', 'to', 'resolutionMs', ...NAMES];

interface Intervals {
  readonly fromMs: number;
  readonly resolutionMs: number;
  readonly count: number;
}

export function* overTime(_numbers: PartitionNumbers, about: OverTime['about'], condition: Condition): Items<'overTime'> {
  const intervals = intervalsOf(about);
  if (isProblem<QueryProblem>(intervals)) return intervals;
  const marks = yield* remembered();
  const { processDefinitionId, tenantId, jobType } = about;
  const visible = yield* condition('processDefinitions', { processDefinitionId, tenantId });
  if (isProblem<QueryProblem>(visible)) return visible;
  const rows = yield sumsAndBacklog(visible, jobType, intervals.fromMs);
  if (rows.length > ROWS_MAX) return invalid(`the query needs more than ${ROWS_MAX} sums: name a process, or use a later 'from'`);
  return itemsOf(rows, intervals, Number(marks.get(SUMS_INCOMPLETE_UNTIL) ?? Number.NEGATIVE_INFINITY));
}

function intervalsOf(about: OverTime['about']): Intervals | QueryProblem {
  const unknown = Object.keys(about).find((name) => !MEMBERS.includes(name));
  if (unknown !== undefined) return invalid(`the statistic has no member '${unknown}': use ${MEMBERS.join(', ')}`);
  const wrong = NAMES.find((name) => about[name] !== undefined && typeof about[name] !== 'string');
  if (wrong !== undefined) return invalid(`'${wrong}' is not a string`);
  const { resolutionMs } = about;
  const [from, to] = [dateMs(String(about.from)), dateMs(String(about.to))];
  if (from === undefined || to === undefined)
    return invalid(`'${from === undefined ? 'from' : 'to'}' is not a valid date: use one such as 2026-01-31T08:00:00Z`);
  if (from >= to) return invalid("'from' is not earlier than 'to': exchange them");
  if (!Number.isSafeInteger(resolutionMs) || resolutionMs < MINUTE_MS || resolutionMs % MINUTE_MS !== 0)
    return invalid(`'resolutionMs' is not a number of whole minutes: use a multiple of ${MINUTE_MS}`);
  const fromMs = startOf(from, resolutionMs);
  const count = Math.ceil((to - fromMs) / resolutionMs);
  if (count > INTERVALS_MAX)
    return invalid(`the answer would have ${count} intervals: use a resolution that makes at most ${INTERVALS_MAX}`);
  return { fromMs, resolutionMs, count };
}

/**
 * Selects the sums since a time, and one row without a key that has the present backlog. It is one statement, so that both are of the same
 * moment. `visible` is the caller's condition on `tenant` and `process`. The series of a whole tenant has no process, so a caller who may
 * see only some processes does not get it, and their own series are added up.
 */
function sumsAndBacklog(visible: Sql, jobType: string | undefined, fromMs: number): Statement {
  const type = jobType === undefined ? [] : [jobType];
  const series =
    jobType === undefined
      ? 'type IS NULL AND (process IS NULL OR tenant NOT IN (SELECT tenant FROM seen WHERE process IS NULL))'
      : 'type = ?';
  const isAsked = `x.definition IN (SELECT key FROM known)${jobType === undefined ? '' : ' AND x.type = ?'}`;
  // To look at the definition of each row takes three times as long as to count all.
  const isAllAsked = jobType === undefined ? '(SELECT count(*) FROM known) = (SELECT count(*) FROM definition)' : 'FALSE';
  const countOf = (rows: string): string =>
    `CASE WHEN ${isAllAsked} THEN (SELECT count(*) FROM ${rows}) ELSE (SELECT count(*) FROM ${rows} AND ${isAsked}) END`;
  const text = `WITH seen AS (SELECT x.key, x.tenant, x.process, x.type FROM time_series x WHERE ${visible.text}),
    known AS (SELECT x.key FROM definition x WHERE ${visible.text})
    SELECT s.key, s.sums, 0 AS instances, 0 AS jobs
      FROM (SELECT key, sums FROM time_sum WHERE series IN (SELECT key FROM seen WHERE ${series}) AND ends > ? LIMIT ${ROWS_MAX}) s
    UNION ALL SELECT NULL, NULL, ${jobType === undefined ? countOf('instance x WHERE x.state = 0') : 0},
      ${countOf('job x WHERE x.ended IS NULL')} +
      (SELECT count(DISTINCT x.key) FROM incident c CROSS JOIN job x WHERE ${IS_STOPPED_BY_ERROR} AND ${isAsked})`;
  return query(text, [...visible.parameters, ...visible.parameters, ...type, fromMs, ...type, ...type]);
}

function itemsOf(
  rows: readonly SqlRow[],
  { fromMs, resolutionMs, count }: Intervals,
  incompleteUntilMs: number,
): readonly OverTime['item'][] | QueryProblem {
  // The last one has all that is later than the answer.
  const all = Array.from({ length: count + 1 }, (): Sums => new Map());
  let neededMs = 0;
  for (const { key, sums } of rows) {
    if (key === null) continue;
    const { step, atMs } = partsOfKey(Number(key));
    const place = Math.min(count, Math.floor((atMs - fromMs) / resolutionMs));
    if (place < count && resolutionMs % stepMsOf(step) !== 0) neededMs = Math.max(neededMs, stepMsOf(step));
    else addStored(all[place] as Sums, sums);
  }
  if (neededMs > 0) return invalid(`sums of that age are kept in longer intervals: use a multiple of ${neededMs} as 'resolutionMs'`);
  const present = rows.find(({ key }) => key === null);
  let [instances, jobs] = [Number(present?.['instances']), Number(present?.['jobs'])];
  const items: OverTime['item'][] = [];
  // The backlog is counted back from the present, so it needs no older rows, and the present is right also after a gap.
  for (let place = count - 1; place >= 0; place--) {
    instances -= all[place + 1]?.get(COUNTERS.openInstances) ?? 0;
    jobs -= all[place + 1]?.get(COUNTERS.openJobs) ?? 0;
    const atMs = fromMs + place * resolutionMs;
    items.push({
      time: new Date(atMs).toISOString(),
      ...figuresOf(all[place] as Sums),
      openInstances: Math.max(0, instances),
      openJobs: Math.max(0, jobs),
      ...(atMs < incompleteUntilMs && { isIncomplete: true }),
    });
  }
  return items.reverse();
}

function figuresOf(sums: Sums): Omit<OverTime['item'], 'time'> {
  const figures: Record<string, number | Durations> = {};
  for (const [name, counter] of Object.entries(COUNTERS)) figures[name] = sums.get(counter) ?? 0;
  for (const [name, first] of Object.entries(HISTOGRAMS)) {
    const counts: Record<string, number> = {};
    for (const [measure, count] of sums) if (measure >= first && measure < first + BINS_MAX) counts[boundOf(measure - first)] = count;
    figures[name] = durationsOf(counts);
  }
  return figures as unknown as Omit<OverTime['item'], 'time'>;
}
