/**
 * The open entries of a journal: how they settle, and how they end with their job. A sleep or wait has an ordinary timer or
 * subscription on the element of the job, which names the entry in `entryKey`.
 */
import type { Value } from '../../protocol/value-types.ts';
import { LOST } from '../../protocol/values/journal.ts';
import { sendSubscription } from '../bpmn/lifecycle/subscription-kinds.ts';
import { announceJob } from '../jobs/jobs.ts';
import { instanceValue } from '../processing/element-context.ts';
import type { Processing } from '../processing/processing.ts';
import { type Entry, entryBytes } from '../state/journals.ts';
import { requireAll } from '../state/table-rows.ts';
import { noteCanceledChildren } from './ending-children.ts';
import { timeOutReceive } from './mailbox.ts';
import { withdrawLosers } from './races.ts';
import { timeOutDateOf } from './waits.ts';

/** A job brings its journal in base64, and its variables must fit into the message, too. */
const JOURNAL_BYTES_MAX = 2 * 1024 * 1024;

/** How an entry has ended. */
export type Settlement = Partial<Pick<Entry, 'value' | 'isFailed' | 'failureType' | 'failureMessage' | 'failureCode'>>;

/** The members that say whose a new entry is, and when it began. */
export function entryOfJob(
  p: Processing,
  jobKey: number,
  { processInstanceKey, elementInstanceKey, tenantId }: Value<'JOB'> | Entry,
): Partial<Entry> {
  return { jobKey, processInstanceKey, elementInstanceKey, tenantId, startTime: p.nowMs };
}

export function journalBytesMax(p: Processing): number {
  return Math.min(JOURNAL_BYTES_MAX, Math.floor(p.config.messageBytesMax / 2));
}

/** Returns the failure that takes the place of a settlement for which the journal has no room; undefined if it has. */
export function overflowOf(p: Processing, entry: Entry, settlement: Settlement): Settlement | undefined {
  const more = entryBytes({ ...entry, ...settlement }) - entryBytes(entry);
  const max = journalBytesMax(p);
  const { bytes, keptChildBytes } = p.state.journals.of(entry.jobKey);
  if (more === 0 || (settlement.failureType === LOST && entry.races.length > 0) || bytes - keptChildBytes + more <= max) return undefined;
  const what = entry.kind === 'WAIT' ? 'message' : 'result';
  const failureMessage = `Expected a journal of at most ${max} bytes, but it has no room for a ${what} of ${more} bytes. Keep large data outside of it.`;
  return { isFailed: true, failureType: 'JournalFull', failureMessage };
}

/** Settles an open entry, and offers its job again if that is parked. */
export function settleEntry(p: Processing, key: number, entry: Entry, settlement: Settlement = {}): void {
  const { jobKey } = entry;
  if (entry.kind === 'WAIT' || (entry.dueDate >= 0 && (entry.kind === 'CALL' || settlement.isFailed === true)))
    closeWaiting(p, entry.elementInstanceKey, (entryKey) => entryKey === key);
  p.emitWhole('JOURNAL_ENTRY', 'SETTLED', key, {
    ...entry,
    ...(overflowOf(p, entry, settlement) ?? settlement),
    order: p.state.journals.of(jobKey).settledCount + 1,
    endTime: p.nowMs,
    dueDate: -1,
    calledInstanceKey: -1,
  });
  withdrawLosers(p, entry);
  const job = p.state.jobs.get(jobKey);
  if (job?.state !== 'PARKED') return;
  p.emitWhole('JOB', 'UNPARKED', jobKey, job.value);
  announceJob(p, job.value);
}

