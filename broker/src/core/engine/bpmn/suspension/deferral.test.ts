/** What each thing does while an instance, a process or a job type is suspended, and after the resume. */
import { describe, expect, test } from 'vitest';
import {
  between,
  definitions,
  extended,
  file,
  message,
  path,
  referring,
  serviceTask,
  tag,
  timer,
  withBoundary,
} from '../../../model/testing/bpmn-xml.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import { ControlledCluster } from '../../testing/suspension.suite.ts';

const beside = { cancelActivity: 'false' };
const paid = message('m', 'paid', '="k"');
const task = file(between('work', serviceTask('work')));
const timed = file(withBoundary(timer('timeDuration', 'PT5S')));
const interrupted = file(withBoundary(referring('message', 'm')), paid);
const notified = file(withBoundary(referring('message', 'm'), beside), paid);
const signalled = file(withBoundary(referring('signal', 's'), beside), tag('bpmn:signal', { id: 's', name: 'go' }));
const call = tag('bpmn:callActivity', { id: 'call' }, extended(tag('zeebe:calledElement', { processId: 'process' })));
const caller = definitions(tag('bpmn:process', { id: 'caller', isExecutable: 'true' }, ...between('call', call)));

/** A suspended instance of the first file. `job`: a worker has got it before. */
function suspended(xml: string, { isRunning = false, partitions = 1 } = {}) {
  const cluster = new ControlledCluster([xml], partitions);
  const instance = cluster.create();
  const job = isRunning ? cluster.take('work') : -1;
  expect(cluster.suspend(instance)).toMatchObject({ intent: 'SUSPENDED', value: { actor: 'ada', name: 'process' } });
  return { cluster, instance, job };
}

function publish(cluster: ControlledCluster, n: number, timeToLive = 0): void {
  const at = partitionOfMessage('k', cluster.engines.length);
  cluster.ask('MESSAGE', 'PUBLISH', -1, { name: 'paid', correlationKey: 'k', timeToLive, variables: `{"n":${n}}` }, at);
}

const completed = (cluster: ControlledCluster): readonly string[] => cluster.elements('ELEMENT_COMPLETED');

describe('jobs', () => {
  test('a waiting job is skipped, also at the head of the queue, and keeps its place', () => {
    const { cluster, instance } = suspended(task);
    const [second, third] = [cluster.create(), cluster.create()];
    expect(cluster.activate('work', { maxJobsToActivate: 1 }).map((job) => job.processInstanceKey)).toEqual([second]);
    cluster.resume(instance);
    expect(cluster.activate('work').map((job) => job.processInstanceKey)).toEqual([instance, third]);
  });

  test('the result of a running job is accepted once, outlasts the lease, and counts after the resume', () => {
    const { cluster, instance, job } = suspended(task, { isRunning: true });
    expect(cluster.ask('JOB', 'COMPLETE', job, { variables: '{"n":1}' })?.intent).toBe('COMPLETED');
    expect(cluster.ask('JOB', 'COMPLETE', job)?.rejectionType).toBe('NOT_FOUND');
    cluster.pass(20);
    expect([completed(cluster), cluster.count('JOB', 'TIMED_OUT')]).toEqual([['start'], 0]);
    cluster.resume(instance);
    expect([completed(cluster), cluster.values('n')]).toEqual([['start', 'work', 'end', 'process'], ['1']]);
  });

  test('a job whose lease ends waits for the resume, and its late worker may still complete it', () => {
    const { cluster, instance, job } = suspended(task, { isRunning: true });
    cluster.pass(11);
    expect(cluster.activate('work')).toEqual([]);
    expect(cluster.ask('JOB', 'COMPLETE', job)?.intent).toBe('COMPLETED');
    cluster.resume(instance);
    expect(completed(cluster)).toContain('process');
  });

  test('under a limit, a held result frees its slot, and a job that is set aside takes none', () => {
    const cluster = new ControlledCluster([task]);
    cluster.ask('JOB_LIMIT', 'SET', -1, { type: 'work', concurrency: 1 });
    const [first, second, third] = [cluster.create(), cluster.create(), cluster.create()];
    // The first activation may only ask for permits.
    const poll = () => [...cluster.activate('work'), ...cluster.activate('work')];
    const [job] = poll();
    for (const instance of [first, second]) cluster.suspend(instance);
    expect(poll()).toEqual([]);
    cluster.ask('JOB', 'COMPLETE', job?.key ?? -1);
    expect(poll().map((one) => one.processInstanceKey)).toEqual([third]);
    for (const instance of [first, second]) cluster.resume(instance);
    expect([poll(), cluster.count('JOB', 'COMPLETED')]).toEqual([[], 1]);
  });

  test('a thrown error is caught after the resume', () => {
    const xml = file(withBoundary(referring('error', 'e')), tag('bpmn:error', { id: 'e', errorCode: 'E' }));
    const { cluster, instance, job } = suspended(xml, { isRunning: true });
    expect(cluster.ask('JOB', 'THROW_ERROR', job, { errorCode: 'E' })?.intent).toBe('ERROR_THROWN');
    expect(cluster.elements('ELEMENT_TERMINATED')).toEqual([]);
    cluster.resume(instance);
    expect(completed(cluster)).toContain('other');
  });

  test('a failure raises its incident at once, which can be resolved', () => {
    const { cluster, instance, job } = suspended(task, { isRunning: true });
    cluster.ask('JOB', 'FAIL', job, { retries: 0 });
    cluster.ask('JOB', 'UPDATE_RETRIES', job, { retries: 1 });
    const incident = cluster.engines[0]?.state.incidents.ofJob(job) ?? -1;
    expect(cluster.ask('INCIDENT', 'RESOLVE', incident)?.intent).toBe('RESOLVED');
    expect(cluster.activate('work')).toEqual([]);
    cluster.resume(instance);
    expect(cluster.take('work')).toBe(job);
  });
});

