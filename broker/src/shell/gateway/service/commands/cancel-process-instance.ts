/** CancelProcessInstance: terminates a running instance and everything in it. */

import { CancelProcessInstanceRequest, CancelProcessInstanceResponse } from '@millrace/proto/gateway';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { processInstance } from '../../../../core/protocol/values/process-instance.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { operationReferenceOf } from '../requests/request-fields.ts';

export const cancelProcessInstance: CommandRpc<CancelProcessInstanceRequest, CancelProcessInstanceResponse> = {
  name: 'CancelProcessInstance',
  operation: operations.cancelProcessInstance,
  codec: commandCodec(CancelProcessInstanceRequest, CancelProcessInstanceResponse),
  keyOf: ({ processInstanceKey }) => processInstanceKey,
  prepare(request) {
    const operation = operationReferenceOf(request.operationReference);
    if (isProblem(operation)) return operation;
    const key = counterOfKey(request.processInstanceKey);
    const value = { ...processInstance.codec.initial, processInstanceKey: key };
    return { valueType: 'PROCESS_INSTANCE', intent: 'CANCEL', key, value, ...operation };
  },
  respond: () => ({}),
};
