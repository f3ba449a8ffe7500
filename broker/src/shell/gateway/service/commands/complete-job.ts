/** CompleteJob: completes a job with variables. */

import { CompleteJobRequest, type CompleteJobResponse } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { job } from '../../../../core/protocol/values/job.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { type Codec, commandCodec, OUTCOME } from '../requests/command-codec.ts';
import { checkedVariables } from '../requests/request-fields.ts';
import { jobCommand, keepsSealed, type OfJob } from './job-command.ts';
import { jobResult } from './job-result.ts';

const NO_BYTES = Buffer.alloc(0);
/** A codec for the empty response. The generated one would allocate a reader and a buffer, which costs as much as a small message. */
const NO_FIELDS: Codec<CompleteJobResponse> = { write: () => NO_BYTES, read: () => ({}) };

/** Checks the variables before the key, as Zeebe does. */
export const completeJob: CommandRpc<CompleteJobRequest & OfJob, CompleteJobResponse> = {
  name: 'CompleteJob',
  operation: operations.completeJob,
  codec: commandCodec(CompleteJobRequest, NO_FIELDS, OUTCOME),
  keyOf: ({ jobKey }) => jobKey,
  keepsSealed,
  prepare(request) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    const result = request.result === undefined ? job.codec.initial.result : jobResult(request.result);
    if (isProblem(result)) return result;
    return jobCommand(request, 'COMPLETE', { variables, result });
  },
  respond: () => ({}),
};
