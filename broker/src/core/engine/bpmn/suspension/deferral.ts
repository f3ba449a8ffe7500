/**
 * Defers what reaches a suspended instance. A suspension itself is one row, whatever it covers: jobs, timers and events are set aside only
 * when they would move the instance. `commands/deferred-command.ts` releases them in the same order. Until then they wait in a queue of
 * their instance.
 */
import type { ExecutableElement } from '../../../model/executable.ts';
import type { AnyRecord, RecordOf } from '../../../protocol/record.ts';
import { type Value, valueTypes } from '../../../protocol/value-types.ts';
import type { ElementContext } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import { encode } from '../../routing/distribution.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import type { State } from '../../state/state.ts';
import { instanceSuspensionId } from '../../state/suspensions.ts';
import { findErrorCatch } from '../lifecycle/catches.ts';
import { triggerEvent } from '../lifecycle/trigger.ts';

/** With so many deferred messages, signals and tests of conditions, clients cannot add further ones to an instance. */
export const DEFERRED_EVENTS_MAX = 1_000;

/** A worker's request for jobs that has found none to give out stops after deferring so many. The next request goes on. */
const JOBS_DEFERRED_AT_ONCE_MAX = 1_000;

type Deferred = Partial<Value<'HELD_COMMAND'>>;
type Offer = Value<'PROCESS_MESSAGE_SUBSCRIPTION'>;

/** The id of a suspension that covers an instance: its own, that of its process, or one of a caller. */
export function suspensionOf({ suspensions, elements }: State, processInstanceKey: number): string | undefined {
  if (!suspensions.isUsed) return undefined;
  for (let row = elements.get(processInstanceKey); row !== undefined; row = elements.get(row.parentProcessInstanceKey)) {
    const own = instanceSuspensionId(row.key);
    const id = suspensions.table.has(own) ? own : suspensions.ofProcess(row.tenantId, row.bpmnProcessId);
    if (id !== undefined) return id;
  }
  return undefined;
}

/**
 * The suspension for which an outside event must wait; undefined if there is none. After a resume the result is an empty string while
 * deferred commands are left, because the event must wait behind them to keep the order.
 */
export function blockerOf(state: State, processInstanceKey: number): string | undefined {
  if (!state.suspensions.isUsed) return undefined;
  const id = suspensionOf(state, processInstanceKey);
  if (id !== undefined) return id;
  const first = state.suspensions.firstDeferredOf(processInstanceKey);
  return first === undefined ? undefined : '';
}

/** Appends to the queue of the instance of an element. */
export function defer(p: Processing, { processInstanceKey, tenantId }: ElementInstanceRow, heldBy: string, deferred: Deferred): void {
  p.emit('HELD_COMMAND', 'HELD', p.nextKey(), { ...deferred, processInstanceKey, tenantId, heldBy, sourcePosition: p.command.position });
}

/** The fields in which an entry of the queue stores a command. */
export function commandOf({ valueType, intent, key, value }: AnyRecord): Deferred {
  return { valueType, intent, targetKey: key, commandValue: encode(valueType, value) };
}

/** The element instance of a job, unless it is terminating: a suspension does not stop the listeners of a cancellation. */
function elementOfJob(p: Processing, job: Value<'JOB'>): ElementInstanceRow | undefined {
  const element = p.state.elements.get(job.elementInstanceKey);
  return element?.state === 'TERMINATING' ? undefined : element;
}

/** Sets a job aside instead of activating it, and returns true, if its instance is suspended. */
export function deferJob(p: Processing, key: number, job: Value<'JOB'>): boolean {
  const heldBy = suspensionOf(p.state, job.processInstanceKey);
  const element = heldBy === undefined ? undefined : elementOfJob(p, job);
  if (heldBy === undefined || element === undefined) return false;
  defer(p, element, heldBy, { kind: 'JOB', targetKey: key });
  return true;
}

