/**
 * What intermediate throw events and end events have in common: the trigger (the event definition, such as a message or an error) decides
 * what is thrown. Each kind of trigger has one part here. The two elements differ only in how they are left. BPMN 2.0.2 sections 10.5.5,
 * 10.5.7, 13.5.5 and 13.5.6.
 */
import type { ModelText, PublishMessage, Trigger } from '../../../model/executable.ts';
import { addPeriod, parsePeriod } from '../../../model/time/period.ts';
import { documentOf } from '../../../protocol/document.ts';
import { isProblem } from '../../../protocol/problem.ts';
import { createJob, type JobPlan, planJob } from '../../jobs/jobs.ts';
import { instanceCalledByJob, throwToJob } from '../../journal/calls.ts';
import { contextOf, type ElementContext, type Failure, failure } from '../../processing/element-context.ts';
import { correlationKeyOf, optionalStringOf, scopeOf, stringOf } from '../../processing/expressions.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { enterElement } from '../lifecycle/activation.ts';
import { type Catch, findErrorCatch, findEscalationCatch, uncaughtErrorText } from '../lifecycle/catches.ts';
import { compensate } from '../lifecycle/compensation.ts';
import { childEnded } from '../lifecycle/scope.ts';
import { emptySignalName } from '../lifecycle/subscription-kinds.ts';
import { queueChildTermination } from '../lifecycle/termination.ts';
import { triggerEvent } from '../lifecycle/trigger.ts';
import { publishFromElement, type ThrownMessage } from '../messages/messages.ts';
import type { ElementBehavior, Progress } from './behavior.ts';

/**
 * The hooks that a kind of trigger adds to throw and end events. They have the meaning of the hooks
 * of `ElementBehavior`.
 */
export interface ThrowPart<Plan = unknown> {
  prepare?(context: ElementContext): Plan | Failure;
  enter?(context: ElementContext, plan: Plan): void;
  /** Throws, after ELEMENT_ACTIVATED. */
  activated(context: ElementContext, plan: Plan): Progress;
  leave?(context: ElementContext): void;
}

/**
 * Creates the behaviour of an event that throws. `leave` continues after it, unless the trigger has
 * a `leave` of its own.
 */
export function throwEvent(leave: (context: ElementContext) => void): ElementBehavior {
  return {
    mappings: 'both',
    subscribes: 'none',
    prepare: (context) => throwPartOf(context).prepare?.(context),
    enter: (context, plan) => throwPartOf(context).enter?.(context, plan),
    activated: (context, plan) => throwPartOf(context).activated(context, plan),
    leave: (context) => (throwPartOf(context).leave ?? leave)(context),
  };
}

interface MessagePlan {
  readonly message: ThrownMessage;
}

/** Publishes a message, or creates a job if the model does not say what to publish. */
export const messageThrow: ThrowPart<MessagePlan | JobPlan> = {
  prepare(context) {
    const { trigger, job } = context.element;
    if (trigger?.kind === 'message' && trigger.publish !== undefined) return planMessage(context, trigger.name, trigger.publish);
    if (job === undefined) throw new Error(`Expected element ${context.element.id} to publish a message or to have a job, but it does not`);
    return planJob(context, job);
  },
  enter(context, plan) {
    if ('type' in plan) createJob(context, plan);
  },
  activated(context, plan) {
    if ('type' in plan) return 'wait';
    publishFromElement(context.p, context.key, plan.message);
    return 'complete';
  },
};

/**
 * Evaluates the message in the scope of the element. Its variables are the local variables of the
 * element.
 */
function planMessage(context: ElementContext, messageName: ModelText, publish: PublishMessage): MessagePlan | Failure {
  const { p } = context;
  const scope = scopeOf(p, context.key);
  const name = stringOf(p, messageName, scope);
  if (isProblem(name)) return name;
  // A number is a valid correlation key, as in a subscription.
  const { correlationKey: key } = publish;
  const correlationKey = key.kind === 'text' ? key.text : correlationKeyOf(p, key.expression, scope);
  if (isProblem(correlationKey)) return correlationKey;
  const messageId = publish.messageId === undefined ? undefined : optionalStringOf(p, publish.messageId, scope);
  if (isProblem(messageId)) return messageId;
  const timeToLive = publish.timeToLive === undefined ? 0 : timeToLiveOf(context, publish.timeToLive);
  if (isProblem(timeToLive)) return timeToLive;
  const local = [...p.state.variables.of(context.key).values()].map((row) => [row.name, row.value] as const);
  const variables = documentOf(local);
  return { message: { name, correlationKey, messageId: messageId ?? '', timeToLive, variables, tenantId: context.instance.tenantId } };
}

function timeToLiveOf(context: ElementContext, text: ModelText): number | Failure {
  const duration = optionalStringOf(context.p, text, scopeOf(context.p, context.key));
  if (isProblem(duration)) return duration;
  if (duration === undefined || duration === '') return 0;
  const period = parsePeriod(duration);
  return period === undefined
    ? failure(
        'EXTRACT_VALUE_ERROR',
        `Expected the time to live of element '${context.element.id}' to be an ISO 8601 duration, but it is '${duration}'`,
      )
    : addPeriod(context.p.nowMs, period, context.p.state.partition.timeZone) - context.p.nowMs;
}

