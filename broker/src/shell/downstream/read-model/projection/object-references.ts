/** Projects the ends of references to objects, and the events by which such ends are lost. */
import { ANY_OBJECT, noteReleases } from '../object-releases.ts';
import type { Projection } from './projection.ts';
import type { Tables } from './tables.ts';

export const objectReferences: Projection<'OBJECT_REFERENCE'> = {
  RELEASED: (tables, { value, timestampMs }) => release(tables, [...value.prefixes], timestampMs),
};

/** The work behind the cut can still be restored from the former timeline. */
export const timelines: Projection<'TIMELINE'> = {
  RESTORED(tables, { value, timestampMs }) {
    if (value.promotion !== 'PLANNED') release(tables, [ANY_OBJECT], Math.max(timestampMs, value.lostUntil));
  },
  RESUMED(tables, { value }) {
    if (value.lostUntil > 0) release(tables, [ANY_OBJECT], value.lostUntil);
  },
};

/** A partition takes its history with it. */
export const partitionRemovals: Projection<'PARTITION_REMOVAL'> = {
  DELETED: (tables, { timestampMs }) => release(tables, [ANY_OBJECT], timestampMs),
};

function release(tables: Tables, prefixes: readonly number[], atMs: number): void {
  tables.addFor((dialect) => [noteReleases(dialect, prefixes, atMs)]);
}