describe('timers', () => {
  test.each([
    ['the timer', 6, 'other'],
    ['the job', 2, 'end'],
  ])('what came first wins: %s', (_first, seconds, end) => {
    const { cluster, instance, job } = suspended(timed, { isRunning: true });
    cluster.pass(seconds);
    cluster.ask('JOB', 'COMPLETE', job);
    cluster.pass(10);
    expect([cluster.count('TIMER', 'TRIGGERED'), cluster.engines[0]?.nextDueAtMs()]).toEqual([0, undefined]);
    cluster.resume(instance);
    expect(completed(cluster).slice(-2)).toEqual([end, 'process']);
  });

  test('a cycle fires once for the time of the suspension, and goes on', () => {
    const { cluster, instance } = suspended(file(withBoundary(timer('timeCycle', 'R/PT5S'), beside)));
    cluster.pass(30);
    cluster.resume(instance);
    cluster.pass(2);
    expect(cluster.count('TIMER', 'TRIGGERED')).toBe(1);
    cluster.pass(4);
    expect(cluster.count('TIMER', 'TRIGGERED')).toBe(2);
  });
});

describe('messages, signals and conditions', () => {
  test.each([1, 3])('messages are kept in order beyond their time to live, with %i partitions', (partitions) => {
    const { cluster, instance } = suspended(notified, { partitions });
    for (const n of [1, 2, 3]) publish(cluster, n, 1_000);
    cluster.pass(60);
    expect([cluster.count('MESSAGE', 'EXPIRED'), cluster.values('n')]).toEqual([3, []]);
    cluster.resume(instance);
    expect(completed(cluster).filter((id) => id === 'other')).toHaveLength(3);
    expect(cluster.values('n').join('')).toMatch(/^1+2+3+$/);
  });

  test('a message that arrives between the resume and the release stays behind those that were held', () => {
    const { cluster, instance } = suspended(notified);
    publish(cluster, 1);
    cluster.ask('INSTANCE_SUSPENSION', 'RESUME', instance);
    publish(cluster, 2);
    cluster.pass(1);
    expect(cluster.values('n').join('')).toMatch(/^1+2+$/);
  });

  test('a message goes to another instance when a held result will end the element that waits', () => {
    const { cluster, job } = suspended(interrupted, { isRunning: true });
    cluster.ask('JOB', 'COMPLETE', job);
    publish(cluster, 1, 60_000);
    cluster.create();
    expect(completed(cluster)).toContain('other');
  });

  test('signals are kept in order', () => {
    const { cluster, instance } = suspended(signalled);
    for (const n of [1, 2]) cluster.ask('SIGNAL', 'BROADCAST', -1, { signalName: 'go', variables: `{"n":${n}}` });
    expect(cluster.values('n')).toEqual([]);
    cluster.resume(instance);
    expect(cluster.values('n').join('')).toMatch(/^1+2+$/);
  });

  test('variables change at once, and conditions are tested after the resume', () => {
    const condition = tag('bpmn:conditionalEventDefinition', {}, tag('bpmn:condition', { 'xsi:type': 'bpmn:tFormalExpression' }, '=n = 1'));
    const { cluster, instance } = suspended(file(withBoundary(condition)));
    cluster.ask('VARIABLE_DOCUMENT', 'UPDATE', -1, { scopeKey: instance, variables: '{"n":1}' });
    expect([cluster.values('n'), completed(cluster)]).toEqual([['1'], ['start']]);
    cluster.resume(instance);
    expect(completed(cluster)).toContain('other');
  });
});

