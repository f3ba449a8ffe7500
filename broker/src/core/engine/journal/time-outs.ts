/**
 * Settles the entries of a journal whose time has come: sleeps, and the waits, receives and calls that time out. A journal records the
 * steps, sleeps, waits and calls of a job's handler as entries, so that a replay gets their results again.
 */
import type { Processing } from '../processing/processing.ts';
import type { Entry } from '../state/journals.ts';
import { noteCanceledChildren } from './ending-children.ts';
import { cancelCalled, settleEntry } from './journal.ts';
import { timeOutReceive } from './mailbox.ts';
import { timeOutDateOf } from './waits.ts';

/** Handles a due timer of an entry: ends a sleep, or times out a wait, receive or call. */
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

/**
 * Must be called when the partition of a wait's message confirms the subscription without offering a buffered message. Times the wait out
 * if its time-out was postponed only for that answer.
 */
export function settleIfPostponed(p: Processing, elementInstanceKey: number, entryKey: number): void {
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
