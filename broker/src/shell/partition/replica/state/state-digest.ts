/**
 * Calculates the digest of a partition's state. It is the sum of the digests of all rows, so it does not
 * depend on their order, and a row can be added or taken away.
 */

import { expandRow } from '../../../../core/engine/state/plain-runs.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { TableRow } from '../../../../core/engine/state/table.ts';
import { turn } from '../../../platform/event-loop.ts';
import { digestOfRow } from './row-digest.ts';

/** Rows that are hashed before other work gets a turn: some milliseconds. */
const ROWS_PER_TURN = 1_000;

/** The digest of a state without rows. */
export const NO_ROWS = 0n;

/** Adds digests. A negative one is taken away. */
export function addDigests(...digests: readonly bigint[]): bigint {
  return BigInt.asUintN(
    64,
    digests.reduce((total, digest) => total + digest, NO_ROWS),
  );
}

/** Returns the digest of some rows. A run may be stored as one compact row or as a full instance, and has the same digest either way. */
export function digestOfRows(rows: readonly TableRow[]): bigint {
  return addDigests(rows.flatMap(expandRow).reduce((sum, { table, key, row }) => sum + digestOfRow(table, key, row), NO_ROWS));
}

/**
 * Returns the digest of all rows in hexadecimal. `pagedOut` is the digest of those that are not in memory.
 * The state may change meanwhile.
 */
export async function stateDigest(state: State, pagedOut?: Promise<bigint>): Promise<string> {
  // Rows are immutable, so this list keeps the state of this moment.
  const rows = [...state.tables].flatMap(([id, table]) => [...table.entries()].map(([key, row]) => ({ table: id, key, row })));
  let sum = (await pagedOut) ?? NO_ROWS;
  for (const [index, row] of rows.entries()) {
    if (index % ROWS_PER_TURN === 0) await turn();
    sum = addDigests(sum, digestOfRows([row]));
  }
  return sum.toString(16).padStart(16, '0');
}
