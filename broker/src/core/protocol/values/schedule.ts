/**
 * Declares the records of schedules, which start a job or a process by a cron expression or at an interval. A schedule's *times* are its
 * occurrences, in milliseconds since 1970, and a *run* is the instance that one of them starts. A *backfill* starts past times on request.
 * `overlap` says what happens to a time while the last run is still open, and `missed` what happens to times that passed during an outage.
 * `engine/runs/schedules/README.md` has the details.
 */
import {
  documentText,
  enumValue,
  type Field,
  type FieldValue,
  flag,
  int,
  key,
  list,
  remoteKey,
  type ShapeValues,
  shape,
  since,
  text,
} from '../field.ts';
import { valueType } from '../value-type.ts';
import { claimFields } from './claim-fields.ts';
import { jobOptions } from './job-options.ts';

/** A shape whose value is an interface. Declarations would otherwise spell out each nested shape, which exceeds a limit of the compiler. */
type Named<T> = Field<T> & ShapeValues<T>;

export const OVERLAPS = ['SKIP', 'ALLOW', 'QUEUE', 'REPLACE', 'AUTO'] as const;
export const AUTO_OVERLAP_LEVEL = 6;
export const MISSED_RULES = ['ONCE', 'SKIP', 'ALL'] as const;
/**
 * The state of a schedule's last run. UNSPECIFIED: the schedule has moved to another partition without that run. Below feature level 4,
 * INCIDENT occurs only in answers, and is not stored.
 */
const RUN_STATES = ['UNSPECIFIED', 'RUNNING', 'INCIDENT', 'COMPLETED', 'CANCELED', 'NOT_STARTED', 'FAILED'] as const;

/** The business id of the runs of a schedule. The schedule itself is stored on the partition that this id hashes to. */
export function scheduleRoutingKey(scheduleId: string): string {
  return `schedule:${scheduleId}`;
}

/** The unique name of a schedule, by which lists are sorted. It is unambiguous, because a tenant id has no space. */
export function scheduleName(tenantId: string, scheduleId: string): string {
  return `${tenantId} ${scheduleId}`;
}

const settings = shape({
  /** The process to start. With a `jobType`, it is the process that is generated for that job type. */
  processId: text(),
  jobType: text(),
  jobOptions,
  cron: text(),
  timeZone: text(),
  everyMs: int(),
  variables: documentText(),
  overlap: enumValue(OVERLAPS, 'SKIP', { AUTO: AUTO_OVERLAP_LEVEL }),
  missed: enumValue(MISSED_RULES, 'ONCE'),
  jitterMs: int(),
  /** The first and the last moment at which it may fire, both included; 0 for no limit. */
  startAtMs: since(4, int()),
  endAtMs: since(4, int()),
  pausesOnFailure: since(4, flag()),
  tags: since(5, list(text())),
  /** Its runs also start while their job type or queue is suspended. */
  waitsWhenSuspended: since(5, flag()),
});
export interface ScheduleSettings extends FieldValue<typeof settings> {}
export const scheduleSettings: Named<ScheduleSettings> = settings;

const scheduleRun = shape({
  timeMs: int(-1),
  instanceKey: remoteKey(),
  state: enumValue(RUN_STATES, 'UNSPECIFIED', { FAILED: 4 }),
  error: text(),
  /** The failed attempts of the run's job since the job last made progress. */
  failedAttempts: since(4, int()),
});

const progress = shape({
  isPaused: flag(),
  /** When it was last set, paused or resumed. */
  changedAtMs: int(),
  /** The first time that has not been looked at; -1 for none. */
  nextMs: int(-1),
  /** When TRIGGER is due; -1 for never. */
  dueAtMs: int(-1),
  /** Its missed times were already postponed once, to wait for a second copy of the schedule that a restored cluster may bring. */
  isPostponed: flag(),
  /** Times that start next, in this order. */
  waiting: list(int()),
  /** Sorted spans, ends included, in which all times have started. They keep a time from starting twice. */
  started: list(shape({ fromMs: int(), toMs: int() })),
  skipped: int(),
  /** The key of the last run, until that run ends. */
  runKey: key(),
  lastRun: scheduleRun,
  /** The answers to the last RUN commands with a request id. */
  requests: list(shape({ requestId: text(), timeMs: int(), instanceKey: remoteKey() })),
  /**
   * For a schedule that must move to another partition: when MOVE is due, how often it was tried, and how often its open run prevented it.
   */
  moveAtMs: int(),
  moves: int(),
  blockedMoves: int(),
  /**
   * Not 0 after a restore that has lost recent work: the waiting times, and all times up to this one, may have started in that lost work.
   */
  lostUntilMs: int(),
  /** The run whose failure has paused it. */
  pausedByKey: since(4, remoteKey()),
  /** How many times backfills and outages have added to `waiting` since a time last started without waiting. */
  backlog: since(4, int()),
  /**
   * With the overlap SKIP or AUTO: the regular times that wait instead of being skipped. Those are the ones that came due while the backlog
   * ran, and the latest one that came due while no worker was there.
   */
  deferred: since(4, list(int())),
  /** If the last run was for a `deferred` time: how late it began. -1 if it was for a time of the backlog, and otherwise 0. */
  lagMs: since(4, int()),
});
export interface ScheduleProgress extends FieldValue<typeof progress> {}
export const scheduleProgress: Named<ScheduleProgress> = progress;

