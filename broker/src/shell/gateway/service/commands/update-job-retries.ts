/** UpdateJobRetries: sets the retries of a job. */

import type { UpdateJobRetriesRequest, UpdateJobRetriesResponse } from '@millrace/proto/gateway';
import type { CommandRpc } from '../command-rpc.ts';
import { jobCommand } from '../jobs/job-command.ts';
import { operations } from '../operations.ts';

/** Allowed in every state of the job. The engine rejects numbers below 1. */
export const updateJobRetries: CommandRpc<UpdateJobRetriesRequest, UpdateJobRetriesResponse> = {
  name: 'UpdateJobRetries',
  operation: operations.updateJobRetries,
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    return jobCommand(request, 'UPDATE_RETRIES', { retries: request.retries });
  },
  respond: () => ({}),
};
