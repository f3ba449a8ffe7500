/** UpdateJobTimeout: sets the time-out of an activated job, counted from now. */

import { UpdateJobTimeoutRequest, UpdateJobTimeoutResponse } from '@millrace/proto/gateway';
import { commandCodec } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import { jobCommand } from '../jobs/job-command.ts';
import { operations } from '../operations.ts';
import { durationMs } from '../request-fields.ts';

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
