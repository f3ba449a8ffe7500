/** Converts schedules between the contract and records. The enums of the contract have the order of those of the records. */

import * as wire from '@millrace/proto/v1/schedules';
import { misleadingSteps } from '../../../../core/model/time/cron.ts';
import { dayOf, firstTimes, recurrenceOf } from '../../../../core/model/time/recurrence.ts';
import { documentEntries } from '../../../../core/protocol/document.ts';
import { TIME_MS_MAX, TIME_MS_MIN } from '../../../../core/protocol/gen/bounds.ts';
import { jobProcessId, jobTypeProblem } from '../../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { queueProblem } from '../../../../core/protocol/run-queue.ts';
import { status } from '../../../../core/protocol/status.ts';
import { runTagProblem } from '../../../../core/protocol/tags.ts';
import { jobOptionsProblem } from '../../../../core/protocol/values/job-options.ts';
import {
  AUTO_OVERLAP_LEVEL,
  MISSED_RULES,
  OVERLAPS,
  type ScheduleSettings,
  type ScheduleView,
} from '../../../../core/protocol/values/schedule.ts';
import { jobOptionsOf, jobOptionsToWire } from '../requests/job-options.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { checkedVariables, durationMs } from '../requests/request-fields.ts';

/** Longest variables as JSON, in UTF-16 units. They stay in memory. */
const VARIABLES_LENGTH_MAX = 64 * 1024;
const PREVIEWED_TIMES = 3;
/** A start within this time of the present was probably computed from the clock, and gets a warning. */
const NEAR_NOW_MS = 60_000;

/** Checks the settings of a request, and completes them. `level`: the feature level in force. */
export function settingsOf(given: wire.ScheduleSettings | undefined, level: number): ScheduleSettings | Refusal {
  if (given === undefined) return refuse(status.INVALID_ARGUMENT, "Expected 'settings' that say what starts and when, but there are none");
  const variables = checkedVariables(given.variables);
  if (isProblem(variables)) return variables;
  const usual = level < AUTO_OVERLAP_LEVEL ? 'SKIP' : 'AUTO';
  const [overlap, missed] = [given.overlap ? OVERLAPS[given.overlap - 1] : usual, MISSED_RULES[(given.missed || 1) - 1]];
  if (overlap === undefined || missed === undefined)
    return refuse(status.INVALID_ARGUMENT, "Expected known values in 'overlap' and 'missed', but one is of a newer contract");
  const wrongTarget = targetProblem(given);
  if (wrongTarget !== undefined) return refuse(status.INVALID_ARGUMENT, wrongTarget);
  const { jobType, timeZone, startAtMs, endAtMs } = given;
  const wrongMs = [startAtMs, endAtMs].find((ms) => ms !== undefined && (ms < TIME_MS_MIN || ms > TIME_MS_MAX));
  if (wrongMs !== undefined)
    return refuse(status.INVALID_ARGUMENT, `Expected a start and an end in the years 1971 to 9999, but one is ${wrongMs} ms after 1970`);
  const settings = {
    processId: jobType === '' ? given.processId : jobProcessId(jobType),
    jobType,
    jobOptions: jobOptionsOf(given.jobOptions, given.queue),
    cron: given.cron.trim(),
    timeZone,
    everyMs: durationMs(given.everyMs),
    variables,
    overlap,
    missed,
    jitterMs: durationMs(given.jitterMs),
    startAtMs: startAtMs !== undefined && given.startIsDate ? dayOf(Number(startAtMs), timeZone).fromMs : Number(startAtMs ?? 0),
    endAtMs: endAtMs !== undefined && given.endIsDate ? Math.min(dayOf(Number(endAtMs), timeZone).toMs, TIME_MS_MAX) : Number(endAtMs ?? 0),
    pausesOnFailure: given.pauseOnFailure === true,
    tags: given.tags?.values ?? [],
    waitsWhenSuspended: given.waitWhenSuspended === true,
  };
  const problem = settingsProblem(settings);
  return problem === undefined ? settings : refuse(status.INVALID_ARGUMENT, problem);
}

function targetProblem({ jobType, processId, jobOptions, queue, tags, waitWhenSuspended }: wire.ScheduleSettings): string | undefined {
  if ((jobType === '') === (processId === '')) return `Expected either a job or a process, but there is ${jobType ? 'both' : 'neither'}`;
  if (jobType !== '') return jobTypeProblem(jobType) ?? queueProblem(queue) ?? runTagProblem(tags?.values ?? []);
  if (tags?.values.length) return 'Expected tags only with a job, but this schedule starts a process';
  if (queue !== undefined) return 'Expected a queue only with a job, but this schedule starts a process';
  if (waitWhenSuspended) return 'Expected only the runs of a job to wait in a suspension, but this schedule starts a process';
  return jobOptions && 'Expected attempts, backoff and priority only with a job: the tasks of a process have their own';
}

