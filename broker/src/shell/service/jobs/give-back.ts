/** Gives activated jobs back, so that another worker can have them. Their retries stay as they are. */
import type { CommandRpc } from '../command-rpc.ts';
import { operations } from '../operations.ts';
import { jobCommand, type OfJob } from './job-command.ts';

/** With `deadline`, only the lease that ends then is given back, and not a later one of another worker. */
export const giveBackJob: CommandRpc<OfJob & { readonly deadline?: number }, object> = {
  name: 'GiveBackJob',
  operation: operations.giveBackJob,
  keyOf: ({ jobKey }) => jobKey,
  prepare: (request) => jobCommand(request, 'YIELD', request.deadline === undefined ? {} : { deadline: request.deadline }),
  respond: () => ({}),
};
