/** Tests the pool over real job dispatches on a simulated clock, with a worker that returns each credit after a while. */
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import type { AnyCommand, AnyRecord } from '../../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../../core/protocol/value-types.ts';
import { JobDispatch } from '../../../../partition/replica/jobs/job-dispatch.ts';
import type { ActivatedJob, Answer, JobSubscription, Partition } from '../../../../partition/replica/partition.ts';
import { PartitionList } from '../../../../partition/replica/partition-list.ts';
import { createSeededRandom } from '../../../../platform/random.ts';
import { createSimScheduler } from '../../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../../platform/simulated/sim-timers.ts';
import type { Timers } from '../../../../platform/timers.ts';
import type { JobSource, JobSources } from '../../context/job-source.ts';
import { RESERVATION_MS } from '../job-order.ts';
import { CreditPool, LINGER_MS, LOW_PRIORITY_WAIT_MS_MAX } from './credit-pool.ts';
import { KEPT_MS } from './kept-credits.ts';
import type { Membership } from './member.ts';

/** A partition that only counts its jobs. An activation takes `commitMs`. */
function openPartition(id: number, timers: Timers) {
  const waiting = new Map<string, number>();
  const state = { commitMs: 1 };
  const add = (type: string, count: number): void => {
    waiting.set(type, (waiting.get(type) ?? 0) + count);
    dispatch.available(type);
  };
  const process = (command: AnyCommand): Answer => {
    if (command.valueType !== 'JOB_BATCH') {
      if (command.valueType === 'JOB') add(typeOf.get(command.key) ?? '', 1);
      return { kind: 'unavailable', reason: '', written: 'no' };
    }
    const { type, maxJobsToActivate } = command.value;
    const jobKeys = Array.from(
      { length: Math.min(maxJobsToActivate, waiting.get(type) ?? 0) },
      () => typeOf.set(typeOf.size, type).size - 1,
    );
    waiting.set(type, (waiting.get(type) ?? 0) - jobKeys.length);
    const value = { ...command.value, jobKeys, jobs: jobKeys.map(() => ({ ...valueTypes.JOB.codec.initial, type })) };
    return { kind: 'record', record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value } as unknown as AnyRecord, position: 1 };
  };
  const typeOf = new Map<number, string>();
  const submit = (command: AnyCommand) =>
    new Promise<Answer>((resolve) => timers.schedule(state.commitMs, () => resolve(process(command))));
  const dispatch = new JobDispatch({ countWaiting: (_, type) => waiting.get(type) ?? 0, submit, timers });
  return { id, state, add, waiting, openJobDemand: (subscription: JobSubscription) => dispatch.open(subscription) };
}

function openWorker(
  max: number,
  types: Record<string, Partial<Membership & { handlerMs: number }>>,
  { partitionCount = 1, handlerMs = 5, reportMs = 0 } = {},
) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const timers = createSimTimers(scheduler);
  const partitions = Array.from({ length: partitionCount }, (_, index) => openPartition(index + 1, timers));
  const list = new PartitionList(partitions as unknown as Partition[]);
  const seen = { order: [] as string[], held: 0, heldMax: 0, givenBack: 0, keepsCredits: false };
  const sourceOf = ({ openJobDemand, add }: (typeof partitions)[number]) =>
    ({
      openDemand: openJobDemand,
      giveBack(jobs: readonly ActivatedJob[]) {
        seen.givenBack += jobs.length;
        for (const { value } of jobs) add(value.type, 1);
      },
    }) as unknown as JobSource;
  const sources: JobSources = {
    all: partitions.map(sourceOf),
    onAdded: (listener) => list.onAdded((partition) => listener(sourceOf(partition as unknown as (typeof partitions)[number]))),
  };
  const keyOf = (source: JobSource, job: object): bigint => BigInt(sources.all.indexOf(source) * 1e9 + (job as ActivatedJob).key);
  const pool = new CreditPool({ sources, timers, nowMs: () => scheduler.elapsedMs(), keyOf });
  const members = Object.entries(types).map(([type, given]) => {
    const membership = { share: 1, priority: 0, weight: 1, limited: false, ...given };
    const deliver = (source: JobSource, jobs: readonly object[]): boolean => {
      const credits = jobs.length * membership.weight;
      seen.order.push(...jobs.map(() => type));
      seen.held += credits;
      seen.heldMax = Math.max(seen.heldMax, seen.held);
      const free = (): void => {
        seen.held -= credits;
        if (!seen.keepsCredits) pool.request(credits);
      };
      const report = (): void => {
        pool.outcomesBegun(jobs.length);
        timers.schedule(reportMs, () => pool.outcomesEnded(jobs.length));
        timers.schedule(reportMs + 1, free);
      };
      timers.schedule(given.handlerMs ?? handlerMs, () => {
        for (const job of jobs) pool.ended(keyOf(source, job));
        if (reportMs === 0) free();
        else report();
      });
      return true;
    };
    return pool.join({ type, worker: 'w', timeoutMs: 60_000, fetchVariables: [], tenantIds: [], deliver }, membership);
  });
  pool.request(max);
  const add = (type: string, count: number, index = 0): void => partitions[index % partitions.length]?.add(type, count);
  const count = (type: string): number => seen.order.filter((other) => other === type).length;
  return { pool, members, partitions, list, timers, seen, add, count, run: (ms: number) => scheduler.runFor(ms) };
}

