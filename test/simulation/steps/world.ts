/** One seed: two workers run a random handler on real engines, while workers and leaders are killed and the instance moves. */
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { retry } from '../../../workers/src/interceptors/retry.ts';
import type { RunningWorker } from '../../../workers/src/lifecycle/running-worker.ts';
import { silentLogger } from '../../../workers/src/telemetry/log.ts';
import { pause, type Timing } from '../../../workers/src/time/timing.ts';
import { worker } from '../../../workers/src/worker.ts';
import type { Outcome as SeedOutcome } from '../simulation.ts';
import { Clock } from '../workers/clock.ts';
import { pick } from '../workers/plan.ts';
import { type ChildInput, childResult, DurableLeaves } from './durable-leaves.ts';
import { differenceFromOrdinary, drawProgram, interpret, type Outcome, type Part } from './program.ts';
import { SimFleet } from './sim-fleet.ts';
import { FIRST_SLEEP, SimGateway } from './sim-gateway.ts';

/** A handler that has not ended by then hangs, ms. */
const END_MS = 600_000;
const FAULTS_MAX = 8;
const FAULTS = ['worker killed', 'worker killed', 'leaders killed', 'leaders killed', 'moved', 'moved', 'drained'] as const;
const PLACES = [
  { clusterId: 0, partitionId: 1 },
  { clusterId: 0, partitionId: 2 },
  { clusterId: 1, partitionId: 1 },
];

interface Process {
  readonly running: RunningWorker;
  kill(): void;
}

class World {
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #fleet: SimFleet;
  readonly #program: Part;
  readonly #processes: Process[] = [];
  readonly #leaves = new DurableLeaves('', {
    fail: (problem) => this.#fail(problem),
    publish: (message, delayMs) => {
      const value = { ...message, variables: JSON.stringify(message.variables) };
      this.#clock.after(delayMs, () => this.#fleet.at(() => this.#fleet.submit(0, 'MESSAGE', 'PUBLISH', value)));
    },
  });
  readonly #hasOldJournal: boolean;
  #faultsLeft: number;
  #result: Outcome | undefined;
  readonly counts: Record<string, number> = {};
  failure = '';

  constructor(seed: number) {
    this.#random = createSeededRandom(seed);
    this.#hasOldJournal = seed % 2 === 1;
    this.#program = drawProgram(this.#random);
    for (const kind of ['loop', 'all', 'race', 'first', 'try'])
      if (JSON.stringify(this.#program).includes(`"kind":"${kind}"`)) this.#count(`handlers with ${kind}`);
    this.#faultsLeft = this.#random.integer(FAULTS_MAX + 1);
    this.#clock = new Clock(this.#random);
    this.#fleet = new SimFleet(this.#clock);
    this.#fleet.listeners.add(() => {
      for (const event of this.#fleet.newEvents()) this.#read(event);
    });
  }

  get nowMs(): number {
    return this.#clock.nowMs;
  }

  async run(): Promise<void> {
    this.#fleet.at(() => this.#fleet.create('main-process'));
    const begun = this.#hasOldJournal && new SimGateway(this.#fleet, this.#clock.worker, this.#random).beginOldJournal('main');
    void Promise.resolve(begun).then(() => this.#processes.push(this.#start(0), this.#start(1)));
    await this.#clock.runUntil(END_MS, () => this.failure !== '' || this.#result !== undefined);
    for (const process of this.#processes) process.kill();
    if (this.#result === undefined) return this.#fail('the handler never ends');
    const difference = await differenceFromOrdinary(this.#program, this.#result);
    if (difference !== undefined) this.#fail(difference);
  }

  #fail(problem: string): void {
    this.failure ||= `${problem}. The handler: ${JSON.stringify(this.#program)}`;
  }

  #count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  #read(event: AnyRecord): void {
    if (event.valueType === 'INCIDENT') this.#fail(`there is an incident: ${event.value.errorMessage}`);
    if (event.valueType === 'JOB' && event.intent === 'POSTPONED' && event.value.handBacks > 0)
      this.#fail(`the run is handed back: ${event.value.errorMessage}`);
    if (event.valueType === 'JOB' && event.intent === 'PARKED') this.#count('parked');
    if (event.valueType === 'JOB' && event.intent === 'COMPLETED' && event.value.type === 'main')
      this.#result = JSON.parse(event.value.variables);
    if (event.valueType !== 'JOURNAL_ENTRY' || event.intent !== 'SETTLED' || event.value.order < 0) return;
    const { kind, value, isFailed, failureCode } = event.value;
    this.#count(isFailed ? 'journalled failures' : `${kind.toLowerCase()}s`);
    if (kind === 'STEP') this.#leaves.confirm(isFailed ? failureCode : (JSON.parse(value) as { path: string }).path);
  }

  #start(index: number): Process {
    const base = this.#clock.worker;
    let isAlive = true;
    const timing: Timing = {
      ...base,
      after: (delayMs, run) => base.after(delayMs, () => isAlive && run()),
      soon: (run) => base.soon(() => isAlive && run()),
    };
    const gateway = new SimGateway(this.#fleet, timing, this.#random);
    gateway.onWritten = () => this.#maybeFault(index);
    const use = this.#random.integer(3) === 0 ? [retry()] : [];
    const options = { source: 'poll', lease: '3s', maxLostLeases: 100, leakDetection: false, log: silentLogger } as const;
    const running = worker({ ...options, gateway, timing, use, name: `worker-${index}` })
      .task('main', async (_job, ctx) => {
        this.#count('runs');
        if (this.#hasOldJournal) await ctx.sleep(FIRST_SLEEP, 0);
        const run = { ctx, timing, onStep: () => this.#maybeFault(index) };
        return interpret(this.#program, {
          leaf: (leaf, name, path, value) => this.#leaves.run(run, leaf, this.#hasOldJournal ? name : path, path, value),
        });
      })
      .task<ChildInput>('child', async ({ variables }) => {
        await pause(timing, pick(this.#random, [0, 300]));
        return childResult(variables);
      })
      .run();
    return { running, kill: () => void (isAlive = false) };
  }

  /** Faults come right at a step or a write, where they do the most harm, or some time after. */
  #maybeFault(index: number): void {
    const random = this.#random;
    if (this.#faultsLeft === 0 || random.integer(4) > 0) return;
    this.#faultsLeft -= 1;
    this.#clock.after(pick(random, [0, 0, 3, 100, 1_000]), () => this.#cause(pick(random, FAULTS), index));
  }

  #cause(fault: (typeof FAULTS)[number], index: number): void {
    const fleet = this.#fleet;
    if (fault === 'moved') {
      const [root] = fleet.roots();
      if (root !== undefined) fleet.at(() => fleet.to(root, 'INSTANCE_MOVE', 'MOVE', pick(this.#random, PLACES)));
      if (fleet.roots()[0] !== root) this.#count(fault);
      return;
    }
    this.#count(fault);
    if (fault === 'leaders killed') return fleet.killLeaders(pick(this.#random, [50, 500, 4_000]));
    if (fault === 'drained') void this.#processes[index]?.running.drain();
    else this.#processes[index]?.kill();
    this.#processes[index] = this.#start(index);
  }
}

export async function runSeed(seed: number): Promise<SeedOutcome> {
  const world = new World(seed);
  await world.run();
  const { failure, counts, nowMs } = world;
  return { failure, virtualMs: nowMs, hash: JSON.stringify([nowMs, counts]), story: [], marks: counts };
}
