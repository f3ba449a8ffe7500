/** Projects moves. The history stays at the source, that of the target begins with the state, and each names the other key. */
import { arrivedRecords } from '../../../../core/engine/state-records.ts';
import type { AnyRecord, RecordOf } from '../../../../core/protocol/record.ts';
import { HAS_RUN_STATES } from '../meta.ts';
import type { Projection } from './projection.ts';
import type { Tables } from './tables.ts';
import { countArrival } from './time-events.ts';

/** `projectState`: projects an event as one of a snapshot. */
export function instanceMoves(projectState: (tables: Tables, record: AnyRecord) => void): Projection<'INSTANCE_MOVE'> {
  return {
    MOVED(tables, record) {
      needColumns(tables);
      for (const { key, otherKey } of instancesOf(record)) {
        tables.moves.left(key, otherKey, record.timestampMs);
        tables.sums.left(key, record.timestampMs);
      }
    },
    ARRIVED(tables, record) {
      needColumns(tables);
      for (const event of arrivedRecords(record)) {
        projectState(tables, event);
        countArrival(tables, event);
      }
      for (const { key, otherKey } of instancesOf(record)) tables.moves.arrived(key, otherKey);
      for (const { value } of tables.marks.has(HAS_RUN_STATES) ? record.value.rows.jobs : [])
        if (value.enqueuedAt >= 0) tables.moves.enqueued(value.processInstanceKey, value.enqueuedAt);
    },
  };
}

function instancesOf({ value: { keys, instanceKeys } }: RecordOf<'INSTANCE_MOVE'>): typeof keys {
  const instances = new Set(instanceKeys);
  return keys.filter(({ key }) => instances.has(key));
}

/** An earlier build may have projected the record that raised the level, without the columns of moves. */
function needColumns(tables: Tables): void {
  tables.level = Math.max(tables.level ?? 0, 2);
}
