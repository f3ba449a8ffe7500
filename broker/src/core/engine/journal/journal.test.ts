/** Steps, sleeps and waits in the journal of a job. */
import { describe, expect, test } from 'vitest';
import { between, extended, file, serviceTask, tag, timer, withBoundary } from '../../model/testing/bpmn-xml.ts';
import { jobResource } from '../../protocol/job-definition.ts';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import { jobOptions } from '../../protocol/values/job-options.ts';
import type { Delivery } from '../testing/engine-cluster.suite.ts';
import { type Job, JournalCluster, ONE_TASK, sleep, step, wait } from '../testing/journal.suite.ts';

describe('steps', () => {
  test('are added once, and a worker hears only of those that it does not know', () => {
    const cluster = new JournalCluster();
    const job = cluster.attempt();
    expect(cluster.write(job, [step('a', '1')])).toEqual(['a 1']);
    expect(cluster.write(job, [step('a', '2'), step('a', '3', { occurrence: 2 }), sleep('a', 0)], { known: 1 })).toEqual(['a 3', 'a']);
    expect(cluster.write(job)).toEqual(['a 1', 'a 3', 'a']);
    cluster.ask('JOB', 'COMPLETE', job.key);
    expect(cluster.leftovers()).toEqual([]);
  });

  test.each<[string, (cluster: JournalCluster, job: Job) => unknown]>([
    ['a lost lease', (cluster) => cluster.pass(11)],
    [
      'a failure with a backoff',
      (cluster, { key }) => [cluster.ask('JOB', 'FAIL', key, { retries: 1, retryBackoff: 500 }), cluster.pass(1)],
    ],
    [
      'an incident',
      (cluster, { key }) => [
        cluster.ask('JOB', 'THROW_ERROR', key, { errorCode: 'uncaught' }),
        cluster.ask('INCIDENT', 'RESOLVE', cluster.state.incidents.ofJob(key) ?? -1),
      ],
    ],
  ])('survive %s, and the former attempt cannot write any more', (_name, end) => {
    const cluster = new JournalCluster();
    const job = cluster.attempt();
    cluster.write(job, [step('a', '1')]);
    end(cluster, job);
    const next = cluster.attempt();
    expect(cluster.write(job, [step('b')])[0]).toBe('NOT_FOUND');
    expect(cluster.write(next)).toEqual(['a 1']);
  });

  test('that are all open still give the job its header', () => {
    const cluster = new JournalCluster();
    cluster.write(cluster.attempt(), [wait('a')]);
    cluster.pass(11);
    expect(cluster.attempt().customHeaders).toMatchObject({ 'millrace:journal': Buffer.of(0x28, 0).toString('base64') });
  });

  test('reach no worker without fenced attempts', () => {
    const cluster = new JournalCluster();
    cluster.write(cluster.attempt(), [step('a')]);
    cluster.pass(11);
    const [foreign] = cluster.activate('work') as [Job];
    expect([foreign.customHeaders, cluster.write(foreign)[0]]).toEqual([{}, 'NOT_FOUND']);
  });

  test('show that a job which has lost leases does not kill its workers', () => {
    const cluster = new JournalCluster();
    for (let occurrence = 1; occurrence <= 8; occurrence++) {
      cluster.write(cluster.attempt(), [step('a', '', { occurrence })]);
      cluster.pass(11);
    }
    expect(cluster.replay()).toHaveLength(8);
  });

  test('that a restore has lost end the attempt', () => {
    const cluster = new JournalCluster();
    expect(cluster.write(cluster.attempt(), [step('b')], { known: 1 })[0]).toBe('NOT_FOUND');
  });

  const many = (count: number, entry: typeof step) => Array.from({ length: count }, (_, index) => entry(`n${index}`));
  test.each([
    ['10000 entries', many(10_000, step)],
    ['2000 open', many(2_001, (name) => sleep(name, 1_000))],
    ['2097152 bytes', [step('large', `"${'é'.repeat(1024 * 1024)}"`)]],
  ])('beyond %s are refused, and change nothing', (limit, entries) => {
    const cluster = new JournalCluster();
    const job = cluster.attempt();
    cluster.write(job, [step('first')]);
    expect(cluster.write(job, entries)).toEqual(['INVALID_STATE', expect.stringContaining(limit)]);
    expect([cluster.write(job), cluster.state.timers.table.size]).toEqual([['first'], 0]);
  });

  test('count towards the size of their instance', () => {
    const cluster = new JournalCluster();
    cluster.ask('PARTITION', 'CONFIGURE', -1, { ...cluster.state.partition.configuration, instanceBytesMax: 1_000 });
    expect(cluster.write(cluster.attempt(), [step('a', '1'.repeat(1_000))])[1]).toContain('--instance-variables-mib');
  });
});

