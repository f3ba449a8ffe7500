/** Records of schedules. `engine/runs/schedules/README.md` explains them. Times are milliseconds since 1970. */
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
/** UNSPECIFIED: the schedule has moved without it. Below level 4, only answers have INCIDENT. */
const RUN_STATES = ['UNSPECIFIED', 'RUNNING', 'INCIDENT', 'COMPLETED', 'CANCELED', 'NOT_STARTED', 'FAILED'] as const;

/** The business id of the runs of a schedule. Its owner has the schedule. */
export function scheduleRoutingKey(scheduleId: string): string {
  return `schedule:${scheduleId}`;
}

/** Lists are sorted by it. A tenant id has no space. */
export function scheduleName(tenantId: string, scheduleId: string): string {
  return `${tenantId} ${scheduleId}`;
}

const settings = shape({
  /** With a `jobType`: its generated process. */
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
  /** Both are included; 0 for none. */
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
  /** Failures of its job since that last made progress. */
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
  /** Its missed times have waited for a copy in another cluster. */
  isPostponed: flag(),
  /** Times that start next, in this order. */
  waiting: list(int()),
  /** Sorted spans, ends included, in which all times have started. */
  started: list(shape({ fromMs: int(), toMs: int() })),
  skipped: int(),
  /** The last run, until it ends. */
  runKey: key(),
  lastRun: scheduleRun,
  /** The answers to the last RUN commands with a request id. */
  requests: list(shape({ requestId: text(), timeMs: int(), instanceKey: remoteKey() })),
  /** Of a schedule that belongs elsewhere: when MOVE is due, how often it was tried, and how often the run was the obstacle. */
  moveAtMs: int(),
  moves: int(),
  blockedMoves: int(),
  /** Not 0 after a restore: the waiting times, and those up to this one, may have started in the lost time. */
  lostUntilMs: int(),
  /** The run whose failure has paused it. */
  pausedByKey: since(4, remoteKey()),
  /** Times that backfills and outages have added since a time last started at once. */
  backlog: since(4, int()),
  /** With SKIP and AUTO: the waiting times that came while the backlog ran, and the latest one that came without a worker. */
  deferred: since(4, list(int())),
  /** How late the last run began if it was one of those, -1 if it was of the backlog, and otherwise 0. */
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
    /** Of BACKFILL: that end stands for its whole day in the zone of the schedule. */
    isFromDate: since(4, flag()),
    isToDate: since(4, flag()),
  },
});

export interface ScheduleValue extends FieldValue<typeof schedule.codec> {}
export const scheduleValue: Field<ScheduleValue> = schedule.codec;

/** SCHEDULE_LIST: asks a partition for the schedules whose names come `after` one. LISTED is only an answer. */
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
