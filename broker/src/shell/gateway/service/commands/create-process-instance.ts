/** CreateProcessInstance: creates an instance, and answers when it has started. */

import { CreateProcessInstanceRequest, CreateProcessInstanceResponse } from '@millrace/proto/gateway';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { operationReferenceOf } from '../requests/request-fields.ts';
import { creationValue } from './creation-value.ts';

/** Without a business id, any partition can create the instance. When one is full, the next one gets the command. */
export const createProcessInstance: CommandRpc<CreateProcessInstanceRequest, CreateProcessInstanceResponse> = {
  name: 'CreateProcessInstance',
  operation: operations.createProcessInstance,
  codec: commandCodec(CreateProcessInstanceRequest, CreateProcessInstanceResponse, OF_DEFINITIONS),
  routingKeyOf: ({ businessId }) => businessId ?? '',
  prepare(request, context) {
    const value = creationValue(request, context, 'CreateProcessInstance');
    if (isProblem(value)) return value;
    const operation = operationReferenceOf(request.operationReference);
    if (isProblem(operation)) return operation;
    return {
      valueType: 'PROCESS_INSTANCE_CREATION',
      intent: 'CREATE',
      key: -1,
      value,
      operationReference: operation.operationReference ?? -1,
    };
  },
  respond(record, partition, { router }) {
    const created = expectRecord(record, 'PROCESS_INSTANCE_CREATION');
    if (isProblem(created)) return created;
    const { value } = created;
    return {
      processDefinitionKey: router.definitionKey(value.processDefinitionKey),
      bpmnProcessId: value.bpmnProcessId,
      version: value.version,
      processInstanceKey: wireKey(partition.number, value.processInstanceKey),
      tenantId: value.tenantId,
      tags: [...value.tags],
      businessId: value.businessId === '' ? undefined : value.businessId,
    };
  },
};