interface SignalPlan {
  readonly signalName: string;
}

/** Broadcasts a signal with the local variables of the element. */
export const signalThrow: ThrowPart<SignalPlan> = {
  prepare(context) {
    const { p, element } = context;
    if (element.trigger?.kind !== 'signal') throw new Error(`Expected element ${element.id} to have a signal, but it has none`);
    const signalName = stringOf(p, element.trigger.name, scopeOf(p, context.key));
    if (isProblem(signalName)) return signalName;
    return signalName === '' ? emptySignalName(element.id) : { signalName };
  },
  activated(context, plan) {
    const { p, instance } = context;
    const local = [...p.state.variables.of(context.key).values()].map((row) => [row.name, row.value] as const);
    p.follow('SIGNAL', 'BROADCAST', -1, { signalName: plan.signalName, variables: documentOf(local), tenantId: instance.tenantId });
    return 'complete';
  },
};

/**
 * Throws an error. The event never completes, because the catch interrupts its scope. An error that nothing catches goes to the job whose
 * handler has started and awaits the instance, if there is one. Otherwise it is an incident.
 */
export const errorThrow: ThrowPart<Catch | { readonly called: ElementInstanceRow; readonly code: string }> = {
  prepare(context) {
    const { p, element } = context;
    if (element.trigger?.kind !== 'error' || element.trigger.code === undefined)
      throw new Error(`Expected element ${element.id} to have an error code, but it has none`);
    const code = stringOf(p, element.trigger.code, scopeOf(p, context.key));
    if (isProblem(code)) return code;
    const caught = findErrorCatch(context, code);
    if (caught !== undefined) return caught;
    const called = instanceCalledByJob(context);
    return called !== undefined ? { called, code } : failure('UNHANDLED_ERROR_EVENT', uncaughtErrorText(context, code, ''));
  },
  activated({ p }, plan) {
    if ('called' in plan) throwToJob(p, plan.called, plan.code, '', '{}');
    else triggerEvent(plan.context, plan.event, '{}');
    return 'wait';
  },
};

interface EscalationPlan {
  readonly code: string;
}

/**
 * Throws an escalation. It has no variables. If the catch interrupts, the event does not complete.
 * An escalation that nothing catches is only recorded.
 */
export const escalationThrow: ThrowPart<EscalationPlan> = {
  prepare(context) {
    const { p, element } = context;
    if (element.trigger?.kind !== 'escalation') throw new Error(`Expected element ${element.id} to have an escalation, but it has none`);
    if (element.trigger.code === undefined) return { code: '' };
    const code = stringOf(p, element.trigger.code, scopeOf(p, context.key));
    return isProblem(code) ? code : { code };
  },
  activated(context, { code }) {
    const { p, instance } = context;
    const escalation = {
      processInstanceKey: instance.processInstanceKey,
      escalationCode: code,
      throwElementId: instance.elementId,
      tenantId: instance.tenantId,
    };
    const caught = findEscalationCatch(context, code);
    if (caught === undefined) {
      p.emit('ESCALATION', 'NOT_ESCALATED', p.nextKey(), escalation);
      return 'complete';
    }
    const escalated = (): void => void p.emit('ESCALATION', 'ESCALATED', p.nextKey(), { ...escalation, catchElementId: caught.event.id });
    triggerEvent(caught.context, caught.event, '{}', escalated);
    return caught.event.interrupting ? 'wait' : 'complete';
  },
};

/** Continues at the catch event with the same link name, without a sequence flow. */
export const linkThrow: ThrowPart = {
  activated: () => 'complete',
  leave(context) {
    const { p, element, instance } = context;
    const scope = p.state.elements.get(instance.flowScopeKey);
    if (element.trigger?.kind !== 'link' || element.trigger.target === undefined)
      throw new Error(`Expected element ${element.id} to have a link with a target, but it has none`);
    if (scope !== undefined) enterElement(p, scope, element.trigger.target);
  },
};

/** Terminates everything else in the scope. Then the scope completes. */
export const terminateThrow: ThrowPart = {
  activated: () => 'complete',
  leave(context) {
    const { p, instance } = context;
    const scope = contextOf(p, instance.flowScopeKey);
    if (scope !== undefined && p.state.elements.childCount(scope.key) > 0) queueChildTermination(scope);
    else childEnded(context, 'completed');
  },
};

/**
 * Starts compensation and waits until the last handler has ended. Completes if there is nothing to
 * compensate.
 */
export const compensationThrow: ThrowPart = {
  activated: (context) => (compensate(context) ? 'wait' : 'complete'),
};

/** For none events, and for triggers that throw nothing. */
const throwsNothing: ThrowPart = { activated: () => 'complete' };

const parts: { readonly [K in Trigger['kind']]?: ThrowPart } = {
  message: messageThrow,
  signal: signalThrow,
  error: errorThrow,
  escalation: escalationThrow,
  link: linkThrow,
  terminate: terminateThrow,
  compensation: compensationThrow,
};

export function throwPartOf(context: ElementContext): ThrowPart {
  const { trigger } = context.element;
  return (trigger === undefined ? undefined : parts[trigger.kind]) ?? throwsNothing;
}
