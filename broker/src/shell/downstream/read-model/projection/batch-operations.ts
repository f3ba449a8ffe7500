/** Projects actions with many items, and what became of the items. */
import type { RecordOf } from '../../../../core/protocol/record.ts';
import { BATCH_OPERATION_STATES, BATCH_OPERATION_TYPES } from '../../../../core/protocol/values/batch-operation.ts';
import { BATCH_ITEM_STATES } from '../collections.ts';
import { batchItemKey } from '../part-keys.ts';
import { change } from '../statements.ts';
import type { Projection } from './projection.ts';
import { type Tables, textOrNull } from './tables.ts';

const ENDED: readonly number[] = [BATCH_OPERATION_STATES.indexOf('CANCELED'), BATCH_OPERATION_STATES.indexOf('COMPLETED')];
/** An operation that has ended stays so, even if it was stopped at the same moment. */
const CHANGE_STATE = `UPDATE batch_operation SET state = ?, ended = ? WHERE key = ? AND state NOT IN (${ENDED.join(', ')})`;

export const batchOperations: Projection<'BATCH_OPERATION'> = {
  CREATED(tables, { key, value, timestampMs }) {
    tables.batchOperations.create(key, {
      key,
      type: BATCH_OPERATION_TYPES.indexOf(value.operationType),
      state: BATCH_OPERATION_STATES.indexOf(value.state),
      process: textOrNull(value.bpmnProcessId),
      tenant: textOrNull(value.tenantId),
      plan: value.plan,
      started_by: textOrNull(value.startedBy),
      total: value.completedCount + value.failedCount,
      completed: value.completedCount,
      failed: value.failedCount,
      started: timestampMs,
      ended: null,
    });
    itemsAdded(tables, { key, value });
  },
  ITEMS_ADDED: itemsAdded,
  ADVANCED(tables, { key: operation, value, timestampMs }) {
    for (const { place, error } of value.items) {
      const state = BATCH_ITEM_STATES.indexOf(error === '' ? 'COMPLETED' : 'FAILED');
      tables.batchItems.change(batchItemKey(operation, place), { state, ended: timestampMs, error: textOrNull(error) });
    }
    const failed = value.items.filter(({ error }) => error !== '').length;
    tables.batchOperations.increase(operation, 'completed', value.items.length - failed);
    tables.batchOperations.increase(operation, 'failed', failed);
  },
  STATE_CHANGED(tables, { key, value, timestampMs }) {
    const state = BATCH_OPERATION_STATES.indexOf(value.state);
    tables.add(change(CHANGE_STATE, [state, ENDED.includes(state) ? timestampMs : null, key]));
  },
};

function itemsAdded(tables: Tables, { key: operation, value }: Pick<RecordOf<'BATCH_OPERATION'>, 'key' | 'value'>): void {
  for (const { place, itemKey, processInstanceKey } of value.items) {
    const key = batchItemKey(operation, place);
    const state = BATCH_ITEM_STATES.indexOf('ACTIVE');
    const row = { key, operation, item: String(itemKey), instance: String(processInstanceKey), state, ended: null, error: null };
    tables.batchItems.create(key, row);
  }
  tables.batchOperations.increase(operation, 'total', value.items.length);
}
