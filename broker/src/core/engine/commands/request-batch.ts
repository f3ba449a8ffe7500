/** Processors of REQUEST_BATCH: requests whose time is over are forgotten. */
import type { Processors } from '../processing/processing.ts';

export const requestBatchCommands: Processors<'REQUEST_BATCH'> = {
  EXPIRE(p, { value }) {
    p.emit('REQUEST_BATCH', 'EXPIRED', -1, value);
    return undefined;
  },
};