test.each([1, 3])('idle types cost no throughput and no second activation, with %i partitions', async (partitionCount) => {
  const work = async (types: Record<string, object>) => {
    const worker = openWorker(8, types, { partitionCount });
    for (let index = 0; index < partitionCount; index++) worker.add('work', 10_000, index);
    await worker.run(600);
    return worker;
  };
  const [alone, beside] = [await work({ work: {} }), await work({ a: {}, b: {}, work: {} })];
  expect(alone.count('work')).toBeGreaterThan(700);
  expect(beside.count('work')).toBeGreaterThan(0.99 * alone.count('work'));
  expect(beside.seen.givenBack).toBe(0);
});

test('one credit serves whichever type has a job, on any partition', async () => {
  const { add, run, seen } = openWorker(1, { a: {}, b: {}, c: {} }, { partitionCount: 2 });
  for (const [index, type] of ['c', 'b', 'a', 'c'].entries()) {
    await run(7);
    add(type, 1, index);
    await run(2);
    expect(seen.order.at(-1)).toBe(type);
  }
  expect(seen.givenBack).toBe(0);
});

test.each([1, 12])('%i credits are divided by share, and all partitions are served', async (max) => {
  const { add, run, count, partitions } = openWorker(max, { a: { share: 3 }, b: {} }, { partitionCount: 2 });
  for (const index of [0, 1]) for (const type of ['a', 'b']) add(type, 10_000, index);
  await run(1_200);
  expect(count('a') / count('b')).toBeCloseTo(3, 0);
  for (const { waiting } of partitions) expect(waiting.get('b')).toBeLessThan(10_000 - count('b') / 3);
});

test.each([
  [1, 1, 4],
  [1, 3, 4],
  [3, 1, 6],
])(
  'a slow type with share %i holds no more than that while a fast one has jobs, on %i partitions',
  async (share, partitionCount, slots) => {
    const { add, run, count } = openWorker(8, { slow: { share, handlerMs: 60_000 }, fast: {} }, { partitionCount });
    for (let index = 0; index < 3; index++) for (const type of ['slow', 'fast']) add(type, 50, index);
    await run(150);
    expect(count('slow')).toBe(slots);
    await run(500 + KEPT_MS.all);
    expect([count('slow'), count('fast')]).toEqual([8, 150]);
  },
);

test('partitions that are late now and then do not hand the slots of a fast type to a slow one', async () => {
  const { add, run, count, partitions } = openWorker(8, { slow: { handlerMs: 60_000 }, fast: {} }, { partitionCount: 3 });
  for (let index = 0; index < 3; index++) for (const type of ['slow', 'fast']) add(type, 1_000, index);
  for (const commitMs of [1, 4 * RESERVATION_MS, 3, 8 * RESERVATION_MS, 1]) {
    for (const { state } of partitions) state.commitMs = commitMs;
    await run(300 + commitMs / 2);
  }
  await run(1_000);
  expect(count('slow')).toBe(4);
});

