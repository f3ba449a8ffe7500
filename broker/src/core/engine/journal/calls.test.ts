/** The instances that jobs call. */

import { expect, test } from 'vitest';
import { after, between, extended, file, referring, serviceTask, tag, withBoundary } from '../../model/testing/bpmn-xml.ts';
import { journal } from '../../protocol/values/journal.ts';
import { asChild, call, JournalCluster, ONE_TASK } from '../testing/journal.suite.ts';

const CHILD = asChild(file(between('inner', serviceTask('inner'))));
const ERROR = tag('bpmn:error', { id: 'error', errorCode: 'NO_STOCK' });
const CATCHING = file(withBoundary(referring('error')));

test('calls run side by side, and settle in the order of their ends with the variables of their instances', () => {
  const cluster = new JournalCluster([ONE_TASK, CHILD]);
  cluster.park(call('first', 'child', '{"n":1}'), call('second', 'child', '{"n":2}'));
  const [first, second] = cluster.offered('inner');
  cluster.ask('JOB', 'COMPLETE', second?.key ?? -1, { variables: '{"done":true}' });
  cluster.ask('JOB', 'COMPLETE', first?.key ?? -1);
  expect(cluster.replay()).toEqual(['second {"n":2,"done":true}', 'first {"n":1}']);
  expect([cluster.elements('ELEMENT_COMPLETED').includes('work'), cluster.state.journals.calls.size]).toEqual([false, 0]);
});

test('a called instance continues the trace of its caller unless it gets its own, and does not return it', () => {
  const cluster = new JournalCluster([ONE_TASK, CHILD]);
  cluster.ask('VARIABLE_DOCUMENT', 'UPDATE', -1, { scopeKey: cluster.instanceKey, variables: '{"_trace":"outer","n":0}' });
  cluster.park(call('first'), call('second', 'child', '{"_trace":"own"}'));
  const jobs = cluster.offered('inner');
  expect(jobs.map(({ processInstanceKey }) => cluster.state.variables.get(processInstanceKey, '_trace')?.value)).toEqual([
    '"outer"',
    '"own"',
  ]);
  for (const { key } of jobs) cluster.ask('JOB', 'COMPLETE', key);
  expect(cluster.replay()).toEqual(['first {}', 'second {"_trace":"own"}']);
});

test('an incident keeps the caller waiting, and a cancellation is its failure', () => {
  const cluster = new JournalCluster([ONE_TASK, CHILD]);
  cluster.park(call('first'));
  const inner = cluster.attempt('inner');
  cluster.ask('JOB', 'FAIL', inner.key, { retries: 0 });
  expect(cluster.offered()).toEqual([]);
  cluster.ask('PROCESS_INSTANCE', 'CANCEL', inner.processInstanceKey);
  expect(cluster.replay()).toEqual(['first Canceled']);
});

test('an error of a called job goes to the handler, and not to the boundary event of its task', () => {
  const cluster = new JournalCluster([CATCHING, CHILD]);
  cluster.park(call('first'));
  cluster.ask('JOB', 'THROW_ERROR', cluster.attempt('inner').key, { errorCode: 'NO_STOCK', variables: '{"n":1}' });
  expect(cluster.replay()).toEqual(['first {"n":1} BpmnError NO_STOCK']);
  expect([cluster.elements('ELEMENT_TERMINATED'), cluster.count('INCIDENT', 'CREATED')]).toEqual([['inner', 'child'], 0]);
});

test('so does an error end event behind a call activity', () => {
  const activity = tag('bpmn:callActivity', { id: 'call' }, extended(tag('zeebe:calledElement', { processId: 'deep' })));
  const deep = file(after('fail', tag('bpmn:endEvent', { id: 'fail' }, referring('error', 'error'))), ERROR);
  const cluster = new JournalCluster([CATCHING, asChild(file(between('call', activity))), deep.replace('id="process"', 'id="deep"')]);
  cluster.park(call('first'));
  expect(cluster.replay()).toEqual(['first {} BpmnError NO_STOCK']);
  expect(cluster.elements('ELEMENT_TERMINATED')).toEqual(['fail', 'deep', 'call', 'child']);
});