/** Ends a sleep, or a wait or call that has timed out. */
export function settleByTimer(p: Processing, timerKey: number): void {
  const timer = p.state.timers.get(timerKey)?.value;
  if (timer === undefined) return;
  p.state.elements.require(timer.elementInstanceKey);
  const entry = p.state.journals.openEntry(timer.entryKey);
  const dueDate = entry?.kind === 'WAIT' ? timeOutDateOf(p, timer.entryKey, entry) : -1;
  if (dueDate > Math.max(p.nowMs, timer.dueDate)) {
    p.emitWhole('TIMER', 'CANCELED', timerKey, timer);
    p.emitWhole('TIMER', 'CREATED', p.nextKey(), { ...timer, dueDate });
    return;
  }
  p.emitWhole('TIMER', entry === undefined ? 'CANCELED' : 'TRIGGERED', timerKey, timer);
  if (entry?.form === 'RECEIVE') timeOutReceive(p, timer.entryKey, entry);
  else if (entry?.kind === 'CALL') timeOutCall(p, timer.entryKey, entry);
  else if (entry !== undefined) settleEntry(p, timer.entryKey, entry);
}

function timeOutCall(p: Processing, key: number, call: Entry): void {
  const failureMessage = `The called instance of '${call.target}' did not end within ${call.dueDate - call.startTime} ms, and was canceled.`;
  settleEntry(p, key, call, { isFailed: true, failureType: 'TimeoutError', failureMessage });
  cancelCalled(p, call.calledInstanceKey);
  noteCanceledChildren(p, call.jobKey, [call.calledInstanceKey]);
}

/** A subscription of a wait has found no stored message. Ends the wait if its time-out was put off for that answer. */
export function settleIfPutOff(p: Processing, elementInstanceKey: number, entryKey: number): void {
  const { elements, journals, timers, timeline } = p.state;
  elements.require(elementInstanceKey);
  const entry = journals.openEntry(entryKey);
  if (entry === undefined || entry.dueDate < 0 || entry.dueDate > p.nowMs || timeline.isPaused) return;
  const timer = timers
    .ofElement(elementInstanceKey)
    .map((key) => timers.get(key)?.value)
    .find((one) => one?.entryKey === entryKey);
  if (timer !== undefined && timer.dueDate > entry.dueDate && timeOutDateOf(p, entryKey, entry) <= p.nowMs) settleEntry(p, entryKey, entry);
}

/** Must be called before the event that ends a job. Its called instances are canceled, and the job does not wait for their end. */
export function withdrawEntries(p: Processing, jobKey: number): void {
  const journal = p.state.journals.of(jobKey);
  if (journal.openCount === 0) return;
  const [open, called] = [journal.open(), journal.calledKeys()];
  requireAll(p.state, called);
  closeWaiting(p, open[0]?.[1].elementInstanceKey ?? -1, (entryKey) => entryKey >= 0);
  for (const [key, entry] of open) p.emitWhole('JOURNAL_ENTRY', 'WITHDRAWN', key, { ...entry, endTime: p.nowMs });
  for (const key of called) cancelCalled(p, key);
}

/** An instance that has not begun yet finds its entry closed, and ends by itself. */
export function cancelCalled(p: Processing, instanceKey: number): void {
  const called = p.state.elements.get(instanceKey);
  if (called !== undefined && called.state !== 'TERMINATING')
    p.followWhole('PROCESS_INSTANCE', 'TERMINATE_ELEMENT', called.key, instanceValue(called));
}

/** A message that is on its way to a subscription which closes is refused, and so goes to the next one. */
function closeWaiting(p: Processing, elementInstanceKey: number, closes: (entryKey: number) => boolean): void {
  const { timers, processMessageSubscriptions: subscriptions } = p.state;
  for (const key of timers.ofElement(elementInstanceKey)) {
    const timer = timers.get(key)?.value;
    if (timer !== undefined && closes(timer.entryKey)) p.emitWhole('TIMER', 'CANCELED', key, timer);
  }
  for (const key of subscriptions.ofElement(elementInstanceKey)) {
    const row = subscriptions.get(key);
    if (row === undefined || row.state === 'DELETING' || !closes(row.value.entryKey)) continue;
    p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETING', key, row.value);
    sendSubscription(p, 'DELETE', row.value);
  }
}
