/**
 * Appliers of PLAIN_RUN. A plain run is the compact form of an enqueued job: one job row, without rows for its process instance and
 * variables. Each of its two events has the effect of the many ordinary events that it replaces.
 */
import { expandRecord } from '../../../protocol/expand-record.ts';
import type { AnyRecord } from '../../../protocol/record.ts';
import type { State } from '../state.ts';
import type { Appliers } from './applier.ts';
import { instanceCreated, instanceEnded } from './process-instance.ts';

/** `apply` applies an ordinary event. It is needed when the run has been expanded to ordinary rows since its start. */
export function plainRunEvents(apply: (state: State, record: AnyRecord) => void): Appliers<'PLAIN_RUN'> {
  return {
    STARTED(state, { key, timestampMs, value: { job, creation, input, inputCount } }) {
      const creationKey = job.processInstanceKey + inputCount + 1;
      instanceCreated(state, { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATED', key: creationKey, timestampMs, value: creation });
      state.jobs.addPlain(key, job, input);
    },
    COMPLETED(state, record) {
      const { job, resultKey } = record.value;
      const input = state.jobs.get(record.key)?.input;
      if (input === undefined) {
        for (const event of expandRecord(record)) apply(state, event);
        return;
      }
      if (resultKey > state.partition.lastKey) state.partition.useKey(resultKey);
      state.jobs.deletePlain(record.key);
      state.undoLog.drop(input, '');
      state.undoLog.drop(job.variables, '');
      instanceEnded(state, job.processInstanceKey, record.timestampMs);
    },
  };
}
