/**
 * Appliers of INSTANCE_MOVE, which takes a running process instance to another partition.
 *
 * The source tracks each move in a "departure" row. SEALED takes the instance's rows out of their tables, REFUSED puts them back, and MOVED
 * drops the rest. At the target, ARRIVED inserts the rows, and DECLINED does not. The target stores either answer as its "verdict".
 */
import type { RecordOf } from '../../../protocol/record.ts';
import { instanceRows } from '../../../protocol/values/instance-rows.ts';
import type { DepartureRow } from '../moves.ts';
import { countAttempt } from '../resending.ts';
import type { State } from '../state.ts';
import { ALL_LISTS, ID_LISTS, putRows, RUNNING_LISTS, removeRows } from '../table-rows.ts';
import { type Appliers, noStateChange } from './applier.ts';

type Record = RecordOf<'INSTANCE_MOVE'>;

export const instanceMoveEvents: Appliers<'INSTANCE_MOVE'> = {
  CHECKED: noStateChange,
  STARTED: (state, record) => enter(state, record, 'WAITING'),
  POSTPONED: attempted,
  SEALED(state, record) {
    removeRows(state, record.value.rows, RUNNING_LISTS);
    state.moves.noteMoved(record.value.keys.reduce((highest, { key }) => Math.max(highest, key), -1));
    enter(state, record, 'SEALED');
  },
  REPEATED: attempted,
  CANCELING(state, record) {
    const row = departure(state, record);
    state.moves.departures.put(record.key, { ...row, value: { ...row.value, obstacle: 'CANCELED' } });
  },
  JOB_RETURNED(state, record) {
    const row = departure(state, record);
    const value = { ...row.value, returnedJobs: [...row.value.returnedJobs, ...record.value.returnedJobs] };
    if (row.phase === 'SETTLED') enter(state, record, 'MOVED', value);
    else state.moves.departures.put(record.key, { ...row, value });
  },
  REFUSED(state, record) {
    putRows(state, departure(state, record).value.rows, RUNNING_LISTS);
    state.moves.departures.delete(record.key);
  },
  MOVED(state, record) {
    const { rows } = departure(state, record).value;
    removeRows(state, rows, ID_LISTS);
    enter(state, record, 'MOVED', { ...record.value, rows: instanceRows.complete({ subscriptions: rows.subscriptions }) });
  },
  SETTLED: (state, record) => enter(state, record, 'SETTLED', { ...departure(state, record).value, rows: instanceRows.initial }),
  FORGOTTEN(state, record) {
    state.moves.formerKeys.delete(departure(state, record).value.processInstanceKey);
    state.moves.departures.delete(record.key);
  },
  ARRIVED(state, { value }) {
    putRows(state, value.rows, ALL_LISTS);
    state.moves.addVerdict({ ...value, rows: instanceRows.initial });
  },
  DECLINED: (state, { value }) => state.moves.addVerdict(value),
};

function enter(state: State, record: Record, phase: DepartureRow['phase'], value = record.value): void {
  const { key, timestampMs } = record;
  state.moves.departures.put(key, { phase, value, sinceMs: timestampMs, sent: countAttempt(timestampMs, undefined) });
}

function attempted(state: State, record: Record): void {
  const row = departure(state, record);
  state.moves.departures.put(record.key, { ...row, sent: countAttempt(record.timestampMs, row.sent) });
}

function departure(state: State, { key }: Record): DepartureRow {
  return state.moves.departures.known(key);
}
