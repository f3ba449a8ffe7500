/**
 * Processors of SCHEDULE. The gateway has checked the form of the settings. A schedule starts runs of a job or a process; a "time" is one
 * of its occurrences. It is stored on the partition and cluster that its id is hashed to.
 */
import { dayOf, firstTimes } from '../../model/time/recurrence.ts';
import { verdict } from '../../protocol/claim.ts';
import { documentEntries } from '../../protocol/document.ts';
import { NO_KEY } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { redirection } from '../../protocol/redirection.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import {
  isAllowed,
  type ScheduleAnswer,
  type ScheduleSettings,
  type ScheduleValue,
  scheduleAnswer,
  scheduleRoutingKey,
} from '../../protocol/values/schedule.ts';
import type { Processing, Processor, Processors } from '../processing/processing.ts';
import { refuseEra } from '../routing/claims.ts';
import { clusterIdOf, refuseCreate } from '../routing/membership.ts';
import { redirectMessage } from '../routing/routing.ts';
import { moveSchedule } from '../runs/schedules/moving.ts';
import { areSchedulesHeld, clusterOfSchedule } from '../runs/schedules/placement.ts';
import { QUEUED_MAX, ScheduleDraft, WAITING_MAX } from '../runs/schedules/schedule-draft.ts';
import { definitionOf, startableOf } from '../runs/schedules/start-run.ts';
import { viewOf } from '../runs/schedules/views.ts';
import { nameOfSchedule } from '../state/schedules.ts';

type Answer = Partial<ScheduleAnswer>;

/** Limits for the schedules of one partition, and for the characters in all their variables, because they all stay in memory. */
const SCHEDULES: SharedLimit = { sharedMax: 250_000, tenantShare: 1_000, totalMax: 300_000 };
const CHARACTERS: SharedLimit = { sharedMax: 128 * 1024 * 1024, tenantShare: 1024 * 1024, totalMax: 160 * 1024 * 1024 };
/** Request ids that a schedule remembers. */
const REQUESTS_MAX = 20;
const TIME_SETTINGS = ['cron', 'timeZone', 'everyMs', 'startAtMs', 'endAtMs'] as const;

export const scheduleCommands: Processors<'SCHEDULE'> = {
  SET: set,
  GET: changing(() => ({})),
  PAUSE: changing(pause),
  RESUME: changing(resume),
  RUN: changing(run),
  BACKFILL: changing(backfill),
  REMOVE: remove,
  TRIGGER: trigger,
  MOVE: moveSchedule,
};

function trigger(p: Processing, { key }: RecordOf<'SCHEDULE'>): undefined {
  const draft = ScheduleDraft.of(p, key);
  if (draft === undefined || draft.postpone()) return;
  draft.advance();
  draft.save();
}

/** Returns the schedule that a client names. Undefined: no partition has it, and it would belong here. */
function find(p: Processing, asked: ScheduleValue): ScheduleDraft | Rejection | undefined {
  const { schedules } = p.state;
  const name = nameOfSchedule(asked);
  const draft = ScheduleDraft.of(p, schedules.keyOf(name));
  if (!isAllowed(asked.scopes, asked.tenantId, draft?.value.settings.processId)) return forbidden(`the schedule '${asked.scheduleId}'`);
  if (draft !== undefined) return draft;
  // The schedule is moving to another partition. A redirection to this one makes the gateway ask again until the move has ended.
  if (schedules.frozen(name) !== undefined) return redirection(p.config.partitionId);
  const elsewhere = redirectMessage(p, scheduleRoutingKey(asked.scheduleId)) ?? refuseEra(p, asked);
  if (elsewhere !== undefined) return elsewhere;
  if (asked.claim === 'IF_HELD') return verdict('notHeld');
  const owner = clusterOfSchedule(p, asked);
  if (owner === clusterIdOf(p.config)) return undefined;
  return rejection(
    'INVALID_STATE',
    `Expected a schedule of this cluster, but '${asked.scheduleId}' belongs to cluster ${owner}: call the proxy of the fleet`,
  );
}

function forbidden(what: string): Rejection {
  return rejection('FORBIDDEN', `Expected the rules of --access to allow this for ${what}, but they do not`);
}

