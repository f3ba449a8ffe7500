/** UpdateJobRetries: sets the retries of a job. */

import { UpdateJobRetriesRequest, UpdateJobRetriesResponse } from '@millrace/proto/gateway';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { jobCommand } from './job-command.ts';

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
