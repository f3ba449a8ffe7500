/**
 * Processors of BATCH_OPERATION. They only record how far an action with many items is. The broker that
 * leads this partition does the work, see `shell/gateway/service/batch-operations`.
 */
import type { Processors } from '../processing.ts';

export const batchOperationCommands: Processors<'BATCH_OPERATION'> = {
  CREATE(p, { value }) {
    p.answer(p.emit('BATCH_OPERATION', 'CREATED', p.nextKey(), value));
    return undefined;
  },
  ADD_ITEMS(p, { key, value }) {
    p.answer(p.emit('BATCH_OPERATION', 'ITEMS_ADDED', key, value));
    return undefined;
  },
  ADVANCE(p, { key, value }) {
    p.answer(p.emit('BATCH_OPERATION', 'ADVANCED', key, value));
    return undefined;
  },
  CHANGE_STATE(p, { key, value }) {
    p.answer(p.emit('BATCH_OPERATION', 'STATE_CHANGED', key, value));
    return undefined;
  },
};