describe('commands of people', () => {
  test('a user task is refused until the resume', () => {
    const { cluster, instance } = suspended(file(between('ask', tag('bpmn:userTask', { id: 'ask' }, extended(tag('zeebe:userTask'))))));
    const key = cluster.records.find(({ record }) => record.valueType === 'USER_TASK')?.record.key ?? -1;
    expect(cluster.ask('USER_TASK', 'COMPLETE', key)?.rejectionReason).toContain('is suspended: resume it first');
    cluster.resume(instance);
    expect(cluster.ask('USER_TASK', 'COMPLETE', key)?.intent).toBe('COMPLETED');
  });

  test('a cancellation runs its listeners, and leaves no row', () => {
    const listener = tag('zeebe:executionListeners', {}, tag('zeebe:executionListener', { eventType: 'cancel', type: 'tidy' }));
    const { cluster, instance } = suspended(file([extended(listener), ...withBoundary(timer('timeDuration', 'PT5S'))]));
    cluster.activate('work');
    cluster.pass(6);
    cluster.ask('PROCESS_INSTANCE', 'CANCEL', instance);
    cluster.ask('JOB', 'COMPLETE', cluster.take('tidy'));
    expect(cluster.elements('ELEMENT_TERMINATED')).toEqual(['work', 'process']);
    const { deferred, table } = cluster.engines[0]?.state.suspensions ?? {};
    expect([deferred?.size, table?.size]).toEqual([0, 0]);
  });

  test('a modification enters its elements, which go on after the resume', () => {
    const steps = [
      tag('bpmn:startEvent', { id: 'start' }),
      serviceTask('work'),
      tag('bpmn:task', { id: 'next' }),
      tag('bpmn:endEvent', { id: 'end' }),
    ];
    const { cluster, instance } = suspended(file([...steps, path('start', 'work', 'next', 'end')]));
    const activateInstructions = [{ elementId: 'next', ancestorScopeKey: -1, ancestorScopeKeys: [], variableInstructions: [] }];
    expect(
      cluster.ask('PROCESS_INSTANCE_MODIFICATION', 'MODIFY', instance, { processInstanceKey: instance, activateInstructions })?.intent,
    ).toBe('MODIFIED');
    expect(cluster.elements('ELEMENT_ACTIVATING').at(-1)).toBe('next');
    cluster.resume(instance);
    expect(completed(cluster)).toEqual(['start', 'next', 'end']);
  });

  test('a migration takes a held message to the mapped event, and is refused without the mapping', () => {
    const { cluster, instance } = suspended(notified);
    publish(cluster, 1);
    cluster.deployResource('2.bpmn', new TextEncoder().encode(notified.replaceAll(/"boundary(?=["-])/g, '"renamed')));
    const targetProcessDefinitionKey =
      cluster.engines[0]?.state.definitions.latest('<default>', 'process')?.value.processDefinitionKey ?? -1;
    const migrate = (...pairs: readonly (readonly [string, string])[]) =>
      cluster.ask('PROCESS_INSTANCE_MIGRATION', 'MIGRATE', instance, {
        processInstanceKey: instance,
        targetProcessDefinitionKey,
        mappingInstructions: pairs.map(([sourceElementId, targetElementId]) => ({ sourceElementId, targetElementId })),
      });
    expect(migrate(['work', 'work'])?.rejectionReason).toContain("held for 'boundary'");
    expect(migrate(['work', 'work'], ['boundary', 'renamed'])?.intent).toBe('MIGRATED');
    cluster.resume(instance);
    expect(completed(cluster)).toEqual(['start', 'renamed', 'other']);
  });

  test('an instance is suspended once and resumed once', () => {
    const { cluster, instance } = suspended(task);
    expect(cluster.suspend(instance)?.rejectionType).toBe('INVALID_STATE');
    cluster.resume(instance);
    expect(cluster.resume(instance)?.rejectionReason).toContain('it is not suspended');
    expect(cluster.suspend(instance + 1_000)?.rejectionType).toBe('NOT_FOUND');
  });
});

