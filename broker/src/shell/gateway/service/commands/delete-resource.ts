/** DeleteResource: deletes a process, a decision requirements graph or a form. */

import { DeleteResourceRequest, DeleteResourceResponse } from '@millrace/proto/gateway';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { resourceDeletion } from '../../../../core/protocol/values/deployment.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { rejected } from '../requests/refusal.ts';
import { operationReferenceOf } from '../requests/request-fields.ts';

/** The deployment partition processes it. A key of any other existing partition cannot name a resource, and gets NOT_FOUND. */
export const deleteResource: CommandRpc<DeleteResourceRequest, DeleteResourceResponse> = {
  name: 'DeleteResource',
  operation: operations.deleteResource,
  codec: commandCodec(DeleteResourceRequest, DeleteResourceResponse, OF_DEFINITIONS),
  prepare(request, { router }) {
    const operation = operationReferenceOf(request.operationReference);
    if (isProblem(operation)) return operation;
    const partition = router.ofKey(request.resourceKey);
    if (isProblem(partition)) return partition;
    if (!router.isDefinitionKey(request.resourceKey))
      return rejected('DELETE', 'NOT_FOUND', `Expected to delete resource but no resource found with key \`${request.resourceKey}\``);
    const value = { ...resourceDeletion.codec.initial, resourceKey: counterOfKey(request.resourceKey) };
    return { valueType: 'RESOURCE_DELETION', intent: 'DELETE', key: -1, value, ...operation };
  },
  respond: (_record, _partition, _context, request) => ({ resourceKey: String(request.resourceKey), batchOperation: undefined }),
};
