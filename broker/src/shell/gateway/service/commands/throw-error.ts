/** ThrowError: throws a BPMN error at the element of a job. */

import { ThrowErrorRequest, ThrowErrorResponse } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OUTCOME } from '../requests/command-codec.ts';
import { checkedVariables } from '../requests/request-fields.ts';
import { jobCommand, keepsSealed, type OfJob } from './job-command.ts';

export const throwError: CommandRpc<ThrowErrorRequest & OfJob, ThrowErrorResponse> = {
  name: 'ThrowError',
  operation: operations.throwError,
  codec: commandCodec(ThrowErrorRequest, ThrowErrorResponse, OUTCOME),
  keyOf: ({ jobKey }) => jobKey,
  keepsSealed,
  prepare(request) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    return jobCommand(request, 'THROW_ERROR', { variables, errorCode: request.errorCode, errorMessage: request.errorMessage });
  },
  respond: () => ({}),
};
