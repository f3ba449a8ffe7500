/**
 * The exclusive gateway. It takes the first flow whose condition is true, in the order of the file, or the default flow. BPMN 2.0.2 section
 * 13.4.2.
 */
import type { SequenceFlow } from '../../../model/executable.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { ElementContext, Failure } from '../../processing/element-context.ts';
import { booleanOf, scopeOf } from '../../processing/expressions.ts';
import { takeFlow } from '../lifecycle/activation.ts';
import { gatewayFailure } from '../lifecycle/gateway-failure.ts';
import { childEnded } from '../lifecycle/scope.ts';
import type { ElementBehavior } from './behavior.ts';

/** The chosen flow; undefined for a gateway without outgoing flows. */
interface Choice {
  readonly flow: SequenceFlow | undefined;
}

export const exclusiveGateway: ElementBehavior<Choice> = {
  mappings: 'none',
  subscribes: 'none',
  completesAtOnce: true,
  prepare: choose,
  activated: () => 'complete',
  leave(context, plan) {
    const scope = context.p.state.elements.get(context.instance.flowScopeKey);
    if (scope !== undefined && plan?.flow !== undefined) takeFlow(context.p, scope, plan.flow);
    else childEnded(context, 'completed');
  },
};

function choose(context: ElementContext): Choice | Failure {
  const { outgoing, defaultFlow } = context.element;
  const scope = scopeOf(context.p, context.key);
  for (const flow of outgoing) {
    if (flow === defaultFlow) continue;
    if (flow.condition === undefined) return { flow };
    const holds = booleanOf(context.p, flow.condition, scope);
    if (isProblem(holds)) return gatewayFailure(context, { flow, failure: holds, chosen: [] });
    if (holds) return { flow };
  }
  if (defaultFlow !== undefined || outgoing.length === 0) return { flow: defaultFlow };
  return gatewayFailure(context);
}
