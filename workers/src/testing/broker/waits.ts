/** What a broker waits for, read from its records: jobs, user tasks, due dates, results of other partitions. */
import type { UserTaskKey } from '@millrace/client';
import { listOf, numberOf, type TestRecord, textOf } from './record.ts';

/** A job that is not done. */
export interface WaitingJob {
  readonly key: string;
  readonly type: string;
  readonly elementId: string;
  readonly processInstanceKey: string;
  readonly tenantId: string;
  /** `stopped`: out of retries, an incident is open. */
  readonly state: 'waiting' | 'held' | 'backoff' | 'stopped';
  /** Who holds it; empty unless held. */
  readonly worker: string;
  /** When its lease or its backoff ends, in milliseconds since 1970; Infinity for neither. */
  readonly dueAtMs: number;
  /** The suspension or job type limit that holds it back. Set only on the jobs that assertions about an instance get. */
  readonly restraint?: 'suspended' | 'limited' | undefined;
}

/** A user task that nobody has completed yet. */
export interface OpenUserTask {
  readonly userTaskKey: UserTaskKey;
  readonly elementId: string;
  readonly processInstanceKey: string;
  /** Empty for none. */
  readonly assignee: string;
  readonly candidateGroups: readonly string[];
}

/** A date the broker acts at by itself. */
export interface DueDate {
  readonly what: string;
  /** Of the timer, the job or the like. */
  readonly key: string;
  readonly atMs: number;
}

/** What is open. */
export interface Waits {
  readonly jobs: ReadonlyMap<string, WaitingJob>;
  readonly userTasks: ReadonlyMap<string, OpenUserTask>;
  /** Timers, schedules, ends of backoffs and of leases, ends of buffered messages. */
  dues(): readonly DueDate[];
  /** Requests from one partition to another that have not been answered yet. */
  readonly remoteRequests: ReadonlySet<string>;
  apply(record: TestRecord): void;
}

/** Nothing open yet. */
export function createWaits(): Waits {
  const jobs = new Map<string, WaitingJob>();
  const userTasks = new Map<string, OpenUserTask>();
  const timers = new Map<string, DueDate>();
  const messages = new Map<string, DueDate>();
  const remoteRequests = new Set<string>();
  return {
    jobs,
    userTasks,
    remoteRequests,
    dues: () => [...timers.values(), ...messages.values(), ...[...jobs.values()].flatMap(dueOfJob)],
    apply(record) {
      if (record.recordType !== 'EVENT') return;
      const id = `${record.valueType}/${record.partitionId}/${record.key}`;
      if (record.valueType === 'TIMER') applyDue(timers, id, record, 'dueDate', ['CREATED']);
      else if (record.valueType === 'MESSAGE') applyDue(messages, id, record, 'deadline', ['PUBLISHED']);
      else if (record.valueType === 'SCHEDULE') applySchedule(timers, id, record);
      else if (record.valueType === 'INCIDENT') applyIncident(jobs, record);
      else if (record.valueType === 'JOB' || record.valueType === 'JOB_BATCH') applyJob(jobs, record);
      else if (record.valueType === 'USER_TASK') applyUserTask(userTasks, record);
      else applyRemoteRequest(remoteRequests, id, record);
    },
  };
}

function dueOfJob({ key, type, state, dueAtMs }: WaitingJob): readonly DueDate[] {
  return Number.isFinite(dueAtMs)
    ? [{ what: `${state === 'held' ? 'lease' : 'backoff'} of job ${key} of type '${type}'`, key, atMs: dueAtMs }]
    : [];
}

function applyDue(dues: Map<string, DueDate>, id: string, record: TestRecord, member: string, begins: readonly string[]): void {
  if (!begins.includes(record.intent)) dues.delete(id);
  else if (numberOf(record, member) >= 0) {
    const name = textOf(record, 'targetElementId') || textOf(record, 'name');
    dues.set(id, { what: `${record.valueType.toLowerCase()} of '${name}'`, key: record.key, atMs: numberOf(record, member) });
  }
}

function applySchedule(dues: Map<string, DueDate>, id: string, record: TestRecord): void {
  const atMs = Number((record.value['progress'] as { readonly dueAtMs: number }).dueAtMs);
  if (atMs < 0) dues.delete(id);
  else dues.set(id, { what: `schedule '${textOf(record, 'scheduleId')}'`, key: record.key, atMs });
}

/** A resolved incident lets its job be worked on again. */
function applyIncident(jobs: Map<string, WaitingJob>, record: TestRecord): void {
  const job = jobs.get(textOf(record, 'jobKey'));
  if (record.intent === 'RESOLVED' && job?.state === 'stopped') jobs.set(job.key, { ...job, state: 'waiting' });
}

