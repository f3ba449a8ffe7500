/**
 * Ends the calls that a job's handler makes to other jobs or processes: the result or failure of the called instance settles the call's
 * entry in the caller's journal, the record of its durable operations.
 *
 * The parent of a called instance is the element of the calling job, so suspensions, moves and size limits treat it like the instance of a
 * call activity. Unlike there, no BPMN error or escalation propagates to that element.
 */

import type { ElementContext } from '../processing/element-context.ts';
import { resultOf } from '../processing/instance-result.ts';
import type { Processing } from '../processing/processing.ts';
import type { ElementInstanceRow } from '../state/element-instances.ts';
import type { Entry } from '../state/journals.ts';
import { noteEndOfChild } from './ending-children.ts';
import type { Settlement } from './entries.ts';
import { settleChild } from './fan-out.ts';
import { cancelCalled, settleEntry } from './journal.ts';

/** The open entry that waits for a called instance; undefined if no job has called the instance, or the job no longer waits. */
export function awaitingEntry(
  p: Processing,
  instanceKey: number,
  parentElementInstanceKey: number,
): { readonly key: number; readonly entry: Entry } | undefined {
  const key = p.state.journals.calls.get(instanceKey)?.entryKey;
  if (key === undefined) return undefined;
  p.state.elements.require(parentElementInstanceKey);
  const entry = p.state.journals.openEntry(key);
  return entry && { key, entry };
}

/** Settles the entry that waits for an instance, if one does. */
export function settleCall(p: Processing, called: ElementInstanceRow, settlement: () => Settlement): void {
  const awaiting = awaitingEntry(p, called.key, called.parentElementInstanceKey);
  if (awaiting !== undefined) (awaiting.entry.form === 'CHILD' ? settleChild : settleEntry)(p, awaiting.key, awaiting.entry, settlement());
}

function endCall(p: Processing, called: ElementInstanceRow, settlement: () => Settlement): void {
  noteEndOfChild(p, called);
  settleCall(p, called, settlement);
}

/** Gives the result of a process to the job that has called it, if any. Must be called while the process still has its variables. */
export function returnToJob(context: ElementContext): void {
  const { p, key } = context;
  context.isCalledByJob = p.state.journals.isCalled(key);
  if (context.isCalledByJob) endCall(p, context.instance, () => ({ value: resultOf(p, key, false) }));
}

/** Fails the call of the job that waits for a terminated process, if any. Must be called before the termination ends. */
export function notifyJobOfCancellation(context: ElementContext): void {
  const { p, key, instance } = context;
  context.isCalledByJob = p.state.journals.isCalled(key);
  const failureMessage = `The called instance of '${instance.bpmnProcessId}' was canceled.`;
  if (context.isCalledByJob) endCall(p, instance, () => ({ isFailed: true, failureType: 'Canceled', failureMessage }));
}

/** The nearest instance above an element that a job has called. An uncaught error goes to that job. Undefined if no job waits. */
export function instanceCalledByJob({ p, instance }: ElementContext): ElementInstanceRow | undefined {
  const { elements, journals } = p.state;
  if (journals.calls.size === 0) return undefined;
  let row = elements.get(instance.processInstanceKey);
  while (row !== undefined && !journals.isCalled(row.key)) row = elements.get(row.parentProcessInstanceKey);
  return row && awaitingEntry(p, row.key, row.parentElementInstanceKey) && row;
}

/** Fails the call with a BPMN error and cancels the called instance, as an error boundary event of a call activity would. */
export function throwToJob(p: Processing, called: ElementInstanceRow, code: string, message: string, variables: string): void {
  settleCall(p, called, () => ({ value: variables, isFailed: true, failureType: 'BpmnError', failureMessage: message, failureCode: code }));
  cancelCalled(p, called.key);
}
