/** An operation with more items than one key has room for. */
import { expect, test } from 'vitest';
import { applyEvent } from '../../../../core/engine/state/appliers/index.ts';
import { State } from '../../../../core/engine/state/state.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { BATCH_ITEMS_MAX, batchOperation } from '../../../../core/protocol/values/batch-operation.ts';
import { SqlDatabase } from '../../../downstream/read-model/database.ts';
import { batchItemKey, batchPlaceSql } from '../../../downstream/read-model/part-keys.ts';
import { clusterRepairs } from '../cluster-repairs.ts';
import type { Batch } from '../context/batch-types.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { BatchIntent } from './batch-records.ts';

const EVENTS = { CREATE: 'CREATED', ADD_ITEMS: 'ITEMS_ADDED', ADVANCE: 'ADVANCED', CHANGE_STATE: 'STATE_CHANGED' };

test('its items stay apart from those of the next operation', async () => {
  const state = new State(true);
  const submit = (_rpc: unknown, asked: { intent: BatchIntent; members: Batch; key: bigint }, call: { answer(response: object): void }) => {
    const key = asked.intent === 'CREATE' ? state.partition.lastKey + 1 : Number(asked.key);
    const value = batchOperation.codec.complete(asked.members);
    applyEvent(state, { valueType: 'BATCH_OPERATION', intent: EVENTS[asked.intent], key, value, timestampMs: 1 } as AnyRecord);
    call.answer({ batchOperationKey: BigInt(key) });
  };
  const repairs = clusterRepairs(() => ({ submit }) as unknown as GatewayContext);
  const item = { itemKey: '1', processInstanceKey: '1', processDefinitionId: '', tenantId: '' };
  const head = { operationType: 'CANCEL_PROCESS_INSTANCE', bpmnProcessId: '', tenantId: '' } as const;
  const sizes = [BATCH_ITEMS_MAX + 1, 3];
  for (const length of sizes)
    await repairs.startBatch(
      head,
      {},
      Array.from({ length }, () => item),
      {},
    );
  const { batchOperations } = state;
  expect(Array.from(batchOperations.table.entries(), ([key]) => batchOperations.openItems(key, 2 * BATCH_ITEMS_MAX).length)).toEqual(sizes);
});

test.each([7, 2 ** 46 + 5])('the history knows the place of a late item of operation %d', async (operation) => {
  const database = new SqlDatabase(':memory:');
  const sql = batchPlaceSql(String(batchItemKey(operation, 250_000)), String(operation));
  expect(database.get(`SELECT ${sql} AS place`)).toMatchObject({ place: 250_000 });
  await database.close();
});
