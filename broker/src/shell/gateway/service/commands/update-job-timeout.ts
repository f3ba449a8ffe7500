/** UpdateJobTimeout: sets the time-out of an activated job, counted from now. */

import { UpdateJobTimeoutRequest, UpdateJobTimeoutResponse } from '@millrace/proto/gateway';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { durationMs } from '../requests/request-fields.ts';
import { jobCommand } from './job-command.ts';

/** With 0 and less, the job times out at the next check. */
export const updateJobTimeout: CommandRpc<UpdateJobTimeoutRequest, UpdateJobTimeoutResponse> = {
  name: 'UpdateJobTimeout',
  operation: operations.updateJobTimeout,
  codec: commandCodec(UpdateJobTimeoutRequest, UpdateJobTimeoutResponse),
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    return jobCommand(request, 'UPDATE_TIMEOUT', { timeout: durationMs(request.timeout) });
  },
  respond: () => ({}),
};