/** Collects jobs for a worker, and repeats that for as long as all jobs that it finds are suspended, and so set aside. */
export function collectPastSuspended<C extends { readonly jobKeys: readonly number[] }>(p: Processing, collect: () => C): C {
  const { deferred } = p.state.suspensions;
  const first = deferred.size;
  for (;;) {
    const before = deferred.size;
    const collected = collect();
    if (collected.jobKeys.length > 0 || deferred.size === before || deferred.size - first >= JOBS_DEFERRED_AT_ONCE_MAX) return collected;
  }
}

/** Defers a valid COMPLETE or THROW_ERROR of a suspended instance, answers the worker, and returns true. */
export function deferOutcome(context: ElementContext, command: RecordOf<'JOB'>, job: Value<'JOB'>): boolean {
  const { p } = context;
  // A follow-up command is the release of a deferred outcome, and must not be deferred again.
  if (!p.state.suspensions.isUsed || command !== p.command) return false;
  const heldBy = blockerOf(p.state, job.processInstanceKey);
  if (heldBy === undefined || elementOfJob(p, job) === undefined) return false;
  const isError = command.intent === 'THROW_ERROR';
  const ended = isError ? findErrorCatch(context, command.value.errorCode)?.context : job.jobKind === 'BPMN_ELEMENT' ? context : undefined;
  defer(p, context.instance, heldBy, {
    kind: 'OUTCOME',
    endsKey: ended === undefined ? -1 : context.key,
    ...commandOf(command),
  });
  p.answer(p.compose('JOB', isError ? 'ERROR_THROWN' : 'COMPLETED', command.key, job));
  return true;
}

/** Whether the queue of an instance has no room for another message, signal or test of a condition. */
export function isQueueFull(state: State, processInstanceKey: number): boolean {
  return state.suspensions.isUsed && state.suspensions.countEventsOf(processInstanceKey) >= DEFERRED_EVENTS_MAX;
}

/**
 * Whether something that is deferred will end an element instance, or a scope around it, before a message gets its turn.
 * Then the element must not take the message from others.
 */
export function isPreempted({ p, instance }: ElementContext): boolean {
  const { suspensions, elements } = p.state;
  if (suspensions.deferred.size === 0) return false;
  for (let row: ElementInstanceRow | undefined = instance; row !== undefined;) {
    if (suspensions.isEnding(row.key)) return true;
    row = elements.get(row.flowScopeKey < 0 ? row.parentElementInstanceKey : row.flowScopeKey);
  }
  return false;
}

/**
 * The element instance that an event will certainly end; -1 for none. An event sub-process leaves its scope open to
 * boundary events, so it does not count.
 */
export function endedBy({ key, element }: ElementContext, event: ExecutableElement): number {
  if (event.attachedTo === element) return event.interrupting ? key : -1;
  return event.type === 'START_EVENT' ? -1 : key;
}

/**
 * Triggers the event of a message or signal, or defers it while the instance is suspended, also beyond the limit of the
 * queue. `offer`: that of a message.
 */
export function triggerOrDefer(context: ElementContext, event: ExecutableElement, variables: string, offer?: Offer): void {
  const { p, instance } = context;
  const heldBy = blockerOf(p.state, instance.processInstanceKey);
  if (heldBy === undefined) return triggerEvent(context, event, variables);
  const deferred = { kind: 'EVENT', targetKey: context.key, elementId: event.id, variables, endsKey: endedBy(context, event) } as const;
  defer(p, instance, heldBy, { ...deferred, ...(offer && returnOf(offer)) });
}

/**
 * The fields with which a deferred message is published again if its element cannot take it after all. It is then for this process only and
 * has no id, because other processes have had the original, and its id is still taken.
 */
function returnOf({ messageName: name, correlationKey, timeToLive, tenantId, bpmnProcessId: onlyProcessId }: Offer): Deferred {
  const message = valueTypes.MESSAGE.codec.complete({ name, correlationKey, timeToLive, tenantId, onlyProcessId });
  return { valueType: 'MESSAGE', intent: 'PUBLISH', commandValue: encode('MESSAGE', message) };
}
