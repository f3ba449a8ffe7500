/** Processor of JOURNAL WRITE: adds the entries of a worker, tells it what has settled, and parks its job. */
import { RUNS_LEVEL } from '../../protocol/job-definition.ts';
import { wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { journalEntry, type NewEntry } from '../../protocol/values/journal.ts';
import { renewedRetries } from '../lifecycle/attempt-numbers.ts';
import { contextOf, type ElementContext } from '../lifecycle/element-context.ts';
import { bytesProblem } from '../lifecycle/instance-limits.ts';
import { announceJob } from '../lifecycle/jobs.ts';
import { journalBytesMax, settleByTimer } from '../lifecycle/journal.ts';
import { isPostponed } from '../lifecycle/lost-leases.ts';
import { openTimer, subscribeToMessage } from '../lifecycle/subscription-kinds.ts';
import type { Processing, Processors } from '../processing.ts';
import type { JobRow, JobState } from '../state/jobs.ts';
import { lacksDefinition, openCall } from './journal-call.ts';

type Command = RecordOf<'JOURNAL'>;

const ENTRIES_MAX = 10_000;
/** Each write looks at the open entries of its job, and the end of the job closes them in one step. */
const OPEN_ENTRIES_MAX = 2_000;
const CURE = 'Split the work into several jobs, or keep large data outside of the journal.';

/** A token stays valid until the next activation, so a step that ends just after its lease need not run again. */
const WRITABLE: ReadonlySet<JobState> = new Set(['ACTIVATED', 'PARKED', 'ACTIVATABLE', 'SUSPENDED']);

export const journalCommands: Processors<'JOURNAL'> = { WRITE: write };

function write(p: Processing, command: Command): Rejection | undefined {
  const { key: jobKey, value: request } = command;
  const context = contextOfAttempt(p, command);
  if (isProblem(context)) return context;
  const lacking = request.entries.find((entry) => lacksDefinition(context, entry) && !p.state.journals.of(jobKey).has(entry));
  if (lacking !== undefined) {
    p.answer(p.compose('JOURNAL', 'WRITTEN', jobKey, { lackingJobType: lacking.jobType, tenantId: context.instance.tenantId }));
    return undefined;
  }
  settleDue(context, jobKey);
  for (const entry of request.entries) {
    if (p.state.journals.of(jobKey).has(entry)) continue;
    const refused = addEntry(context, jobKey, entry) ?? refuseOversize(context, jobKey);
    if (refused !== undefined) return refused;
    if (entry.kind !== 'SLEEP' && !entry.isFailed) noteProgress(p, jobKey);
  }
  if (request.resumeWithParkDelayMs > 0) resume(p, jobKey, request.resumeWithParkDelayMs);
  const answer = request.park ? park(p, command) : news(p, command);
  if (isProblem(answer)) return answer;
  p.answer(p.compose('JOURNAL', 'WRITTEN', jobKey, answer));
  return undefined;
}

function contextOfAttempt(p: Processing, { key, value: { leaseToken, known } }: Command): ElementContext | Rejection {
  const refused = (reason: string): Rejection =>
    rejection('NOT_FOUND', `Expected to write the journal of job with key '${wireKey(p.config.partition, key)}', but ${reason}`);
  const job = p.state.jobs.get(key);
  const context = job && contextOf(p, job.value.elementInstanceKey);
  if (job === undefined || context === undefined || job.state === 'REPORTED') return refused('no such job was found');
  if (leaseToken === '' || leaseToken !== job.value.leaseToken || !(WRITABLE.has(job.state) || isPostponed(job)))
    return refused('the attempt of this lease token has ended: drop it');
  // A restore keeps the token of an attempt, and may lose its last entries.
  if (known > p.state.journals.of(key).settledCount) return refused('the worker knows entries that it does not have: drop this attempt');
  return context;
}

/** A timer that is late must not lose a race against a step. */
function settleDue({ p, key }: ElementContext, jobKey: number): void {
  const { journals, timers, timeline } = p.state;
  if (journals.of(jobKey).nextDueDate > p.nowMs || timeline.isPaused) return;
  const due = timers.ofElement(key).flatMap((timerKey) => {
    const timer = timers.get(timerKey)?.value;
    return timer !== undefined && timer.entryKey >= 0 && timer.dueDate <= p.nowMs ? [{ timerKey, dueDate: timer.dueDate }] : [];
  });
  for (const { timerKey } of due.sort((one, other) => one.dueDate - other.dueDate)) settleByTimer(p, timerKey);
}

function addEntry(context: ElementContext, jobKey: number, added: NewEntry): Rejection | undefined {
  const { p, instance } = context;
  const { kind, durationMs } = added;
  const entry: ReturnType<typeof journalEntry.codec.copy> = journalEntry.codec.complete(added);
  entry.jobKey = jobKey;
  entry.processInstanceKey = instance.processInstanceKey;
  entry.elementInstanceKey = instance.key;
  entry.tenantId = instance.tenantId;
  entry.startTime = kind === 'STEP' ? Math.max(0, p.nowMs - durationMs) : p.nowMs;
  if (kind === 'CALL') return openCall(context, entry, added);
  const entryKey = p.nextKey();
  const dueDate = durationMs < 0 ? added.untilMs : p.nowMs + durationMs;
  if (kind === 'STEP' || (kind === 'SLEEP' && dueDate <= p.nowMs)) {
    entry.order = p.state.journals.of(jobKey).settledCount + 1;
    entry.endTime = p.nowMs;
    p.emitWhole('JOURNAL_ENTRY', 'SETTLED', entryKey, entry);
    return undefined;
  }
  entry.dueDate = dueDate;
  if (kind === 'WAIT' && p.state.partition.level >= RUNS_LEVEL) entry.openedAfter = p.state.journals.of(jobKey).settledCount;
  p.emitWhole('JOURNAL_ENTRY', 'OPENED', entryKey, entry);
  const { elementId } = instance;
  if (dueDate >= 0) openTimer(context, { targetElementId: elementId, dueDate, entryKey });
  if (kind === 'WAIT')
    subscribeToMessage(context, { elementId, messageName: added.target, correlationKey: added.correlationKey, entryKey });
  return undefined;
}

/** The retries change only when the lease ends, because the worker counts from those that it got. */
function noteProgress(p: Processing, jobKey: number): void {
  const { state, value } = p.state.jobs.get(jobKey) as JobRow;
  if (state === 'ACTIVATED' && value.enqueuedAt >= 0 && value.run.renewedIn < value.attempt)
    p.emitWhole('JOB', 'UPDATED', jobKey, { ...value, run: { ...value.run, renewedIn: value.attempt } });
}

function refuseOversize({ p, instance }: ElementContext, jobKey: number): Rejection | undefined {
  const { size, openCount, bytes } = p.state.journals.of(jobKey);
  const full = (limit: string): Rejection => rejection('INVALID_STATE', `Expected a journal ${limit}, but it needs more. ${CURE}`);
  if (size > ENTRIES_MAX) return full(`of at most ${ENTRIES_MAX} entries`);
  if (openCount > OPEN_ENTRIES_MAX) return full(`with at most ${OPEN_ENTRIES_MAX} open sleeps, waits and calls`);
  if (bytes > journalBytesMax(p)) return full(`of at most ${journalBytesMax(p)} bytes`);
  const tooLarge = bytesProblem(p, instance.processInstanceKey, 0);
  return tooLarge && rejection('INVALID_STATE', tooLarge.problem);
}

function resume(p: Processing, jobKey: number, delayMs: number): void {
  const { state, value } = p.state.jobs.get(jobKey) as JobRow;
  const job = { ...value, parkDelayMs: Math.max(value.parkDelayMs, delayMs) };
  if (state === 'PARKED') {
    p.emitWhole('JOB', 'UNPARKED', jobKey, job);
    announceJob(p, job);
  } else if (job.parkDelayMs > value.parkDelayMs) p.emitWhole('JOB', 'UPDATED', jobKey, job);
}

type Answer = Partial<Value<'JOURNAL'>>;

function news(p: Processing, { key, value: { known } }: Command): Answer {
  const journal = p.state.journals.of(key);
  const { nextDueDate } = journal;
  return { settled: journal.settledAfter(known), nextDueInMs: Number.isFinite(nextDueDate) ? Math.max(0, nextDueDate - p.nowMs) : -1 };
}

function park(p: Processing, command: Command): Answer | Rejection {
  const { key } = command;
  const { state, value } = p.state.jobs.get(key) as JobRow;
  const answer = news(p, command);
  // The call is a repeat, or the lease has ended. The handler must not go on beside the next activation.
  if (state !== 'ACTIVATED') return { ...answer, settled: [], isParked: true };
  const { settledCount, openCount } = p.state.journals.of(key);
  if (settledCount > command.value.known) return answer;
  if (openCount === 0)
    return rejection('INVALID_ARGUMENT', 'Expected an open sleep, wait or call for a job that is parked, but nothing would ever resume it');
  const retries = renewedRetries(value);
  if (retries > value.retries) p.emitWhole('JOB', 'RETRIES_UPDATED', key, { ...value, retries });
  p.emitWhole('JOB', 'PARKED', key, { ...value, retries, deadline: -1, lostLeases: 0 });
  return { ...answer, isParked: true };
}
