/** UpdateJobRetries: sets the retries of a job. */

import { UpdateJobRetriesRequest, UpdateJobRetriesResponse } from '@millrace/proto/gateway';
import { commandCodec } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { jobCommand } from '../jobs/job-command.ts';
import { operations } from '../operations.ts';

/** Allowed in every state of the job. The engine rejects numbers below 1. */
export const updateJobRetries: CommandRpc<UpdateJobRetriesRequest, UpdateJobRetriesResponse> = {
  name: 'UpdateJobRetries',
  operation: operations.updateJobRetries,
  codec: commandCodec(UpdateJobRetriesRequest, UpdateJobRetriesResponse),
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    return jobCommand(request, 'UPDATE_RETRIES', { retries: request.retries });
  },
  respond: () => ({}),
};
