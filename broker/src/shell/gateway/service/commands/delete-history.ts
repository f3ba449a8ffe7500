/** Deletes a finished process instance from the history. */

import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { historyDeletion } from '../../../../core/protocol/values/history-deletion.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { DeleteHistoryRequest } from '../context/repairs.ts';
import type { Requester, WrittenCommand } from '../context/submit.ts';
import { changeableInstance } from '../dispatch/queries.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { operationReferenceOf } from '../requests/request-fields.ts';

/** The engine has forgotten a finished instance, so the submitter must check the access rules and the instance's state in the history. */
export const deleteHistory: CommandRpc<DeleteHistoryRequest, WrittenCommand> = {
  name: 'DeleteProcessInstance',
  operation: operations.deleteProcessInstance,
  keyOf: ({ processInstanceKey }) => processInstanceKey,
  prepare({ processInstanceKey, operationReference }) {
    const operation = operationReferenceOf(operationReference);
    if (isProblem(operation)) return operation;
    const value = historyDeletion.codec.complete({ processInstanceKey: counterOfKey(processInstanceKey) });
    return { valueType: 'HISTORY_DELETION', intent: 'DELETE', key: -1, value, ...operation };
  },
  respond: (_record, partition, _context, _request, position) => ({ partitionNumber: partition.number, position }),
};

/** Deletes an instance that has finished, and that the caller may change. */
export async function deleteProcessInstance(
  request: DeleteHistoryRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<WrittenCommand | Refusal> {
  const { processInstanceKey: key } = request;
  const instance = await changeableInstance(key, deleteHistory.operation, context, requester);
  if (isProblem<Refusal>(instance)) return instance;
  if (instance.state === 'ACTIVE' || instance.state === 'SUSPENDED')
    return refuse(status.FAILED_PRECONDITION, `process instance ${key} is running: cancel it, or wait for its end`);
  return await context.repairs.deleteHistory(request, requester);
}
