/** Tests enqueued jobs in the engine: their definition, options, ids and watches. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { jobProcessId, jobResource, jobTypeProblem, RESULT_VARIABLE } from '../../protocol/job-definition.ts';
import { counterOfKey, wireKey } from '../../protocol/key.ts';
import type { AnyRecord, RecordOf } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { type JobOptions, jobOptions } from '../../protocol/values/job-options.ts';
import { Watches } from '../processing/step.ts';
import { GENERATION_LENGTH_MAX, GENERATION_MS } from '../state/recent-results.ts';
import { MovingFleet } from '../testing/moving-fleet.suite.ts';
import { ControlledCluster } from '../testing/suspension.suite.ts';
import { JOB_TYPES_MAX } from './job-definitions.ts';

type Creation = Partial<Value<'PROCESS_INSTANCE_CREATION'>>;

const HOUR_MS = 3_600_000;
const xmlOf = (type: string): string => new TextDecoder().decode(jobResource(type).resource);
const OWN_PROCESS = xmlOf('mail').replace('"millrace:job"', '"own"');

function creation(options: Partial<JobOptions>, members: Creation): Creation {
  return { bpmnProcessId: 'job.mail', enqueued: jobOptions.complete({ idScope: 'job.mail', ...options }), ...members };
}

/** The key of the run, and whether another call has started it. */
function runOf(answer: AnyRecord | undefined, partition = 1): { readonly key: bigint; readonly repeated: boolean } {
  if (answer?.valueType !== 'PROCESS_INSTANCE_CREATION' || answer.recordType !== 'EVENT') throw new Error(answer?.rejectionReason);
  const { runKey } = answer.value.enqueued;
  return { key: runKey >= 0n ? runKey : wireKey(partition, answer.value.processInstanceKey), repeated: answer.intent === 'JOINED' };
}

class Jobs extends ControlledCluster {
  constructor(files = [xmlOf('mail')]) {
    super(files);
  }

  enqueue(options: Partial<JobOptions> = {}, members: Creation = {}): ReturnType<typeof runOf> {
    return runOf(this.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, creation(options, members)));
  }

  deployType(type: string, tenantId = '<default>'): string | undefined {
    return this.ask('DEPLOYMENT', 'CREATE', -1, { resources: [jobResource(type)], tenantId })?.rejectionReason;
  }

  finish(variables = '{}'): void {
    this.ask('JOB', 'COMPLETE', this.take('mail'), { variables });
  }

  skip(ms: number): void {
    this.nowMs += ms - 1_000;
    this.pass(1);
  }

  inputs(): readonly string[] {
    return this.activate('mail').map(({ variables }) => variables);
  }
}

describe('the definition', () => {
  test.each(['io.camunda:http-json:1', 'a b', '<&"\'>', 'größe 😀', '_x0020_', ':'.repeat(128)])(
    'of the type %s gives jobs of it',
    (type) => {
      const cluster = new Jobs([]);
      expect([jobTypeProblem(type), cluster.deployType(type), cluster.deployType(type)]).toEqual([undefined, '', '']);
      cluster.enqueue({}, { bpmnProcessId: jobProcessId(type) });
      expect(cluster.activate(type)).toMatchObject([{ type, retries: 20, backoffFromMs: 1_000, backoffToMs: HOUR_MS }]);
      expect(cluster.count('PROCESS', 'CREATED')).toBe(1);
    },
  );

  test('has another id for each type', () => {
    expect([' ', '_x0020_', 'send_mail'].map(jobProcessId)).toEqual(['job._x0020_', 'job._x005F_x0020_', 'job.send_mail']);
    expect(['', '=a', ' a', 'a\nb', '\uD800', 'a'.repeat(129)].filter((type) => jobTypeProblem(type) === undefined)).toEqual([]);
  });

  test('is never mixed up with a deployed process', () => {
    const own = new Jobs([OWN_PROCESS]);
    expect(() => own.enqueue()).toThrow('a deployed process has it');
    expect(own.deployType('mail')).toContain('a deployed process has it');
    expect(() => new Jobs([xmlOf('mail'), OWN_PROCESS])).toThrow('belongs to enqueued jobs');
    expect(() => new Jobs([xmlOf('mail').replace('retries="20"', 'retries="2"')])).toThrow('only in the generated process');
  });

  test('counts against the limit of its tenant', () => {
    const cluster = new Jobs([]);
    const resources = Array.from({ length: JOB_TYPES_MAX }, (_, index) => jobResource(`t${index}`));
    cluster.ask('DEPLOYMENT', 'CREATE', -1, { resources });
    expect(cluster.deployType('more')).toContain('at most 1000 types');
    expect([cluster.deployType('t7'), cluster.deployType('more', 'other')]).toEqual(['', '']);
  });
});

