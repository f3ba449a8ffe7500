/**
 * How an element instance waits for each kind of trigger: message, timer, signal, condition.
 * BPMN 2.0.2 sections 10.5.4 and 10.5.5; ISO 8601 for dates, durations and cycles.
 */

import type { Scope } from '../../../feel/expression.ts';
import { epochSecondsOf, NANOS_PER_SECOND } from '../../../feel/temporal.ts';
import type { FeelValue } from '../../../feel/value.ts';
import type { ExecutableElement } from '../../../model/executable.ts';
import { instantOf } from '../../../model/time/date-time.ts';
import { boundedPeriod, type Period } from '../../../model/time/period.ts';
import { firstDueMs, parseTimerCycle, parseTimerDate, parseTimerDuration, type TimerValue } from '../../../model/time/timer-value.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { EARLY_LEVEL } from '../../../protocol/values/message.ts';
import { type ElementContext, type Failure, failure } from '../../processing/element-context.ts';
import { correlationKeyOf, evaluate, evaluateText, scopeOf, stringOf, wrongType } from '../../processing/expressions.ts';
import type { Processing } from '../../processing/processing.ts';
import { decides, partitionOf } from '../../routing/routing.ts';
import { openCopies } from '../../routing/subscription-copies.ts';
import { type Subscription, sendSubscription } from '../../routing/subscription-requests.ts';
import { startOf } from '../../state/instance-start.ts';

/** Opens a subscription whose expressions are evaluated. */
export type Opening = () => void;

/** How to wait for one kind of trigger. */
export interface SubscriptionKind {
  /**
   * Evaluates the expressions of a subscription. `context` is the element instance that will be
   * triggered.
   */
  prepare(context: ElementContext, event: ExecutableElement): Opening | Failure;
  /** Closes the subscriptions of this kind of an element instance, except those of some events. */
  close(p: Processing, elementInstanceKey: number, except: readonly ExecutableElement[]): void;
}

/**
 * Sorts subscriptions by name, shorter names first, as Zeebe 8.6 closes them. Subscriptions with
 * equal names keep their order.
 */
export function inNameOrder(keys: readonly number[], nameOf: (key: number) => string | undefined): readonly number[] {
  if (keys.length < 2) return keys;
  return [...keys].sort((one, other) => {
    const [left, right] = [nameOf(one) ?? '', nameOf(other) ?? ''];
    return left.length - right.length || (left < right ? -1 : left > right ? 1 : one - other);
  });
}

/**
 * Messages. The subscription is on two partitions: that of the instance and that of the correlation
 * key.
 */
export const messageSubscriptions: SubscriptionKind = {
  prepare(context, event) {
    const { p } = context;
    if (event.trigger?.kind !== 'message') throw new Error(`Expected element ${event.id} to have a message, but it has none`);
    const messageName = stringOf(p, event.trigger.name, scopeOf(p, context.key));
    if (isProblem(messageName)) return messageName;
    const correlationKey = evaluateKey(context, event);
    return isProblem(correlationKey) ? correlationKey : messageOpening(context, event, messageName, correlationKey.text);
  },
  close(p, elementInstanceKey, except) {
    for (const key of messagesOf(p, elementInstanceKey)) {
      const row = p.state.processMessageSubscriptions.get(key);
      if (row === undefined || row.state === 'DELETING' || except.some(({ id }) => id === row.value.elementId)) continue;
      p.emit('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETING', key, row.value);
      sendSubscription(p, 'DELETE', row.value);
    }
  },
};

/** The message subscriptions of an element instance, sorted by the names of their messages. */
export function messagesOf(p: Processing, elementInstanceKey: number): readonly number[] {
  const { processMessageSubscriptions: table } = p.state;
  return inNameOrder(table.ofElement(elementInstanceKey), (key) => table.get(key)?.value.messageName);
}

/**
 * Evaluates the correlation key. A boundary event does not see the input mappings and the loop of
 * its activity.
 */
function evaluateKey(context: ElementContext, event: ExecutableElement): { readonly text: string } | Failure {
  const scopeKey = event.attachedTo === undefined ? context.key : context.instance.flowScopeKey;
  const expression = event.trigger?.kind === 'message' ? event.trigger.correlationKey : undefined;
  if (expression === undefined) throw new Error(`Expected the message of element ${event.id} to have a correlation key, but it has none`);
  const text = correlationKeyOf(context.p, expression, scopeOf(context.p, scopeKey));
  return isProblem(text) ? { ...text, variableScopeKey: scopeKey } : { text };
}

function messageOpening(context: ElementContext, event: ExecutableElement, messageName: string, correlationKey: string): Opening {
  return () => subscribeToMessage(context, { messageName, correlationKey, interrupting: waitsOnce(event), elementId: event.id });
}

