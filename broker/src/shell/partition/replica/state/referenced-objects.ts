/**
 * The SDKs' codec puts large payloads into an object store, and leaves references in variables. This file finds the ids that a partition's
 * state still refers to, so that a sweep can delete the other objects. It searches every row, so a new table or field needs no change here.
 */

import { objectIdsIn } from '../../../../core/engine/processing/object-references.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import type { TableName } from '../../../../core/engine/state/tables.ts';
import type { Problem } from '../../../../core/protocol/problem.ts';
import { turn } from '../../../platform/event-loop.ts';
import type { PageStore } from './page-store.ts';

/** Ids in one answer. They fit into a gRPC message. */
export const OBJECT_IDS_MAX = 100_000;
/** Longest wait for the search of another broker, in milliseconds. */
export const STATE_SEARCH_MS_MAX = 300_000;
/** Rows that are read before other work gets a turn: some milliseconds. */
const ROWS_PER_TURN = 1_000;
/** Answers to repeated requests, which only echo what the caller has sent or the history has. */
const ANSWER_TABLES: ReadonlySet<TableName> = new Set(['requests', 'create-requests']);

/** A search holds a list of all rows, so a state has one at a time. */
const searched = new WeakSet<State>();

/** Returns the lowest ids, sorted and without repetitions. */
export function firstObjectIds(ids: readonly string[]): string[] {
  return [...new Set(ids)].sort().slice(0, OBJECT_IDS_MAX);
}

/** Returns the lowest ids above `after` in the state as it is at the call, with its paged-out instances. */
export async function referencedObjects(state: State, store: Pick<PageStore, 'scan'>, after: string): Promise<readonly string[] | Problem> {
  if (searched.has(state)) return { problem: 'another sweep is reading its state: repeat the call' };
  const inMemory = [...state.tables.values()].flatMap((table) =>
    ANSWER_TABLES.has(table.name) ? [] : Array.from(table.entries(), ([, row]) => row),
  );
  const { pages, close } = store.scan();
  let ids: string[] = [];
  let rowCount = 0;
  const add = (id: string): void => {
    if (id > after && ids.push(id) >= 2 * OBJECT_IDS_MAX) ids = firstObjectIds(ids);
  };
  const search = async (rows: readonly object[]): Promise<void> => {
    for (const row of rows) {
      if (++rowCount % ROWS_PER_TURN === 0) await turn();
      visitIds(row, add);
    }
  };
  searched.add(state);
  try {
    for await (const rows of pages) await search(rows);
    await search(inMemory);
    return firstObjectIds(ids);
  } catch (error) {
    return { problem: `its state cannot be read: ${String(error)}` };
  } finally {
    searched.delete(state);
    await close();
  }
}

function visitIds(value: unknown, visit: (id: string) => void): void {
  // The id is copied, because V8 would keep the whole string in memory for a slice of it.
  if (typeof value === 'string' || value instanceof Uint8Array)
    for (const id of objectIdsIn(value)) visit(Buffer.from(id, 'hex').toString('hex'));
  else if (typeof value === 'object' && value !== null) for (const member of Object.values(value)) visitIds(member, visit);
}
