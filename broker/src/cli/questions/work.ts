/** `millrace tasks`, `millrace jobs` and `millrace trace-job`: who has what to do. */

import { type Client, type JobState, type LogRecord, MillraceError } from '@millrace/client';
import { keyOf, positiveNumber } from '../arguments.ts';
import type { ClientCommand, CommandCall } from '../client-command.ts';
import { print, printResult } from '../output.ts';
import { deliveriesOf, type TraceStep, withDeliveries } from './deliveries.ts';
import { firstPage } from './first-page.ts';
import { clockTime, count, freshness, printQuestionTable, span } from './text.ts';
import { NAMELESS_WORKER } from './waiting.ts';

const LIMIT_DEFAULT = 20;
/** Jobs of a type that are looked at for the names of its workers. */
const JOBS_FOR_WORKERS = 100;
/** The upper bits of a key are the number of its partition. */
const COUNTER_BITS = 51n;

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
  printQuestionTable(['TASK', 'SINCE', 'FOR', 'AT', 'NAME'], rows);
  print('Next: millrace complete-task TASK --variables JSON');
  return true;
}

/** A worker is shown with the time since its last job from so many milliseconds on. It may have ended. */
const LONG_AGO_MS = 60_000;

/** The workers that had the latest jobs of a type. Jobs that nobody has had are left out: there can be any number. */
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

async function printJobs({ client, positional, json }: CommandCall): Promise<boolean> {
  const [type] = positional;
  const answer = await client.statistics('jobs', type === undefined ? {} : { type });
  const groups = await Promise.all(answer.items.map(async (group) => ({ ...group, workers: await workersOf(client, group.type) })));
  if (json) {
    for (const group of groups) printResult(group, true);
    return true;
  }
  if (groups.length === 0) {
    print(`no open jobs${freshness(answer)}`);
    return true;
  }
  const open = groups.reduce((sum, { waiting }) => sum + waiting, 0);
  const stopped = groups.reduce((sum, { failed }) => sum + failed, 0);
  const suspended = groups.reduce((sum, group) => sum + (group.suspended ?? 0), 0);
  const held = suspended === 0 ? '' : `, ${suspended.toLocaleString('en-US')} suspended`;
  print(`${count(open, 'open job')}${held}, ${stopped.toLocaleString('en-US')} stopped by incidents, oldest first${freshness(answer)}`);
  const byAge = [...groups].sort((left, right) => (left.oldestCreationTime ?? '~').localeCompare(right.oldestCreationTime ?? '~'));
  const rows = byAge.map((group) => [
    group.type,
    group.waiting.toLocaleString('en-US'),
    group.oldestCreationTime === null ? '' : span(Date.now() - Date.parse(group.oldestCreationTime)),
    group.retrying.toLocaleString('en-US'),
    group.failed.toLocaleString('en-US'),
    ...(suspended === 0 ? [] : [(group.suspended ?? 0).toLocaleString('en-US')]),
    group.processDefinitionId,
    group.workers.join(', ') || 'no worker has come yet',
  ]);
  const numbers = ['OPEN', 'OLDEST', 'RETRYING', 'STOPPED', ...(suspended === 0 ? [] : ['SUSPENDED'])];
  printQuestionTable(['TYPE', ...numbers, 'PROCESS', 'LAST WORKERS'], rows, numbers);
  return true;
}

/** What the records of a job mean to a person. Commands are what somebody asked for. */
const STEPS: Readonly<Record<string, string>> = {
  'EVENT CREATED': 'created: a worker can get it',
  'EVENT ACTIVATED': 'activated for',
  'COMMAND COMPLETE': 'the worker reported success',
  'EVENT COMPLETED': 'done',
  'COMMAND FAIL': 'the worker reported a failure',
  'EVENT FAILED': 'failed',
  'EVENT TIMED_OUT': 'the lease ended: another worker can get it',
  'EVENT YIELDED': 'given back: no worker is known to have it, so another one can get it',
  'EVENT RECURRED_AFTER_BACKOFF': 'the wait before the next try is over',
  'EVENT RETRIES_UPDATED': 'got new retries',
  'EVENT PRIORITY_UPDATED': 'got the priority',
  'EVENT HELD': 'the outcome is held until the instance is resumed',
  'EVENT RELEASED': 'the instance was resumed',
  'EVENT ERROR_THROWN': 'ended with a BPMN error',
  'EVENT CANCELED': 'cancelled with its element',
  'COMMAND_REJECTION COMPLETE': 'the report of success came too late and was refused',
  'COMMAND_REJECTION FAIL': 'the report of a failure came too late and was refused',
};