/** Opens a subscription of an element instance, here and in the other clusters of a fleet. */
export function subscribeToMessage(
  { p, instance }: ElementContext,
  wish: Pick<Subscription, 'messageName' | 'correlationKey' | 'elementId'> & Partial<Pick<Subscription, 'interrupting' | 'entryKey'>>,
): void {
  const { messageName, correlationKey, elementId, interrupting = true, entryKey = -1 } = wish;
  const subscriptionKey = p.nextKey();
  const { value } = p.emit('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING', subscriptionKey, {
    subscriptionKey,
    processInstanceKey: instance.processInstanceKey,
    elementInstanceKey: instance.key,
    messageName,
    correlationKey,
    interrupting,
    bpmnProcessId: instance.bpmnProcessId,
    elementId,
    subscriptionPartitionId: partitionOf(p, correlationKey),
    tenantId: instance.tenantId,
    entryKey,
    startedAt: p.state.partition.level < EARLY_LEVEL ? 0 : startOf(p.state, instance),
  });
  sendSubscription(p, 'CREATE', value);
  openCopies(p, value);
}

/**
 * Whether a subscription ends with its first message. Only non-interrupting boundary events and
 * event sub-processes stay open.
 */
function waitsOnce(event: ExecutableElement): boolean {
  return event.type === 'BOUNDARY_EVENT' || event.type === 'START_EVENT' ? event.interrupting : true;
}

/**
 * Tells the partition of the message that a subscription has another definition now. Another
 * partition gets the request again until it acknowledges.
 */
export function migrateSubscription(p: Processing, key: number, value: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>): void {
  const isHere = value.subscriptionPartitionId === p.config.partitionId && decides(p, value.correlationKey);
  if (isHere) return sendSubscription(p, 'MIGRATE', value);
  const next = p.emit('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING', key, { ...value, revision: value.revision + 1 });
  sendSubscription(p, 'CREATE', next.value);
}

export const timerSubscriptions: SubscriptionKind = {
  prepare(context, event) {
    const timer = timerOf(context.p, event, context.key);
    return isProblem(timer) ? timer : timerOpening(context, event, timer);
  },
  close(p, elementInstanceKey, except) {
    for (const key of p.state.timers.ofElement(elementInstanceKey)) {
      const row = p.state.timers.get(key);
      if (row === undefined || except.some(({ id }) => id === row.value.targetElementId)) continue;
      p.emit('TIMER', 'CANCELED', key, row.value);
    }
  },
};

function timerOpening(context: ElementContext, event: ExecutableElement, timer: TimerValue): Opening {
  return () => {
    const dueDate = firstDueMs(timer, context.p.nowMs, context.p.state.partition.timeZone);
    if (dueDate !== undefined)
      openTimer(context, { dueDate, targetElementId: event.id, repetitions: timer.kind === 'cycle' ? timer.repetitions : 1 });
  };
}

/** Creates a timer of an element instance. */
export function openTimer(
  { p, instance }: ElementContext,
  wish: Pick<Value<'TIMER'>, 'dueDate' | 'targetElementId'> & Partial<Pick<Value<'TIMER'>, 'repetitions' | 'entryKey'>>,
): void {
  const { dueDate, targetElementId, repetitions = 1, entryKey = -1 } = wish;
  p.emit('TIMER', 'CREATED', p.nextKey(), {
    elementInstanceKey: instance.key,
    processInstanceKey: instance.processInstanceKey,
    dueDate,
    targetElementId,
    repetitions,
    processDefinitionKey: instance.processDefinitionKey,
    tenantId: instance.tenantId,
    entryKey,
  });
}

/** Evaluates the timer of an event. `scopeKey` is -1 for start events of a process. */
export function timerOf(p: Processing, event: ExecutableElement, scopeKey: number): TimerValue | Failure {
  if (event.trigger?.kind !== 'timer') throw new Error(`Expected element ${event.id} to have a timer, but it has none`);
  const { value, timer } = event.trigger;
  const outcome = evaluateText(p, value, scopeOf(p, scopeKey));
  if (isProblem(outcome)) return outcome;
  if (typeof outcome.value !== 'string') {
    const source = value.kind === 'text' ? value.text : value.expression.text;
    return timerOfValue(outcome.value, timer, p.state.partition.timeZone) ?? wrongType(source, EXPECTED[timer], outcome);
  }
  const parsed = PARSERS[timer](outcome.value);
  return isProblem(parsed)
    ? failure('EXTRACT_VALUE_ERROR', `Invalid timer value '${outcome.value}' of element '${event.id}': ${parsed.problem}`)
    : parsed;
}

type TimerKind = TimerValue['kind'];

const PARSERS = { date: parseTimerDate, duration: parseTimerDuration, cycle: parseTimerCycle } as const;
const EXPECTED: Readonly<Record<TimerKind, string>> = {
  date: "one of '[DATE_TIME, STRING]'",
  duration: "one of '[DURATION, PERIOD, STRING]'",
  cycle: "'STRING'",
};

/**
 * The timer of a FEEL date-time or duration. A date-time without a zone has the zone of the
 * partition.
 */
