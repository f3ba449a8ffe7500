/**
 * Processors of BATCH_OPERATION. A batch operation applies one action to many process instances or incidents, and these processors only
 * record its progress. The broker that leads this partition does the work, see `shell/gateway/service/batch-operations`.
 */
import { rejection } from '../../protocol/record.ts';
import { BATCH_ITEMS_MAX } from '../../protocol/values/batch-operation.ts';
import type { Processors } from '../processing/processing.ts';

export const batchOperationCommands: Processors<'BATCH_OPERATION'> = {
  CREATE(p, { value }) {
    p.answer(p.emit('BATCH_OPERATION', 'CREATED', p.nextKey(), value));
    return undefined;
  },
  ADD_ITEMS(p, { key, value }) {
    // An item's `place` is its index. One beyond the keys reserved for this operation would collide with the items of the next operation.
    const max = BATCH_ITEMS_MAX * (1 + (p.state.batchOperations.table.get(key)?.value.reservedKeys ?? 0));
    if (value.items.some(({ place }) => place >= max))
      return rejection('INVALID_ARGUMENT', `Expected at most ${max} items in batch operation ${key}, but there are more, or it has ended`);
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