/** Whether a record is about the job. A batch of activated jobs lists their keys. */
function isAbout({ valueType, intent, recordType, key, json }: LogRecord, job: string): boolean {
  if (valueType === 'JOB') return key === job;
  if (valueType === 'HELD_COMMAND') return json.includes('"kind":"OUTCOME"') && new RegExp(`"targetKey":${job}\\b`).test(json);
  return recordType === 'EVENT' && intent === 'ACTIVATED' && new RegExp(`"jobKeys":\\[[^\\]]*\\b${job}\\b`).test(json);
}

/** The records of the job's partition that may be about it. A broker of an older build refuses to filter by held commands. */
async function* recordsAround(client: Client, job: string): AsyncIterable<LogRecord> {
  const partitionIds = [Number(BigInt(job) >> COUNTER_BITS)];
  try {
    yield* client.followRecords({ partitionIds, valueTypes: ['JOB', 'JOB_BATCH', 'HELD_COMMAND'] });
  } catch (error) {
    if (!MillraceError.is(error) || error.code !== 'INVALID_ARGUMENT') throw error;
    yield* client.followRecords({ partitionIds, valueTypes: ['JOB', 'JOB_BATCH'] });
  }
}

/** The members of a record's value that a trace shows. */
interface TracedValue {
  readonly worker?: string;
  readonly errorMessage?: string;
  readonly priority?: number;
}

function detailOf(intent: string, { worker, errorMessage, priority }: TracedValue): string {
  if (intent === 'ACTIVATED') return ` worker ${worker || 'without a name'}`;
  if (intent === 'PRIORITY_UPDATED') return ` ${priority}`;
  return (intent === 'FAILED' || intent === 'ERROR_THROWN') && errorMessage ? `: ${errorMessage}` : '';
}

async function traceJob({ client, positional, options, json }: CommandCall): Promise<boolean> {
  const job = keyOf<'job'>(positional[0] ?? '');
  const steps: TraceStep[] = [];
  for await (const record of recordsAround(client, job)) {
    if (!isAbout(record, job)) continue;
    if (json) {
      print(record.json);
      continue;
    }
    const what = STEPS[`${record.recordType} ${record.intent}`];
    if (what === undefined) continue;
    const { value } = JSON.parse(record.json) as { readonly value: TracedValue };
    const activatedFor = record.intent === 'ACTIVATED' ? (value.worker ?? '') : undefined;
    steps.push({ atMs: record.timestampMs, what: what + detailOf(record.intent, value), activatedFor });
  }
  if (json && options.isSet('deliveries')) printResult(await deliveriesOf(client, job), true);
  if (json) return true;
  if (steps.length === 0) throw new Error(`the log has no records of job ${job}: it never existed, or its records were deleted`);
  const { deliveries, gaps } = await deliveriesOf(client, job);
  const all = withDeliveries(steps, deliveries);
  const rows = all.map(({ atMs, what }, index) => {
    const before = all[index - 1]?.atMs;
    return [clockTime(new Date(atMs).toISOString()), before === undefined ? '' : `+${span(Math.max(0, atMs - before))}`, what];
  });
  printQuestionTable(['TIME', 'AFTER', 'WHAT'], rows, ['AFTER']);
  if (deliveries.length >= steps.filter(({ activatedFor }) => activatedFor !== undefined).length) return true;
  print(
    'An activation has no known delivery: the job was given back unsent, a proxy that was not asked sent it, or its gateway has forgotten.',
  );
  for (const gap of gaps) print(`Incomplete: ${gap}`);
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
    description: 'show for each job type how many jobs are open, how old the oldest is, and who works on them',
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
