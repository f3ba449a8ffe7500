/**
 * Translates records that only the broker uses into those that exporters and other readers of the log expect.
 *
 * - An enqueued job is a process instance with one task. To save work, its start and its completion can each be logged as one PLAIN_RUN
 *   event (a *plain run*). Such an event is expanded to all the events that an ordinary instance would have written.
 * - The RUN_ID events, which reserve and release the id of a job, are shown as the MESSAGE events that old releases wrote for that.
 */

import { documentMembers, type Member } from './document.ts';
import { RESULT_VARIABLE } from './job-definition.ts';
import { MESSAGE_INTENTS, messageOfReservation } from './legacy-reservations.ts';
import type { AnyRecord, RecordOf } from './record.ts';
import type { Intent, Value, ValueTypeName } from './value-types.ts';
import { processInstance } from './values/process-instance.ts';

type Job = Value<'JOB'>;
type Add = <T extends ValueTypeName>(valueType: T, intent: Intent<T>, key: number, value: Value<T>) => void;

/** The number of events that a start and a completion expand to, without those of variables. */
const START_EVENTS = 6;
const COMPLETION_EVENTS = 5;

/** How many positions of the log a record takes, beginning with its own. */
export function positionCountOf(record: AnyRecord): number {
  if (record.valueType !== 'PLAIN_RUN') return 1;
  return record.intent === 'STARTED' ? START_EVENTS + record.value.inputCount : COMPLETION_EVENTS + (record.value.resultKey < 0 ? 0 : 1);
}

/** The records that users see of a record of the log: one for each of its positions. */
export function expandRecord(record: AnyRecord): readonly AnyRecord[] {
  if (record.valueType === 'RUN_ID' && (record.intent === 'HELD' || record.intent === 'RELEASED'))
    return [{ ...record, valueType: 'MESSAGE', intent: MESSAGE_INTENTS[record.intent], value: messageOfReservation(record.value.hold) }];
  if (record.valueType !== 'PLAIN_RUN') return [record];
  const events: AnyRecord[] = [];
  const add: Add = (valueType, intent, key, value) =>
    void events.push({ ...record, position: record.position + events.length, key, valueType, intent, value } as AnyRecord);
  (record.intent === 'STARTED' ? addStart : addCompletion)(add, record);
  return events;
}

function addStart(add: Add, { key, value: { job, creation, input, inputCount } }: RecordOf<'PLAIN_RUN'>): void {
  const { processInstanceKey, elementInstanceKey } = job;
  const { process, task } = elementsOfRun(job);
  for (const variable of variablesOfRun(job, input)) add('VARIABLE', 'CREATED', variable.key, variableValue(job, variable));
  add('PROCESS_INSTANCE_CREATION', 'CREATED', processInstanceKey + inputCount + 1, creation);
  add('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', processInstanceKey, process);
  add('PROCESS_INSTANCE', 'ELEMENT_ACTIVATED', processInstanceKey, process);
  add('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', elementInstanceKey, task);
  add('JOB', 'CREATED', key, job);
  add('PROCESS_INSTANCE', 'ELEMENT_ACTIVATED', elementInstanceKey, task);
}

function addCompletion(add: Add, { key, value: { job, resultKey } }: RecordOf<'PLAIN_RUN'>): void {
  const { process, task } = elementsOfRun(job);
  add('JOB', 'COMPLETED', key, job);
  if (resultKey >= 0) add('VARIABLE', 'CREATED', resultKey, variableValue(job, { name: RESULT_VARIABLE, value: job.variables }));
  add('PROCESS_INSTANCE', 'ELEMENT_COMPLETING', job.elementInstanceKey, task);
  add('PROCESS_INSTANCE', 'ELEMENT_COMPLETED', job.elementInstanceKey, task);
  add('PROCESS_INSTANCE', 'ELEMENT_COMPLETING', job.processInstanceKey, process);
  add('PROCESS_INSTANCE', 'ELEMENT_COMPLETED', job.processInstanceKey, process);
}

/** The variables that the input of a plain run stands for. */
export function variablesOfRun(
  { processInstanceKey: scopeKey }: Pick<Job, 'processInstanceKey'>,
  input: string,
): (Member & { readonly key: number; readonly scopeKey: number })[] {
  return documentMembers(input).map(({ name, value }, index) => ({ key: scopeKey + 1 + index, scopeKey, name, value }));
}

/** The two element instances that the job of a plain run stands for. */
export function elementsOfRun(job: Job): Readonly<Record<'process' | 'task', Value<'PROCESS_INSTANCE'>>> {
  const { bpmnProcessId, processDefinitionVersion: version, processDefinitionKey, processInstanceKey, tenantId } = job;
  const { complete, copy } = processInstance.codec;
  const process = complete({
    bpmnElementType: 'PROCESS',
    elementId: bpmnProcessId,
    bpmnProcessId,
    version,
    processDefinitionKey,
    processInstanceKey,
    tenantId,
  });
  const task = copy(process);
  task.bpmnElementType = 'SERVICE_TASK';
  task.elementId = job.elementId;
  task.flowScopeKey = processInstanceKey;
  return { process, task };
}

function variableValue(
  { processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId }: Job,
  { name, value }: Member,
): Value<'VARIABLE'> {
  return {
    name,
    value,
    scopeKey: processInstanceKey,
    processInstanceKey,
    processDefinitionKey,
    bpmnProcessId,
    tenantId,
    isInherited: false,
  };
}
