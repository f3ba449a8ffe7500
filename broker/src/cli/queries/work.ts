/** `millrace tasks` and `millrace jobs`: who has what to do. */

import { type Client, type JobState, MillraceError, type StatisticsAnswer } from '@millrace/client';
import { jobProcessId } from '../../core/protocol/job-definition.ts';
import { type CountedState, countByState, isOfRuns, type RunsOfType, type StateCounts } from '../../summaries/state-counts.ts';
import { positiveNumber } from '../arguments.ts';
import type { ClientCommand, CommandCall } from '../client-command.ts';
import { print, printResult, printTable } from '../output.ts';
import { firstPage } from './first-page.ts';
import { traceJob } from './job-trace.ts';
import { clockTime, count, freshness, span } from './text.ts';
import { NAMELESS_WORKER } from './waiting.ts';

const LIMIT_DEFAULT = 20;
/** Jobs of a type that are looked at for the names of its workers. */
const JOBS_FOR_WORKERS = 100;

async function printTasks({ client, options, json }: CommandCall): Promise<boolean> {
  const assignee = options.text('assignee');
  const group = options.text('group');
  const filter = {
    state: 'CREATED',
    ...(assignee === undefined ? {} : { assignee }),
    ...(group === undefined ? {} : { candidateGroup: group }),
  };
  const pageSize = positiveNumber(options.text('limit'), '--limit') ?? LIMIT_DEFAULT;
  const page = await firstPage(client.userTasks.search({ filter, sort: [{ field: 'creationDate' }], pageSize }));
  if (json) {
    for (const task of page.items) printResult(task, true);
    return true;
  }
  print(`${count(page.totalItems, 'open task', page.hasMoreTotalItems)}, oldest first${freshness(page)}`);
  if (page.items.length === 0) return true;
  const rows = page.items.map((task) => [
    task.userTaskKey,
    clockTime(task.creationDate),
    task.assignee ?? (task.candidateGroups.join(', ') || 'anybody'),
    `${task.processDefinitionId}/${task.elementId}`,
    task.name ?? '',
  ]);
  printTable(['TASK', 'SINCE', 'FOR', 'AT', 'NAME'], rows, { isCompact: true });
  print('Next: millrace complete-task TASK --variables JSON');
  return true;
}

/** If a worker's last job is at least this old, in milliseconds, its age is shown, because the worker may have stopped. */
const LONG_AGO_MS = 60_000;

/** The workers that had the latest jobs of a type. Jobs that were never activated are filtered out, as a backlog could fill the page. */
async function workersOf(client: Client, type: string): Promise<readonly string[]> {
  const latest = async (filter: object): Promise<readonly JobState[]> => {
    const sort = [{ field: 'lastUpdateTime', order: 'DESC' }] as const;
    return (await firstPage(client.jobs.search({ filter: { type, ...filter }, sort, pageSize: JOBS_FOR_WORKERS }))).items;
  };
  const jobs = await Promise.all([
    latest({ worker: { $neq: '' } }),
    latest({ worker: '', deadline: { $exists: true } }),
    latest({ worker: '', state: { $in: ['COMPLETED', 'FAILED', 'ERROR_THROWN', 'TIMED_OUT'] } }),
  ]);
  const last = new Map<string, number>();
  for (const { worker, lastUpdateTime } of jobs.flat())
    if (!last.has(worker || NAMELESS_WORKER)) last.set(worker || NAMELESS_WORKER, Date.now() - Date.parse(lastUpdateTime ?? ''));
  return [...last].map(([worker, agoMs]) => (agoMs >= LONG_AGO_MS ? `${worker} (${span(agoMs)} ago)` : worker));
}

/** The columns of counts that follow WAITING and OLDEST. A `rare` column is shown only if some job type has a count in it. */
const COLUMNS = [
  ['RUNNING'],
  ['DELAYED', 'rare'],
  ['SLEEPING', 'rare'],
  ['RETRYING'],
  ['FAILED'],
  ['SUSPENDED', 'rare'],
  ['FAILED BEFORE', 'rare'],
] as const;

const NO_JOBS = { waiting: 0, failed: 0, retrying: 0, oldestCreationTime: null };

