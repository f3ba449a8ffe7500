/** `millrace schedules` and `millrace schedule`: list and manage schedules, which start a job or a process (a run) at set times. */
import type { Duration, Schedule, ScheduleChange, ScheduleSettings } from '@millrace/client';
import { jsonObject, positiveNumber, wholeNumber } from './arguments.ts';
import type { ClientCommand, CommandCall } from './client-command.ts';
import { UsageError } from './exit.ts';
import { print, printError, printResult, printTable } from './output.ts';
import { clockTime, count } from './queries/text.ts';
import { listOf, RUN_FLAGS, runOptionsOf } from './run-flags.ts';

const LISTED_DEFAULT = 100;
const DEFAULT_TENANT = '<default>';

const SETTINGS = [
  ['--job <type>', 'start a job of this type'],
  ['--process <id>', 'start the latest version of this process'],
  ['--cron <text>', "five fields, or six with seconds first, such as '30 2 * * *'"],
  ['--time-zone <zone>', 'zone of --cron, such as Europe/Berlin; default UTC'],
  ['--every <duration>', 'an interval in place of --cron, such as 15m'],
  ['--variables <json>', 'the input of each run: a JSON object, or @FILE with one'],
  [
    '--overlap <rule>',
    'while the run before has not ended: auto (default: queue behind a retry, else skip), skip, allow, queue or replace',
  ],
  ['--missed <rule>', 'after an outage: once (default), skip or all'],
  ['--jitter <duration>', 'start each run up to so much later'],
  ['--start-at <time>', 'no run before this time or day, such as 2027-03-01; --every counts from it'],
  ['--end-at <time>', 'no run after this time or day'],
  ['--pause-on-failure', 'pause the schedule when a run fails for good'],
  ['--attempts <n>', 'of a job: how often it is tried; default 20'],
  ['--backoff-from <duration>', 'of a job: wait after the first failure; default 1s'],
  ['--backoff-to <duration>', 'of a job: longest wait after a failure; default 1h'],
  ['--priority <n>', 'of a job: those with a higher number come first; default 0'],
  ['--tags <list>', 'of a job: the tags of its runs, with commas between them'],
  ...RUN_FLAGS,
] as const;

/** The client checks durations and rules. */
function settingsOf(id: string, { options }: CommandCall): ScheduleSettings {
  const duration = (name: string): Duration | undefined => options.text(name) as Duration | undefined;
  const [from, to] = [duration('backoffFrom'), duration('backoffTo')];
  return {
    id,
    job: options.text('job'),
    process: options.text('process'),
    cron: options.text('cron'),
    timeZone: options.text('timeZone'),
    every: duration('every'),
    variables: jsonObject(options.text('variables'), '--variables'),
    overlap: options.text('overlap') as ScheduleSettings['overlap'],
    missed: options.text('missed') as ScheduleSettings['missed'],
    jitter: duration('jitter'),
    startAt: options.text('startAt'),
    endAt: options.text('endAt'),
    pauseOnFailure: options.isSet('pauseOnFailure'),
    attempts: positiveNumber(options.text('attempts'), '--attempts'),
    backoff: (from ?? to) === undefined ? undefined : { from, to },
    priority: wholeNumber(options.text('priority'), '--priority'),
    tags: listOf(options, 'tags'),
    ...runOptionsOf(options),
  };
}

function nextText({ isPaused, nextRunAt, nextRunsAt = [] }: ScheduleChange): string {
  if (isPaused) return 'It is paused.';
  const later = nextRunsAt.length > 1 ? `, then at ${nextRunsAt.slice(1).join(' and ')}` : '';
  return nextRunAt === undefined ? 'It has ended.' : `Its next run is at ${nextRunAt}${later}.`;
}

/** Each action returns its result, and may return a sentence that is printed instead unless `--json` is given. */
const ACTIONS: Readonly<Record<string, (id: string, call: CommandCall) => Promise<readonly [result: object, sentence?: string]>>> = {
  async set(id, call) {
    const schedule = await call.client.schedules.set(settingsOf(id, call), { onWarning: (warning) => printError(`Warning: ${warning}.`) });
    return [schedule, `Schedule ${id} is ${schedule.changed ? 'set' : 'unchanged'}. ${nextText(schedule)}`];
  },
  get: async (id, { client }) => [await client.schedules.get(id)],
  pause: async (id, { client }) => [await client.schedules.pause(id), `Schedule ${id} is paused. Its runs go on.`],
  async resume(id, { client }) {
    const schedule = await client.schedules.resume(id);
    return [schedule, `Schedule ${id} ${schedule.changed ? 'is resumed' : 'was not paused'}. ${nextText(schedule)}`];
  },
  async run(id, { client }) {
    const run = await client.schedules.run(id);
    return [run, run.key === undefined ? 'The run starts when the one before has ended.' : `The run has started as ${run.key}.`];
  },
  async backfill(id, { client, positional: [, , from = '', to = ''] }) {
    const result = await client.schedules.backfill({ id, from, to });
    if (result.added + result.repeated === 0) return [result, 'Added no run: the schedule has no past time in this span.'];
    return [result, `Added ${count(result.added, 'run')}. ${result.repeated} of the span had started or were waiting.`];
  },
  async remove(id, { client }) {
    const result = await client.schedules.remove(id);
    return [
      result,
      result.removed ? `Schedule ${id} is removed. Its runs go on.` : `There is no schedule ${id}: \`millrace schedules\` lists them.`,
    ];
  },
};