test('the result is not merged with the input, and only the task runs', () => {
  const cluster = new Jobs();
  cluster.enqueue({ attempts: 3, priority: 7 }, { variables: '{"a":1}' });
  const [job] = cluster.activate('mail');
  expect(job).toMatchObject({ retries: 3, priority: 7, variables: '{"a":1}' });
  cluster.ask('JOB', 'COMPLETE', job?.key ?? -1, { variables: '{"a":2}' });
  expect([cluster.values('a'), cluster.values(RESULT_VARIABLE)]).toEqual([['1'], ['{"a":2}']]);
  expect(cluster.elements('ELEMENT_COMPLETED')).toEqual(['job', 'job.mail']);
});

test('jobs that share a request id start once each, in any order, and are forgotten together', () => {
  const cluster = new Jobs();
  const enqueue = (requestPart: number) => cluster.enqueue({ requestPart }, { requestId: 'call' });
  const [third, first] = [enqueue(3), enqueue(1)];
  expect([enqueue(1), enqueue(3), cluster.count('JOB', 'CREATED')]).toEqual([first, third, 2]);
  enqueue(2);
  const table = cluster.engines[0]?.state.enqueueRequests.table;
  expect([cluster.count('JOB', 'CREATED'), table?.size]).toEqual([3, 1]);
  cluster.skip(HOUR_MS);
  expect(table?.size).toBe(0);
});

describe('a delayed job', () => {
  test('is paged out, and comes at its time', () => {
    const cluster = new Jobs();
    const key = counterOfKey(cluster.enqueue({ delayMs: HOUR_MS }).key);
    expect(cluster.engines[0]?.state.pages.toPage(key)?.after?.rows).toHaveLength(3);
    cluster.skip(HOUR_MS - 1_000);
    expect(cluster.inputs()).toEqual([]);
    cluster.pass(1);
    expect(cluster.inputs()).toEqual(['{}']);
  });

  test('can be run early or canceled, and then nothing is due', () => {
    const cluster = new Jobs();
    cluster.enqueue({ delayMs: HOUR_MS });
    const jobKey = cluster.records.find(({ record }) => record.intent === 'DELAYED')?.record.key ?? -1;
    cluster.ask('PROCESS_INSTANCE', 'CANCEL', counterOfKey(cluster.enqueue({ delayMs: HOUR_MS }).key));
    cluster.ask('JOB', 'UPDATE', jobKey, { changedAttributes: ['backoff'] });
    cluster.finish();
    expect(cluster.engines[0]?.nextDueAtMs()).toBeUndefined();
  });

  test('waits for the resume of its process', () => {
    const cluster = new Jobs();
    cluster.suspend('job.mail');
    cluster.enqueue({ delayMs: 1_000 });
    cluster.pass(2);
    expect(cluster.inputs()).toEqual([]);
    cluster.resume('job.mail');
    expect(cluster.inputs()).toEqual(['{}']);
  });
});

