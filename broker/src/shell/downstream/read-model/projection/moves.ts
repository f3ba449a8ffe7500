/** Projects moves. The history stays at the source, that of the target begins with the state, and each names the other key. */

import { arrivedRecords } from '../../../../core/engine/state/state-records.ts';
import type { AnyRecord, RecordOf } from '../../../../core/protocol/record.ts';
import type { Projection } from './projection.ts';
import { noteRemoved } from './removals.ts';
import type { Tables } from './tables.ts';
import { countArrival } from './time-events.ts';

/** `projectState`: projects an event as one of a snapshot. */
export function instanceMoves(projectState: (tables: Tables, record: AnyRecord) => void): Projection<'INSTANCE_MOVE'> {
  return {
    MOVED(tables, record) {
      for (const { key, otherKey } of instancesOf(record)) {
        tables.moves.left(key, otherKey, record.timestampMs);
        tables.sums.left(key, record.timestampMs);
        noteRemoved(tables, record, key);
      }
    },
    ARRIVED(tables, record) {
      for (const event of arrivedRecords(record)) {
        projectState(tables, event);
        countArrival(tables, event);
      }
      for (const { key, otherKey } of instancesOf(record)) tables.moves.arrived(key, otherKey);
      for (const { value } of record.value.rows.jobs)
        if (value.enqueuedAt >= 0) tables.moves.enqueued(value.processInstanceKey, value.enqueuedAt);
    },
  };
}

function instancesOf({ value: { keys, instanceKeys } }: RecordOf<'INSTANCE_MOVE'>): typeof keys {
  const instances = new Set(instanceKeys);
  return keys.filter(({ key }) => instances.has(key));
}
