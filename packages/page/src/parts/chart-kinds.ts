/** Which charts there are, and how each line gets its figures from the intervals of the statistic `overTime`. */
import { addedDurations } from '../../../../broker/src/summaries/durations.ts';
import type { Statistics } from '../api.ts';
import type { Text } from '../chinese.ts';
import { count, duration } from '../words.ts';

export type Interval = Statistics['overTime']['item'];

type NamesOf<T> = { readonly [N in keyof Interval]-?: Interval[N] extends T ? N : never }[keyof Interval];

export interface Line {
  readonly name: Text;
  /** The name of a CSS variable. */
  readonly colour: string;
  /** The figure of one interval, or of several together. Null: nothing was measured. */
  figureOf(intervals: readonly Interval[]): number | null;
}

export interface ChartKind {
  readonly title: Text;
  readonly isDuration: boolean;
  readonly lines: readonly Line[];
}

function total(name: Text, colour: string, counter: NamesOf<number>): Line {
  return { name, colour, figureOf: (intervals) => intervals.reduce((sum, interval) => sum + interval[counter], 0) };
}

function latest(name: Text, colour: string, counter: NamesOf<number>): Line {
  return { name, colour, figureOf: (intervals) => intervals.at(-1)?.[counter] ?? null };
}

function quantiles(title: Text, histogram: NamesOf<object>): ChartKind {
  const line = (name: 'p50' | 'p95', colour: string): Line => ({
    name,
    colour,
    figureOf(intervals) {
      const all = intervals.map((interval) => interval[histogram]);
      // For a single interval, use the quantiles that the broker has computed. Several intervals need their histograms added.
      return (all.length === 1 ? all[0] : addedDurations(all))?.[`${name}Ms`] ?? null;
    },
  });
  return { title, isDuration: true, lines: [line('p50', '--running'), line('p95', '--sleeping')] };
}

const counts = (title: Text, ...lines: readonly Line[]): ChartKind => ({ title, isDuration: false, lines });

const instances = counts(
  'Instances',
  total('Started', '--running', 'startedInstances'),
  total('Completed', '--good', 'completedInstances'),
  total('Incidents', '--backoff', 'incidents'),
  total('Failed runs', '--bad', 'failedRuns'),
);
const jobs = counts(
  'Jobs',
  total('Created', '--running', 'createdJobs'),
  total('Completed', '--good', 'completedJobs'),
  total('Failed attempts', '--bad', 'failedJobs'),
);
const openJobs = latest('Open jobs', '--backoff', 'openJobs');
const backlog = counts('Backlog', latest('Open instances', '--running', 'openInstances'), openJobs);
const waiting = quantiles('Waiting for a worker', 'jobWaiting');
const running = quantiles('Running time of jobs', 'jobRunning');

export const CHART_KINDS = {
  all: [instances, backlog, waiting, running],
  process: [instances, backlog, quantiles('Duration of instances', 'instanceDuration'), jobs, waiting, running],
  jobType: [jobs, counts('Backlog', openJobs), waiting, running],
} as const satisfies Readonly<Record<string, readonly ChartKind[]>>;

export function figureText({ isDuration }: ChartKind, figure: number | null): string {
  if (figure === null) return '–';
  return isDuration ? duration(figure) : count(figure);
}
