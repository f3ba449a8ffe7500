/** Records of actions with many items, such as "retry all these incidents". */
import { enumValue, int, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** What is done with each item, in the words of Camunda's REST API. */
export const BATCH_OPERATION_TYPES = [
  'CANCEL_PROCESS_INSTANCE',
  'RESOLVE_INCIDENT',
  'MIGRATE_PROCESS_INSTANCE',
  'MODIFY_PROCESS_INSTANCE',
  'ADD_VARIABLE',
  'DELETE_PROCESS_INSTANCE',
  'SUSPEND_PROCESS_INSTANCE',
  'RESUME_PROCESS_INSTANCE',
  // Not in Camunda's API: moves the instance to another cluster.
  'MOVE_PROCESS_INSTANCE',
] as const;
export type BatchOperationType = (typeof BATCH_OPERATION_TYPES)[number];

/** CREATED: its items are still being added, and nothing is done with them yet. */
export const BATCH_OPERATION_STATES = ['CREATED', 'ACTIVE', 'SUSPENDED', 'CANCELED', 'COMPLETED'] as const;
export type BatchOperationState = (typeof BATCH_OPERATION_STATES)[number];

/**
 * The number of items that one operation key covers. The keys of the items' rows, in the state and the history, are derived from that key,
 * so a larger operation reserves further keys.
 */
export const BATCH_ITEMS_MAX = 100_000;
/** The most items of one operation, with reserved keys. All must be added within ten minutes, or the broker cancels the operation. */
export const LARGE_BATCH_ITEMS_MAX = 10_000_000;

/** The keys that an operation with so many items needs behind its own. */
export function keysToReserve(itemCount: number): number {
  return Math.max(0, Math.ceil(itemCount / BATCH_ITEMS_MAX) - 1);
}

/**
 * BATCH_OPERATION: one action with a fixed list of items. The engine only writes it down. The broker that leads the deployment partition
 * gives the commands for the items, one by one, and notes here what became of them. The value type is specific to Millrace; Zeebe has
 * several for this purpose.
 *
 * `plan`: the parameters of the operation type, as JSON. `bpmnProcessId`, `tenantId`: those of all items; empty if there are several.
 * `error`: why an item failed; empty for one that is done. `jobKey`: the job of an incident that needs new retries first. `place`: the
 * index of an item. `completedCount` and `failedCount` count the finished items. A CREATED record that is made from a snapshot has these
 * counts, and lists the unfinished items.
 */
export const batchOperation = valueType({
  number: 203,
  intents: { CREATE: 0, CREATED: 1, ADD_ITEMS: 2, ITEMS_ADDED: 3, ADVANCE: 4, ADVANCED: 5, CHANGE_STATE: 6, STATE_CHANGED: 7 },
  fields: {
    operationType: enumValue(BATCH_OPERATION_TYPES, 'CANCEL_PROCESS_INSTANCE', {
      DELETE_PROCESS_INSTANCE: 1,
      SUSPEND_PROCESS_INSTANCE: 2,
      RESUME_PROCESS_INSTANCE: 2,
      MOVE_PROCESS_INSTANCE: 2,
    }),
    state: enumValue(BATCH_OPERATION_STATES, 'CREATED'),
    plan: text('{}'),
    bpmnProcessId: text(),
    startedBy: text(),
    items: list(shape({ place: int(), itemKey: remoteKey(), processInstanceKey: remoteKey(), error: text(), jobKey: remoteKey() })),
    completedCount: int(),
    failedCount: int(),
    tenantId: text(),
    reservedKeys: since(4, int()),
  },
});