describe('what a suspension covers', () => {
  test('an instance covers what it has called, until the last suspension has ended', () => {
    const cluster = new ControlledCluster([task, caller]);
    const root = cluster.create('caller');
    const [job] = cluster.activate('work');
    cluster.suspend(root);
    cluster.ask('JOB', 'COMPLETE', job?.key ?? -1);
    expect(cluster.resume(job?.processInstanceKey ?? -1)?.rejectionReason).toContain('suspended with its caller');
    cluster.suspend('process');
    cluster.resume(root);
    expect(completed(cluster)).not.toContain('work');
    cluster.resume('process');
    expect(completed(cluster).at(-1)).toBe('caller');
  });

  test('a process covers new instances on all partitions, also on those that are added', () => {
    const cluster = new ControlledCluster([task], 2);
    expect(cluster.suspend('unknown')?.rejectionType).toBe('NOT_FOUND');
    expect(cluster.suspend('process')?.key).toBeGreaterThan(0);
    expect(cluster.suspend('process')).toMatchObject({ intent: 'SUSPENDED', key: -1 });
    cluster.addPartitions(3);
    cluster.pass(3);
    for (const partitionId of [1, 2, 3]) cluster.create('process', partitionId);
    expect(cluster.elements('ELEMENT_ACTIVATING')).toEqual(['process', 'process', 'process']);
    cluster.resume('process');
    expect(cluster.count('JOB', 'CREATED')).toBe(3);
  });

  test('a job type stops activations only', () => {
    const cluster = new ControlledCluster([task], 2);
    cluster.create();
    const running = cluster.take('work');
    cluster.ask('SUSPENSION', 'SUSPEND', -1, { kind: 'JOB_TYPE', name: 'work' });
    cluster.create('process', 2);
    cluster.ask('JOB', 'COMPLETE', running);
    expect([completed(cluster).at(-1), cluster.activate('work', {}, 2)]).toEqual(['process', []]);
    expect(cluster.engines.map(({ state }) => state.suspensions.isUsed)).toEqual([false, false]);
    cluster.ask('SUSPENSION', 'RESUME', -1, { kind: 'JOB_TYPE', name: 'work' });
    expect(cluster.activate('work', {}, 2)).toHaveLength(1);
  });
});

test('a tenant that has used up the suspensions leaves the others a share', () => {
  const cluster = new ControlledCluster([]);
  const accepted = (tenantId: string, count: number): number =>
    Array.from({ length: count }, (_, index) =>
      cluster.ask('SUSPENSION', 'SUSPEND', -1, { kind: 'JOB_TYPE', tenantId, name: `type-${index}` }),
    ).filter((answer) => answer?.recordType === 'EVENT').length;
  expect([accepted('south', 1_001), accepted('north', 11)]).toEqual([1_000, 10]);
});
