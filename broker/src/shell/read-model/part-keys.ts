/**
 * Keys for the parts of something that has a number: the decisions of an evaluation, and the flows of an instance. They must be
 * safe integers, but positions and keys jump to 46 bits and more at a restore, a promotion, or the entry into a fleet.
 */

/** Most parts that are told apart. */
export const PARTS_MAX = 4096;
/** Higher numbers are folded into the range behind it. Two of them meet only if they differ by a multiple of it. */
const FOLD = 2 ** 40;

export function partKey(number: number, index: number): number {
  return (number < FOLD ? number : FOLD + (number % FOLD)) * PARTS_MAX + index;
}

/** {@link partKey} of two SQL expressions. */
export function partKeySql(number: string, index: string): string {
  return `(CASE WHEN ${number} < ${FOLD} THEN ${number} ELSE ${FOLD} + ${number} % ${FOLD} END) * ${PARTS_MAX} + ${index}`;
}
