/** EvaluateDecision: evaluates a deployed decision and all decisions that it requires. */

import { EvaluateDecisionRequest, EvaluateDecisionResponse, type EvaluatedDecision } from '@millrace/proto/gateway';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { DEFINITION_NOT_FOUND } from '../../../../core/protocol/reasons.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { decisionEvaluation } from '../../../../core/protocol/values/decision.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { refuse, rejected } from '../requests/refusal.ts';
import { checkedTenant, checkedVariables, counterInPartition } from '../requests/request-fields.ts';
import type { Router } from '../routing/router.ts';

/**
 * The decision id has priority over the key. When the evaluation fails, the call still ends with
 * OK, and the response has `failedDecisionId` and `failureMessage`.
 */
export const evaluateDecision: CommandRpc<EvaluateDecisionRequest, EvaluateDecisionResponse> = {
  name: 'EvaluateDecision',
  operation: operations.evaluateDecision,
  codec: commandCodec(EvaluateDecisionRequest, EvaluateDecisionResponse, OF_DEFINITIONS),
  prepare(request, context) {
    const { router } = context;
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    const tenantId = checkedTenant('EvaluateDecision', request.tenantId, context);
    if (isProblem(tenantId)) return tenantId;
    const decisionKey = request.decisionId === '' ? counterInPartition(router.deploymentNumber, request.decisionKey) : -1;
    if (decisionKey === undefined)
      return rejected(
        'EVALUATE',
        'INVALID_ARGUMENT',
        `Expected to evaluate decision with key '${request.decisionKey}', but no decision found for key '${request.decisionKey}'`,
        DEFINITION_NOT_FOUND,
      );
    const value = { ...decisionEvaluation.codec.initial, decisionKey, decisionId: request.decisionId, variables, tenantId };
    return { valueType: 'DECISION_EVALUATION', intent: 'EVALUATE', key: -1, value };
  },
  respond(record, partition, { router }) {
    const evaluated = expectRecord(record, 'DECISION_EVALUATION');
    if (isProblem(evaluated)) return evaluated;
    if (evaluated.key < 0) return refuse(status.INTERNAL, 'internal error: the evaluation has no key');
    const { value } = evaluated;
    const key = wireKey(partition.number, evaluated.key);
    return {
      decisionKey: router.definitionKey(value.decisionKey),
      decisionId: value.decisionId,
      decisionName: value.decisionName,
      decisionVersion: value.decisionVersion,
      decisionRequirementsId: value.decisionRequirementsId,
      decisionRequirementsKey: router.definitionKey(value.decisionRequirementsKey),
      decisionOutput: value.decisionOutput,
      evaluatedDecisions: value.evaluatedDecisions.map((decision, index) => evaluatedDecision(decision, `${key}-${index + 1}`, router)),
      failedDecisionId: value.failedDecisionId,
      failureMessage: value.evaluationFailureMessage,
      tenantId: value.tenantId,
      decisionInstanceKey: key,
      decisionEvaluationKey: key,
    };
  },
};

function evaluatedDecision(
  decision: Value<'DECISION_EVALUATION'>['evaluatedDecisions'][number],
  instanceKey: string,
  router: Router,
): EvaluatedDecision {
  return {
    decisionKey: router.definitionKey(decision.decisionKey),
    decisionId: decision.decisionId,
    decisionName: decision.decisionName,
    decisionVersion: decision.decisionVersion,
    decisionType: decision.decisionType,
    decisionOutput: decision.decisionOutput,
    matchedRules: decision.matchedRules.map((rule) => ({ ...rule, evaluatedOutputs: [...rule.evaluatedOutputs] })),
    evaluatedInputs: [...decision.evaluatedInputs],
    tenantId: decision.tenantId,
    decisionEvaluationInstanceKey: instanceKey,
  };
}
