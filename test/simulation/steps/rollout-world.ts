/**
 * One seed: orders go through a rollout with rollbacks, on real workers and a whole broker, because its gateway has a part in
 * retries and mail. Each order has the effects of ordinary code, and ends without an operator unless a step or a release is at fault.
 */
import { crc32 } from 'node:zlib';
import { type Client, createClient } from '@millrace/client';
import { counterOfKey } from '../../../broker/src/core/protocol/key.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { createSimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import { type Job, type JobContext, type RunningWorker, worker } from '../../../workers/src/index.ts';
import { failureOf } from '../broken-promise.ts';
import { SimGrpc } from '../fleet/sim-grpc.ts';
import { Lines } from '../fleet/sim-lines.ts';
import { AppProcess, withAppProcesses } from '../progress/app-process.ts';
import { Brokers } from '../progress/brokers.ts';
import { times } from '../progress/plan.ts';
import type { Outcome } from '../simulation.ts';
import { pick } from '../workers/plan.ts';
import { type Host, type OrderContext, OrderHandler, type OrderInput, type Release } from './order-handler.ts';
import { OrderOperator, runKeyOf } from './order-operator.ts';
import { drawOrderProgram, type Feature, type OrderProgram } from './order-program.ts';
import type { Moment } from './patch-oracle.ts';

const ORDERS = 3;
const WORKERS = 2;
/** Times in milliseconds: until all workers have the new release, until an order counts as stuck, and between two looks. */
const ROLLOUT_MS = 7_000;
const END_MS = 90_000;
const LOOK_MS = 250;
/** The orders come within this time, ms. */
const ENQUEUE_MS = 2_000;
/** A worker learns of a cancellation within a third of its lease, and so aborts a step within this time, ms. */
const ABORT_MS = 1_800;
const LEASE_MS = 3_000;
/** These end an attempt inside its longer steps, ms. */
const DRAIN_DEADLINES_MS = [10, 200, 1_000];
const TIMEOUTS_MS = [250, 1_000];
const CRASHES_MAX = 3;
const DEPLOYMENTS_MAX = 6;

export interface Knobs {
  /** Default: the seed draws them. */
  readonly features?: readonly Feature[];
}

interface Deployed {
  readonly process: AppProcess;
  readonly release: Release;
  running?: RunningWorker;
}

class Rollout {
  readonly story: string[];
  readonly marks: Record<string, number> = {};
  failure = '';
  readonly #random: Random;
  readonly #program: OrderProgram;
  readonly #grpc: SimGrpc;
  readonly #brokers: Brokers;
  readonly #orders: readonly OrderOperator[];
  readonly #ordersByKey = new Map<string, OrderOperator>();
  readonly #records: AnyRecord[] = [];
  readonly #workers: Deployed[] = [];
  #address = '';
  #processCount = 0;
  #crashCount = 0;

