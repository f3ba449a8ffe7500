/**
 * CreateProcessInstanceWithResult: creates an instance, and answers with its variables when it has
 * completed.
 */

import { CreateProcessInstanceWithResultRequest, CreateProcessInstanceWithResultResponse } from '@millrace/proto/gateway';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { operationReferenceOf } from '../requests/request-fields.ts';
import { creationValue, processNotFound } from './creation-value.ts';

/**
 * Waits for `requestTimeout`, or for the time-out of the gateway when it is 0 or less. Then the
 * call ends with DEADLINE_EXCEEDED, and the instance continues. A call for an instance that is
 * cancelled or terminated is never answered.
 */
export const createProcessInstanceWithResult: CommandRpc<CreateProcessInstanceWithResultRequest, CreateProcessInstanceWithResultResponse> =
  {
    name: 'CreateProcessInstanceWithResult',
    operation: operations.createProcessInstanceWithResult,
    codec: commandCodec(CreateProcessInstanceWithResultRequest, CreateProcessInstanceWithResultResponse, OF_DEFINITIONS),
    routingKeyOf: ({ request }) => request?.businessId ?? '',
    resultTimeoutOf: ({ requestTimeout }) => requestTimeout,
    prepare(request, context) {
      // Without a request, Zeebe searches for the key 0 and does not find it.
      if (request.request === undefined) return processNotFound(0n);
      const creation = creationValue(request.request, context, 'CreateProcessInstanceWithResult');
      if (isProblem(creation)) return creation;
      const operation = operationReferenceOf(request.request.operationReference);
      if (isProblem(operation)) return operation;
      const value = { ...creation, fetchVariables: request.fetchVariables };
      return { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE_WITH_AWAITING_RESULT', key: -1, value, ...operation };
    },
    respond(record, partition, { router }) {
      const result = expectRecord(record, 'PROCESS_INSTANCE_RESULT');
      if (isProblem(result)) return result;
      const { value } = result;
      return {
        processDefinitionKey: router.definitionKey(value.processDefinitionKey),
        bpmnProcessId: value.bpmnProcessId,
        version: value.version,
        processInstanceKey: wireKey(partition.number, value.processInstanceKey),
        variables: value.variables,
        tenantId: value.tenantId,
        tags: [...value.tags],
        businessId: value.businessId === '' ? undefined : value.businessId,
      };
    },
  };
