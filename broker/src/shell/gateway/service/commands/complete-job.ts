/** CompleteJob: completes a job with variables. */

import type { CompleteJobRequest, CompleteJobResponse } from '@millrace/proto/gateway';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { job } from '../../../../core/protocol/values/job.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { jobCommand, type OfJob } from '../jobs/job-command.ts';
import { jobResult } from '../jobs/job-result.ts';
import { operations } from '../operations.ts';
import { checkedVariables } from '../request-fields.ts';

/** Checks the variables before the key, as Zeebe does. */
export const completeJob: CommandRpc<CompleteJobRequest & OfJob, CompleteJobResponse> = {
  name: 'CompleteJob',
  operation: operations.completeJob,
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    const result = request.result === undefined ? job.codec.initial.result : jobResult(request.result);
    if (isProblem(result)) return result;
    return jobCommand(request, 'COMPLETE', { variables, result });
  },
  respond: () => ({}),
};
