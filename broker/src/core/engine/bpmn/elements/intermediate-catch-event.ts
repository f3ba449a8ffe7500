/**
 * The intermediate catch event. It waits for its trigger. Link events, and events behind an
 * event-based gateway, have been triggered before and complete at once. BPMN 2.0.2 section 10.5.4.
 */

import { mergeLocalVariables } from '../../processing/variables.ts';
import { isBehindEventGateway } from '../lifecycle/subscriptions.ts';
import type { ElementBehavior } from './behavior.ts';

export const intermediateCatchEvent: ElementBehavior = {
  mappings: 'both',
  subscribes: 'self',
  activated: (context) => (context.element.trigger?.kind === 'link' || isBehindEventGateway(context.element) ? 'complete' : 'wait'),
  completing(context) {
    // The gateway has put the variables of the trigger into the scope of this event. Without output
    // mappings they are merged upwards.
    if (isBehindEventGateway(context.element) && context.element.outputs.length === 0) mergeLocalVariables(context.p, context.instance);
    return undefined;
  },
};