/** Makes the processor of a command about a schedule that must exist. */
function changing(change: (p: Processing, draft: ScheduleDraft, asked: ScheduleValue) => Answer | Rejection): Processor<'SCHEDULE'> {
  return (p, { value: asked }) => {
    const draft = find(p, asked) ?? rejection('NOT_FOUND', `Expected to find the schedule '${asked.scheduleId}', but there is none`);
    if (isProblem(draft)) return draft;
    const result = change(p, draft, asked);
    return isProblem(result) ? result : answer(p, draft.key, result);
  };
}

/** Only GET and SET show the variables, because a caller who may only pause or run a schedule must not read them. */
function answer(p: Processing, key: number, result: Answer): undefined {
  const value = p.state.schedules.table.get(key)?.value;
  const { intent, value: asked } = p.command as RecordOf<'SCHEDULE'>;
  const view = value && { view: viewOf(p.state, value, asked.scopes, intent === 'GET' || intent === 'SET') };
  p.answer(p.compose('SCHEDULE', 'ANSWERED', key, { answer: scheduleAnswer.complete({ ...result, ...view }) }));
}

function set(p: Processing, { value: asked }: RecordOf<'SCHEDULE'>): Rejection | undefined {
  const { settings } = asked;
  if (!isAllowed(asked.scopes, asked.tenantId, settings.processId)) return forbidden(`the process '${settings.processId}'`);
  const before = find(p, asked);
  if (isProblem(before)) return before;
  const old = before?.value.settings;
  if (before !== undefined && isSame(before.value.settings, settings)) {
    // After this refusal, the gateway deploys the generated process of a job again.
    const definition = settings.jobType === '' ? undefined : definitionOf(p, asked);
    return isProblem(definition) ? definition : answer(p, before.key, {});
  }
  const refused = (before === undefined ? refuseCreate(p) : undefined) ?? refuseSize(p, asked, old) ?? definitionOf(p, asked);
  if (isProblem(refused)) return refused;
  // What is due starts with the former settings.
  before?.advance();
  const hasOtherTimes = old === undefined || TIME_SETTINGS.some((name) => old[name] !== settings[name]);
  // A time that only waits for its jitter starts now: new times would leave it out, and a shorter jitter would make it a missed one.
  if (hasOtherTimes || settings.jitterMs < old.jitterMs) before?.endJitter();
  const draft = new ScheduleDraft(p, before?.key ?? p.nextKey(), { ...asked, progress: before?.progress ?? asked.progress });
  if (settings.endAtMs === 0 && draft.next(p.nowMs) === Number.POSITIVE_INFINITY)
    return rejection('INVALID_ARGUMENT', `Expected a cron expression that matches a date, but '${settings.cron}' matches none`);
  if (hasOtherTimes) draft.followOtherTimes(old);
  draft.progress.changedAtMs = p.nowMs;
  draft.save();
  return answer(p, draft.key, { isChanged: looksChanged(old, settings) });
}

/**
 * Whether the settings differ in a way that callers can see. An answer shows defaults for unset options, so sending it back is no change.
 */
function looksChanged(old: ScheduleSettings | undefined, settings: ScheduleSettings): boolean {
  const { unsetOptions } = settings.jobOptions;
  return old === undefined || !isSame({ ...old, jobOptions: { ...old.jobOptions, unsetOptions } }, settings);
}

/** The order of the variables does not count, because the maps of some languages have none. */
function isSame(one: ScheduleSettings, other: ScheduleSettings): boolean {
  const isSameIn = <T extends object>(left: T, right: T, ...but: (keyof T)[]): boolean =>
    (Object.keys(left) as (keyof T)[]).every((name) => but.includes(name) || left[name] === right[name]);
  const [variables, others] = [documentEntries(one.variables), documentEntries(other.variables)];
  return (
    isSameIn(one, other, 'variables', 'jobOptions', 'tags') &&
    JSON.stringify(one.tags) === JSON.stringify(other.tags) &&
    isSameIn(one.jobOptions, other.jobOptions) &&
    variables.size === others.size &&
    [...variables].every(([name, value]) => others.get(name) === value)
  );
}

function refuseSize(p: Processing, { tenantId, settings }: ScheduleValue, old: ScheduleSettings | undefined): Rejection | undefined {
  const { count, characters } = p.state.schedules;
  const added = settings.variables.length - (old?.variables.length ?? 0);
  if ((old !== undefined || count.hasRoom(SCHEDULES, tenantId, 1)) && characters.hasRoom(CHARACTERS, tenantId, added)) return undefined;
  return rejection(
    'INVALID_STATE',
    `Expected at most ${SCHEDULES.sharedMax} schedules with ${CHARACTERS.sharedMax} characters of variables in partition ${p.config.partitionId}, but there would be more: remove some, or add partitions`,
  );
}