  constructor(seed: number, { features }: Knobs) {
    const random = createSeededRandom(seed);
    this.#random = random;
    this.#program = drawOrderProgram(random, features);
    this.story = [JSON.stringify({ ...this.#program, calls: undefined, patches: undefined, messages: undefined })];
    this.#grpc = new SimGrpc(new Lines(createSimScheduler(createSeededRandom(random.uint32())), () => 1 + 4 * random.fraction()));
    this.#brokers = new Brokers({ brokers: 1, partitions: 1 }, this.#grpc, random, () => {});
    const office = this.#newProcess();
    let client: Client | undefined;
    const connected = (): Client => (client ??= createClient({ address: this.#address, env: {} }));
    this.#orders = times(ORDERS, (order) => {
      return new OrderOperator(order, {
        program: this.#program,
        random,
        records: this.#records,
        nowMs: () => this.nowMs,
        idle: () => this.#grpc.lines.scheduler.runFor(0),
        later: (delayMs, calls) => office.after(delayMs, () => void calls(connected())),
        tell: (text) => this.#tell(`order ${order}: ${text}`),
        fail: (problem) => this.#fail(`order ${order}: ${problem}`),
        mark: (name) => this.#mark(name),
      });
    });
  }

  get nowMs(): number {
    return this.#grpc.lines.scheduler.elapsedMs();
  }

  async run(): Promise<void> {
    const { scheduler } = this.#grpc.lines;
    [this.#address = ''] = await this.#brokers.start();
    const beganAtMs = this.nowMs;
    this.#plan();
    while (this.failure === '' && this.#orders.some(({ isDone }) => !isDone)) {
      // An operator sees the events of each call that was answered before the look began.
      const isCalm = this.#orders.map((order) => order.isCalm);
      await scheduler.runFor(LOOK_MS);
      await this.#brokers.readLogs((partition, record) => this.#note(partition, record));
      if (this.nowMs > beganAtMs + ROLLOUT_MS) for (const [index, order] of this.#orders.entries()) if (isCalm[index]) await order.look();
      if (this.nowMs > beganAtMs + ROLLOUT_MS) this.#serveOldWays();
      if (this.nowMs > beganAtMs + END_MS) this.#fail(`order ${this.#orders.findIndex(({ isDone }) => !isDone)} never ends`);
    }
  }

  #plan(): void {
    const random = this.#random;
    const { features } = this.#program;
    const at = (delayMs: number, act: () => void): unknown => this.#grpc.lines.scheduler.at(this.nowMs + delayMs, act);
    const mayMix = features.includes('rollback');
    const releases: Release[] = mayMix ? ['new', 'old', 'old'] : ['new'];
    if (features.includes('bad release')) releases.push('bad');
    const everywhere = (release: Release): unknown => times(WORKERS, (slot) => this.#deploy(slot, release));
    times(WORKERS, (slot) => this.#deploy(slot, mayMix ? pick(random, ['old', 'new', 'new'] as const) : 'old'));
    times(releases.length === 1 ? 1 : 2 + random.integer(DEPLOYMENTS_MAX - 1), () => {
      const [release, slot] = [pick(random, releases), mayMix ? random.integer(WORKERS + 1) : WORKERS];
      return at(random.integer(ROLLOUT_MS - 1_000), () => (slot === WORKERS ? everywhere(release) : this.#deploy(slot, release)));
    });
    at(ROLLOUT_MS - 500, () => everywhere('new'));
    for (const order of this.#orders) {
      const delayMs = random.integer(ENQUEUE_MS);
      order.enqueue(delayMs, ROLLOUT_MS - ENQUEUE_MS);
      if (features.includes('cancel') && random.integer(2) === 0) order.cancel(delayMs + random.integer(ROLLOUT_MS / 2));
    }
  }

  /** As the manual says, one worker keeps the old code of a patch while a run has taken that way. */
  #serveOldWays(): void {
    if (this.#workers[WORKERS] !== undefined) return;
    if (!this.#orders.some(({ isDone, patches }) => !isDone && patches.needsOldCode(this.#program.patches))) return;
    this.#mark('old code kept');
    this.#deploy(WORKERS, 'old');
  }

  /** The worker that has served in this slot drains. */
  #deploy(slot: number, release: Release): void {
    const former = this.#workers[slot];
    if (former?.release === release && former.process.state !== 'dead') return;
    former?.process.after(0, () => void former.running?.drain());
    if (former?.release === 'new' && release === 'old') this.#mark('rollbacks');
    const deployed: Deployed = { process: this.#newProcess(), release };
    const name = `${deployed.process.host} (${release})`;
    const tell = (text: string): void => this.#tell(`${name}: ${text}`);
    this.#workers[slot] = deployed;
    tell(`replaces ${former?.process.host ?? 'nobody'}`);
    const handler = (job: Job<OrderInput>, ctx: OrderContext & JobContext): Promise<object> => {
      const { order: number, scope } = job.variables;
      const order = this.#orders[number] as OrderOperator;
      const host: Host = {
        ...this.#watch(order, job, ctx.signal),
        release,
        onStep: () => this.#maybeCrash(deployed, order),
        onUnaborted: () =>
          void (this.nowMs > order.canceledAtMs + ABORT_MS && this.#fail(`order ${number}: a step outlasts the cancellation`)),
      };
      tell(`runs order ${number} ${scope}`);
      order.ledger.enter(scope, job.id ?? job.key);
      const execution = new OrderHandler(ctx, job.variables, order.ledger, host);
      return scope === '' ? execution.runOrder(this.#program) : execution.runChild(this.#program);
    };
    deployed.process.after(0, () => {
      const clusters = [{ id: 'main', address: this.#address, connect: { env: {} } }];
      const log = { debug: () => {}, info: () => {}, warn: () => {}, error: tell };
      const source = pick(this.#random, ['job-stream', 'job-stream', 'poll'] as const);
      const { features } = this.#program;
      const drain = features.includes('drain deadline') && { drainDeadline: pick(this.#random, DRAIN_DEADLINES_MS) };
      const limit = features.includes('timeout') && release === 'old' && slot < WORKERS ? { timeout: pick(this.#random, TIMEOUTS_MS) } : {};
      const built = worker({ ...drain, clusters, name, log, source, lease: LEASE_MS, maxLostLeases: 100, leakDetection: false });
      deployed.running = built.task<OrderInput>('order', limit, handler).task<OrderInput>('child', handler).run();
    });
  }

  /** Tells the order where an execution stands, and how its worker ends it. */
  #watch(order: OrderOperator, job: Job<OrderInput>, ofAttempt: AbortSignal): Pick<Host, 'note' | 'onTry'> {
    const isOwn = job.variables.scope === '';
    const action = () => ({ jobKey: counterOfKey(BigInt(job.key)), worker: job.worker, atMs: Date.now() });
    const moments: Moment[] = [];
    if (isOwn) order.patches.executions.push({ ...action(), moments });
    ofAttempt.addEventListener('abort', () => {
      const { why, message } = ofAttempt.reason as Error & { readonly why?: string };
      if (why !== 'timeout' && why !== 'closing') return;
      this.#tell(`${job.worker}: ends order ${job.variables.order} ${job.variables.scope} for ${why}`);
      this.#mark(why === 'timeout' ? 'timeouts' : 'drain deadlines');
      order.noteInterruption();
      if (why === 'timeout') order.ledger.noteThrow({ cause: 'bad release', isAhead: false, message });
    });
    return {
      note: (moment) => void moments.push(moment),
      onTry: (name, signal) => {
        const begun = { ...action(), name, isLoser: false };
        if (isOwn) order.patches.tries.push(begun);
        signal.addEventListener('abort', () => (begun.isLoser = !ofAttempt.aborted));
      },
    };
  }

  /** The effect of a step has happened, and its result is lost. */
  #maybeCrash(deployed: Deployed, order: OrderOperator): void {
    const random = this.#random;
    const { features } = this.#program;
    if (features.includes('broker crash') && !this.marks['broker crashes'] && random.integer(12) === 0) this.#crashBroker();
    if (!features.includes('crash') || this.#crashCount >= CRASHES_MAX || random.integer(6) > 0) return;
    this.#crashCount += 1;
    deployed.process.after(pick(random, [0, 0, 3, 100]), () => {
      this.#tell(`${deployed.process.host} crashes`);
      this.#mark('crashes');
      deployed.process.exit(1);
      for (const one of this.#orders) one.noteInterruption();
      if (features.includes('cancel') && random.integer(2) === 0) order.cancel(random.integer(LEASE_MS));
      if (this.#workers.includes(deployed)) this.#deploy(this.#workers.indexOf(deployed), deployed.release);
    });
  }

  #crashBroker(): void {
    const { scheduler } = this.#grpc.lines;
    const [broker] = this.#brokers.processes;
    this.#mark('broker crashes');
    scheduler.at(this.nowMs + this.#random.integer(12), () => {
      this.#tell('the broker crashes');
      broker?.kill();
      broker?.start();
      for (const order of this.#orders) order.noteBrokerCrash();
    });
  }

  #note(partition: number, record: AnyRecord): void {
    this.#records.push(record);
    if (record.recordType !== 'EVENT') return;
    const key = runKeyOf(partition, record);
    if (record.valueType === 'VARIABLE' && record.value.name === 'order')
      this.#ordersByKey.set(key, this.#orders[Number(record.value.value)] as OrderOperator);
    this.#ordersByKey.get(key)?.note(key, record);
  }

  #newProcess(): AppProcess {
    return new AppProcess(`p${this.#processCount++}`, this.#grpc, createSeededRandom(this.#random.uint32()));
  }

  #tell(text: string): void {
    if (this.failure === '') this.story.push(`${Math.floor(this.nowMs)} ${text}`);
  }

  #fail(problem: string): void {
    this.failure ||= problem;
  }

  #mark(name: string): void {
    this.marks[name] = (this.marks[name] ?? 0) + 1;
  }
}

export async function runSeed(seed: number, knobs: Knobs = {}): Promise<Outcome> {
  const rollout = new Rollout(seed, knobs);
  const failure = await withAppProcesses(() => rollout.run()).then(() => rollout.failure, failureOf);
  const { story, marks, nowMs } = rollout;
  return { failure, story, marks, virtualMs: nowMs, hash: crc32(story.join()) };
}
