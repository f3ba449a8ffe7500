/**
 * What belongs to a process definition and to no instance. The latest version waits for the
 * triggers of its start events. A deleted version is removed when its last instance has ended.
 */
import type { ExecutableElement, ExecutableProcess } from '../../../model/executable.ts';
import { firstDueMs } from '../../../model/time/timer-value.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { Failure } from '../../processing/element-context.ts';
import { scopeOf, stringOf } from '../../processing/expressions.ts';
import type { Processing } from '../../processing/processing.ts';
import { isHome } from '../../routing/membership.ts';
import type { ProcessRow } from '../../state/definitions.ts';
import { formerTimers, type StartTimer, startTimersOf } from './start-schedule.ts';
import { conditionOf, timerOf } from './subscription-kinds.ts';

/** Start events have no instance yet, so their expressions see no variables. */
const NO_SCOPE = -1;

/** Closes the start events of the version before and opens those of the new version. */
export function renewStartSubscriptions(p: Processing, before: number | undefined, next: number): Failure | undefined {
  return openStartSubscriptions(p, next, before === undefined ? [] : closeStartSubscriptions(p, before));
}

/** Evaluates the expressions of all start events at deployment. Returns the first failure. */
export function startProblem(p: Processing, process: ExecutableProcess): Failure | undefined {
  for (const event of process.root.startEvents) {
    const trigger = event.trigger;
    let outcome: unknown;
    if (trigger?.kind === 'timer') outcome = timerOf(p, event, NO_SCOPE);
    else if (trigger?.kind === 'message' || trigger?.kind === 'signal') outcome = stringOf(p, trigger.name, scopeOf(p, NO_SCOPE));
    if (isProblem<Failure>(outcome)) return outcome;
  }
  return undefined;
}

/**
 * Opens the start events of a definition: when it is deployed, or when the version after it is
 * deleted. `replaced`: the timers of the version that it follows.
 */
export function openStartSubscriptions(p: Processing, processDefinitionKey: number, replaced: readonly StartTimer[]): Failure | undefined {
  const definition = p.state.definitions.get(processDefinitionKey);
  if (definition === undefined) return undefined;
  const { startEvents } = p.models.process(processDefinitionKey).root;
  const former = formerTimers(startEvents, replaced);
  // The last event in the file comes first, as in Zeebe 8.6.
  for (const event of [...startEvents].reverse()) {
    const refused = open(p, definition, event, former.get(event.id));
    if (refused !== undefined) return refused;
  }
  return undefined;
}

/**
 * Closes the start events of a definition. Returns its timers if they run here: on partition 1 and, in a fleet, only in the one cluster
 * that fires them (the "home").
 */
export function closeStartSubscriptions(p: Processing, processDefinitionKey: number): readonly StartTimer[] {
  const timers = startsOnce(p) && isHome(p) ? startTimersOf(p, processDefinitionKey) : [];
  for (const key of p.state.timers.ofProcess(processDefinitionKey)) {
    const row = p.state.timers.get(key);
    if (row !== undefined) p.emit('TIMER', 'CANCELED', key, row.value);
  }
  for (const key of p.state.messageStarts.ofProcess(processDefinitionKey)) {
    const row = p.state.messageStarts.get(key);
    if (row !== undefined) p.emit('MESSAGE_START_EVENT_SUBSCRIPTION', 'DELETED', key, row.value);
  }
  for (const key of p.state.conditionalSubscriptions.ofProcess(processDefinitionKey)) {
    const row = p.state.conditionalSubscriptions.get(key);
    if (row !== undefined) p.emit('CONDITIONAL_SUBSCRIPTION', 'DELETED', key, row.value);
  }
  for (const key of p.state.signalSubscriptions.ofProcess(processDefinitionKey)) {
    const row = p.state.signalSubscriptions.get(key);
    if (row !== undefined) p.emit('SIGNAL_SUBSCRIPTION', 'DELETED', key, row.value);
  }
  return timers;
}

function open(p: Processing, definition: ProcessRow, event: ExecutableElement, former: StartTimer | undefined): Failure | undefined {
  switch (event.trigger?.kind) {
    case 'message':
      return openMessage(p, definition, event);
    case 'timer':
      if (former !== undefined) return continueTimer(p, definition, event, former);
      return startsOnce(p) && isHome(p) ? openTimer(p, definition, event) : undefined;
    case 'conditional':
      return openCondition(p, definition, event);
    case 'signal':
      return startsOnce(p) ? openSignal(p, definition, event) : undefined;
    default:
      return undefined;
  }
}

