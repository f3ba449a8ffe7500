/**
 * The invariants of the credit pool under any order of events: never more credits in use than there
 * are, none lost, no source starved.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { CreditPool, type SourceCredits } from './credit-pool.ts';
import { createTokenBucket } from './token-bucket.ts';

type Operation =
  | { readonly kind: 'request'; readonly source: number; readonly limit: number }
  | { readonly kind: 'receive' | 'cancel' | 'release'; readonly source: number; readonly part: number }
  | { readonly kind: 'poll'; readonly source: number; readonly got: number }
  | { readonly kind: 'pause' | 'resume'; readonly jobType: number }
  | { readonly kind: 'wait'; readonly milliseconds: number };

const operation = (sources: number): fc.Arbitrary<Operation> => {
  const source = fc.nat(sources - 1);
  return fc.oneof(
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('request' as const), source, limit: fc.integer({ min: 1, max: 40 }) }) },
    {
      weight: 6,
      arbitrary: fc.record({
        kind: fc.constantFrom('receive', 'cancel', 'release'),
        source,
        part: fc.double({ min: 0, max: 1, noNaN: true }),
      }),
    },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('poll' as const), source, got: fc.nat(10) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('pause', 'resume'), jobType: fc.nat(2) }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('wait' as const), milliseconds: fc.nat(50) }) },
  );
};

const shape = fc.record({
  max: fc.integer({ min: 3, max: 40 }),
  jobTypes: fc.array(
    fc.record({
      max: fc.integer({ min: 1, max: 20 }),
      weight: fc.integer({ min: 1, max: 3 }),
      share: fc.constantFrom(0.5, 1, 4),
      priority: fc.nat(1),
      rated: fc.boolean(),
    }),
    { minLength: 3, maxLength: 3 },
  ),
  elastic: fc.array(fc.boolean(), { minLength: 5, maxLength: 5 }),
});

describe('credit pool', () => {
  test('holds held + requested <= max for pool and job types, and ends with every credit free', async () => {
    await fc.assert(
      fc.asyncProperty(shape, fc.array(operation(5), { maxLength: 120 }), async (world, operations) => {
        const timing = createVirtualTiming();
        const pool = new CreditPool(world.max, timing);
        const jobTypes = world.jobTypes.map((jobType, index) => {
          const demandLimits = jobType.rated ? [createTokenBucket({ jobs: 5, perMs: 20 }, timing)] : [];
          return pool.addJobType({ name: `type-${index}`, ...jobType, demandLimits });
        });
        const sources: SourceCredits[] = [];
        const pending = new Set<SourceCredits>();
        for (const [index, elastic] of world.elastic.entries()) {
          const jobType = jobTypes[index % jobTypes.length];
          if (!jobType) throw new Error('no job type');
          const reclaim = (jobs: number) => Math.min(jobs, sources[index]?.requested ?? 0);
          sources.push(pool.addSource({ jobType, ...(elastic ? { reclaim } : {}) }));
        }
        const check = () => {
          expect(pool.held + pool.requested).toBeLessThanOrEqual(pool.max);
          expect(pool.held).toBe(jobTypes.reduce((sum, jobType) => sum + jobType.held * jobType.weight, 0));
          expect(pool.requested).toBe(sources.reduce((sum, source) => sum + source.requested * source.jobType.weight, 0));
          for (const jobType of jobTypes) expect(jobType.held + jobType.requested).toBeLessThanOrEqual(jobType.max);
        };
        for (const step of operations) {
          if (step.kind === 'wait') await timing.advance(step.milliseconds);
          else if ('jobType' in step) {
            if (step.kind === 'pause') jobTypes[step.jobType]?.pause();
            else jobTypes[step.jobType]?.resume();
          } else {
            const source = sources[step.source];
            if (!source) throw new Error('no source');
            if (step.kind === 'request' && !pending.has(source)) {
              pending.add(source);
              void source.request(step.limit).then(() => pending.delete(source));
            } else if (step.kind === 'receive') source.received(Math.floor(source.requested * step.part));
            else if (step.kind === 'cancel') source.cancelRequested(Math.floor(source.requested * step.part));
            else if (step.kind === 'release') source.release(Math.floor(source.held * step.part));
            else if (step.kind === 'poll') source.reportPoll(5, step.got);
          }
          check();
        }
        await timing.settle();
        check();
        for (const jobType of jobTypes) jobType.resume();
        // Every source that still waits gets credits once some are free again.
        for (let round = 0; round < 40 && pending.size > 0; round += 1) {
          for (const source of sources) {
            source.cancelRequested(source.requested);
            source.release(source.held);
          }
          await timing.advance(20);
          check();
        }
        expect(pending.size).toBe(0);
        for (const source of sources) {
          source.cancelRequested(source.requested);
          source.release(source.held);
        }
        expect(pool.held + pool.requested).toBe(0);
      }),
      { numRuns: 60 },
    );
  });

  test('gives one source everything that is free', async () => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(32, timing);
    const source = pool.addSource({ jobType: pool.addJobType({ name: 'only' }) });
    expect(await source.request(1_000)).toBe(32);
    source.received(32);
    const next = source.request(1_000);
    source.release(3);
    source.release(2);
    expect(await next).toBe(5);
  });

  test('a busy type cannot starve a rare one', async () => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(4, timing);
    const busy = pool.addSource({ jobType: pool.addJobType({ name: 'busy' }) });
    const rare = pool.addSource({ jobType: pool.addJobType({ name: 'rare' }) });
    const served = { busy: 0, rare: 0 };
    const work = async (source: SourceCredits, name: 'busy' | 'rare') => {
      for (let jobs = await source.request(100); jobs > 0; jobs = await source.request(100)) {
        served[name] += jobs;
        source.reportPoll(jobs, jobs);
        source.received(jobs);
        timing.after(10, () => source.release(jobs));
      }
    };
    void work(busy, 'busy');
    await timing.advance(100);
    void work(rare, 'rare');
    const before = served.busy;
    await timing.advance(1_000);
    expect(served.rare).toBeGreaterThan((served.busy - before) * 0.8);
    pool.close();
  });

  test('an idle source keeps one credit only while others share the pool', async () => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(10, timing);
    const idle = pool.addSource({ jobType: pool.addJobType({ name: 'idle' }) });
    const other = pool.addSource({ jobType: pool.addJobType({ name: 'other' }) });
    expect(await idle.request(100)).toBe(1);
    for (const [requested, granted] of [
      [1, 4],
      [4, 9],
    ] as const) {
      other.reportPoll(requested, requested);
      const jobs = await other.request(100);
      expect(jobs).toBe(granted);
      other.cancelRequested(jobs);
    }
  });

  test('a stream that can be held back gives way to a source with nothing', async () => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(1, timing);
    const jobType = pool.addJobType({ name: 'type' });
    let held = 0;
    const push = pool.addSource({
      jobType,
      reclaim(jobs) {
        const back = Math.min(jobs, held);
        held -= back;
        return back;
      },
    });
    held = await push.request(1);
    expect(held).toBe(1);
    const again = push.request(1);
    const poll = pool.addSource({ jobType });
    expect(await poll.request(10)).toBe(1);
    expect(push.requested).toBe(0);
    poll.cancelRequested(1);
    expect(await again).toBe(1);
  });

  test('heavy jobs are not starved by light ones', async () => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(4, timing);
    const light = pool.addSource({ jobType: pool.addJobType({ name: 'light' }) });
    const heavy = pool.addSource({ jobType: pool.addJobType({ name: 'heavy', weight: 4 }) });
    const served = { light: 0, heavy: 0 };
    const work = async (source: SourceCredits, name: 'light' | 'heavy', holdMs: number) => {
      for (let jobs = await source.request(1); jobs > 0; jobs = await source.request(1)) {
        served[name] += jobs;
        source.received(jobs);
        timing.after(holdMs, () => source.release(jobs));
      }
    };
    void work(light, 'light', 7);
    void work(heavy, 'heavy', 11);
    await timing.advance(2_000);
    expect(served.heavy).toBeGreaterThan(20);
    expect(served.light).toBeGreaterThan(20);
    pool.close();
  });

  test.each([1, 3])('a job type behind one of higher priority gets a job of weight %i each 10 s, and no more', async (weight) => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(4, timing);
    const served = { high: 0, low: 0 };
    const work = async (name: 'high' | 'low', source: SourceCredits) => {
      for (let jobs = await source.request(4); jobs > 0; jobs = await source.request(4)) {
        served[name] += jobs;
        source.received(jobs);
        source.reportPoll(jobs, jobs);
        // The jobs end one after another, so that credits become free one by one.
        for (let job = 0; job < jobs; job += 1) timing.after(100 + 10 * timing.random(), () => source.release(1));
      }
    };
    void work('high', pool.addSource({ jobType: pool.addJobType({ name: 'high', priority: 1 }) }));
    void work('low', pool.addSource({ jobType: pool.addJobType({ name: 'low', weight }) }));
    await timing.advance(61_000);
    expect(served.high).toBeGreaterThan(1_500);
    expect(served.low).toBeGreaterThanOrEqual(5);
    expect(served.low).toBeLessThanOrEqual(7);
    pool.close();
  });

  test('a rate limit keeps the demand down and wakes by itself', async () => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(100, timing);
    const source = pool.addSource({
      jobType: pool.addJobType({ name: 'rated', demandLimits: [createTokenBucket({ jobs: 10, perMs: 1_000 }, timing)] }),
    });
    let total = 0;
    void (async () => {
      for (let jobs = await source.request(100); jobs > 0; jobs = await source.request(100)) {
        total += jobs;
        source.received(jobs);
        source.release(jobs);
      }
    })();
    await timing.advance(5_000);
    expect(total).toBeGreaterThanOrEqual(58);
    expect(total).toBeLessThanOrEqual(61);
    pool.close();
  });

  test('closing answers every waiting request with 0', async () => {
    const timing = createVirtualTiming();
    const pool = new CreditPool(1, timing);
    const jobType = pool.addJobType({ name: 'type' });
    const first = pool.addSource({ jobType });
    expect(await first.request(1)).toBe(1);
    const waiting = pool.addSource({ jobType }).request(1);
    pool.close();
    expect(await waiting).toBe(0);
    expect(await first.request(1)).toBe(0);
  });
});

test('a limit that allows a job again while it is being looked at is not missed', async () => {
  for (let shutCalls = 0; shutCalls < 8; shutCalls += 1) {
    const timing = createVirtualTiming();
    const pool = new CreditPool(4, timing);
    let calls = 0;
    const limit = { allowance: () => (++calls > shutCalls ? 1 : 0), resumesInMs: () => 0 };
    const request = pool.addSource({ jobType: pool.addJobType({ name: 'type', demandLimits: [limit] }) }).request(4);
    let granted = 0;
    void request.then((jobs) => {
      granted = jobs;
    });
    await timing.advance(20);
    expect({ shutCalls, granted }).toEqual({ shutCalls, granted: 1 });
  }
});

test.each(['polls', 'streams'])('with %s, slow jobs leave half of the credits to fast ones', async (kind) => {
  const timing = createVirtualTiming();
  const pool = new CreditPool(32, timing);
  const add = (name: string) => pool.addSource({ jobType: pool.addJobType({ name }), ...(kind === 'streams' && { reclaim: () => 0 }) });
  const work = async (source: SourceCredits, holdMs: number) => {
    for (let jobs = await source.request(100); jobs > 0; jobs = await source.request(100)) {
      if (kind === 'polls') await new Promise<void>((resolve) => timing.after(40, resolve));
      source.received(jobs);
      if (kind === 'polls') source.reportPoll(jobs, jobs);
      for (let job = 0; job < jobs; job += 1) timing.after(holdMs + 10 * (job % 3), () => source.release(1));
    }
  };
  const [slow, fast] = [add('slow'), add('fast')];
  void work(slow, 20_000);
  void work(fast, 50);
  await timing.advance(2_000);
  expect([16, 17]).toContain(slow.held);
  pool.close();
});
