/** Processor of HISTORY_DELETION. The gateway has checked in the history that the instance has ended, and what the caller may erase. */

import type { Processors } from '../processing/processing.ts';
import { dropFailedRun } from '../runs/failed-runs.ts';

export const historyDeletionCommands: Processors<'HISTORY_DELETION'> = {
  DELETE(p, { value }) {
    dropFailedRun(p, value.processInstanceKey);
    p.answer(p.emit('HISTORY_DELETION', 'DELETED', p.nextKey(), value));
    return undefined;
  },
  ERASE(p, { value }) {
    for (const key of value.erasedMessages) {
      const buffered = p.state.messages.get(key)?.value;
      // The whole value would put the erased data into the log once more.
      if (buffered !== undefined) p.emit('MESSAGE', 'EXPIRED', key, { name: buffered.name, tenantId: buffered.tenantId });
    }
    p.answer(p.emit('HISTORY_DELETION', 'ERASED', p.nextKey(), value));
    return undefined;
  },
};
