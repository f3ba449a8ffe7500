/** A pool that the broker refills: in any order of messages, worker and broker agree on its credits afterwards. */
import { setImmediate as turn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CreditPool, type SourceCredits } from '../flow-control/credit-pool.ts';
import { realTiming } from '../time/timing.ts';
import type { CreditWindow, RefillingPool } from './credit-window.ts';
import { StreamPools } from './stream-pools.ts';

/** `late`: the outcome of a job that holds no credit. `stuck`: the worker has stopped waiting for the result, and keeps the job for a while. */
type Ending = 'written' | 'gone' | 'late' | 'stuck';

class World {
  readonly #timing = { ...realTiming, soon: queueMicrotask, after: () => () => {} };
  readonly #toBroker: (() => void)[] = [];
  readonly #toWorker: (() => void)[] = [];
  readonly #streamPools: StreamPools;
  readonly #members: SourceCredits[];
  readonly #running: SourceCredits[] = [];
  readonly #stuck: SourceCredits[] = [];
  readonly #stream: RefillingPool;
  #window: CreditWindow | undefined;
  #rival: SourceCredits | undefined;
  readonly pool: CreditPool;
  brokerCredits = 0;
  creditMessages = 0;
  surplus = 0;

  constructor(max: number, creditsMax = 100) {
    this.pool = new CreditPool(max, this.#timing);
    const jobType = this.pool.addJobType({ name: 'pool' });
    this.#streamPools = new StreamPools((reclaim) => this.pool.addSource({ jobType, reclaim }));
    this.#stream = {
      creditsMax,
      refill: undefined,
      addCredits: (count) => {
        this.creditMessages++;
        this.#toBroker.push(() => (this.brokerCredits += count));
      },
      takeCredits: (count) => new Promise((resolve) => this.#toBroker.push(() => this.#take(count, resolve))),
    };
    const { credits } = (this.#window = this.#streamPools.join(this.#stream));
    this.#members = [1, Math.min(2, max)].map((weight) =>
      this.pool.addSource({ jobType: this.pool.addJobType({ name: `of ${weight}`, weight }), pool: credits }),
    );
  }

  sendJob(isHeavy: boolean): void {
    const member = this.#members.at(Number(isHeavy)) as SourceCredits;
    const { weight } = member.jobType;
    if (this.#window === undefined || this.brokerCredits < weight) return;
    this.brokerCredits -= weight;
    this.#toWorker.push(() => {
      if (this.#window?.spend(1, 1, weight) !== 1) return void this.surplus++;
      member.hold(1);
      this.#running.push(member);
    });
  }

  endJob(ending: Ending): void {
    const member = ending === 'late' ? undefined : this.#running.shift();
    if (member === undefined && ending !== 'late') return;
    const isRefilled = this.#stream.refill?.isWanted() === true && ending !== 'gone';
    this.#toBroker.push(() => {
      if (isRefilled) this.brokerCredits++;
      this.#toWorker.push(() => {
        if (isRefilled) this.#stream.refill?.onAdded(1);
        if (ending === 'stuck' && member) this.#stuck.push(member);
        else member?.release(1);
      });
    });
  }

  /** Another source appears and takes a credit, or leaves. */
  toggleRival(): void {
    const rival = this.#rival;
    this.#rival = rival ? undefined : this.pool.addSource({ jobType: this.pool.addJobType({ name: 'rival' }) });
    void this.#rival?.request(1);
    rival?.close();
    rival?.cancelRequested(rival.requested);
  }

  /** The last member leaves when no job can arrive any more. Outcomes may be on their way. */
  async leave(): Promise<void> {
    while (this.#toWorker.length > 0) await this.step('worker');
    this.#streamPools.leave(this.#stream);
    this.#window = undefined;
  }

  async step(receiver: 'broker' | 'worker'): Promise<void> {
    (receiver === 'broker' ? this.#toBroker : this.#toWorker).shift()?.();
    await turn();
  }

  async deliverAll(): Promise<void> {
    do {
      await this.step('broker');
      await this.step('worker');
    } while (this.#toBroker.length + this.#toWorker.length > 0);
  }

  async finish(): Promise<void> {
    if (this.#rival) this.toggleRival();
    await this.deliverAll();
    while (this.#running.length > 0) this.endJob('written');
    await this.deliverAll();
    for (const member of this.#stuck.splice(0)) member.release(1);
    await this.deliverAll();
  }

  get counted(): number {
    return this.#window?.atBroker ?? 0;
  }

  #take(count: number, resolve: (taken: number) => void): void {
    const taken = Math.min(count, this.brokerCredits);
    this.brokerCredits -= taken;
    this.#toWorker.push(() => resolve(taken));
  }
}

async function workOn(world: World, jobs: number): Promise<World> {
  await world.deliverAll();
  for (let count = 0; count < jobs; count++) {
    world.sendJob(false);
    await world.deliverAll();
    world.endJob('written');
    await world.deliverAll();
  }
  return world;
}

test('a worker whose only source is the pool sends its credits once', async () => {
  expect(await workOn(new World(1), 3)).toMatchObject({ creditMessages: 1, brokerCredits: 1, surplus: 0 });
});

test('a worker sends each credit itself if the pool cannot keep all, or if it has another source', async () => {
  expect(await workOn(new World(1, 1), 3)).toMatchObject({ creditMessages: 4, brokerCredits: 1, surplus: 0 });
  const shared = await workOn(new World(2), 0);
  shared.toggleRival();
  expect((await workOn(shared, 3)).creditMessages).toBeGreaterThanOrEqual(4);
});

const steps = fc.oneof(
  { weight: 8, arbitrary: fc.constantFrom('broker', 'worker') },
  { weight: 4, arbitrary: fc.constantFrom('light', 'heavy') },
  { weight: 3, arbitrary: fc.constant('written') },
  { weight: 2, arbitrary: fc.constantFrom('gone', 'late', 'stuck', 'rival') },
);

test('no credit is lost or made up', async () => {
  const run = async (max: number, script: readonly string[], leaves: boolean): Promise<void> => {
    const world = await workOn(new World(max), 0);
    for (const step of script) {
      if (step === 'broker' || step === 'worker') await world.step(step);
      else if (step === 'light' || step === 'heavy') world.sendJob(step === 'heavy');
      else if (step === 'rival') world.toggleRival();
      else world.endJob(step as Ending);
    }
    if (leaves) await world.leave();
    await world.finish();
    expect(world.brokerCredits).toBe(world.counted);
    expect(world.pool).toMatchObject({ held: 0, requested: leaves ? 0 : max });
    if (!script.some((step) => ['late', 'stuck', 'rival'].includes(step))) expect(world.surplus).toBe(0);
  };
  await fc.assert(fc.asyncProperty(fc.integer({ min: 1, max: 4 }), fc.array(steps, { maxLength: 60, size: 'max' }), fc.boolean(), run), {
    numRuns: Number(process.env['SEEDS'] ?? 300),
  });
});
