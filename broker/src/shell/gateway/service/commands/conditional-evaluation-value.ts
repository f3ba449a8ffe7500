/** Makes the value of the command that evaluates conditional start events. */
import type { EvaluateConditionalRequest } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { DEFINITION_NOT_FOUND } from '../../../../core/protocol/reasons.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { conditionalEvaluation } from '../../../../core/protocol/values/trigger.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { type Refusal, rejected } from '../requests/refusal.ts';
import { checkedTenant, checkedVariables, counterInPartition } from '../requests/request-fields.ts';

/** Returns the value or a refusal. Without a definition key, all processes are evaluated. */
export function conditionalEvaluationValue(
  request: EvaluateConditionalRequest,
  context: GatewayContext,
): Value<'CONDITIONAL_EVALUATION'> | Refusal {
  const variables = checkedVariables(request.variables);
  if (isProblem(variables)) return variables;
  const tenantId = checkedTenant('EvaluateConditional', request.tenantId, context);
  if (isProblem(tenantId)) return tenantId;
  const key = request.processDefinitionKey ?? -1n;
  const processDefinitionKey = counterInPartition(context.router.deploymentNumber, key);
  if (processDefinitionKey === undefined)
    return rejected('EVALUATE', 'NOT_FOUND', `Expected to find process definition with key '${key}', but none found`, DEFINITION_NOT_FOUND);
  return { ...conditionalEvaluation.codec.initial, processDefinitionKey, variables, tenantId };
}