const view = shape({
  scheduleId: text(),
  tenantId: text('<default>'),
  settings: scheduleSettings,
  isPaused: flag(),
  nextMs: int(-1),
  lastRun: scheduleRun,
  waiting: int(),
  skipped: int(),
  pausedByKey: since(4, remoteKey()),
});
export interface ScheduleView extends FieldValue<typeof view> {}
const scheduleView: Field<ScheduleView> = view;

/** What the access rules allow the caller. Without an entry, everything. */
export const scopes = list(shape({ isAnyTenant: flag(), tenantIds: list(text()), isAnyProcess: flag(), processIds: list(text()) }));
export type ScheduleScopes = FieldValue<typeof scopes>;

/** Without a `processId`: whether anything in the tenant is allowed. */
export function isAllowed(scopes: ScheduleScopes, tenantId: string, processId?: string): boolean {
  return (
    scopes.length === 0 ||
    scopes.some(
      ({ isAnyTenant, tenantIds, isAnyProcess, processIds }) =>
        (isAnyTenant || tenantIds.includes(tenantId)) && (isAnyProcess || processId === undefined || processIds.includes(processId)),
    )
  );
}

/** `timeMs` and `instanceKey` answer RUN, `added` and `repeated` answer BACKFILL. */
const answer = shape({
  view: scheduleView,
  isChanged: flag(),
  timeMs: int(),
  instanceKey: remoteKey(),
  added: int(),
  repeated: int(),
});
export interface ScheduleAnswer extends FieldValue<typeof answer> {}
export const scheduleAnswer: Named<ScheduleAnswer> = answer;

/**
 * SCHEDULE: clients name a schedule by `scheduleId` and `tenantId`, and get ANSWERED, which is not written. All other records have its
 * key. CHANGED has its settings and its progress, ADVANCED only the progress.
 */
export const schedule = valueType({
  number: 216,
  level: 3,
  intents: {
    SET: 0,
    GET: 1,
    PAUSE: 2,
    RESUME: 3,
    RUN: 4,
    BACKFILL: 5,
    REMOVE: 6,
    TRIGGER: 7,
    MOVE: 8,
    CHANGED: 9,
    ADVANCED: 10,
    REMOVED: 11,
    ANSWERED: 12,
  },
  fields: {
    scheduleId: text(),
    tenantId: text('<default>'),
    settings: scheduleSettings,
    progress: scheduleProgress,
    /** Of RUN. */
    requestId: text(),
    /** Of BACKFILL. */
    fromMs: int(),
    toMs: int(),
    scopes,
    answer: scheduleAnswer,
    ...claimFields,
    /** Of BACKFILL: `fromMs` or `toMs` was given as a date, and stands for that whole day in the schedule's time zone. */
    isFromDate: since(4, flag()),
    isToDate: since(4, flag()),
  },
});

export interface ScheduleValue extends FieldValue<typeof schedule.codec> {}
export const scheduleValue: Field<ScheduleValue> = schedule.codec;

/** SCHEDULE_LIST: asks a partition for the schedules whose names come `after` one. The response LISTED is not written to the log. */
export const scheduleList = valueType({
  number: 217,
  level: 3,
  intents: { LIST: 0, LISTED: 1 },
  fields: {
    /** Empty: all. */
    tenantId: text(),
    isFailing: flag(),
    after: text(),
    pageSize: int(),
    scopes,
    views: list(scheduleView),
    hasMore: flag(),
    startTimers: list(shape({ processId: text(), tenantId: text(), elementId: text(), timer: text(), dueAtMs: int() })),
  },
});