test('a type whose jobs came while a slow one had all slots gets its share when they come free', async () => {
  const { add, run, count } = openWorker(8, { slow: { handlerMs: 2_000 }, fast: {} });
  add('slow', 100);
  await run(1_000);
  add('fast', 1_000);
  await run(1_100);
  expect(count('slow')).toBe(8 + 4);
});

test('a higher priority goes first, also when its job comes while the worker is full, and a lower one does not starve', async () => {
  const { add, run, seen, count } = openWorker(1, { low: {}, high: { priority: 1 } }, { handlerMs: 500 });
  add('low', 100);
  await run(200);
  add('high', 100);
  await run(LOW_PRIORITY_WAIT_MS_MAX - 1_000);
  expect(seen.order.slice(0, 2)).toEqual(['low', 'high']);
  expect(count('low')).toBe(1);
  await run(2_000);
  expect(count('low')).toBe(2);
});

test('credits are saved up for a heavy job, but not for a heavy type without jobs', async () => {
  const { add, run, count } = openWorker(4, { heavy: { weight: 4 }, light: {} });
  add('light', 10_000);
  await run(300);
  expect(count('light')).toBeGreaterThan(190);
  add('heavy', 3);
  await run(300);
  expect(count('heavy')).toBe(3);
});

test('a limited type gets no more jobs than its own credits, and leaves the pool to the others', async () => {
  const { add, run, count, members } = openWorker(8, { limited: { limited: true }, free: {} });
  members[0]?.request(3);
  add('limited', 10);
  add('free', 50);
  await run(200);
  expect([count('limited'), count('free')]).toEqual([3, 50]);
});

test('a full worker leaves new jobs to other workers', async () => {
  const { add, run, seen, partitions } = openWorker(1, { a: {}, b: {}, c: {} }, { handlerMs: 10_000 });
  await run(1);
  add('a', 1);
  await run(2);
  add('b', 1);
  await run(3 * LINGER_MS);
  add('c', 1);
  await run(100);
  expect(seen).toMatchObject({ order: ['a'], givenBack: 1 });
  expect(Object.fromEntries(partitions[0]?.waiting ?? [])).toEqual({ a: 0, b: 1, c: 1 });
});

test('a partition that hangs does not keep the credits, and an added one is served', async () => {
  const { add, run, count, partitions, list, timers } = openWorker(1, { a: {}, b: {} });
  for (const { state } of partitions) state.commitMs = 60_000;
  add('a', 5);
  await run(1);
  const added = openPartition(2, timers);
  added.add('b', 5);
  list.add(added as unknown as Partition);
  await run(RESERVATION_MS + 100);
  expect(count('b')).toBe(5);
});

test.each([2 * LINGER_MS, 2 * RESERVATION_MS])('all jobs are sent when an activation takes %i ms', async (commitMs) => {
  const { add, run, seen, partitions } = openWorker(1, { a: {}, b: {}, c: {} }, { partitionCount: 3 });
  for (const [index, { state }] of partitions.entries()) {
    state.commitMs = commitMs;
    for (const type of ['a', 'b', 'c']) add(type, 2, index);
  }
  await run(18 * 3 * commitMs);
  expect(seen.order).toHaveLength(18);
});

test('with slow partitions, few jobs are activated twice', async () => {
  const { add, run, seen, partitions } = openWorker(5, { a: {}, b: {}, c: {} }, { partitionCount: 3, handlerMs: 300 });
  for (const { state } of partitions) state.commitMs = 300;
  for (let round = 0; round < 100; round++) {
    for (const [index, type] of ['a', 'b', 'c'].entries()) add(type, 1, round + index);
    await run(200);
  }
  await run(60_000);
  expect(seen.order).toHaveLength(300);
  expect(seen.givenBack).toBeLessThan(5);
});