describe('an id', () => {
  const id = { businessId: 'a' };

  test.each(['completes', 'is canceled'])('is taken until a day after its run %s', (end) => {
    const cluster = new Jobs();
    const { key } = cluster.enqueue({}, id);
    cluster.skip(48 * HOUR_MS);
    expect(cluster.enqueue({}, id)).toEqual({ key, repeated: true });
    if (end === 'completes') cluster.finish();
    else cluster.ask('PROCESS_INSTANCE', 'CANCEL', counterOfKey(key));
    cluster.skip(23 * HOUR_MS);
    expect(cluster.enqueue({}, id)).toEqual({ key, repeated: true });
    // No step has removed it yet.
    cluster.nowMs += HOUR_MS;
    expect(cluster.enqueue({}, id).repeated).toBe(false);
    expect(cluster.engines[0]?.state.runIds.use.total).toBe(1);
  });

  test('is free at the end without keepId, and a repeated request is no second call', () => {
    const cluster = new Jobs();
    const first = cluster.enqueue({ keepIdMs: 0 }, { ...id, requestId: 'r' });
    cluster.finish();
    expect(cluster.engines[0]?.state.runIds.use.total).toBe(0);
    expect(cluster.enqueue({ keepIdMs: 0 }, { ...id, requestId: 'r' })).toEqual(first);
    expect(cluster.enqueue({}, id).repeated).toBe(false);
  });

  test('that outlasts its request tells a repeat from a second call, without a row for the request', () => {
    const cluster = new Jobs();
    const enqueue = (requestId: string) => cluster.enqueue({ keepIdMs: HOUR_MS }, { ...id, requestId });
    const first = enqueue('r');
    const answers = [first, { ...first, repeated: true }, { ...first, repeated: true }];
    expect(['r', 's', ''].map(enqueue)).toEqual(answers);
    cluster.finish();
    expect(['r', 's', ''].map(enqueue)).toEqual(answers);
    expect([first.repeated, cluster.engines[0]?.state.requests.creates.size]).toEqual([false, 0]);
  });

  test('that outlasts its request leaves that in the event, for exporters', () => {
    const event = new Jobs().ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, creation({ keepIdMs: HOUR_MS }, { ...id, requestId: 'r' }));
    expect(event).toMatchObject({ intent: 'CREATED', value: { requestId: 'r' } });
  });

  class Fleet extends MovingFleet {
    /** Deploys before the clusters join, because no engine is the home. */
    override begin(clusterId: number, partitionCount: number): void {
      super.begin(clusterId, partitionCount);
      this.submit(clusterId, 'DEPLOYMENT', 'CREATE', { resources: [jobResource('mail')] });
    }

    enqueueAll(clusterId: number, partitionId = 1): readonly ReturnType<typeof runOf>[] {
      return ['a', 'b', 'c', 'd', 'e', 'f'].map((businessId) =>
        runOf(this.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'ENQUEUE', creation({}, { businessId }), partitionId)),
      );
    }

    /** Expects that the runs have their ids until a day after their end. */
    expectKept(runs: readonly ReturnType<typeof runOf>[], clusterId: number, partitionId: number): void {
      const repeats = runs.map(({ key }) => ({ key, repeated: true }));
      this.nowMs += 48 * HOUR_MS;
      this.pass(2);
      expect(this.engine(clusterId, partitionId).state.runIds.use.total).toBeGreaterThan(0);
      expect(this.enqueueAll(clusterId, partitionId)).toEqual(repeats);
      for (const key of this.keysIn('jobs')) this.to(key, 'JOB', 'COMPLETE');
      this.pass(2);
      expect(this.enqueueAll(clusterId, partitionId)).toEqual(repeats);
      this.nowMs += 24 * HOUR_MS;
      this.pass(2);
      expect(this.keysIn('messages')).toEqual([]);
      this.checkReplay();
    }
  }

  test('follows added partitions', () => {
    const fleet = new Fleet([1], []);
    const runs = fleet.enqueueAll(0);
    fleet.submit(0, 'PARTITION_ADDITION', 'ADD', { partitionCount: 3 });
    fleet.pass(30);
    fleet.expectKept(runs, 0, 2);
  });

  test.each([false, true])('leaves a draining cluster, with its run: %s', (movesRuns) => {
    const fleet = new Fleet([1, 1], []);
    const runs = fleet.enqueueAll(0);
    fleet.change({ 0: 'draining' });
    if (movesRuns) expect(runs.map(({ key }) => fleet.move(key, { clusterId: 1 })?.obstacle)).toEqual(Array(6).fill('NONE'));
    fleet.submit(0, 'FLEET_DELIVERY', 'MOVE_BUFFER', {});
    fleet.pass(2);
    fleet.expectKept(runs, 1, 1);
  });
});