/** Counts of enqueued jobs (runs) by type. The client has no type for this statistic. Empty if the broker does not support it. */
async function runTypesOf(client: Client, type: string | undefined): Promise<readonly RunsOfType[]> {
  const ask = client.statistics.bind(client) as (name: string, about: object) => Promise<StatisticsAnswer<RunsOfType>>;
  try {
    return (await ask('runTypes', {})).items.filter((runs) => type === undefined || runs.type === type);
  } catch (error) {
    if (MillraceError.is(error) && ['NOT_FOUND', 'INVALID_ARGUMENT'].includes(error.code)) return [];
    throw error;
  }
}

async function printJobs({ client, positional, json }: CommandCall): Promise<boolean> {
  const [type] = positional;
  const answer = await client.statistics('jobs', { ...(type !== undefined && { type }), withLeases: true });
  const runTypes = await runTypesOf(client, type);
  const onlyFailed = runTypes
    .filter((runs) => !json && runs.failed > 0 && !answer.items.some((group) => isOfRuns(group, runs)))
    .map(({ type: own, tenantId }) => ({ ...NO_JOBS, type: own, tenantId, processDefinitionId: jobProcessId(own) }));
  const groups = await Promise.all(
    [...answer.items, ...onlyFailed].map(async (group) => ({ ...group, workers: await workersOf(client, group.type) })),
  );
  const countOf = (group: (typeof groups)[number]): StateCounts =>
    countByState(
      [group],
      runTypes.filter((runs) => isOfRuns(group, runs)),
    );
  if (json) {
    for (const group of groups) {
      const states = Object.entries(countOf(group).counts).map(([state, number]) => [state.toLowerCase(), number] as const);
      printResult({ ...group, states: Object.fromEntries(states) }, true);
    }
    return true;
  }
  if (groups.length === 0) {
    print(`no open jobs${freshness(answer)}`);
    return true;
  }
  const counted = groups.map((group) => {
    const { counts, suspended } = countOf(group);
    return { ...group, ...counts, SUSPENDED: suspended, 'FAILED BEFORE': group.retrying };
  });
  const total = (name: CountedState | 'SUSPENDED' | 'FAILED BEFORE' | 'failed'): number =>
    counted.reduce((sum, group) => sum + group[name], 0);
  const open = count(
    total('WAITING') - total('SUSPENDED') + total('RUNNING') + total('DELAYED') + total('SLEEPING') + total('RETRYING'),
    'open job',
  );
  const also = (number: number, words: string): string => (number === 0 ? '' : `, ${number.toLocaleString('en-US')} ${words}`);
  const stopped = `${total('failed').toLocaleString('en-US')} stopped by incidents${also(total('FAILED') - total('failed'), 'ended as failed')}`;
  print(`${open}${also(total('SUSPENDED'), 'suspended')}, ${stopped}, oldest first${freshness(answer)}`);
  const columns = COLUMNS.filter(([name, isRare]) => isRare === undefined || total(name) > 0).map(([name]) => name);
  const byAge = counted.sort((left, right) => (left.oldestCreationTime ?? '~').localeCompare(right.oldestCreationTime ?? '~'));
  const rows = byAge.map((group) => [
    group.type,
    group.WAITING.toLocaleString('en-US'),
    group.oldestCreationTime === null ? '' : span(Date.now() - Date.parse(group.oldestCreationTime)),
    ...columns.map((name) => group[name].toLocaleString('en-US')),
    group.processDefinitionId,
    group.workers.join(', ') || 'no worker has come yet',
  ]);
  const numbers = ['WAITING', 'OLDEST', ...columns];
  printTable(['TYPE', ...numbers, 'PROCESS', 'LAST WORKERS'], rows, { right: numbers, isCompact: true });
  return true;
}

export const workCommands: readonly ClientCommand[] = [
  {
    name: 'tasks',
    description: 'list open user tasks, the oldest first',
    options: [
      ['--assignee <name>', 'only tasks of this person'],
      ['--group <name>', 'only tasks that this group may take'],
      ['--limit <n>', `most tasks; default ${LIMIT_DEFAULT}`],
    ],
    run: printTasks,
  },
  {
    name: 'jobs',
    description: 'show for each job type how many jobs are in each state, and who works on them',
    arguments: '[type]',
    run: printJobs,
  },
  {
    name: 'trace-job',
    description: 'show what happened to a job, from its creation to its end, with its deliveries',
    arguments: '<key>',
    options: [['--deliveries', 'with --json: add a line with the deliveries behind the records']],
    run: traceJob,
  },
];
