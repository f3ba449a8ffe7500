/** Sends the commands of schedules. The broker checks their values. */

import { randomUUID } from 'node:crypto';
import type { JobOptions } from '@millrace/proto/v1/jobs';
import * as wire from '@millrace/proto/v1/schedules';
import { checkInput, jobOptionsToWire, msOf } from './enqueue-calls.ts';
import { invalidArgument, MillraceError } from './errors.ts';
import { keyFromWire } from './keys.ts';
import { checkNames, type NamesOf } from './known-names.ts';
import type { CallOptions } from './options.ts';
import { checkedQueue } from './queue-names.ts';
import { CALL_OPTION_NAMES } from './request-fields.ts';
import type { Schedule, ScheduleChange, ScheduleList, ScheduleName, ScheduleRun, ScheduleSettings, Schedules } from './schedules.ts';
import type { Method, Transport } from './transport.ts';
import { decodeVariables, encodeVariablesLeniently } from './variables.ts';
import { numberOf, timeToWire } from './wire-values.ts';

const { SchedulesService: service } = wire;

/** In the order of the contract. Its enums for settings begin with a value for the default. */
const OVERLAPS = ['skip', 'allow', 'queue', 'replace'] as const;
const MISSED = ['once', 'skip', 'all'] as const;
const STATES = ['unknown', 'running', 'incident', 'completed', 'canceled', 'notStarted'] as const;
const PAGE_SIZE = 500;
/** Different warnings that a process emits. */
const WARNINGS_MAX = 100;

const NAME_FIELDS: NamesOf<ScheduleName> = { id: true, tenantId: true };
const SETTINGS_FIELDS: NamesOf<ScheduleSettings> = {
  ...NAME_FIELDS,
  ...{ job: true, process: true, cron: true, timeZone: true, every: true, variables: true },
  ...{ overlap: true, missed: true, jitter: true, attempts: true, backoff: true, priority: true },
  ...{ startAt: true, endAt: true, pauseOnFailure: true, onExhausted: true, keep: true, queue: true },
};

type Call = <Q, A>(method: Method<Q, A>, request: Q, options: CallOptions | undefined) => Promise<A>;

export function scheduleCalls(transport: Transport): Schedules {
  const call: Call = (method, request, options) => {
    checkNames('options of a call', options ?? {}, CALL_OPTION_NAMES);
    return transport.unary(method, request, { idempotent: true }, options);
  };
  const nameOf = (given: string | ScheduleName, known: object = NAME_FIELDS, tenantId = transport.tenantId): wire.GetScheduleRequest => {
    const name = typeof given === 'string' ? { id: given } : given;
    if (typeof name?.id !== 'string') throw invalidArgument('Expected the id of a schedule, but got none');
    // Programs pass on a schedule that they have got, with all its members.
    if (!('isPaused' in name)) checkNames('fields of a schedule', name, known);
    return { id: name.id, tenantId: name.tenantId ?? tenantId };
  };
  return {
    async set(given, options) {
      const name = nameOf(given, SETTINGS_FIELDS, typeof given?.job === 'object' ? given.job.defaults?.tenantId : undefined);
      const settings = settingsToWire(given);
      if (given.job !== undefined) await checkInput(given.job, encodeVariablesLeniently({ ...given.variables, scheduledAt: new Date(0) }));
      const { onWarning = (warning: string) => warnOnce(name.id, warning), ...callOptions } = options ?? {};
      const response = await call(service.setSchedule, { ...name, settings }, callOptions);
      checkUnderstood(settings, response.schedule?.settings);
      for (const warning of response.warnings) onWarning(warning);
      return { ...changeOf(response), nextRunsAt: response.nextRunsAtMs.map(timeOf) };
    },
    get: async (schedule, options) => scheduleOf((await call(service.getSchedule, nameOf(schedule), options)).schedule),
    list: async (request = {}, options) => list(call, { ...request, tenantId: request.tenantId ?? transport.tenantId }, options),
    pause: async (schedule, options) => changeOf(await call(service.pauseSchedule, nameOf(schedule), options)),
    resume: async (schedule, options) => changeOf(await call(service.resumeSchedule, nameOf(schedule), options)),
    run: async (schedule, options) => runOf(await call(service.runSchedule, { ...nameOf(schedule), requestId: randomUUID() }, options)),
    async backfill(request, options) {
      if (typeof request === 'string') throw invalidArgument('Expected { id, from, to }, but got a text');
      const name = nameOf(request, { ...NAME_FIELDS, from: true, to: true });
      const { from, to } = request;
      const span = { fromMs: timeToWire(from, 'from'), toMs: endToWire(to, 'to'), fromIsDate: isDay(from), toIsDate: isDay(to) };
      return call(service.backfillSchedule, { ...name, ...span }, options);
    },
    remove: async (schedule, options) => call(service.removeSchedule, nameOf(schedule), options),
  };
}

