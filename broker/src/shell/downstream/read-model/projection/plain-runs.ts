/**
 * Writes plain runs into the history. A plain run is a simple enqueued job whose start and completion are one compact event each, in place
 * of the many events of a process instance. The rows must equal those of the ordinary events (`expandRecord`), which are not built, to save
 * time. `plain-runs.test.ts` compares both.
 */
import { elementsOfRun, variablesOfRun } from '../../../../core/protocol/expand-record.ts';
import { RESULT_VARIABLE } from '../../../../core/protocol/job-definition.ts';
import type { RecordOf } from '../../../../core/protocol/record.ts';
import type { Intent, Value, ValueTypeName } from '../../../../core/protocol/value-types.ts';
import { noteResult } from './instances.ts';
import type { Project, Projection } from './projection.ts';
import type { Tables } from './tables.ts';

/** `projectionOf` returns the function that applies an ordinary event. The functions used here read only the few members that they get. */
export function plainRuns(
  projectionOf: <T extends ValueTypeName>(valueType: T, intent: Intent<T>) => Project<T> | undefined,
): Projection<'PLAIN_RUN'> {
  const step = <T extends ValueTypeName>(valueType: T, intent: Intent<T>) => {
    const project = projectionOf(valueType, intent);
    return (tables: Tables, { timestampMs, sourcePosition }: RecordOf<'PLAIN_RUN'>, key: number, value: Value<T>): void =>
      project?.(tables, { key, value, timestampMs, sourcePosition } as RecordOf<T>);
  };
  const created = step('PROCESS_INSTANCE_CREATION', 'CREATED');
  const [began, ended] = [step('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING'), step('PROCESS_INSTANCE', 'ELEMENT_COMPLETED')];
  const [jobBegan, jobEnded] = [step('JOB', 'CREATED'), step('JOB', 'COMPLETED')];
  return {
    STARTED(tables, record) {
      const { job, creation, input, inputCount } = record.value;
      const { processInstanceKey: instance } = job;
      const { process, task } = elementsOfRun(job);
      if (!tables.variables.documents.addInput(instance, input, inputCount))
        for (const { key, name, value } of variablesOfRun(job, input)) tables.variables.create(key, instance, instance, name, value);
      created(tables, record, instance + inputCount + 1, creation);
      began(tables, record, instance, process);
      began(tables, record, job.elementInstanceKey, task);
      jobBegan(tables, record, record.key, job);
    },
    COMPLETED(tables, record) {
      const { job, resultKey } = record.value;
      const { processInstanceKey: instance } = job;
      const { process, task } = elementsOfRun(job);
      jobEnded(tables, record, record.key, job);
      ended(tables, record, job.elementInstanceKey, task);
      ended(tables, record, instance, process);
      if (resultKey < 0) return;
      if (!tables.variables.documents.addResult(resultKey, instance, job.variables))
        tables.variables.create(resultKey, instance, instance, RESULT_VARIABLE, job.variables);
      noteResult(tables, instance, 1);
    },
  };
}
