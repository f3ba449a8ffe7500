/** Processor of HISTORY_DELETION. The gateway has checked in the history that the instance has ended. */
import type { Processors } from '../processing.ts';

export const historyDeletionCommands: Processors<'HISTORY_DELETION'> = {
  DELETE(p, { value }) {
    p.answer(p.emit('HISTORY_DELETION', 'DELETED', p.nextKey(), value));
    return undefined;
  },
};