describe('a parked job', () => {
  test('has no lease, is no backlog, uses no attempt, and comes back when its sleep is over', () => {
    const cluster = new JournalCluster();
    cluster.park(sleep('nap', 30_000));
    cluster.pass(29);
    expect([cluster.offered(), cluster.state.jobs.leases.next(), cluster.state.jobs.queue.count('<default>', 'work')]).toEqual([
      [],
      undefined,
      0,
    ]);
    cluster.pass(1);
    const job = cluster.attempt();
    expect([job.retries, job.attempt, cluster.write(job)]).toEqual([3, 1, ['nap']]);
  });

  test('leaves its permit to the next job', () => {
    const cluster = new JournalCluster();
    cluster.ask('JOB_LIMIT', 'SET', -1, { type: 'work', concurrency: 1 });
    cluster.create();
    cluster.pass(1);
    const job = cluster.attempt();
    expect(cluster.offered()).toEqual([]);
    cluster.write(job, [sleep('nap', 2_000)], { park: true });
    expect(cluster.attempt().key).not.toBe(job.key);
    cluster.pass(3);
    expect(cluster.offered()).toEqual([]);
  });

  test('is not parked while its worker has not seen all that has settled, or with nothing to wait for', () => {
    const cluster = new JournalCluster();
    const job = cluster.attempt();
    expect(cluster.write(job, [], { park: true })[0]).toBe('INVALID_ARGUMENT');
    cluster.write(job, [sleep('late', 2_000), sleep('early', 1_000), sleep('never', 9_000)]);
    // The timers have not been triggered yet.
    cluster.nowMs += 3_000;
    expect(cluster.write(job, [step('a')], { park: true })).toEqual(['early', 'late', 'a']);
  });

  test('stays away from a worker that repeats its call after the sleep', () => {
    const cluster = new JournalCluster();
    const job = cluster.park(sleep('nap', 1_000));
    cluster.pass(1);
    expect(cluster.write(job, [sleep('nap', 1_000)], { park: true })).toEqual(['parked']);
    expect(cluster.replay()).toEqual(['nap']);
  });

  test('is resumed by its worker, and no late copy of the first call parks it again', () => {
    const cluster = new JournalCluster();
    const job = cluster.park(sleep('nap', 60_000));
    cluster.write(job, [], { resumeWithParkDelayMs: 300 });
    cluster.write(job, [], { resumeWithParkDelayMs: 200 });
    cluster.write(job, [], { park: true });
    expect(cluster.attempt().parkDelayMs).toBe(300);
  });

  test.each<[string, (cluster: JournalCluster, job: Job) => unknown]>([
    ['a boundary event', (cluster) => cluster.pass(5)],
    ['a cancellation', (cluster) => cluster.ask('PROCESS_INSTANCE', 'CANCEL', cluster.instanceKey)],
    ['an outcome without a token', (cluster, { key }) => cluster.ask('JOB', 'COMPLETE', key)],
    [
      'a modification',
      (cluster, { elementInstanceKey, processInstanceKey }) =>
        cluster.ask('PROCESS_INSTANCE_MODIFICATION', 'MODIFY', processInstanceKey, {
          processInstanceKey,
          terminateInstructions: [{ elementInstanceKey, elementId: '' }],
        }),
    ],
  ])('ends by %s, with all that it has opened', (_name, end) => {
    const cluster = new JournalCluster([file(withBoundary(timer('timeDuration', 'PT5S')))], 3);
    const job = cluster.park(sleep('nap', 60_000), wait('first', 60_000), wait('second', -1, 'b'));
    end(cluster, job);
    expect([cluster.count('JOURNAL_ENTRY', 'WITHDRAWN'), cluster.leftovers(), cluster.write(job)[0]]).toEqual([3, [], 'NOT_FOUND']);
  });

  test('of a suspended instance or job type gets what it waits for, and no worker before the resume', () => {
    const cluster = new JournalCluster();
    cluster.park(sleep('nap', 1_000), wait('paid'));
    cluster.suspend(cluster.instanceKey);
    cluster.pass(2);
    cluster.publish('{"n":1}');
    expect(cluster.offered()).toEqual([]);
    cluster.ask('SUSPENSION', 'SUSPEND', -1, { kind: 'JOB_TYPE', name: 'work' });
    cluster.resume(cluster.instanceKey);
    expect(cluster.offered()).toEqual([]);
    cluster.ask('SUSPENSION', 'RESUME', -1, { kind: 'JOB_TYPE', name: 'work' });
    expect(cluster.replay()).toEqual(['nap', 'paid {"n":1}']);
  });

  test('keeps its open entries in a migration', () => {
    const cluster = new JournalCluster();
    cluster.park(sleep('nap', 5_000), wait('paid'));
    cluster.deployResource('2.bpmn', new TextEncoder().encode(file(between('other', serviceTask('other')))));
    const targetProcessDefinitionKey = cluster.state.definitions.latest('<default>', 'process')?.value.processDefinitionKey ?? -1;
    const mappingInstructions = [{ sourceElementId: 'work', targetElementId: 'other' }];
    const migration = { processInstanceKey: cluster.instanceKey, targetProcessDefinitionKey, mappingInstructions };
    expect(cluster.ask('PROCESS_INSTANCE_MIGRATION', 'MIGRATE', cluster.instanceKey, migration)?.rejectionReason).toBe('');
    cluster.publish('{}');
    cluster.pass(5);
    expect(cluster.replay()).toEqual(['paid {}', 'nap']);
  });
});