class FleetWithJobs extends MovingFleet {
  override begin(clusterId: number, partitionCount: number): void {
    super.begin(clusterId, partitionCount);
    this.submit(clusterId, 'DEPLOYMENT', 'CREATE', { resources: [jobResource('mail')] });
  }
}

test('runs that a debounce lets overlap stay on their partition, so that a call by id reaches all', () => {
  const fleet = new FleetWithJobs([1], []);
  for (const debounceMs of [0, HOUR_MS])
    fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'ENQUEUE', creation({ debounceMs, delayMs: debounceMs }, { businessId: 'a' }));
  fleet.submit(0, 'PARTITION_ADDITION', 'ADD', { partitionCount: 3 });
  fleet.pass(30);
  const obstacles = () => fleet.keysIn('creations').map((key) => fleet.move(key, { clusterId: 0 })?.obstacle);
  expect(obstacles()).toEqual(['BUSY', 'BUSY']);
  fleet.to(fleet.keysIn('jobs')[0] ?? -1n, 'JOB', 'COMPLETE');
  expect(obstacles()).toEqual(['NONE']);
});

test('runs that wait for each other stay on their partition, and the last one moves', () => {
  const fleet = new FleetWithJobs([1], []);
  const members = { businessId: 'millrace:sequence:a' };
  for (const _ of [1, 2])
    fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'ENQUEUE', creation({ idScope: 'millrace:sequence:', ifExists: 'AFTER' }, members));
  fleet.submit(0, 'PARTITION_ADDITION', 'ADD', { partitionCount: 3 });
  fleet.pass(30);
  const obstacles = () => fleet.keysIn('creations').map((key) => fleet.move(key, { clusterId: 0 })?.obstacle);
  expect(obstacles()).toEqual(['BUSY', 'BUSY']);
  fleet.to(fleet.keysIn('jobs')[0] ?? -1n, 'JOB', 'COMPLETE');
  expect(obstacles()).toEqual(['NONE']);
  fleet.to(fleet.keysIn('jobs')[0] ?? -1n, 'JOB', 'COMPLETE');
  fleet.pass(2);
  expect(fleet.keysIn('messages')).toEqual([]);
  fleet.checkReplay();
});

describe('a debounce', () => {
  const call = (cluster: Jobs, variables: string, requestId = '') =>
    cluster.enqueue({ debounceMs: 5_000 }, { businessId: 'a', variables, requestId });

  test('lets the last call win, also over a late repeat of an earlier one', () => {
    const cluster = new Jobs();
    const { key } = call(cluster, '{"n":1,"first":true}');
    cluster.pass(4);
    call(cluster, '{"n":2}', 'second');
    expect([call(cluster, '{"n":3}'), call(cluster, '{"n":2}', 'second')]).toEqual(Array(2).fill({ key, repeated: true }));
    cluster.pass(4);
    expect(cluster.inputs()).toEqual([]);
    cluster.pass(1);
    expect(cluster.inputs()).toEqual(['{"n":3}']);
  });

  test.each(['runs', 'backs off', 'has ended'])('begins a new run when the job %s', (phase) => {
    const cluster = new Jobs();
    call(cluster, '{"n":1}');
    cluster.pass(5);
    const jobKey = cluster.take('mail');
    if (phase === 'backs off') cluster.ask('JOB', 'FAIL', jobKey, { retries: 19, retryBackoff: HOUR_MS });
    if (phase === 'has ended') cluster.ask('JOB', 'COMPLETE', jobKey);
    expect([call(cluster, '{"n":2}').repeated, call(cluster, '{"n":3}').repeated]).toEqual([false, true]);
    cluster.pass(5);
    expect(cluster.inputs()).toEqual(['{"n":3}']);
  });
});