function settingsProblem(settings: ScheduleSettings): string | undefined {
  const { variables, jitterMs, jobOptions } = settings;
  const next = recurrenceOf(settings);
  if (isProblem(next)) return next.problem;
  if (settings.endAtMs > 0 && next(0) === Number.POSITIVE_INFINITY)
    return 'Expected a time of the schedule between its start and its end, but there is none';
  if (jitterMs < 0) return `Expected a jitter of 0 ms or more, but it is ${jitterMs} ms`;
  if (variables.length > VARIABLES_LENGTH_MAX)
    return `Expected variables of at most ${VARIABLES_LENGTH_MAX} characters as JSON, but they have ${variables.length}: pass a reference to large data`;
  if (documentEntries(variables).has('scheduledAt'))
    return "Expected no variable 'scheduledAt', which each run gets from its schedule: rename it";
  return jobOptionsProblem(jobOptions);
}

/** What lets a person see whether the settings say what was meant. */
export function previewOf(
  { settings, isPaused, nextMs }: ScheduleView,
  nowMs: number,
): Pick<wire.SetScheduleResponse, 'nextRunsAtMs' | 'warnings'> {
  const next = recurrenceOf(settings);
  const times = isProblem(next) || isPaused || nextMs < 0 ? [] : firstTimes(next, nextMs, TIME_MS_MAX, PREVIEWED_TIMES);
  const ended = nextMs < 0 && settings.endAtMs > 0 ? ['No time is left before its end. Give it a later end, or remove it'] : [];
  return { nextRunsAtMs: times.map(BigInt), warnings: [...misleadingSteps(settings.cron), ...ended, ...movingStart(settings, nowMs)] };
}

function movingStart({ everyMs, startAtMs }: ScheduleSettings, nowMs: number): readonly string[] {
  if (everyMs === 0 || startAtMs === 0 || Math.abs(startAtMs - nowMs) > NEAR_NOW_MS) return [];
  return [
    "'every' counts from 'startAt', which is the present time. If each start of a program sets it so, the times shift and may never come: use a fixed date, or none",
  ];
}

export function scheduleToWire({ scheduleId: id, settings, nextMs, lastRun, pausedByKey, ...others }: ScheduleView): wire.Schedule {
  const { jobType, jobOptions, cron, timeZone, variables } = settings;
  return {
    id,
    ...others,
    settings: {
      jobType,
      jobOptions: jobType === '' ? undefined : jobOptionsToWire(jobOptions),
      processId: jobType === '' ? settings.processId : '',
      cron,
      timeZone,
      everyMs: BigInt(settings.everyMs),
      variables,
      overlap: wire.ScheduleOverlap[`SCHEDULE_OVERLAP_${settings.overlap}`],
      missed: wire.ScheduleMissed[`SCHEDULE_MISSED_${settings.missed}`],
      jitterMs: BigInt(settings.jitterMs),
      startAtMs: BigInt(settings.startAtMs) || undefined,
      endAtMs: BigInt(settings.endAtMs) || undefined,
      queue: jobOptions.queue || undefined,
      pauseOnFailure: settings.pausesOnFailure || undefined,
      tags: settings.tags.length === 0 ? undefined : { values: [...settings.tags] },
      waitWhenSuspended: jobType === '' ? undefined : settings.waitsWhenSuspended,
    },
    pausedByRunKey: pausedByKey < 0n ? undefined : pausedByKey,
    nextRunAtMs: others.isPaused || nextMs < 0 ? undefined : BigInt(nextMs),
    lastRun: lastRun.timeMs < 0 ? undefined : runToWire(lastRun),
  };
}

/**
 * A failed run is shown as INCIDENT, because released clients know a fixed set of states and watch that one. Its error is not copied here,
 * so that an erasure of the run removes it.
 */
function runToWire({ timeMs, instanceKey, state, error, failedAttempts }: ScheduleView['lastRun']): wire.ScheduleRun {
  const hasFailed = state === 'FAILED';
  return {
    scheduledAtMs: BigInt(timeMs),
    processInstanceKey: instanceKey < 0n ? undefined : instanceKey,
    state: wire.ScheduleRunState[`SCHEDULE_RUN_STATE_${hasFailed ? 'INCIDENT' : state}`],
    error: hasFailed ? `the run has ended as failed: 'millrace runs get ${instanceKey}' shows its error` : error,
    failedAttempts: failedAttempts || undefined,
    endedAsFailed: hasFailed || undefined,
  };
}