describe('a wait', () => {
  test('takes a message that has come before it, and the next wait does not take the same one', () => {
    const cluster = new JournalCluster();
    cluster.publish('{"n":1}', 60_000);
    cluster.park(wait('first', 2_000), wait('second', 2_000));
    cluster.pass(2);
    expect(cluster.replay()).toEqual(['first {"n":1}', 'second']);
    expect(cluster.leftovers()).toEqual(['journal-entries', 'element-instances']);
  });

  test.each(['start', 'end'])('of a listener at the %s gets its message', (eventType) => {
    const listener = tag('zeebe:executionListeners', {}, tag('zeebe:executionListener', { eventType, type: 'work' }));
    const cluster = new JournalCluster([file(between('task', tag('bpmn:task', { id: 'task' }, extended(listener))))]);
    const { key } = cluster.park(wait('paid'));
    cluster.publish('{}');
    expect(cluster.replay()).toEqual(['paid {}']);
    cluster.ask('JOB', 'COMPLETE', key);
    expect(cluster.leftovers()).toEqual([]);
  });

  const KEY = ['a', 'b', 'c', 'd'].find((key) => partitionOfMessage(key, 2) === 2) ?? '';
  test.each<Delivery>(['arrives', 'arrives twice', 'arrives late', 'is lost'])(
    'that times out while an offer %s leaves the message to exactly one wait',
    (fate) => {
      let offers = 0;
      const cluster = new JournalCluster([ONE_TASK], 2, ({ valueType, intent }) =>
        valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CORRELATE' && offers++ === 0 ? fate : 'arrives',
      );
      cluster.park(wait('short', 2_000, KEY), wait('long', 60_000, KEY));
      cluster.publish('{"n":1}', 50_000, 2, KEY);
      cluster.pass(61);
      const isInTime = fate === 'arrives' || fate === 'arrives twice';
      expect(cluster.replay()).toEqual(isInTime ? ['short {"n":1}', 'long'] : ['short', 'long {"n":1}']);
    },
  );

  test.each([
    ['a stored message', 1, true, 'poll {}'],
    ['the answer that there is none', 1, false, 'poll'],
    ['a partition that is down, but not for long', 100, true, 'poll'],
  ])('puts off its time-out for %s', (_name, losses, isStored, expected) => {
    let requests = 0;
    const cluster = new JournalCluster([ONE_TASK], 2, ({ valueType, intent }) =>
      valueType === 'MESSAGE_SUBSCRIPTION' && intent === 'CREATE' && requests++ < losses ? 'is lost' : 'arrives',
    );
    if (isStored) cluster.publish('{}', 60_000, 2, KEY);
    cluster.park(wait('poll', 0, KEY));
    cluster.pass(5);
    expect(cluster.offered()).toEqual([]);
    cluster.pass(losses === 1 ? 8 : 11);
    expect(cluster.replay()).toEqual([expected]);
  });

  test.each([
    ['that has lost against a sleep comes after', sleep('between', 0), ['new', 'old']],
    ['that is followed by a step comes before', step('between'), ['old', 'new']],
  ])('%s a later wait for its message', (_name, between, order) => {
    const cluster = new JournalCluster([ONE_TASK], 2);
    const job = cluster.attempt();
    cluster.write(job, [wait('old', -1, KEY), between, wait('new', -1, KEY)]);
    for (const n of [0, 1]) cluster.publish(`{"n":${n}}`, 0, 2, KEY);
    expect(cluster.write(job, [], { known: 1 })).toEqual(order.map((name, n) => `${name} {"n":${n}}`));
    expect(cluster.leftovers()).toEqual(['journal-entries', 'element-instances']);
  });

  test('fails for a message that does not fit, and leaves it to another job', () => {
    const cluster = new JournalCluster();
    const full = cluster.attempt();
    cluster.write(full, [step('large', `"${'x'.repeat(2_000_000)}"`), wait('paid')]);
    cluster.create();
    cluster.park(wait('paid'));
    cluster.publish(`{"text":"${'x'.repeat(200_000)}"}`, 60_000);
    expect([cluster.write(full, [], { known: 1 }), cluster.replay()[0]?.length]).toEqual([['paid JournalFull'], 200_016]);
  });
});