test.each(['COMPLETE', 'FAIL'] as const)('all watches are answered after %s, and later ones at once', (intent) => {
  const cluster = new Jobs();
  const key = counterOfKey(cluster.enqueue().key);
  const watch = () => cluster.ask('INSTANCE_WATCH', 'WATCH', key)?.intent;
  expect([watch(), watch()]).toEqual([undefined, undefined]);
  cluster.ask('JOB', intent, cluster.take('mail'), { retries: 0 });
  expect(cluster.answers.filter((answer) => answer.intent === 'NOTICED')).toHaveLength(2);
  expect(watch()).toBe('NOTICED');
});

test('a tenant that has used up the ids leaves the others a share', () => {
  const cluster = new Jobs([]);
  for (const [tenantId, max] of [
    ['south', 10_000_000],
    ['north', 10_000],
  ] as const) {
    cluster.deployType('mail', tenantId);
    cluster.engines[0]?.state.runIds.use.add(tenantId, max - 1);
    expect(cluster.enqueue({}, { tenantId, businessId: 'last' }).repeated).toBe(false);
    expect(() => cluster.enqueue({}, { tenantId, businessId: 'more' })).toThrow('at most 10000000 ids');
  }
});

test('so does one that awaits the most results, and an outcome gives room back', () => {
  const cluster = new Jobs();
  const watchNew = (tenantId: string) =>
    cluster.ask('INSTANCE_WATCH', 'WATCH', counterOfKey(cluster.enqueue({}, { tenantId }).key))?.recordType;
  const changes = vi.spyOn(Watches.prototype, 'restore');
  onTestFinished(() => changes.mockRestore());
  watchNew('<default>');
  cluster.finish();
  for (const [tenantId, max] of Object.entries({ south: 100_000, north: 1_000 })) {
    cluster.deployType('mail', tenantId);
    (changes.mock.contexts[0] as Watches).instances.add(tenantId, max - 1);
    expect([watchNew(tenantId), watchNew(tenantId)]).toEqual([undefined, 'COMMAND_REJECTION']);
  }
});

describe('the leader', () => {
  const outcomeOf = (cluster: Jobs, key: bigint, scopes: Value<'INSTANCE_WATCH'>['scopes'] = []): string => {
    const { outcome, result } = (cluster.ask('INSTANCE_WATCH', 'GET', counterOfKey(key), { scopes }) as RecordOf<'INSTANCE_WATCH'>).value;
    return outcome + result;
  };

  test('shows a run and its result only to those who may see it', () => {
    const cluster = new Jobs();
    const { key } = cluster.enqueue();
    const own = { isAnyTenant: false, tenantIds: ['<default>'], isAnyProcess: false, processIds: ['job.mail'] };
    const scopes = [own, { ...own, tenantIds: ['south'] }, { ...own, processIds: ['job.other'] }];
    expect(scopes.map((scope) => outcomeOf(cluster, key, [scope]))).toEqual(['RUNNING', 'UNKNOWN', 'UNKNOWN']);
    cluster.finish('{"a":1}');
    expect(scopes.map((scope) => outcomeOf(cluster, key, [scope]))).toEqual(['COMPLETED{"a":1}', 'UNKNOWN', 'UNKNOWN']);
  });

  test('leaves incidents and other processes to the history', () => {
    const [cluster, own] = [new Jobs(), new Jobs([OWN_PROCESS])];
    const failed = cluster.enqueue().key;
    cluster.ask('JOB', 'FAIL', cluster.take('mail'), { retries: 0 });
    const { key } = runOf(own.ask('PROCESS_INSTANCE_CREATION', 'CREATE', -1, { bpmnProcessId: 'job.mail' }));
    const whileOpen = outcomeOf(own, key);
    own.finish();
    expect([outcomeOf(cluster, failed), whileOpen, outcomeOf(own, key)]).toEqual(Array(3).fill('UNKNOWN'));
  });

  const finishMany = (count: number, length: number) => (cluster: Jobs) => {
    for (let done = 0; done < count; done++) {
      cluster.enqueue();
      cluster.finish(`{"a":"${'x'.repeat(length)}"}`);
    }
  };

  test.each<[string, (cluster: Jobs) => unknown]>([
    ['some time', (cluster) => cluster.skip(2 * GENERATION_MS)],
    ['a deletion', (cluster) => cluster.ask('HISTORY_DELETION', 'DELETE', -1)],
    ['an erasure', (cluster) => cluster.ask('HISTORY_DELETION', 'ERASE', -1)],
    ['its term', (cluster) => cluster.engines[0]?.forgetCallers()],
    ['large ones', finishMany(20, GENERATION_LENGTH_MAX / 10)],
  ])('forgets a result after %s', (_, happen) => {
    const cluster = new Jobs();
    const { key } = cluster.enqueue();
    cluster.finish();
    expect(outcomeOf(cluster, key)).toBe('COMPLETED{}');
    happen(cluster);
    expect(outcomeOf(cluster, key)).toBe('UNKNOWN');
  });
});

