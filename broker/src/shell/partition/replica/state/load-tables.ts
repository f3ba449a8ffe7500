/** Reads the tables of a state from its store. What does not fit into the memory budget is paged out at once. */
import type { State } from '../../../../core/engine/state/state.ts';
import type { Problem } from '../../../../core/protocol/problem.ts';
import type { RowVisitor, StateStore } from '../../store/state-store.ts';
import type { MemoryOptions } from '../budgets/memory-account.ts';
import { STATE_TABLE_MAX } from './page-store.ts';
import { shareMembers } from './shared-members.ts';

/** The memory budget is checked each time that this share of it has been loaded. */
const ASKED_EVERY = 1 / 64;

/** Fills the tables of a new state. A large table whose rows stay on the disk, and whose index is already built, is skipped. */
export async function loadTables(state: State, store: StateStore, options: MemoryOptions | undefined): Promise<Problem | undefined> {
  const pagedTables = new Map(state.pagedTables.map((paged) => [paged.table.id, paged]));
  let previous: object = {};
  let unaskedBytes = 0;
  let isFull = false;
  const visit: RowVisitor = (id, key, row) => {
    const table = state.tables.get(id);
    if (table === undefined) return;
    const paged = isFull ? pagedTables.get(id) : undefined;
    if (paged === undefined) shareMembers(row, previous);
    previous = row;
    const { bytes } = table;
    table.load(key, row);
    paged?.pageOut(key);
    unaskedBytes += table.bytes - bytes;
    if (isFull || options?.budgets === undefined || unaskedBytes < ASKED_EVERY * options.budgets.memory.bytes) return;
    unaskedBytes = 0;
    options.budgets.memory.note(options.id, state);
    isFull = options.budgets.memory.excessRowBytes > 0;
  };
  const leftOut = state.pagedTables.filter(({ size }) => size > 0).map(({ table }) => table.id);
  let first = 0;
  for (const end of [...leftOut.sort((one, other) => one - other), STATE_TABLE_MAX + 1]) {
    const problem = first < end ? await store.load(visit, first, end - 1) : undefined;
    if (problem !== undefined) return problem;
    first = end + 1;
  }
  return undefined;
}
