/** Deletes one finished process instance from the history. */

import { deleteProcessInstance } from '../../../gateway/service/commands/delete-history.ts';
import { accepted } from '../../http/problem-document.ts';
import { type Operation, positionHeaders, readBody, requesterOf } from '../operation.ts';
import { object } from '../shape.ts';
import { operationReference, referenceOf } from './common-members.ts';

const body = object({ operationReference });

export const instanceDeletion: Operation = {
  id: 'deleteProcessInstance',
  method: 'POST',
  path: '/process-instances/{processInstanceKey}/deletion',
  summary: 'Deletes a finished instance, and all that it called, from the history.',
  body: body.schema,
  run: async (request, bytes, context) => {
    const deletion = { processInstanceKey: BigInt(request.path['processInstanceKey'] ?? 0), ...referenceOf(readBody(body, bytes)) };
    return { headers: positionHeaders(accepted(await deleteProcessInstance(deletion, context.gateway, requesterOf(request)))) };
  },
};
