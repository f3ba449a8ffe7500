/** UpdateJobPriority: moves a job in the queue of its type. */

import { UpdateJobPriorityRequest, UpdateJobPriorityResponse } from '@millrace/proto/gateway';
import { status } from '../../../../core/protocol/status.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { refuse } from '../requests/refusal.ts';
import { jobCommand } from './job-command.ts';

/** Allowed in every state of the job. For an activated job, the priority takes effect when it waits again. */
export const updateJobPriority: CommandRpc<UpdateJobPriorityRequest, UpdateJobPriorityResponse> = {
  name: 'UpdateJobPriority',
  operation: operations.updateJobPriority,
  codec: commandCodec(UpdateJobPriorityRequest, UpdateJobPriorityResponse),
  keyOf: ({ jobKey }) => jobKey,
  prepare(request) {
    const { priority } = request;
    if (priority === undefined) return refuse(status.INVALID_ARGUMENT, 'Expected to update the priority of a job, but none is given');
    return jobCommand(request, 'UPDATE', { priority, changedAttributes: ['priority'] });
  },
  respond: () => ({}),
};
