/**
 * Tests native user tasks with listeners. Each change waits for its listeners, which may correct or
 * deny it. A replica reaches the same state.
 */
import { expect, test } from 'vitest';
import { between, extended, file, tag } from '../../../model/testing/bpmn-xml.ts';
import { valueTypes } from '../../../protocol/value-types.ts';
import type { Step } from '../../processing/step.ts';
import { OnePartition } from '../../testing/one-partition.suite.ts';

/** A process with a native user task for ann and a listener for each event. A digit makes the type of a further one. */
function withListeners(...events: readonly string[]): string {
  const listeners = events.map((event) => tag('zeebe:taskListener', { eventType: event.replace(/\d/, ''), type: `${event}-listener` }));
  const extensions = extended(
    tag('zeebe:userTask'),
    tag('zeebe:assignmentDefinition', { assignee: 'ann' }),
    ...(listeners.length === 0 ? [] : [tag('zeebe:taskListeners', {}, ...listeners)]),
  );
  return file(between('task', tag('bpmn:userTask', { id: 'task' }, extensions)));
}

const userTask = valueTypes.USER_TASK.codec;
const job = valueTypes.JOB.codec;
const { result } = job.initial;

function started(...events: readonly string[]): OnePartition {
  const partition = new OnePartition();
  partition.deploy('process.bpmn', withListeners(...events));
  partition.create({ bpmnProcessId: 'process' });
  return partition;
}

test('an assignee of the model is assigned behind the creation when somebody listens', () => {
  const partition = started('creating', 'assigning');
  expect(partition.last('USER_TASK')?.intent).toBe('CREATING');
  partition.run({ valueType: 'JOB', intent: 'COMPLETE', key: partition.jobKey('creating-listener'), value: job.initial });
  expect(partition.last('USER_TASK')?.intent).toBe('ASSIGNING');
  partition.run({ valueType: 'JOB', intent: 'COMPLETE', key: partition.jobKey('assigning-listener'), value: job.initial });
  expect(partition.last('USER_TASK')).toMatchObject({ intent: 'ASSIGNED', value: { assignee: 'ann' } });
});

test('a listener corrects a completion, and the caller is answered when it is done', () => {
  const partition = started('completing');
  const key = partition.last('USER_TASK')?.key ?? -1;
  const asked = partition.run({ valueType: 'USER_TASK', intent: 'COMPLETE', key, value: userTask.complete({ variables: '{"ok":true}' }) });
  expect(asked.answers).toEqual([]);
  const value = valueTypes.JOB_BATCH.codec.complete({ type: 'completing-listener', timeout: 1_000, maxJobsToActivate: 1 });
  const polled = partition.run({ valueType: 'JOB_BATCH', intent: 'ACTIVATE', key: -1, value });
  expect(polled.answers[0]?.record).toMatchObject({ value: { jobs: [{ jobKind: 'TASK_LISTENER', variables: '{"ok":true}' }] } });
  const corrections = { ...result.corrections, priority: 90 };
  const step = partition.run({
    valueType: 'JOB',
    intent: 'COMPLETE',
    key: partition.jobKey('completing-listener'),
    value: job.complete({ result: { ...result, corrections, correctedAttributes: ['priority'] } }),
  });
  expect(step.answers.map(({ record }) => `${record.valueType} ${record.intent}`)).toEqual(['JOB COMPLETED', 'USER_TASK COMPLETED']);
  expect(partition.last('USER_TASK')).toMatchObject({ value: { priority: 90, changedAttributes: ['priority'], variables: '{"ok":true}' } });
  expect(partition.has('PROCESS_INSTANCE', 'ELEMENT_COMPLETED', 'process')).toBe(true);
});

test('each listener sees what the change alone and the corrections before it have changed', () => {
  const partition = started('assigning', 'assigning2', 'assigning3');
  const seen = (): unknown => {
    const created = partition.events.findLast(({ valueType, intent }) => valueType === 'JOB' && intent === 'CREATED');
    return created?.valueType === 'JOB' ? created.value.customHeaders['io.camunda.zeebe:changedAttributes'] : undefined;
  };
  const correct = (listener: string, priority: number): void => {
    const value = job.complete({
      result: { ...result, corrections: { ...result.corrections, priority }, correctedAttributes: ['priority'] },
    });
    partition.run({ valueType: 'JOB', intent: 'COMPLETE', key: partition.jobKey(`${listener}-listener`), value });
  };
  expect(seen()).toBe('["assignee"]');
  correct('assigning', 9);
  expect(seen()).toBe('["assignee","priority"]');
  correct('assigning2', 50);
  expect(seen()).toBe('["assignee"]');
});

test('a listener denies a completion: the task stays and the caller is refused', () => {
  const partition = started('completing');
  const key = partition.last('USER_TASK')?.key ?? -1;
  partition.run({ valueType: 'USER_TASK', intent: 'COMPLETE', key, value: userTask.initial });
  const step = partition.run({
    valueType: 'JOB',
    intent: 'COMPLETE',
    key: partition.jobKey('completing-listener'),
    value: job.complete({ result: { ...result, denied: true, deniedReason: 'not yet' } }),
  });
  expect(partition.last('USER_TASK')?.intent).toBe('COMPLETION_DENIED');
  expect(step.answers[1]?.record).toMatchObject({ recordType: 'COMMAND_REJECTION', rejectionType: 'INVALID_STATE' });
  expect(partition.engine.state.userTasks.get(key)?.state).toBe('CREATED');
});