function remove(p: Processing, { value: asked }: RecordOf<'SCHEDULE'>): Rejection | undefined {
  const draft = find(p, asked);
  if (isProblem(draft)) return draft;
  if (draft !== undefined) p.emit('SCHEDULE', 'REMOVED', draft.key, { scheduleId: asked.scheduleId, tenantId: asked.tenantId });
  return answer(p, draft?.key ?? NO_KEY, { isChanged: draft !== undefined });
}

function pause(_p: Processing, draft: ScheduleDraft): Answer {
  const { isPaused, waiting } = draft.progress;
  if (isPaused && waiting.length === 0) return {};
  draft.pause();
  draft.save();
  return { isChanged: true };
}

function resume(p: Processing, draft: ScheduleDraft): Answer {
  if (!draft.progress.isPaused) return {};
  Object.assign(draft.progress, { isPaused: false, pausedByKey: -1n, changedAtMs: p.nowMs });
  // A pause is meant to prevent runs, so the times that passed meanwhile are caught up only with `missed: ALL`.
  if (draft.value.settings.missed !== 'ALL' && draft.progress.nextMs >= 0 && draft.progress.nextMs <= p.nowMs) draft.continueAfter(p.nowMs);
  draft.advance(true);
  draft.save();
  return { isChanged: true };
}

/** Why a run that a client asks for cannot start. */
function refuseStart(p: Processing, { value }: ScheduleDraft): Rejection | undefined {
  if (areSchedulesHeld(p))
    return (
      refuseCreate(p) ??
      rejection('INVALID_STATE', "Expected to start a run, but the cluster is paused after a restore: run 'millrace admin resume'")
    );
  const row = startableOf(p, value);
  return isProblem(row) ? rejection('INVALID_STATE', row.problem) : undefined;
}

function run(p: Processing, draft: ScheduleDraft, { requestId, scheduleId }: ScheduleValue): Answer | Rejection {
  const { progress } = draft;
  const earlier = progress.requests.find((request) => request.requestId === requestId);
  if (earlier !== undefined) return { timeMs: earlier.timeMs, instanceKey: earlier.instanceKey };
  const refused = refuseStart(p, draft);
  if (refused !== undefined) return refused;
  const { lastRun, runKey, waiting } = progress;
  if (!draft.offer(p.nowMs)) {
    const cause =
      runKey >= 0 && waiting.length < QUEUED_MAX
        ? `its run ${lastRun.instanceKey} has not ended: wait for it, cancel it, or choose another overlap`
        : `${waiting.length} of its times wait: let them run, or drop them with a pause`;
    return rejection('INVALID_STATE', `Expected to run the schedule '${scheduleId}', but ${cause}`);
  }
  const result = { timeMs: p.nowMs, instanceKey: progress.lastRun === lastRun ? -1n : progress.lastRun.instanceKey };
  if (requestId !== '') progress.requests = [...progress.requests, { requestId, ...result }].slice(-REQUESTS_MAX);
  draft.save();
  return result;
}

function backfill(p: Processing, draft: ScheduleDraft, asked: ScheduleValue): Answer | Rejection {
  const { timeZone } = draft.value.settings;
  const { fromMs } = asked.isFromDate ? dayOf(asked.fromMs, timeZone) : asked;
  const { toMs } = asked.isToDate ? dayOf(asked.toMs, timeZone) : asked;
  const times = firstTimes(draft.next, fromMs, Math.min(toMs, p.nowMs), WAITING_MAX + 1);
  if (times.length > WAITING_MAX)
    return rejection('INVALID_ARGUMENT', `Expected a span with at most ${WAITING_MAX} times, but it has more: backfill it in parts`);
  const added = times.filter((timeMs) => !draft.has(timeMs));
  const { waiting } = draft.progress;
  if (added.length > 0 && waiting.length + added.length > WAITING_MAX)
    return rejection(
      'INVALID_STATE',
      `Expected at most ${WAITING_MAX} times to wait, but ${waiting.length} do already: repeat the call when they have run`,
    );
  if (added.length > 0) {
    const refused = refuseStart(p, draft);
    if (refused !== undefined) return refused;
    draft.addBacklog(added);
    draft.startWaiting();
    draft.save();
  }
  return { added: added.length, repeated: times.length - added.length };
}