const warned = new Set<string>();

function warnOnce(id: string, warning: string): void {
  if (warned.has(warning) || warned.size >= WARNINGS_MAX) return;
  warned.add(warning);
  process.emitWarning(`Schedule '${id}': ${warning}`, { code: 'millrace-schedule' });
}

/** An earlier gateway drops the settings that it does not know. */
function checkUnderstood(sent: wire.ScheduleSettings, stored: wire.ScheduleSettings | undefined): void {
  const kept = newerSettings(stored);
  const lost = newerSettings(sent).filter((name) => !kept.includes(name));
  if (lost.length > 0)
    throw new MillraceError(
      'UNIMPLEMENTED',
      `Expected a gateway that knows ${lost.join(', ')}, but it has set the schedule without that. Pause it, and upgrade`,
    );
}

/** The names of those that need feature level 4. */
function newerSettings(settings = wire.ScheduleSettings.create()): readonly string[] {
  const { startAtMs: startAt, endAtMs: endAt, pauseOnFailure, queue, jobOptions } = settings;
  const all = { startAt, endAt, pauseOnFailure, queue, ...(jobOptions && endOf(jobOptions)) };
  return Object.entries(all).flatMap(([name, value]) => (value ? name : []));
}

async function list(call: Call, request: NonNullable<Parameters<Schedules['list']>[0]>, options?: CallOptions): Promise<ScheduleList> {
  checkNames('fields of schedules.list', request, { tenantId: true, failing: true, limit: true });
  const { tenantId = '', failing: onlyFailing = false, limit = Number.MAX_SAFE_INTEGER } = request;
  if (!Number.isSafeInteger(limit) || limit < 1) throw invalidArgument(`Expected a limit of at least 1, but got ${limit}`);
  const [schedules, startTimers, gaps] = [[] as Schedule[], [] as wire.StartTimer[], new Set<string>()];
  let pageToken = '';
  do {
    const pageSize = Math.min(PAGE_SIZE, limit - schedules.length);
    const page = await call(service.listSchedules, { tenantId, onlyFailing, pageSize, pageToken }, options);
    schedules.push(...page.schedules.map(scheduleOf));
    startTimers.push(...page.startTimers);
    for (const gap of page.gaps) gaps.add(gap);
    pageToken = page.nextPageToken;
  } while (pageToken !== '' && schedules.length < limit);
  const timers = startTimers.map(({ nextRunAtMs, ...timer }) => ({ ...timer, nextRunAt: timeOf(nextRunAtMs) }));
  return { schedules, hasMore: pageToken !== '', startTimers: timers, gaps: [...gaps] };
}

