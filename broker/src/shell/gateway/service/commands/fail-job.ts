/** FailJob: reports that a job has failed. */

import { FailJobRequest, FailJobResponse } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { keptStackTrace } from '../../../../core/protocol/stack-traces.ts';
import { FailureDetails } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { commandCodec, type Message, OUTCOME } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { jobCommand, type OfJob } from '../jobs/job-command.ts';
import { operations } from '../operations.ts';
import { checkedVariables, durationMs } from '../request-fields.ts';

/** Zeebe's request has no field for the stack trace. */
const FAILURE: Message<FailJobRequest & FailureDetails> = {
  encode: (failure, writer) => FailureDetails.encode(failure, FailJobRequest.encode(failure, writer)),
  decode: (bytes) => ({ ...FailJobRequest.decode(bytes), ...FailureDetails.decode(bytes) }),
};

/** Stores the retries as they are sent, also negative ones. Only the job stream has a stack trace. */
export const failJob: CommandRpc<FailJobRequest & OfJob & { readonly stackTrace?: string | undefined }, FailJobResponse> = {
  name: 'FailJob',
  operation: operations.failJob,
  codec: commandCodec(FAILURE, FailJobResponse, OUTCOME),
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    return jobCommand(request, 'FAIL', {
      variables,
      retries: request.retries,
      retryBackoff: durationMs(request.retryBackOff),
      errorMessage: request.errorMessage,
      stackTrace: keptStackTrace(request.stackTrace ?? ''),
    });
  },
  respond: () => ({}),
};