async function control(call: CommandCall): Promise<boolean> {
  const [name = '', id = '', ...times] = call.positional;
  const action = Object.hasOwn(ACTIONS, name) ? ACTIONS[name] : undefined;
  if (action === undefined) throw new UsageError(`'${name}' is not an action: use ${Object.keys(ACTIONS).join(', ')}`);
  if (times.length !== (name === 'backfill' ? 2 : 0))
    throw new UsageError(name === 'backfill' ? 'backfill needs the id, FROM and TO' : `${name} takes only the id: quote a cron expression`);
  const isGiven = (flags: string): boolean => {
    const option = flags.replace(/^--| .*/g, '').replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
    return flags.includes('<') ? call.options.text(option) !== undefined : call.options.isSet(option);
  };
  const unused = name === 'set' ? undefined : SETTINGS.find(([flags]) => isGiven(flags));
  if (unused !== undefined) throw new UsageError(`${unused[0].split(' ')[0]} is an option of \`millrace schedule set\`, not of ${name}`);
  const [result, sentence] = await action(id, call);
  if (call.json || sentence === undefined) printResult(result, call.json);
  else print(sentence);
  return true;
}

function whenText({ cron, timeZone = 'UTC', every = 0 }: Schedule): string {
  const [unit, unitMs] = (
    [
      ['d', 86_400_000],
      ['h', 3_600_000],
      ['m', 60_000],
      ['s', 1_000],
    ] as const
  ).find(([, ms]) => every % ms === 0) ?? ['ms', 1];
  return cron === undefined ? `every ${every / unitMs}${unit}` : `${cron} ${timeZone}`;
}

function lastText({ lastRun, waiting, skipped }: Schedule): string {
  if (lastRun === undefined) return '-';
  const state = lastRun.state === 'notStarted' ? 'not started' : lastRun.endedAsFailed ? 'failed' : lastRun.state;
  const counts = `${skipped > 0 ? `, ${skipped} skipped since` : ''}${waiting > 0 ? `, ${waiting} waiting` : ''}`;
  return `${clockTime(lastRun.scheduledAt)} ${state}${counts}`;
}

function stoppedText({ isPaused }: Schedule): string {
  return isPaused ? 'paused' : 'ended';
}

function printFailures({ id, lastRun, pausedByRunKey }: Schedule): void {
  const see = `See \`millrace show ${lastRun?.key}\`.`;
  if (lastRun?.state === 'notStarted') print(`${id} could not start: ${lastRun.error}`);
  if (lastRun?.endedAsFailed) print(`${id} has failed. See \`millrace runs get ${lastRun.key}\`.`);
  else if (lastRun?.state === 'incident') print(`${id} has an incident: ${lastRun.error}. ${see}`);
  if (lastRun?.failedAttempts !== undefined) print(`${id} is being retried after ${count(lastRun.failedAttempts, 'failure')}. ${see}`);
  if (pausedByRunKey !== undefined)
    print(`${id} is paused because its run ${pausedByRunKey} has failed: \`millrace schedule resume\` lets it go on.`);
}

async function list({ client, options, json }: CommandCall): Promise<boolean> {
  const failing = options.isSet('failing');
  const limit = positiveNumber(options.text('limit'), '--limit') ?? (json ? undefined : LISTED_DEFAULT);
  const { schedules, startTimers, hasMore, gaps } = await client.schedules.list({ failing, limit });
  for (const gap of gaps) printError(`Incomplete: ${gap}`);
  if (json) {
    for (const schedule of schedules) printResult({ kind: 'schedule', ...schedule }, true);
    for (const timer of startTimers) printResult({ kind: 'startTimer', ...timer }, true);
    return true;
  }
  const named = (id: string, tenantId: string): string => (tenantId === DEFAULT_TENANT ? id : `${id} (${tenantId})`);
  const rows = [
    ...schedules.map((one) => [
      named(one.id, one.tenantId),
      one.job === undefined ? `process ${one.process}` : `job ${one.job}`,
      whenText(one),
      one.nextRunAt === undefined ? stoppedText(one) : clockTime(one.nextRunAt),
      lastText(one),
    ]),
    ...startTimers.map((one) => [
      named(`start event ${one.elementId}`, one.tenantId),
      `process ${one.processId}`,
      one.timer,
      clockTime(one.nextRunAt),
      '-',
    ]),
  ];
  if (rows.length === 0) print(failing ? 'No schedule is failing.' : 'There is no schedule: `millrace schedule set` creates one.');
  else printTable(['SCHEDULE', 'STARTS', 'WHEN', 'NEXT RUN', 'LAST RUN'], rows, { isCompact: true });
  for (const schedule of schedules) printFailures(schedule);
  if (hasMore) print(`There are more than ${schedules.length}: use --limit, or --failing.`);
  return true;
}

export const scheduleCommands: readonly ClientCommand[] = [
  {
    name: 'schedules',
    description: 'list schedules and timer start events, with the next run and the last result',
    options: [
      ['--failing', 'only schedules that a failure has paused, or whose last run is failing or could not start'],
      ['--limit <n>', `most schedules; default ${LISTED_DEFAULT}, and all with --json`],
    ],
    run: list,
  },
  {
    name: 'schedule',
    description: 'set, get, pause, resume, run, backfill or remove a schedule',
    arguments: '<action> <id> [from] [to]',
    options: SETTINGS,
    run: control,
  },
];
