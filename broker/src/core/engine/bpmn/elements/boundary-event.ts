/**
 * Boundary events after they were triggered. Their subscriptions belong to the activity. BPMN 2.0.2
 * section 10.5.4.
 */
import { documentOf } from '../../../protocol/document.ts';
import { mergeVariables } from '../../processing/variables.ts';
import type { ElementBehavior } from './behavior.ts';

/**
 * The variables of the trigger are local. Output mappings pass them on. Without mappings all of
 * them are passed on, except those of an error, unless the event has `millrace:propagateResult`.
 */
export const boundaryEvent: ElementBehavior = {
  mappings: 'output',
  subscribes: 'none',
  activated: () => 'complete',
  completing(context) {
    const { p, element, instance } = context;
    if (element.outputs.length > 0 || (element.eventType === 'ERROR' && !element.propagatesResult)) return undefined;
    const local = [...p.state.variables.of(context.key).values()].map((row) => [row.name, row.value] as const);
    mergeVariables(p, instance, instance.flowScopeKey, documentOf(local));
    return undefined;
  },
};