test('credits that are taken back bring no jobs', async () => {
  const { add, run, pool, seen } = openWorker(5, { a: {}, b: {} }, { handlerMs: 10_000 });
  await run(1);
  add('a', 9);
  expect(pool.takeBack(3)).toBe(3);
  await run(100);
  expect(seen.order).toHaveLength(2);
});

test('every job is sent once, and never beyond the credits', async () => {
  const membership = fc.record({ share: fc.integer({ min: 1, max: 4 }), priority: fc.nat(2), weight: fc.integer({ min: 1, max: 3 }) });
  const step = fc.record({ type: fc.constantFrom('a', 'b', 'c'), count: fc.integer({ min: 1, max: 8 }), index: fc.nat(2), ms: fc.nat(40) });
  const types = fc.record({ a: membership, b: membership, c: membership });
  const handler = fc.constantFrom(1, 15, 90);
  await fc.assert(
    fc.asyncProperty(
      types,
      fc.array(step, { maxLength: 12 }),
      fc.integer({ min: 3, max: 9 }),
      handler,
      async (given, steps, max, handlerMs) => {
        const { add, run, seen } = openWorker(max, given, { partitionCount: 3, handlerMs });
        for (const { type, count, index, ms } of steps) {
          add(type, count, index);
          await run(ms);
        }
        await run(30_000);
        expect(seen.order).toHaveLength(steps.reduce((sum, { count }) => sum + count, 0));
        expect(seen.heldMax).toBeLessThanOrEqual(max);
      },
    ),
    { numRuns: 60 },
  );
});

test.each([1, 3])(
  'the next jobs are activated while outcomes are committed, and wait for their credits: %i partitions',
  async (partitionCount) => {
    const worker = openWorker(6, { light: {}, heavy: { weight: 2 } }, { partitionCount, handlerMs: 1, reportMs: 10 });
    for (const [index, { state }] of worker.partitions.entries()) {
      state.commitMs = 10;
      worker.add('light', 1_000, index);
    }
    await worker.run(1_200);
    // A job takes 12 ms, and would take 22 ms with an activation of its own.
    expect(worker.count('light')).toBeGreaterThan(550);
    expect(worker.seen.givenBack).toBe(0);
    worker.add('heavy', 1_000);
    await worker.run(600);
    expect(worker.count('heavy')).toBeGreaterThan(40);
    expect(worker.seen.heldMax).toBe(6);
  },
);

test('jobs that were activated for credits that never come are given back, and no further ones are held', async () => {
  const worker = openWorker(6, { work: {} }, { handlerMs: 1, reportMs: 10 });
  worker.seen.keepsCredits = true;
  worker.add('work', 100);
  await worker.run(2 * RESERVATION_MS);
  const { givenBack } = worker.seen;
  await worker.run(2_000);
  expect([worker.count('work'), worker.partitions[0]?.waiting.get('work'), worker.seen.givenBack]).toEqual([6, 94, givenBack]);
});

test('a pass of the pool does not look at idle types, and they still get their jobs at once', async () => {
  const idle = Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`idle-${index}`, {}]));
  const worker = openWorker(400, { work: {}, ...idle });
  await worker.run(100);
  const looks = worker.members.slice(1).map((member) => vi.spyOn(member, 'nextLane'));
  for (let step = 0; step < 100; step++) {
    worker.add('work', 1);
    await worker.run(1);
  }
  expect(Math.max(...looks.map(({ mock }) => mock.calls.length))).toBeLessThan(15);
  worker.add('idle-6', 1);
  await worker.run(2);
  expect(worker.count('idle-6')).toBe(1);
});

test('a burst that a standing offer has brought is not given back while the worker keeps returning credits', async () => {
  const worker = openWorker(6, { work: {} }, { partitionCount: 3, handlerMs: 0, reportMs: 14 });
  // Each partition is left with an offer for all credits.
  for (const index of [0, 1, 2]) {
    worker.add('work', 1, index);
    await worker.run(100);
  }
  await worker.run(1_500);
  for (const index of [0, 1, 2]) worker.add('work', 6, index);
  await worker.run(200);
  expect([worker.count('work'), worker.seen.givenBack]).toEqual([21, 0]);
});