/**
 * Whether this partition opens timers and signals of start events. Only the deployment partition
 * does, so that they start one instance. Messages start an instance on the partition of their
 * correlation key.
 */
function startsOnce(p: Processing): boolean {
  return p.config.partition === p.config.deploymentPartition;
}

function openMessage(p: Processing, definition: ProcessRow, event: ExecutableElement): Failure | undefined {
  if (event.trigger?.kind !== 'message') return undefined;
  const messageName = stringOf(p, event.trigger.name, scopeOf(p, NO_SCOPE));
  if (isProblem(messageName)) return messageName;
  const { processDefinitionKey, bpmnProcessId, tenantId } = definition.value;
  const value = { processDefinitionKey, bpmnProcessId, startEventId: event.id, messageName, tenantId };
  p.emit('MESSAGE_START_EVENT_SUBSCRIPTION', 'CREATED', p.nextKey(), value);
  return undefined;
}

/**
 * Opens a conditional start event on every partition: the partition that gets the command starts
 * the instance.
 */
function openCondition(p: Processing, definition: ProcessRow, event: ExecutableElement): undefined {
  const { processDefinitionKey, bpmnProcessId, tenantId } = definition.value;
  p.emit('CONDITIONAL_SUBSCRIPTION', 'CREATED', p.nextKey(), { ...conditionOf(event), processDefinitionKey, bpmnProcessId, tenantId });
}

/** Opens a timer start event, unless it was due before `sinceMs`. */
export function openTimer(
  p: Processing,
  definition: ProcessRow,
  event: ExecutableElement,
  sinceMs = Number.NEGATIVE_INFINITY,
): Failure | undefined {
  const timer = timerOf(p, event, NO_SCOPE);
  if (isProblem(timer)) return timer;
  const dueDate = firstDueMs(timer, p.nowMs, p.state.partition.timeZone);
  if (dueDate === undefined || dueDate < sinceMs) return undefined;
  p.emit('TIMER', 'CREATED', p.nextKey(), {
    dueDate,
    targetElementId: event.id,
    repetitions: timer.kind === 'cycle' ? timer.repetitions : 1,
    processDefinitionKey: definition.value.processDefinitionKey,
    tenantId: definition.value.tenantId,
  });
  return undefined;
}

/**
 * Opens a timer start event at the due date of the previous version's timer. Otherwise daily deployments would keep a daily timer from
 * firing.
 */
export function continueTimer(p: Processing, definition: ProcessRow, event: ExecutableElement, { next }: StartTimer): Failure | undefined {
  // An expression can give a further date after the one that has fired.
  if (next === undefined)
    return event.trigger?.kind === 'timer' && event.trigger.timer === 'date' ? openTimer(p, definition, event, p.nowMs + 1) : undefined;
  const { processDefinitionKey, tenantId } = definition.value;
  const { dueDate, repetitions } = next;
  p.emit('TIMER', 'CREATED', p.nextKey(), { dueDate, targetElementId: event.id, repetitions, processDefinitionKey, tenantId });
  return undefined;
}

function openSignal(p: Processing, definition: ProcessRow, event: ExecutableElement): Failure | undefined {
  if (event.trigger?.kind !== 'signal') return undefined;
  const signalName = stringOf(p, event.trigger.name, scopeOf(p, NO_SCOPE));
  if (isProblem(signalName)) return signalName;
  const { processDefinitionKey, bpmnProcessId, tenantId } = definition.value;
  p.emit('SIGNAL_SUBSCRIPTION', 'CREATED', p.nextKey(), {
    processDefinitionKey,
    bpmnProcessId,
    catchEventId: event.id,
    signalName,
    tenantId,
  });
  return undefined;
}

/** Deletes a process version that is being deleted, if no instance of it is running any more. */
export function deleteProcessWhenUnused(p: Processing, processDefinitionKey: number): void {
  const row = p.state.definitions.get(processDefinitionKey);
  if (row?.state !== 'DELETING' || p.state.elements.instanceCount(processDefinitionKey) > 0) return;
  p.emit('PROCESS', 'DELETED', processDefinitionKey, { ...row.value, resource: new Uint8Array(0) });
}
