/** ThrowError: throws a BPMN error at the element of a job. */

import { ThrowErrorRequest, ThrowErrorResponse } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { commandCodec, OUTCOME } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { jobCommand, type OfJob } from '../jobs/job-command.ts';
import { operations } from '../operations.ts';
import { checkedVariables } from '../request-fields.ts';

export const throwError: CommandRpc<ThrowErrorRequest & OfJob, ThrowErrorResponse> = {
  name: 'ThrowError',
  operation: operations.throwError,
  codec: commandCodec(ThrowErrorRequest, ThrowErrorResponse, OUTCOME),
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    return jobCommand(request, 'THROW_ERROR', { variables, errorCode: request.errorCode, errorMessage: request.errorMessage });
  },
  respond: () => ({}),
};