test.each(['COMPLETE', 'CANCEL'] as const)('the called instances end with the job: %s', (intent) => {
  const cluster = new JournalCluster([ONE_TASK, CHILD]);
  const job = cluster.attempt();
  cluster.write(job, [call('first', 'child', '{"n":1}'), call('second')]);
  if (intent === 'COMPLETE') cluster.ask('JOB', intent, job.key);
  else cluster.ask('PROCESS_INSTANCE', intent, cluster.instanceKey);
  expect([cluster.count('JOB', 'CANCELED'), cluster.leftovers()]).toEqual([intent === 'CANCEL' ? 3 : 2, []]);
});

test('an instance that has not begun when its caller ends never does', () => {
  const cluster = new JournalCluster([ONE_TASK, CHILD]);
  const { key, leaseToken } = cluster.attempt();
  // Beyond the follow-up commands of one step, starts wait in the log.
  Object.assign(cluster.engines[0]?.config ?? {}, { followUpsMax: 1 });
  const entries = ['first', 'second'].map((name) => call(name, 'child', '{"n":1}'));
  const [engine, header] = [cluster.engines[0], cluster.records.at(-1)?.record];
  const value = journal.codec.complete({ leaseToken, entries });
  const step = engine?.process({ ...header, recordType: 'COMMAND', valueType: 'JOURNAL', intent: 'WRITE', key, value } as never);
  cluster.ask('JOB', 'COMPLETE', key);
  for (const command of step?.followUps ?? []) cluster.run(1, command);
  expect([step?.followUps[0]?.value, cluster.leftovers()]).toMatchObject([{ elementId: 'child' }, []]);
});

test('a listener of a call activity can call, too', () => {
  const listener = tag('zeebe:executionListeners', {}, tag('zeebe:executionListener', { eventType: 'start', type: 'work' }));
  const activity = tag('bpmn:callActivity', { id: 'call' }, extended(tag('zeebe:calledElement', { processId: 'child' }), listener));
  const cluster = new JournalCluster([file(between('call', activity)), CHILD]);
  const { key } = cluster.park(call('first'), call('lost'));
  cluster.ask('JOB', 'COMPLETE', cluster.attempt('inner').key);
  expect(cluster.replay()).toEqual(['first {}']);
  cluster.ask('JOB', 'COMPLETE', key);
  expect(cluster.elements('ELEMENT_COMPLETED')).not.toContain('call');
  cluster.ask('JOB', 'COMPLETE', cluster.attempt('inner').key);
  expect(cluster.leftovers()).toEqual([]);
});

test('the suspension of the caller covers what it has called', () => {
  const cluster = new JournalCluster([ONE_TASK, CHILD]);
  cluster.park(call('first'));
  cluster.suspend(cluster.instanceKey);
  expect(cluster.offered('inner')).toEqual([]);
  cluster.resume(cluster.instanceKey);
  expect(cluster.offered('inner')).toHaveLength(1);
});

test('a process of another tenant is not found', () => {
  const cluster = new JournalCluster();
  cluster.ask('DEPLOYMENT', 'CREATE', -1, {
    tenantId: 'b',
    resources: [{ resourceName: 'b.bpmn', resource: new TextEncoder().encode(CHILD) }],
  });
  expect(cluster.state.definitions.latest('b', 'child')).toBeDefined();
  expect(cluster.write(cluster.attempt(), [call('first')])).toEqual(['INVALID_ARGUMENT', expect.stringContaining('not deployed')]);
});

test('a handler that calls itself stops at the limit of depth', () => {
  const cluster = new JournalCluster();
  Object.assign(cluster.engines[0]?.config ?? {}, { callDepthMax: 25 });
  for (let depth = 1; depth <= 25; depth++) cluster.park(call('again', 'process'));
  expect(cluster.write(cluster.attempt(), [call('again', 'process')])).toEqual(['INVALID_STATE', expect.stringContaining('call 26')]);
  cluster.ask('PROCESS_INSTANCE', 'CANCEL', cluster.instanceKey);
  expect(cluster.leftovers()).toEqual([]);
});

test('calls count towards the active elements of their instance', () => {
  const cluster = new JournalCluster([ONE_TASK, CHILD]);
  cluster.ask('PARTITION', 'CONFIGURE', -1, { ...cluster.state.partition.configuration, instanceElementsMax: 10 });
  const calls = Array.from({ length: 10 }, (_, index) => call(`n${index}`));
  expect(cluster.write(cluster.attempt(), calls)[1]).toContain('--instance-elements-max');
});
