/** One seed: real workers and pipelines work waves of jobs off real brokers. The brokers and the network have no faults. */
import { crc32 } from 'node:zlib';
import { createClient } from '@millrace/client';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { createSimScheduler, type SimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import { failureOf } from '../broken-promise.ts';
import { SimGrpc } from '../fleet/sim-grpc.ts';
import { Lines } from '../fleet/sim-lines.ts';
import type { Outcome } from '../simulation.ts';
import { App } from './app.ts';
import { AppProcess, withAppProcesses } from './app-process.ts';
import { Brokers } from './brokers.ts';
import { Ledger } from './ledger.ts';
import { drawPlan, type Plan, times, type Wave } from './plan.ts';
import { Watch } from './watch.ts';

/** Mean time between two looks at the fleet, ms. It varies, so that the looks keep step with no job. */
const POLL_MS = 700;
/** Time in which an idle worker drains, ms. */
const IDLE_DRAIN_MS = 5_000;

class Fleet {
  readonly ledger: Ledger;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #scheduler: SimScheduler;
  readonly #grpc: SimGrpc;
  #processCount = 0;

  constructor(plan: Plan, random: Random) {
    this.#plan = plan;
    this.#random = random;
    this.#scheduler = createSimScheduler(createSeededRandom(random.uint32()));
    this.#grpc = new SimGrpc(new Lines(this.#scheduler, () => plan.latencyMs * (0.5 + random.fraction())));
    this.ledger = new Ledger(plan.attempts, () => this.#scheduler.elapsedMs());
  }

  async run(): Promise<void> {
    const { ledger } = this;
    const tell = (who: string, text: string): void => ledger.tell(`${who}: ${text}`);
    const brokers = new Brokers(this.#plan, this.#grpc, this.#random, tell);
    const addresses = await brokers.start();
    const addressOf = (index: number): string => addresses[index % addresses.length] as string;
    const apps = this.#plan.apps.map(
      (plans, index) => new App({ plans, ledger, address: addressOf(index), newProcess: () => this.#newProcess() }),
    );
    for (const [index, wave] of this.#plan.waves.entries()) {
      await this.#scheduler.runFor(wave.idleMs);
      this.#enqueue(wave, addressOf(index));
      await this.#workOff(wave, apps, brokers);
      if (ledger.failure !== '') return;
    }
    for (const app of apps) app.restart();
    await this.#scheduler.runFor(IDLE_DRAIN_MS);
    for (const { name, state } of ledger.workers.values())
      if (state === 'draining') ledger.broken('drains', `${name} has no jobs, but does not end`);
  }

  #newProcess(): AppProcess {
    return new AppProcess(`p${this.#processCount++}`, this.#grpc, createSeededRandom(this.#random.uint32()));
  }

  #enqueue({ arrivals }: Wave, address: string): void {
    const producer = this.#newProcess();
    producer.after(0, () => {
      const client = createClient({ address, env: {} });
      for (const jobs of arrivals) {
        const firstOrder = this.ledger.jobs.filter(({ type }) => type === jobs.type).length;
        const items = times(jobs.count, (index) => ({ id: this.ledger.add(jobs).id, orderId: firstOrder + index }));
        const send = (order: object): void =>
          void client.enqueue(jobs.type, { ...order }, { attempts: this.#plan.attempts, onExhausted: 'incident' });
        if (jobs.gapMs === 0) producer.after(jobs.fromMs, () => items.forEach(send));
        else for (const [index, order] of items.entries()) producer.after(jobs.fromMs + index * jobs.gapMs, () => send(order));
      }
    });
  }

  async #workOff({ actions }: Wave, apps: readonly App[], brokers: Brokers): Promise<void> {
    const { ledger } = this;
    const watch = new Watch(this.#plan, ledger);
    const cancels = actions.map(({ atMs, action, app }) => this.#scheduler.at(ledger.nowMs() + atMs, () => apps[app]?.[action]()));
    do {
      await this.#scheduler.runFor(POLL_MS * (0.5 + this.#random.fraction()));
      await brokers.readLogs((partition, record) => ledger.note(partition, record));
      watch.look();
    } while (ledger.failure === '' && ledger.open.length > 0);
    for (const cancel of cancels) cancel();
  }
}

/** `forced` replaces what the seed has drawn. */
export async function runSeed(seed: number, forced: Partial<Plan> = {}): Promise<Outcome> {
  const random = createSeededRandom(seed);
  const plan = { ...drawPlan(random), ...forced };
  const fleet = new Fleet(plan, random);
  const { ledger } = fleet;
  const failure = await withAppProcesses(() => fleet.run()).then(() => ledger.failure, failureOf);
  // The logs are read after the event.
  const story = [JSON.stringify(plan), ...ledger.story.toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))];
  return { failure, story, virtualMs: ledger.nowMs(), hash: crc32(story.join()), marks: ledger.marks };
}