function settingsToWire(given: ScheduleSettings): wire.ScheduleSettings {
  const { job = '', process: processId = '', cron = '', timeZone = '', startAt, endAt, pauseOnFailure } = given;
  if (pauseOnFailure !== undefined && typeof pauseOnFailure !== 'boolean')
    throw invalidArgument(`Expected 'pauseOnFailure' to be true or false, but got ${typeof pauseOnFailure}`);
  const [jobType, defaults = {}] = typeof job === 'string' ? [job] : [job?.type, job?.defaults];
  for (const [name, value] of Object.entries({ job: jobType, process: processId, cron, timeZone }))
    if (typeof value !== 'string') throw invalidArgument(`Expected '${name}' of a schedule to be a text, but got ${typeof value}`);
  return {
    jobType,
    jobOptions: jobOptionsToWire(given, defaults),
    processId,
    cron,
    timeZone,
    everyMs: msOf(given.every) ?? 0n,
    variables: encodeVariablesLeniently(given.variables),
    overlap: numberOf('overlap', OVERLAPS, given.overlap) as wire.ScheduleOverlap,
    missed: numberOf('missed', MISSED, given.missed) as wire.ScheduleMissed,
    jitterMs: msOf(given.jitter) ?? 0n,
    ...(startAt !== undefined && { startAtMs: timeToWire(startAt, 'startAt'), startIsDate: isDay(startAt) }),
    ...(endAt !== undefined && { endAtMs: endToWire(endAt, 'endAt'), endIsDate: isDay(endAt) }),
    pauseOnFailure,
    queue: checkedQueue(given.queue ?? defaults.queue),
  };
}

/** A broker that does not know dates takes the whole day in UTC. */
function endToWire(time: Date | number | string, name: string): bigint {
  return timeToWire(time, name) + (isDay(time) ? 86_399_999n : 0n);
}

function isDay(time: Date | number | string): boolean {
  return typeof time === 'string' && !time.includes('T');
}

function timeOf(ms: bigint): string {
  return new Date(Number(ms)).toISOString();
}

function runOf({ scheduledAtMs, processInstanceKey: key }: wire.RunScheduleResponse): ScheduleRun {
  return { scheduledAt: timeOf(scheduledAtMs), key: key === undefined ? undefined : keyFromWire<'processInstance'>(key) };
}

function changeOf({ schedule, changed }: wire.PauseScheduleResponse): ScheduleChange {
  return { ...scheduleOf(schedule), changed };
}

function endOf({ failWhenExhausted, keepCompletedMs, keepFailedMs }: JobOptions): Pick<Schedule, 'onExhausted' | 'keep'> {
  const [completed, failed] = [keepCompletedMs, keepFailedMs].map((ms) => (ms === undefined ? undefined : Number(ms)));
  return { ...(failWhenExhausted && { onExhausted: 'fail' }), ...((completed ?? failed) !== undefined && { keep: { completed, failed } }) };
}

function scheduleOf(given: wire.Schedule | undefined): Schedule {
  const {
    settings: set = wire.ScheduleSettings.create(),
    nextRunAtMs,
    lastRun,
    pausedByRunKey,
    ...others
  } = given ?? wire.Schedule.create();
  const { jobOptions: options } = set;
  return {
    ...others,
    job: set.jobType || undefined,
    process: set.processId || undefined,
    attempts: options?.attempts,
    backoff: options && { from: Number(options.backoffFromMs), to: Number(options.backoffToMs) },
    priority: options?.priority,
    ...(options && endOf(options)),
    ...(set.queue !== undefined && { queue: set.queue }),
    cron: set.cron || undefined,
    timeZone: set.timeZone || undefined,
    every: Number(set.everyMs) || undefined,
    variables: set.variables === '' ? undefined : decodeVariables(set.variables),
    overlap: OVERLAPS[Math.max(0, set.overlap - 1)],
    missed: MISSED[Math.max(0, set.missed - 1)],
    jitter: Number(set.jitterMs),
    startAt: set.startAtMs === undefined ? undefined : timeOf(set.startAtMs),
    endAt: set.endAtMs === undefined ? undefined : timeOf(set.endAtMs),
    pauseOnFailure: set.pauseOnFailure,
    pausedByRunKey: pausedByRunKey === undefined ? undefined : keyFromWire<'processInstance'>(pausedByRunKey),
    nextRunAt: nextRunAtMs === undefined ? undefined : timeOf(nextRunAtMs),
    lastRun: lastRun && {
      ...runOf(lastRun),
      state: STATES[Math.max(0, lastRun.state)] ?? 'unknown',
      error: lastRun.error || undefined,
      failedAttempts: lastRun.failedAttempts,
      ...(lastRun.endedAsFailed && { endedAsFailed: true }),
    },
  };
}
