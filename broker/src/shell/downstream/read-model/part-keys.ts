/**
 * Keys for the parts of something that has a number: the decisions of an evaluation, the flows of an instance, and the items of a batch
 * operation. They must be safe integers, but positions and keys jump to 46 bits and more at a restore, a promotion, or the entry
 * into a fleet.
 */
import { BATCH_ITEMS_MAX } from '../../../core/protocol/values/batch-operation.ts';

/** Most parts that are told apart. */
export const PARTS_MAX = 4096;
/** Higher numbers are folded into the range behind it. Two of them meet only if they differ by a multiple of it. */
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

/** The rows of an operation follow each other in the order of its items. Releases have stored every key that is safe unfolded. */
export function batchItemKey(operation: number, place: number): number {
  const fits = Number.isSafeInteger((operation + 1) * BATCH_ITEMS_MAX);
  return (fits ? operation : BATCH_FOLD + (operation % BATCH_FOLD)) * BATCH_ITEMS_MAX + place;
}

/** The place of an item, from SQL expressions for its {@link batchItemKey} and its operation. */
export function batchPlaceSql(key: string, operation: string): string {
  const fits = `${operation} < ${Math.floor(Number.MAX_SAFE_INTEGER / BATCH_ITEMS_MAX)}`;
  return `(${key} - (CASE WHEN ${fits} THEN ${operation} ELSE ${BATCH_FOLD} + ${operation} % ${BATCH_FOLD} END) * ${BATCH_ITEMS_MAX})`;
}
