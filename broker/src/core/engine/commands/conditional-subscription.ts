/**
 * Processor of CONDITIONAL_SUBSCRIPTION TRIGGER: tests a condition after a variable has changed.
 */
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { isConditionTrue } from '../bpmn/lifecycle/subscription-kinds.ts';
import { canTrigger, triggerEvent } from '../bpmn/lifecycle/trigger.ts';
import { contextOf } from '../processing/element-context.ts';
import { scopeOf } from '../processing/expressions.ts';
import type { Processing, Processors } from '../processing/processing.ts';

export const conditionalSubscriptionCommands: Processors<'CONDITIONAL_SUBSCRIPTION'> = { TRIGGER: trigger };

function trigger(p: Processing, command: RecordOf<'CONDITIONAL_SUBSCRIPTION'>): Rejection | undefined {
  const value = p.state.conditionalSubscriptions.get(command.key)?.value;
  const context = value === undefined ? undefined : contextOf(p, value.elementInstanceKey);
  const event = context && value && p.models.element(context.instance.processDefinitionKey, value.catchEventId);
  if (value === undefined || context === undefined || event === undefined || !canTrigger(context, event))
    return rejection('NOT_FOUND', `Expected to test the condition of subscription ${command.key}, but nobody waits for it any more`);
  if (!isConditionTrue(p, event, scopeOf(p, value.scopeKey))) return undefined;
  p.emit('CONDITIONAL_SUBSCRIPTION', 'TRIGGERED', command.key, value);
  triggerEvent(context, event, '{}');
  return undefined;
}
