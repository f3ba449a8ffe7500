/** Appliers of PLAIN_RUN. Each has the effect of the events that it stands for. */
import { expandRecord } from '../../../protocol/expand-record.ts';
import type { AnyRecord } from '../../../protocol/record.ts';
import type { State } from '../state.ts';
import type { Appliers } from './applier.ts';
import { instanceCreated, instanceEnded } from './process-instance.ts';

/** `apply` applies any event. */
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