test('progress renews the attempts and the backoff of a run, and nothing else does', () => {
  const cluster = new JournalCluster([ONE_TASK, new TextDecoder().decode(jobResource('mail').resource)]);
  cluster.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, { bpmnProcessId: 'job.mail', enqueued: jobOptions.complete({ attempts: 3 }) });
  const failAfter = (...entries: readonly ReturnType<typeof step>[]) => {
    const job = cluster.attempt('mail');
    cluster.write(job, entries);
    cluster.ask('JOB', 'FAIL', job.key, { retries: job.retries - 1 });
    const { retries, retryBackoff = 0 } = cluster.state.jobs.get(job.key)?.value ?? {};
    cluster.pass(3);
    return `${retries} left, ${retryBackoff < 1_500 ? 'first' : 'longer'} wait`;
  };
  expect(['a', 'b', 'c', 'd'].map((name) => failAfter(step(name)))).toEqual(Array(4).fill('2 left, first wait'));
  expect(failAfter(step('d'), sleep('e', 0), step('f', '', { isFailed: true }))).toBe('1 left, longer wait');
  cluster.write(cluster.attempt('mail'), [wait('g', 1_000)], { park: true, known: 6 });
  cluster.pass(2);
  const last = cluster.attempt('mail');
  cluster.ask('JOB', 'FAIL', last.key, { retries: 0 });
  expect([last.retries, last.attempt, cluster.count('INCIDENT', 'CREATED')]).toEqual([3, 6, 1]);
});
