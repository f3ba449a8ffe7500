/**
 * The instances that jobs call. Their parent is the element of the job, so suspensions, moves and limits of size treat them like
 * those of call activities. But their end settles an entry, and no error or escalation passes from them to that element.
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

/** The entry that waits for an instance; undefined if no job has called it, or the job waits no more. */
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

/** Must be called before a process completes, while it has its variables. */
export function returnToJob(context: ElementContext): void {
  const { p, key } = context;
  context.isCalledByJob = p.state.journals.isCalled(key);
  if (context.isCalledByJob) endCall(p, context.instance, () => ({ value: resultOf(p, key, false) }));
}

/** Must be called before the termination of a process ends. */
export function notifyJobOfCancellation(context: ElementContext): void {
  const { p, key, instance } = context;
  context.isCalledByJob = p.state.journals.isCalled(key);
  const failureMessage = `The called instance of '${instance.bpmnProcessId}' was canceled.`;
  if (context.isCalledByJob) endCall(p, instance, () => ({ isFailed: true, failureType: 'Canceled', failureMessage }));
}

/** The instance that hands an uncaught error of an element to the job which has called it; undefined if no job waits. */
export function instanceCalledByJob({ p, instance }: ElementContext): ElementInstanceRow | undefined {
  const { elements, journals } = p.state;
  if (journals.calls.size === 0) return undefined;
  let row = elements.get(instance.processInstanceKey);
  while (row !== undefined && !journals.isCalled(row.key)) row = elements.get(row.parentProcessInstanceKey);
  return row && awaitingEntry(p, row.key, row.parentElementInstanceKey) && row;
}

/** The error ends the called instance, as it would at the boundary of a call activity. */
export function throwToJob(p: Processing, called: ElementInstanceRow, code: string, message: string, variables: string): void {
  settleCall(p, called, () => ({ value: variables, isFailed: true, failureType: 'BpmnError', failureMessage: message, failureCode: code }));
  cancelCalled(p, called.key);
}
