/** Camunda's statistics of jobs: how many were created, completed and failed in a time. They count what the history has. */

import { DAY_MS } from '../../../../core/feel/calendar.ts';
import { parsePeriod } from '../../../../core/model/time/period.ts';
import { dateMs } from '../../../downstream/read-model/date-text.ts';
import type { Filter, Statistics } from '../../../downstream/read-model/queries.ts';
import { parseRequestDurationMs } from '../../../platform/duration.ts';
import { invalidRequest } from '../../http/problem-document.ts';
import { type Operation, writeJson } from '../operation.ts';
import { date, flag, integer, nullable, object, text } from '../shape.ts';
import { ask, type Members } from './ask.ts';
import { grouped, statistic, sumOf } from './statistic-page.ts';

type JobEvents = Statistics['jobEvents'];
type Group = readonly JobEvents['item'][];

const metric = object({ count: integer, lastUpdatedAt: nullable(date) });
const metrics = { created: metric, completed: metric, failed: metric };
const window = { from: true, to: true, jobType: true };

/** Without a resolution, a time series has the first of these with which it has at most so many intervals. */
const RESOLUTIONS_MS = [60_000, 300_000, 900_000, 3_600_000, 6 * 3_600_000, DAY_MS];
const INTERVALS_MAX = 100;

function aboutOf({ from, to, jobType: type, errorCode, errorMessage }: Members, by: JobEvents['about']['by']): JobEvents['about'] {
  if (typeof from !== 'string' || typeof to !== 'string')
    throw invalidRequest("'from' or 'to' is missing: use dates such as 2026-01-31T08:00:00Z");
  return { from, to, by, filter: { type, errorCode, errorMessage } as Filter<'jobs'> };
}

function metricsOf(group: Group): Readonly<Record<keyof typeof metrics, object>> {
  const of = (event: keyof typeof metrics): object => {
    const found = group.filter((one) => one.event === event);
    return {
      count: sumOf(found, 'count'),
      lastUpdatedAt:
        found
          .map(({ lastTime }) => lastTime)
          .toSorted()
          .at(-1) ?? null,
    };
  };
  return { created: of('created'), completed: of('completed'), failed: of('failed') };
}

/** A job that nobody has taken yet has no worker. */
function workersOf(group: Group): number {
  return new Set(group.flatMap(({ worker }) => (worker === '' ? [] : [worker]))).size;
}

function resolutionOf(resolution: unknown, { from, to }: JobEvents['about']): number {
  const lengthMs = (dateMs(to) ?? 0) - (dateMs(from) ?? 0);
  if (resolution === undefined) return RESOLUTIONS_MS.find((ms) => lengthMs / ms <= INTERVALS_MAX) ?? DAY_MS;
  const ms = typeof resolution === 'string' ? parseRequestDurationMs(resolution) : undefined;
  if (ms !== undefined) return ms;
  // The periods of timers have further forms, such as P0Y0M1D.
  const period = typeof resolution === 'string' ? parsePeriod(resolution) : undefined;
  if (period === undefined || period.months !== 0)
    throw invalidRequest("'filter.resolution' is not a duration without months and years: use one such as PT1H");
  return period.days * DAY_MS + period.timeMs;
}

export const jobStatistics: readonly Operation[] = [
  {
    id: 'getGlobalJobStatistics',
    method: 'GET',
    path: '/jobs/statistics/global',
    summary: 'Counts the jobs that were created, completed and failed in a time.',
    query: { from: date.schema, to: date.schema, jobType: text.schema },
    answer: object({ ...metrics, isIncomplete: flag }).schema,
    run: async (request, _body, context) => {
      const about = aboutOf(Object.fromEntries(request.query), []);
      const { items, completeSince } = await ask(request, context, (readModel, options) =>
        readModel.statistics('jobEvents', about, options),
      );
      const isIncomplete = completeSince !== null && Date.parse(completeSince) >= (dateMs(about.from) ?? 0);
      return { body: writeJson({ ...metricsOf(items), isIncomplete }) };
    },
  },
  statistic({
    id: 'getJobTypeStatistics',
    path: '/jobs/statistics/by-types',
    summary: 'Counts jobs and their workers in a time, for each job type. Without a filter, all that the history has.',
    item: object({ jobType: text, ...metrics, workers: integer }),
    filter: { from: false, to: false, jobType: false },
    async groups(filter, count) {
      const events = await count('jobEvents', aboutOf({ from: '1970-01-01', to: '9999-12-31', ...filter }, ['type', 'worker']));
      const types = grouped(events, ({ jobType }) => [jobType]);
      return types.map((group) => ({ jobType: group[0].jobType, ...metricsOf(group), workers: workersOf(group) }));
    },
    order: [['jobType', 'ASC']],
  }),
  statistic({
    id: 'getJobWorkerStatistics',
    path: '/jobs/statistics/by-workers',
    summary: 'Counts the jobs of a type in a time, for each worker.',
    item: object({ worker: text, ...metrics }),
    filter: window,
    async groups(filter, count) {
      const events = (await count('jobEvents', aboutOf(filter, ['worker']))).filter(({ worker }) => worker !== '');
      return grouped(events, ({ worker }) => [worker]).map((group) => ({ worker: group[0].worker, ...metricsOf(group) }));
    },
    order: [['worker', 'ASC']],
  }),
  statistic({
    id: 'getJobTimeSeriesStatistics',
    path: '/jobs/statistics/time-series',
    summary: 'Counts the jobs of a type, for each interval of a time in which something happened.',
    item: object({ time: date, ...metrics }),
    filter: { ...window, resolution: false },
    async groups(filter, count) {
      const about = aboutOf(filter, []);
      const events = await count('jobEvents', { ...about, resolutionMs: resolutionOf(filter['resolution'], about) });
      return grouped(events, ({ time }) => [time]).map((group) => ({ time: group[0].time, ...metricsOf(group) }));
    },
    order: [['time', 'ASC']],
  }),
  statistic({
    id: 'getJobErrorStatistics',
    path: '/jobs/statistics/errors',
    summary: 'Lists the errors of the jobs of a type in a time, and counts the workers that had each.',
    item: object({ errorCode: text, errorMessage: text, workers: integer }),
    filter: { ...window, errorCode: false, errorMessage: false },
    async groups(filter, count) {
      const errors = grouped(await count('jobEvents', aboutOf(filter, ['error', 'worker'])), (one) => [one.errorCode, one.errorMessage]);
      return errors.map((group) => ({ errorCode: group[0].errorCode, errorMessage: group[0].errorMessage, workers: workersOf(group) }));
    },
    order: [
      ['errorCode', 'ASC'],
      ['errorMessage', 'ASC'],
    ],
  }),
];
