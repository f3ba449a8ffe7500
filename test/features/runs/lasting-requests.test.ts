/** A repeat with a lasting request id gets the first answer and changes nothing. */
import '@millrace/broker/in-process';
import type { EnqueueOptions } from '@millrace/client';
import { createTestBroker } from '@millrace/worker/testing';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { searchRoutingKeysOfOthers } from '../../../broker/src/core/engine/fleet/foreign-routing-keys.ts';
import { answeredRun, LASTING_REQUESTS } from '../../../broker/src/core/engine/runs/lasting-requests.ts';
import { ROUTING_SETTLE_MS } from '../../../broker/src/core/engine/state/routing.ts';
import { type Delivery, EngineCluster } from '../../../broker/src/core/engine/testing/engine-cluster.suite.ts';
import { jobResource, SEQUENCE_PREFIX } from '../../../broker/src/core/protocol/job-definition.ts';
import { counterOfKey } from '../../../broker/src/core/protocol/key.ts';
import { partitionOfMessage } from '../../../broker/src/core/protocol/partition-of-message.ts';
import type { AnyCommand } from '../../../broker/src/core/protocol/record.ts';
import { redirectedTo } from '../../../broker/src/core/protocol/redirection.ts';
import { hashOf, ownerOf, type RoutingKeyHolders } from '../../../broker/src/core/protocol/routing-key-owner.ts';
import { type ValueTypeName, valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { jobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { LASTING_PART } from '../../../broker/src/core/protocol/values/lasting-request.ts';
import { PagedEngine } from '../../scenarios/driver/paged-engine.ts';

const HOUR_SECONDS = 3_600;

describe('a client', () => {
  async function start() {
    const broker = await createTestBroker({ history: true });
    const inputs: unknown[] = [];
    const work = () => {
      const running = broker
        .worker()
        .task('mail', ({ variables }) => {
          inputs.push(variables['n']);
          if (variables['fails']) throw new Error('declined');
        })
        .run();
      onTestFinished(() => running.drain().then(() => {}));
    };
    onTestFinished(() => broker.close());
    return { broker, client: broker.client, inputs, work };
  }

  test.each<[EnqueueOptions, number[]]>([
    [{}, [1, 2]],
    [{ id: 'a', keepId: 0 }, [1]],
    [{ id: 'a', ifExists: 'replace' }, [2]],
    [{ id: 'a', ifExists: 'after' }, [2]],
    [{ id: 'a', debounce: '1s' }, [2]],
    [{ sequence: 's' }, [1, 2]],
    [{ onExhausted: 'fail', attempts: 1, keep: { completed: 0, failed: 0 } }, [1, 2]],
  ])('repeats two calls with %j in vain, before and after their runs', async (options, expected) => {
    const { broker, client, inputs, work } = await start();
    const call = async (n: number) => {
      const variables = { n, fails: options.attempts === 1 };
      const { key, repeated } = await client.enqueue('mail', variables, { ...options, requestId: `call-${n}` });
      return { key, repeated };
    };
    const first = [await call(1), await call(2)];
    expect([await call(2), await call(1)].reverse()).toEqual(first);
    work();
    await broker.advance('23h');
    expect([await call(1), await call(2)]).toEqual(first);
    await broker.advance('1m');
    expect(inputs.toSorted()).toEqual(expected);
  });

  test('is refused with another input, unless only its spelling or the values of a codec differ', async () => {
    const { client } = await start();
    const sealed = (data: string) => ({ 'millrace:codec': { v: 1, type: 'json', data } });
    const call = (variables: object) => client.enqueue('mail', variables, { requestId: 'click' });
    const first = { total: 10, id: 2n ** 60n, iban: sealed('AAAA') };
    const { key } = await call(first);
    for (const same of [
      { iban: sealed('BBBB'), id: first.id, total: 10 },
      { ...first, iban: 'DE89' },
    ])
      expect(await call(same)).toMatchObject({ key });
    for (const other of [{ total: 99 }, { id: first.id + 1n }, { more: null }])
      await expect(call({ ...first, ...other })).rejects.toMatchObject({
        code: 'INVALID_ARGUMENT',
        message: expect.stringContaining('use a new request id'),
      });
  });

  test('is not refused for its own run, and tries anew after a refusal', async () => {
    const { client } = await start();
    const call = (requestId: string) => client.enqueue('mail', {}, { id: 'a', ifExists: 'fail', requestId });
    const { key } = await call('one');
    expect(await call('one')).toMatchObject({ key, repeated: false });
    await expect(call('two')).rejects.toMatchObject({ code: 'ALREADY_EXISTS' });
    await client.runs.cancel(key);
    expect((await call('two')).key).not.toBe(key);
  });

  test('keeps request ids apart by type and id, in lists too, and for a day', async () => {
    const { broker, client } = await start();
    const items = [{ job: 'mail' }, { job: 'post' }, { job: 'mail', id: 'a', keepId: 0 }].map((item) => ({ ...item, requestId: 'r' }));
    const keysOf = async (list: typeof items) => (await client.enqueueAll(list)).map((run) => (run as { key?: string }).key);
    const keys = await keysOf(items);
    expect(new Set(keys).size).toBe(3);
    expect((await keysOf(items.toReversed())).reverse()).toEqual(keys);
    expect((await client.enqueue('mail', {}, { requestId: 'r' })).key).toBe(keys[0]);
    await broker.advance('25h');
    expect(keys).not.toContain((await client.enqueue('mail', {}, { requestId: 'r' })).key);
  });

  test('is told what a request id may be', async () => {
    const { client } = await start();
    await client.enqueue('mail', {}, { requestId: 'x'.repeat(128) });
    for (const requestId of ['', 'x'.repeat(129), 7 as never])
      await expect(client.enqueue('mail', {}, { requestId })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});

/** All that can be is paged out after each step. */
class Partitions extends EngineCluster {
  readonly #paged = new Set<object>();

  constructor(count: number, delivery?: () => Delivery) {
    super(count, delivery);
    const { resourceName, resource } = jobResource('mail');
    this.deployResource(resourceName, resource);
  }

  override run(partitionId: number, command: AnyCommand, requestId?: number) {
    for (const engine of this.engines.filter((one) => !this.#paged.has(one))) {
      const paged = new PagedEngine(engine);
      this.#paged.add(engine);
      engine.process = (record) => {
        paged.pageOut();
        return paged.process(record);
      };
    }
    return super.run(partitionId, command, requestId);
  }

  give(partitionId: number, valueType: ValueTypeName, intent: string, value: object, requestId?: number, key = -1) {
    const command = { valueType, intent, key, value: valueTypes[valueType].codec.complete(value) };
    return this.run(partitionId, command as AnyCommand, requestId);
  }

  /** Follows redirections as a gateway does. Every second routing key is also the id of its job. */
  enqueue(n: number, at = partitionOfMessage(`text-${n}`, this.engines.length), more = {}): object | string {
    const named = n % 2 === 0 && { businessId: `text-${n}`, enqueued: jobOptions.complete({ idScope: 'job.mail', ifExists: 'REPLACE' }) };
    const value = { bpmnProcessId: 'job.mail', requestId: `text-${n}`, lastingDigest: `digest-${n}`, ...named, ...more };
    const answer = this.give(at, 'PROCESS_INSTANCE_CREATION', 'ENQUEUE', value);
    if (answer?.valueType !== 'PROCESS_INSTANCE_CREATION') throw new Error('Expected an answer');
    const next = redirectedTo(answer);
    if (next === undefined) return answer.rejectionReason || answeredRun(answer, at);
    this.pass(1);
    return this.enqueue(n, next);
  }

  get remembered(): number {
    return this.engines.reduce((sum, { state }) => sum + state.lastingRequests.use.total, 0);
  }
}

describe('partitions', () => {
  const numbers = Array.from({ length: 40 }, (_, n) => n);

  test('pass the answers on when they are added, over a bad network, and forget them after a day', () => {
    let sent = 0;
    const cluster = new Partitions(
      2,
      () => (['arrives', 'is lost', 'arrives twice', 'arrives', 'arrives late'] as const)[sent++ % 5] ?? 'arrives',
    );
    const first = numbers.map((n) => cluster.enqueue(n));
    cluster.addPartitions(5);
    for (const seconds of [0, 1, 5, ROUTING_SETTLE_MS / 1_000 + 600, 20 * HOUR_SECONDS]) {
      cluster.pass(seconds);
      expect(numbers.map((n) => cluster.enqueue(n))).toEqual(first);
    }
    expect([cluster.count('PROCESS_INSTANCE_CREATION', 'CREATED') + cluster.count('PLAIN_RUN', 'STARTED'), cluster.remembered]).toEqual([
      40, 40,
    ]);
    expect(cluster.engines.map(({ state }) => state.lastingRequests.paged.size)).not.toContain(0);
    cluster.pass(4 * HOUR_SECONDS);
    expect([cluster.remembered, ...cluster.engines.map(({ state }) => state.lastingRequests.table.size)]).toEqual([0, 0, 0, 0, 0, 0]);
  });

  test('pass them on when they are removed', () => {
    const cluster = new Partitions(3);
    const first = numbers.map((n) => cluster.enqueue(n));
    cluster.give(1, 'PARTITION_REMOVAL', 'DRAIN', { partitionCount: 2 });
    cluster.pass(10);
    expect(cluster.engines[2]?.state.lastingRequests.table.size).toBe(0);
    expect(numbers.map((n) => cluster.enqueue(n, partitionOfMessage(`text-${n}`, 2)))).toEqual(first);
  });

  test('remember an answer for which nobody waits, as after a change of the leader', () => {
    const cluster = new Partitions(1);
    cluster.give(
      1,
      'PROCESS_INSTANCE_CREATION',
      'ENQUEUE',
      { bpmnProcessId: 'job.mail', requestId: 'text-1', lastingDigest: 'digest-1' },
      0,
    );
    const written = cluster.records.length;
    expect([cluster.enqueue(1), cluster.records.length]).toMatchObject([{ isRepeated: false }, written]);
  });

  test('answer the search of a proxy only for a request that they know, and leave the holder of its id alone', () => {
    const cluster = new Partitions(1);
    const first = cluster.enqueue(2);
    const written = cluster.count('PROCESS_INSTANCE_CREATION', 'CREATED') + cluster.count('PLAIN_RUN', 'STARTED');
    expect(cluster.enqueue(2, 1, { claim: 'IF_KNOWN' })).toEqual(first);
    expect(cluster.enqueue(2, 1, { claim: 'IF_KNOWN', lastingDigest: 'other', requestId: 'other' })).toContain('that this cluster holds');
    expect(cluster.count('PROCESS_INSTANCE_CREATION', 'CREATED') + cluster.count('PLAIN_RUN', 'STARTED')).toBe(written);
  });

  test('send a repeat on to the runs to which its first try was referred, although its id is taken', () => {
    const cluster = new Partitions(1);
    const inSequence = { id: 'a', idScope: 'job.mail\na', ifExists: 'FAIL', runKey: -1n } as const;
    const businessId = `${SEQUENCE_PREFIX}s`;
    const enqueued = jobOptions.complete({ idScope: SEQUENCE_PREFIX, ifExists: 'AFTER', inSequence });
    const requestId = `digest-3${LASTING_PART}`;
    cluster.enqueue(1, 1, { businessId, enqueued });
    const { state } = cluster.engines[0]!;
    const find = state.lastingRequests.find.bind(state.lastingRequests);
    vi.spyOn(state.lastingRequests, 'find').mockImplementation((digest) => find(digest === requestId ? 'digest-1' : digest));
    expect(cluster.enqueue(3, 1, { businessId, enqueued, requestId })).toContain('the partitions or clusters have changed');
  });

  test.each(['KEEP', 'FAIL', 'REPLACE'] as const)('know a brief request with %s whose id has gone to an added partition', (ifExists) => {
    const cluster = new Partitions(1);
    const n = numbers.find((one) => one % 2 === 0 && partitionOfMessage(`text-${one}`, 2) === 2) ?? 0;
    const call = () => cluster.enqueue(n, 1, { lastingDigest: '', enqueued: jobOptions.complete({ idScope: 'job.mail', ifExists }) });
    const first = call();
    cluster.addPartitions(2);
    cluster.pass(30);
    expect([cluster.engines[1]?.state.runIds.use.total, call()]).toEqual([1, first]);
  });

  test('repeat the end of a run as soon as its id has reached an added partition', () => {
    const cluster = new Partitions(1);
    const n = numbers.find((one) => one % 2 === 0 && partitionOfMessage(`text-${one}`, 2) === 2) ?? 0;
    const { runKey } = cluster.enqueue(n) as { runKey: bigint };
    const run = cluster.run.bind(cluster);
    let hasCanceled = false;
    cluster.run = (partitionId, command, requestId) => {
      if (command.intent === 'TAKE' && !hasCanceled) {
        hasCanceled = true;
        cluster.give(1, 'RUN', 'CANCEL', { processInstanceKey: counterOfKey(runKey) }, undefined, counterOfKey(runKey));
      }
      return run(partitionId, command, requestId);
    };
    cluster.addPartitions(2);
    for (let seconds = 0; seconds < 60 && !hasCanceled; seconds++) cluster.pass(1);
    expect([hasCanceled, ...cluster.engines.map(({ state }) => state.runIds.use.total)]).toEqual([true, 0, 0]);
  });

  test('refuse a new request at their limit, and still answer a repeat', () => {
    const cluster = new Partitions(1);
    const { use } = cluster.engines[0]!.state.lastingRequests;
    use.add('<default>', LASTING_REQUESTS.sharedMax - 1);
    const last = cluster.enqueue(1);
    expect([last, cluster.enqueue(2), cluster.enqueue(1)]).toEqual([
      expect.objectContaining({ isRepeated: false }),
      expect.stringContaining('at most 10000000 lasting request ids'),
      last,
    ]);
  });

  test('tell a fleet which requests of other clusters they hold', () => {
    const cluster = new Partitions(1);
    const odd = numbers.filter((n) => n % 2 === 1);
    for (const n of odd) cluster.enqueue(n);
    const { state } = cluster.engines[0]!;
    vi.spyOn(state.lastingRequests.paged, 'pageOut').mockReturnValue();
    for (const n of odd) cluster.enqueue(n);
    const list = { era: 1, ownerWeights: [], clusters: [0, 1].map((id) => ({ id, state: 'active' })) } as unknown as RoutingKeyHolders;
    const others = odd.map((n) => `text-${n}`).filter((routingKey) => ownerOf(list, routingKey) !== 0);
    expect(others.length).toBeGreaterThan(0);
    expect(searchRoutingKeysOfOthers(state, list, 0).advance()?.toSorted()).toEqual(others.map(hashOf).toSorted());
  });
});