test('an element that is cancelled waits for the listeners of its task', () => {
  const partition = started('canceling');
  const instance = partition.instanceKey();
  partition.run({ valueType: 'PROCESS_INSTANCE', intent: 'CANCEL', key: instance, value: valueTypes.PROCESS_INSTANCE.codec.initial });
  expect(partition.has('PROCESS_INSTANCE', 'ELEMENT_TERMINATED', 'task')).toBe(false);
  partition.run({ valueType: 'JOB', intent: 'COMPLETE', key: partition.jobKey('canceling-listener'), value: job.initial });
  expect(partition.last('USER_TASK')?.intent).toBe('CANCELED');
  expect(partition.has('PROCESS_INSTANCE', 'ELEMENT_TERMINATED', 'process')).toBe(true);
  expect(partition.engine.state.userTasks.table.size).toBe(0);
});

test('a business id is taken while an instance with it runs', () => {
  const partition = started('canceling');
  partition.create({ bpmnProcessId: 'process', businessId: 'order-1' });
  const again = partition.create({ bpmnProcessId: 'process', businessId: 'order-1' });
  expect(again.answers[0]?.record.rejectionType).toBe('ALREADY_EXISTS');
  expect(partition.create({ bpmnProcessId: 'process', businessId: 'order-2' }).answers[0]?.record.recordType).toBe('EVENT');
});

test('an instance ends after the element that its creation names', () => {
  const partition = started();
  partition.create({ bpmnProcessId: 'process', runtimeInstructions: [{ afterElementId: 'task' }] });
  const key = partition.last('USER_TASK')?.key ?? -1;
  partition.run({ valueType: 'USER_TASK', intent: 'COMPLETE', key, value: userTask.initial });
  expect(partition.has('PROCESS_INSTANCE', 'ELEMENT_TERMINATED', 'process')).toBe(true);
  expect(partition.has('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', 'end')).toBe(false);
});

test('variables that a client sets at a task wait for its listeners, which may deny them', () => {
  const partition = started('updating');
  const created = partition.last('USER_TASK');
  const elementInstanceKey = created?.valueType === 'USER_TASK' ? created.value.elementInstanceKey : -1;
  const set = (variables: string): Step => {
    const value = valueTypes.VARIABLE_DOCUMENT.codec.complete({ scopeKey: elementInstanceKey, updateSemantics: 'LOCAL', variables });
    return partition.run({ valueType: 'VARIABLE_DOCUMENT', intent: 'UPDATE', key: -1, value });
  };
  const listen = (denied: boolean): Step => {
    const value = job.complete({ result: { ...result, denied } });
    return partition.run({ valueType: 'JOB', intent: 'COMPLETE', key: partition.jobKey('updating-listener'), value });
  };
  expect(set('{"x":1}').answers).toEqual([]);
  expect(partition.engine.state.variables.of(elementInstanceKey).size).toBe(0);
  expect(listen(true).answers[1]?.record.rejectionType).toBe('INVALID_STATE');
  set('{"x":2}');
  expect(listen(false).answers[1]?.record).toMatchObject({ valueType: 'VARIABLE_DOCUMENT', intent: 'UPDATED', recordType: 'EVENT' });
  expect([...partition.engine.state.variables.of(elementInstanceKey).values()].map(({ name, value }) => `${name}=${value}`)).toEqual([
    'x=2',
  ]);
});

test('a modification that ends the last task ends the instance, also after the listeners of the task', () => {
  const partition = started('canceling');
  const processInstanceKey = partition.instanceKey();
  const terminateInstructions = [{ elementId: 'task', elementInstanceKey: -1 }];
  const value = valueTypes.PROCESS_INSTANCE_MODIFICATION.codec.complete({ processInstanceKey, terminateInstructions });
  partition.run({ valueType: 'PROCESS_INSTANCE_MODIFICATION', intent: 'MODIFY', key: processInstanceKey, value });
  partition.run({ valueType: 'JOB', intent: 'COMPLETE', key: partition.jobKey('canceling-listener'), value: job.initial });
  expect(partition.has('PROCESS_INSTANCE', 'ELEMENT_COMPLETED', 'process')).toBe(false);
  expect(partition.has('PROCESS_INSTANCE', 'ELEMENT_TERMINATED', 'process')).toBe(true);
});

test.each(['COMPLETE', 'ASSIGN', 'CLAIM'] as const)('%s for a person needs a task that is theirs when the command runs', (intent) => {
  const outcome = (assignee: string, candidates: object): string | undefined => {
    const partition = started();
    const key = partition.last('USER_TASK')?.key ?? -1;
    const changedAttributes = Object.keys(candidates);
    partition.run({ valueType: 'USER_TASK', intent: 'UPDATE', key, value: userTask.complete({ ...candidates, changedAttributes }) });
    partition.run({ valueType: 'USER_TASK', intent: 'ASSIGN', key, value: userTask.complete({ assignee }) });
    const value = userTask.complete({
      assignee: intent === 'CLAIM' ? 'ann' : '',
      candidateUsersList: ['ann'],
      candidateGroupsList: ['sales'],
    });
    const { answers } = partition.run({ valueType: 'USER_TASK', intent, key, value });
    expect(partition.last('USER_TASK')?.value).toMatchObject({ candidateUsersList: [], candidateGroupsList: [], ...candidates });
    return answers[0]?.record.rejectionType;
  };
  const [sales, legal] = [{ candidateGroupsList: ['sales'] }, { candidateGroupsList: ['legal'] }];
  expect(new Set([outcome('ann', legal), outcome('', sales), outcome('', { candidateUsersList: ['ann'] })])).toEqual(new Set(['NULL_VAL']));
  expect(new Set([outcome('bob', sales), outcome('', legal), outcome('', {})])).toEqual(new Set(['INVALID_STATE']));
});
