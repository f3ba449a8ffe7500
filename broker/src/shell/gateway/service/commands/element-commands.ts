/**
 * Commands for jobs, ad-hoc sub-processes and conditional start events that Zeebe's service does
 * not have.
 */

import {
  ActivateAdHocElementsRequest,
  ActivateAdHocElementsResponse,
  EvaluateConditionalRequest,
  EvaluateConditionalResponse,
  UpdateJobRequest,
  UpdateJobResponse,
} from '@millrace/proto/v1/commands';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { job } from '../../../../core/protocol/values/job.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { positionToken } from '../requests/position-token.ts';
import { refuse } from '../requests/refusal.ts';
import { checkedVariables, DEFAULT_TENANT, durationMs, operationReferenceOf } from '../requests/request-fields.ts';
import { isRepeat, requestIdRefusal, withRequestId } from '../requests/request-id.ts';
import { evaluateConditional } from './evaluate-conditional.ts';

/** Updates retries and time-out of a job in one step. An absent field stays as it is. */
export const updateJob: CommandRpc<UpdateJobRequest, UpdateJobResponse> = {
  name: 'v1.UpdateJob',
  operation: operations.updateJob,
  codec: commandCodec(UpdateJobRequest, UpdateJobResponse),
  keyOf: ({ jobKey }) => jobKey,
  // A worker may update the lease of a job, and nothing else of it.
  permissionOf: ({ retries, priority, endBackoff }) =>
    retries === undefined && priority === undefined && !endBackoff ? operations.updateJobTimeout : operations.updateJobRetries,
  prepare({ jobKey, retries, priority, jobLeaseToken, leaseMs, endBackoff, operationReference }) {
    const changes = {
      retries: retries !== undefined,
      timeout: leaseMs !== undefined,
      backoff: endBackoff,
      priority: priority !== undefined,
    };
    const changedAttributes = Object.entries(changes).flatMap(([name, isChanged]) => (isChanged ? [name] : []));
    if (changedAttributes.length === 0)
      return refuse(status.INVALID_ARGUMENT, 'the update is empty: set retries, priority, leaseMs or endBackoff');
    const operation = operationReferenceOf(operationReference);
    if (isProblem(operation)) return operation;
    const value = job.codec.complete({
      retries: retries ?? -1,
      timeout: leaseMs === undefined ? -1 : durationMs(leaseMs),
      priority: priority ?? 0,
      leaseToken: jobLeaseToken ?? '',
      changedAttributes,
    });
    return { valueType: 'JOB', intent: 'UPDATE', key: counterOfKey(jobKey), value, ...operation };
  },
  respond: (_record, partition, _context, _request, position) => ({ positions: [positionToken(partition, position)] }),
};

/** Activates elements of a running ad-hoc sub-process. */
export const activateAdHocElements: CommandRpc<ActivateAdHocElementsRequest, ActivateAdHocElementsResponse> = {
  name: 'v1.ActivateAdHocElements',
  operation: operations.activateAdHocElements,
  codec: commandCodec(ActivateAdHocElementsRequest, ActivateAdHocElementsResponse),
  keyOf: ({ adHocSubProcessInstanceKey }) => adHocSubProcessInstanceKey,
  prepare(request) {
    if (request.elements.length === 0) return refuse(status.INVALID_ARGUMENT, 'the list of elements to activate is empty');
    const activateElements: { elementId: string; variables: string }[] = [];
    for (const { elementId, variables } of request.elements) {
      const text = checkedVariables(variables);
      if (isProblem(text)) return text;
      activateElements.push({ elementId, variables: text });
    }
    const key = counterOfKey(request.adHocSubProcessInstanceKey);
    const value = {
      adHocSubProcessInstanceKey: key,
      activateElements,
      cancelRemainingInstances: request.cancelRemainingInstances,
      tenantId: DEFAULT_TENANT,
    };
    return { valueType: 'AD_HOC_SUB_PROCESS_INSTRUCTION', intent: 'ACTIVATE', key, value };
  },
  respond: (_record, partition, _context, _request, position) => ({ positions: [positionToken(partition, position)] }),
};

/** Does the same as EvaluateConditional of the gateway, and returns the position of the command. */
export const evaluateConditionals: CommandRpc<EvaluateConditionalRequest, EvaluateConditionalResponse> = {
  name: 'v1.EvaluateConditional',
  operation: operations.evaluateConditional,
  codec: commandCodec(EvaluateConditionalRequest, EvaluateConditionalResponse, OF_DEFINITIONS),
  // A repeated command must reach the partition of the first one.
  routingKeyOf: ({ requestId }) => requestId,
  prepare({ evaluation, requestId }, context) {
    const refusal = requestIdRefusal(requestId);
    if (refusal !== undefined) return refusal;
    if (evaluation === undefined) return refuse(status.INVALID_ARGUMENT, 'the field "evaluation" is missing');
    const prepared = evaluateConditional.prepare(evaluation, context);
    if (isProblem(prepared) || prepared.valueType !== 'CONDITIONAL_EVALUATION') return prepared;
    return withRequestId(prepared, requestId, String(prepared.value.processDefinitionKey), prepared.value.variables);
  },
  respond(record, partition, context, request, position) {
    const { evaluation } = request;
    if (evaluation === undefined) return refuse(status.INTERNAL, 'internal error: the request has lost its evaluation');
    const response = evaluateConditional.respond(record, partition, context, evaluation, position);
    return isProblem(response) ? response : { ...response, repeated: isRepeat(record), positions: [positionToken(partition, position)] };
  },
};
