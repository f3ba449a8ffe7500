/**
 * Records when the engine's state drops its references to objects: payloads that clients store outside the broker. A backup from before
 * that time still needs the object, so the clean-up of objects reads these times. Where such records are lost, a time is recorded for
 * `ANY_OBJECT`.
 */
import { ANY_OBJECT, noteReleases } from '../object-releases.ts';
import type { Projection } from './projection.ts';
import type { Tables } from './tables.ts';

export const objectReferences: Projection<'OBJECT_REFERENCE'> = {
  RELEASED: (tables, { value, timestampMs }) => release(tables, [...value.prefixes], timestampMs),
};

/** A restore or a forced promotion drops the latest work. The backup still has that work, and it may refer to any object. */
export const timelines: Projection<'TIMELINE'> = {
  RESTORED(tables, { value, timestampMs }) {
    if (value.promotion !== 'PLANNED') release(tables, [ANY_OBJECT], Math.max(timestampMs, value.lostUntil));
  },
  RESUMED(tables, { value }) {
    if (value.lostUntil > 0) release(tables, [ANY_OBJECT], value.lostUntil);
  },
};

/** A deleted partition's history is gone, and with it the times that it had recorded. */
export const partitionRemovals: Projection<'PARTITION_REMOVAL'> = {
  DELETED: (tables, { timestampMs }) => release(tables, [ANY_OBJECT], timestampMs),
};

function release(tables: Tables, prefixes: readonly number[], atMs: number): void {
  tables.addFor((dialect) => [noteReleases(dialect, prefixes, atMs)]);
}
