/**
 * The start event. When it completes, it passes on the variables of the event that has triggered it, and opens the subscriptions of its
 * scope: those of event sub-processes and boundary events. BPMN 2.0.2 section 10.5.2.
 */
import { contextOf } from '../../processing/element-context.ts';
import { mergeLocalVariables } from '../../processing/variables.ts';
import { openScopeSubscriptions } from '../lifecycle/subscriptions.ts';
import type { ElementBehavior } from './behavior.ts';

export const startEvent: ElementBehavior = {
  mappings: 'output',
  subscribes: 'none',
  activated: () => 'complete',
  completing(context) {
    // The variables that started a process are local to its start event. Without output mappings
    // they are merged upwards.
    if (context.element.outputs.length === 0) mergeLocalVariables(context.p, context.instance);
    return undefined;
  },
  mapped(context) {
    const scope = contextOf(context.p, context.instance.flowScopeKey);
    return scope === undefined ? undefined : openScopeSubscriptions(scope);
  },
};