function timerOfValue(value: FeelValue, timer: TimerKind, timeZone: string): TimerValue | undefined {
  if (value === null || typeof value !== 'object' || !('kind' in value)) return undefined;
  if (timer === 'date' && value.kind === 'date-time') {
    const ms = epochSecondsOf(value) * 1000 + Math.floor((value.nanos % NANOS_PER_SECOND) / 1e6);
    return { kind: 'date', dueAtMs: value.zone === undefined ? instantOf(timeZone, ms) : ms };
  }
  const period = timer === 'duration' ? periodOf(value) : undefined;
  return period === undefined ? undefined : { kind: 'duration', period };
}

function periodOf(value: FeelValue & object): Period | undefined {
  if (!('kind' in value)) return undefined;
  if (value.kind === 'months-duration') return boundedPeriod({ months: value.months, days: 0, timeMs: 0 });
  if (value.kind !== 'days-duration') return undefined;
  return boundedPeriod({ months: 0, days: 0, timeMs: value.seconds * 1000 + Math.floor(value.nanos / 1e6) });
}

export const signalSubscriptions: SubscriptionKind = {
  prepare(context, event) {
    const { p, instance } = context;
    if (event.trigger?.kind !== 'signal') throw new Error(`Expected element ${event.id} to have a signal, but it has none`);
    const signalName = stringOf(p, event.trigger.name, scopeOf(p, context.key));
    if (isProblem(signalName)) return signalName;
    if (signalName === '') return emptySignalName(event.id);
    return () => {
      p.emit('SIGNAL_SUBSCRIPTION', 'CREATED', p.nextKey(), {
        processDefinitionKey: instance.processDefinitionKey,
        bpmnProcessId: instance.bpmnProcessId,
        catchEventId: event.id,
        signalName,
        catchEventInstanceKey: context.key,
        tenantId: instance.tenantId,
      });
    };
  },
  close(p, elementInstanceKey, except) {
    for (const key of signalsOf(p, elementInstanceKey)) {
      const row = p.state.signalSubscriptions.get(key);
      if (row === undefined || except.some(({ id }) => id === row.value.catchEventId)) continue;
      p.emit('SIGNAL_SUBSCRIPTION', 'DELETED', key, row.value);
    }
  },
};

/** The failure of an expression that gives an empty signal name. */
export function emptySignalName(elementId: string): ReturnType<typeof failure> {
  return failure('EXTRACT_VALUE_ERROR', `Expected the signal name of element '${elementId}' not to be empty, but it is`);
}

/** The signal subscriptions of an element instance, sorted by the names of their signals. */
export function signalsOf(p: Processing, elementInstanceKey: number): readonly number[] {
  const { signalSubscriptions: table } = p.state;
  return inNameOrder(table.ofElement(elementInstanceKey), (key) => table.get(key)?.value.signalName);
}

/** Conditions. They are tested when they open and whenever a variable that they see has changed. */
export const conditionalSubscriptions: SubscriptionKind = {
  prepare(context, event) {
    const { p, instance } = context;
    return () => {
      const key = p.nextKey();
      p.emit('CONDITIONAL_SUBSCRIPTION', 'CREATED', key, {
        ...conditionOf(event),
        scopeKey: context.key,
        elementInstanceKey: context.key,
        processInstanceKey: instance.processInstanceKey,
        processDefinitionKey: instance.processDefinitionKey,
        bpmnProcessId: instance.bpmnProcessId,
        tenantId: instance.tenantId,
      });
      if (isConditionTrue(p, event, scopeOf(p, context.key))) p.follow('CONDITIONAL_SUBSCRIPTION', 'TRIGGER', key, {});
    };
  },
  close(p, elementInstanceKey, except) {
    for (const key of p.state.conditionalSubscriptions.ofElement(elementInstanceKey)) {
      const row = p.state.conditionalSubscriptions.get(key);
      if (row === undefined || except.some(({ id }) => id === row.value.catchEventId)) continue;
      p.emit('CONDITIONAL_SUBSCRIPTION', 'DELETED', key, row.value);
    }
  },
};

/** The fields of a record that describe the condition of an event. */
export function conditionOf(event: ExecutableElement): {
  readonly catchEventId: string;
  readonly condition: string;
  readonly variableNames: readonly string[];
  readonly variableEvents: readonly string[];
  readonly interrupting: boolean;
} {
  if (event.trigger?.kind !== 'conditional') throw new Error(`Expected element ${event.id} to have a condition, but it has none`);
  const { condition, variableNames, variableEvents } = event.trigger;
  const interrupting = event.type === 'INTERMEDIATE_CATCH_EVENT' || event.interrupting;
  return { catchEventId: event.id, condition: condition.text, variableNames, variableEvents, interrupting };
}

/** Whether the condition of an event is true. A condition that cannot be evaluated yet is false. */
export function isConditionTrue(p: Processing, event: ExecutableElement, scope: Scope): boolean {
  if (event.trigger?.kind !== 'conditional') return false;
  const outcome = evaluate(p, event.trigger.condition, scope);
  return 'value' in outcome && outcome.value === true;
}
