/** Tests that pools, streams and polls get the jobs of several partitions in order, over real dispatches on a simulated clock. */
import { describe, expect, test } from 'vitest';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { JobDispatch } from '../../../partition/replica/jobs/job-dispatch.ts';
import type { ActivatedJob, Answer } from '../../../partition/replica/partition.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { JobSource, JobSources, LeasedJob } from '../context/job-source.ts';
import { CreditPool } from './credit-pool/credit-pool.ts';
import { JobOrders } from './job-order.ts';
import { SharedDemand } from './shared-demand.ts';

const SELECTION = { type: 't', worker: 'w', timeoutMs: 60_000, fetchVariables: [], tenantIds: [] };
const CREDITS = 4;
const HANDLER_MS = 20;

interface Job {
  readonly name: string;
  readonly priority: number;
  readonly createdMs: number;
}

const NO_JOB: Job = { name: '', priority: 0, createdMs: 0 };

/** The key of a job is its index in `jobs`. */
function openPartition(commitMs: number, jobs: Job[], timers: Timers, nowMs: () => number) {
  const jobOf = (key: number): Job => jobs[key] ?? NO_JOB;
  const state = { commitMs, tells: true, givenBack: 0, waiting: [] as number[] };
  const enqueue = (keys: readonly number[]): void => {
    state.waiting = [...state.waiting, ...keys].sort((a, b) => jobOf(b).priority - jobOf(a).priority || a - b);
    dispatch.available('t');
  };
  const giveBack = (keys: readonly number[]): void => {
    state.givenBack += keys.length;
    enqueue(keys);
  };
  const process = (command: AnyCommand): Answer => {
    if (command.valueType !== 'JOB_BATCH') {
      giveBack([command.key]);
      return { kind: 'unavailable', reason: '', written: 'no' };
    }
    const jobKeys = state.waiting.splice(0, command.value.maxJobsToActivate);
    const value = { ...command.value, jobKeys, jobs: jobKeys.map(() => valueTypes.JOB.codec.initial) };
    return { kind: 'record', record: { valueType: 'JOB_BATCH', recordType: 'EVENT', value } as unknown as AnyRecord, position: 1 };
  };
  const submit = (command: AnyCommand) => new Promise<Answer>((ok) => timers.schedule(state.commitMs, () => ok(process(command))));
  const dispatch = new JobDispatch({ countWaiting: () => state.waiting.length, submit, timers });
  const runOf = (key: number) => ({ jobs: 1, priority: jobOf(key).priority, ageMs: nowMs() - jobOf(key).createdMs });
  const source = {
    openDemand: dispatch.open.bind(dispatch),
    nextJobs: async () => (state.tells ? state.waiting.slice(dispatch.reserved('t')).map(runOf) : undefined),
    giveBack: (given: readonly ActivatedJob[]) => giveBack(given.map(({ key }) => key)),
  } as unknown as JobSource;
  return { state, source, enqueue };
}

/** The first partition answers fastest, as that of the gateway's own broker does. */
function openGateway() {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const timers = createSimTimers(scheduler);
  const nowMs = (): number => scheduler.elapsedMs();
  const jobs: Job[] = [];
  const partitions = [1, 2, 3].map((commitMs) => openPartition(commitMs, jobs, timers, nowMs));
  const all = partitions.map(({ source }) => source);
  const orders = new JobOrders({ sources: () => all, clock: { monotonicMs: nowMs }, timers });
  const sources: JobSources = { all, onAdded: () => () => undefined, orderOf: (selection) => orders.of(selection) };
  const served: string[] = [];
  const receive = (done: (count: number) => void) => (_: JobSource, given: readonly LeasedJob[]) => {
    for (const { key } of given as ActivatedJob[]) served.push((jobs[key] ?? NO_JOB).name);
    timers.schedule(HANDLER_MS, () => done(given.length));
    return true;
  };
  const workers = {
    pool(): void {
      const pool = new CreditPool({ sources, timers, nowMs });
      pool.join({ ...SELECTION, deliver: receive((count) => pool.request(count)) }, { share: 1, priority: 0, weight: 1, limited: false });
      pool.request(CREDITS);
    },
    stream(): void {
      const demand: SharedDemand = new SharedDemand(sources, { ...SELECTION, deliver: receive((count) => demand.request(count)) });
      demand.request(CREDITS);
    },
    polls(): void {
      let isOpen = true;
      const again = (): void => {
        if (!isOpen) return;
        isOpen = false;
        void demand.close();
        workers.polls();
      };
      const demand: SharedDemand = new SharedDemand(sources, { ...SELECTION, deliver: receive(again) });
      demand.request(CREDITS);
    },
  };
  const add = async (index: number, name: string, count: number, priority = 0): Promise<void> => {
    partitions[index]?.enqueue(Array.from({ length: count }, () => jobs.push({ name, priority, createdMs: nowMs() }) - 1));
    await scheduler.runFor(1);
  };
  const [first, , last] = partitions.map(({ state }) => state);
  if (first === undefined || last === undefined) throw new Error('Expected three partitions');
  const givenBack = (): number => partitions.reduce((sum, { state }) => sum + state.givenBack, 0);
  const count = (name: string): number => served.filter((other) => other === name).length;
  return { sources, workers, add, served, count, first, last, givenBack, run: (ms: number) => scheduler.runFor(ms) };
}