function applyJob(jobs: Map<string, WaitingJob>, record: TestRecord): void {
  if (record.valueType === 'JOB_BATCH') {
    if (record.intent !== 'ACTIVATED') return;
    const held = { state: 'held', worker: textOf(record, 'worker'), dueAtMs: record.timestampMs + numberOf(record, 'timeout') } as const;
    for (const key of listOf(record, 'jobKeys')) change(jobs, key, held);
    return;
  }
  const free = { state: 'waiting', worker: '', dueAtMs: Number.POSITIVE_INFINITY } as const;
  const { key } = record;
  // A parked job waits for its timer, its message or its call, and not for a worker.
  if (record.intent === 'CREATED' || record.intent === 'UNPARKED') jobs.set(key, { ...describe(record), ...free });
  else if (record.intent === 'FAILED') change(jobs, key, failed(record));
  else if (/^(DELAYED|POSTPONED)$/.test(record.intent))
    change(jobs, key, { state: 'backoff', worker: '', dueAtMs: numberOf(record, 'recurringTime') });
  else if (record.intent === 'TIMEOUT_UPDATED') change(jobs, key, { dueAtMs: numberOf(record, 'deadline') });
  else if (/^(TIMED_OUT|YIELDED|RECURRED_AFTER_BACKOFF)$/.test(record.intent)) change(jobs, key, free);
  // Nobody has caught the error: the incident can bring the job back.
  else if (textOf(record, 'elementId') === 'NO_CATCH_EVENT_FOUND') change(jobs, key, { ...free, state: 'stopped' });
  else if (/^(COMPLETED|CANCELED|ERROR_THROWN|PARKED)$/.test(record.intent)) jobs.delete(key);
}

function applyUserTask(userTasks: Map<string, OpenUserTask>, record: TestRecord): void {
  const { key, intent } = record;
  if (/^(COMPLETED|CANCELED)$/.test(intent)) userTasks.delete(key);
  if (intent !== 'CREATED' && !userTasks.has(key)) return;
  userTasks.set(key, {
    userTaskKey: key,
    elementId: textOf(record, 'elementId'),
    processInstanceKey: textOf(record, 'processInstanceKey'),
    assignee: textOf(record, 'assignee'),
    candidateGroups: listOf(record, 'candidateGroupsList'),
  });
}

function describe(record: TestRecord): Pick<WaitingJob, 'key' | 'type' | 'elementId' | 'processInstanceKey' | 'tenantId'> {
  const { key } = record;
  const text = (name: string) => textOf(record, name);
  return {
    key,
    type: text('type'),
    elementId: text('elementId'),
    processInstanceKey: text('processInstanceKey'),
    tenantId: text('tenantId'),
  };
}

function failed(record: TestRecord): Pick<WaitingJob, 'state' | 'worker' | 'dueAtMs'> {
  const backsOff = numberOf(record, 'retryBackoff') > 0;
  if (numberOf(record, 'retries') <= 0) return { state: 'stopped', worker: '', dueAtMs: Number.POSITIVE_INFINITY };
  return backsOff
    ? { state: 'backoff', worker: '', dueAtMs: numberOf(record, 'recurringTime') }
    : { state: 'waiting', worker: '', dueAtMs: Number.POSITIVE_INFINITY };
}

function change(jobs: Map<string, WaitingJob>, key: string, changes: Partial<WaitingJob>): void {
  const job = jobs.get(key);
  if (job) jobs.set(key, { ...job, ...changes });
}

/** For each value type, the intents that begin a request to another partition, and those that end it. */
const hopIntents: Readonly<Record<string, { readonly begin: RegExp; readonly end: RegExp }>> = {
  PROCESS_MESSAGE_SUBSCRIPTION: { begin: /^(CREATING|DELETING)$/, end: /^(CREATED|CORRELATED|DELETED)$/ },
  MESSAGE_SUBSCRIPTION: { begin: /^CORRELATING$/, end: /^(CORRELATED|REJECTED|DELETED)$/ },
  COMMAND_DISTRIBUTION: { begin: /^STARTED$/, end: /^FINISHED$/ },
};

function applyRemoteRequest(remoteRequests: Set<string>, id: string, { valueType, intent }: TestRecord): void {
  const intents = hopIntents[valueType];
  if (intents?.begin.test(intent)) remoteRequests.add(id);
  else if (intents?.end.test(intent)) remoteRequests.delete(id);
}
