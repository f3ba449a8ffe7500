/** Processor of REQUEST_BATCH EXPIRE: forgets old request ids, which the state remembers for a while to deduplicate repeated requests. */
import type { Processors } from '../processing/processing.ts';

export const requestBatchCommands: Processors<'REQUEST_BATCH'> = {
  EXPIRE(p, { value }) {
    p.emit('REQUEST_BATCH', 'EXPIRED', -1, value);
    return undefined;
  },
};