describe.each(['pool', 'stream', 'polls'] as const)('%s', (kind) => {
  test('gets the oldest jobs first, wherever they are, and few are activated in vain', async () => {
    const { add, workers, served, run, givenBack } = openGateway();
    await add(2, 'a', 100);
    await add(1, 'b', 100);
    await add(2, 'c', 100);
    await add(0, 'd', 100);
    workers[kind]();
    await run(3_000);
    expect(served).toHaveLength(400);
    // Nothing is known before the first delivery, and a claim that was lost waits for the next look.
    const overtaken = served.map((name, index) => served.slice(0, index).filter((earlier) => earlier > name).length);
    expect(Math.max(...overtaken)).toBeLessThanOrEqual(4 * CREDITS);
    expect(givenBack()).toBeLessThanOrEqual(2 * CREDITS);
  });

  test('new jobs at an empty partition wait behind the backlog of another, unless their priority is higher', async () => {
    const { add, workers, count, run } = openGateway();
    await add(2, 'old', 1_000);
    workers[kind]();
    await run(200);
    for (let step = 0; step < 50; step++) await Promise.all([add(0, 'new', 1), run(10)]);
    expect(count('new')).toBeLessThanOrEqual(CREDITS);
    await add(1, 'urgent', 10, 5);
    await run(250);
    expect(count('urgent')).toBe(10);
  });

  test('goes on at once when the claimed jobs are gone', async () => {
    const { add, workers, count, run, last } = openGateway();
    await add(2, 'old', 1_000);
    await add(0, 'new', 1_000);
    workers[kind]();
    await run(200);
    const before = count('new');
    last.waiting = [];
    await run(100);
    expect(count('new') - before).toBeGreaterThanOrEqual(3 * CREDITS);
  });

  test('a partition that has the oldest jobs and commits nothing holds up little', async () => {
    const { add, workers, count, run, last } = openGateway();
    await add(2, 'old', 1_000);
    await add(0, 'new', 1_000);
    workers[kind]();
    await run(200);
    last.commitMs = 60_000;
    await run(4_000);
    expect(count('new')).toBeGreaterThan(0.7 * CREDITS * (4_000 / HANDLER_MS));
  });

  test('a partition that does not tell what waits is still served', async () => {
    const { add, workers, count, run, first } = openGateway();
    first.tells = false;
    await add(2, 'old', 1_000);
    await add(0, 'new', 20);
    workers[kind]();
    await run(500);
    expect(count('new')).toBe(20);
  });
});

test('a poll that does not wait finds the jobs of other partitions when the claimed ones are gone', async () => {
  const { add, sources, last, run } = openGateway();
  await add(2, 'old', 10);
  await add(0, 'new', 10);
  sources.orderOf?.(SELECTION)?.look();
  await run(1);
  last.waiting = [];
  const demand = new SharedDemand(sources, { ...SELECTION, deliver: () => true });
  demand.request(CREDITS);
  const found = demand.probed();
  await run(10);
  expect(await found).toBe(true);
});
