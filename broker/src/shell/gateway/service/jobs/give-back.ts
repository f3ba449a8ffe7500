/** Gives activated jobs back, so that another worker can have them. Their retries stay as they are. */
import { ROOM_PAUSE_MS } from '../../../../core/protocol/values/job.ts';
import { ChangedLease, LeaseChange } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { jobCommand, type OfJob } from '../commands/job-command.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, type Message, OUTCOME } from '../requests/command-codec.ts';

type GiveBack = OfJob & { readonly deadline?: number; readonly lacksRoom?: boolean };

/** With `deadline`, only the lease that ends then is given back, and not a later one of another worker. */
export const giveBackJob: CommandRpc<GiveBack, object> = {
  name: 'GiveBackJob',
  operation: operations.giveBackJob,
  codec: commandCodec(LeaseChange as Message<GiveBack>, ChangedLease as Message<object>, OUTCOME),
  keyOf: ({ jobKey }) => jobKey,
  prepare: (request) =>
    jobCommand(request, 'YIELD', {
      deadline: request.deadline ?? -1,
      retryBackoff: request.lacksRoom === true ? ROOM_PAUSE_MS : 0,
    }),
  respond: () => ({}),
};
