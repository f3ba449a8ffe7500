/**
 * Row keys for the numbered parts of one thing: the decisions of an evaluation, the flows of an instance, and the items of a batch
 * operation. A row key is the thing's position or key times a constant, plus the part's index. It must be a safe integer, but positions and
 * keys jump to 46 bits and more when a cluster is restored, promoted from a standby or joins a fleet. So large ones are folded.
 */
import { BATCH_ITEMS_MAX } from '../../../core/protocol/values/batch-operation.ts';

/** Most parts that are told apart. */
export const PARTS_MAX = 4096;
/** Numbers from here on are folded into the range from FOLD to 2 * FOLD. Two collide only if they differ by a multiple of FOLD. */
const FOLD = 2 ** 40;
/** The same for batch operations, which have more parts. */
const BATCH_FOLD = 2 ** 35;

export function partKey(number: number, index: number): number {
  return (number < FOLD ? number : FOLD + (number % FOLD)) * PARTS_MAX + index;
}

/** {@link partKey} of two SQL expressions. */
export function partKeySql(number: string, index: string): string {
  return `(CASE WHEN ${number} < ${FOLD} THEN ${number} ELSE ${FOLD} + ${number} % ${FOLD} END) * ${PARTS_MAX} + ${index}`;
}

/** The row key of the item with the index `place`. It is folded only if it would be unsafe, because earlier releases stored it unfolded. */
export function batchItemKey(operation: number, place: number): number {
  const fits = Number.isSafeInteger((operation + 1) * BATCH_ITEMS_MAX);
  return (fits ? operation : BATCH_FOLD + (operation % BATCH_FOLD)) * BATCH_ITEMS_MAX + place;
}

/** SQL for the index of an item, from SQL expressions for its {@link batchItemKey} and its operation. */
export function batchPlaceSql(key: string, operation: string): string {
  const fits = `${operation} < ${Math.floor(Number.MAX_SAFE_INTEGER / BATCH_ITEMS_MAX)}`;
  return `(${key} - (CASE WHEN ${fits} THEN ${operation} ELSE ${BATCH_FOLD} + ${operation} % ${BATCH_FOLD} END) * ${BATCH_ITEMS_MAX})`;
}