describe('the pending run of an id whose latest call wins', () => {
  const LATEST = { ifExists: 'AFTER', latestWins: true } as const;
  const call = (cluster: Jobs, n: number, options: Partial<JobOptions> = {}, members: Creation = {}) =>
    cluster.enqueue({ ...LATEST, ...options }, { businessId: 'a', variables: `{"n":${n}}`, requestId: `call-${n}`, ...members });
  const OPTIONS = { waiting: {}, delayed: { delayMs: HOUR_MS }, debounced: { debounceMs: HOUR_MS } };
  const cases = [false, true].flatMap((isBehind) =>
    Object.keys(OPTIONS).flatMap((first) => Object.keys(OPTIONS).map((second) => [first, second, isBehind] as const)),
  ) as [keyof typeof OPTIONS, keyof typeof OPTIONS, boolean][];

  test.each(cases)('was %s and is now %s, with the latest options (behind a started run: %s)', (first, second, isBehind) => {
    const cluster = new Jobs();
    if (isBehind) call(cluster, 0);
    const started = isBehind ? cluster.take('mail') : undefined;
    const { key } = call(cluster, 1, { ...OPTIONS[first], attempts: 2, queue: 'old' });
    expect(call(cluster, 2, { ...OPTIONS[second], attempts: 7, priority: 3, queue: 'new' })).toEqual({ key, repeated: true });
    if (started !== undefined) {
      expect(cluster.inputs()).toEqual([]);
      cluster.ask('JOB', 'COMPLETE', started, {});
    }
    if (second !== 'waiting') {
      cluster.skip(HOUR_MS - 1_000);
      expect(cluster.inputs()).toEqual([]);
      cluster.skip(2_000);
    }
    expect(cluster.activate('mail')).toMatchObject([{ variables: '{"n":2}', retries: 7, priority: 3, run: { queue: 'new' } }]);
  });

  test('waits for a run that backs off', () => {
    const cluster = new Jobs();
    const { key } = call(cluster, 1);
    cluster.ask('JOB', 'FAIL', cluster.take('mail'), { retries: 1, retryBackoff: HOUR_MS });
    expect(call(cluster, 2, { debounceMs: 1_000 }).key).not.toBe(key);
    cluster.skip(5_000);
    expect(cluster.inputs()).toEqual([]);
    cluster.skip(HOUR_MS);
    cluster.finish();
    expect(cluster.inputs()).toEqual(['{"n":2}']);
  });

  test('is put off no longer than the longest debounce', () => {
    const cluster = new Jobs();
    for (const n of [1, 2, 3, 4]) {
      call(cluster, n, { debounceMs: 5_000, debounceMaxMs: 10_000 });
      expect(cluster.inputs()).toEqual([]);
      cluster.skip(3_000);
    }
    expect(cluster.inputs()).toEqual(['{"n":4}']);
  });

  test.each([
    [HOUR_MS, 0, false],
    [0, HOUR_MS, true],
  ])('keeps its id for %i ms and then for %i ms, and knows the first request either way', (first, second, repeated) => {
    const cluster = new Jobs();
    const { key } = call(cluster, 1, { keepIdMs: first });
    call(cluster, 2, { keepIdMs: second });
    cluster.finish();
    cluster.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, creation(LATEST, { businessId: 'a', requestId: 'call-1' }));
    expect(cluster.inputs()).toEqual([]);
    const next = cluster.enqueue({}, { businessId: 'a' });
    expect([next.repeated, next.key === key]).toEqual([repeated, repeated]);
  });
});
