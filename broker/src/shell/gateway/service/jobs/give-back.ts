/** Gives activated jobs back, so that another worker can have them. Their retries stay as they are. */
import type { CommandRpc } from '../command-rpc.ts';
import { operations } from '../operations.ts';
import { jobCommand, type OfJob } from './job-command.ts';

/** With `deadline`, only the lease that ends then is given back, and not a later one of another worker. `isLost` counts it. */
export const giveBackJob: CommandRpc<OfJob & { readonly deadline?: number; readonly isLost?: boolean }, object> = {
  name: 'GiveBackJob',
  operation: operations.giveBackJob,
  keyOf: ({ jobKey }) => jobKey,
  prepare: (request) => jobCommand(request, 'YIELD', { deadline: request.deadline ?? -1, lostLeases: request.isLost === true ? 1 : 0 }),
  respond: () => ({}),
};
