/**
 * Brokers that run instances with one task in turn. The speed of a machine changes from minute to minute, and all
 * brokers of a round have the same.
 */
import type { BenchBroker } from './bench-broker.ts';
import { Source } from './source.ts';
import { WorkerThread } from './worker-thread.ts';

/** Instances that are open at the same time. */
const IN_FLIGHT = 64;

/** A broker with a client and a worker. */
export class LoadedBroker {
  readonly broker: BenchBroker;
  readonly #source: Source;
  readonly #worker: WorkerThread;

  private constructor(broker: BenchBroker) {
    this.broker = broker;
    this.#source = new Source(broker.connection);
    this.#worker = new WorkerThread(broker.process.gateway);
  }

  static async open(broker: BenchBroker): Promise<LoadedBroker> {
    await broker.deployModel('service-task.bpmn');
    const loaded = new LoadedBroker(broker);
    // The thread of the worker needs a while to start.
    await loaded.#source.create(1);
    await loaded.#worker.until(() => 1);
    return loaded;
  }

  /** Creates instances for so long. Resolves with their number when all are completed. */
  async run(seconds: number): Promise<number> {
    const before = this.#worker.completed;
    const untilMs = performance.now() + seconds * 1000;
    await this.#source.closedLoop(this.#worker, IN_FLIGHT, () => performance.now() < untilMs);
    await this.#worker.until(() => this.#source.accepted);
    return this.#worker.completed - before;
  }

  async stop(): Promise<void> {
    await this.#worker.stop();
    await this.broker.stop();
  }
}

/**
 * Lets each broker run for so long, and returns the figures by their names. The processor time is that of the whole
 * round, so what a broker puts off until its turn is over counts, too. `caughtUp` is awaited after each turn.
 */
export async function roundOf(
  brokers: Readonly<Record<string, LoadedBroker>>,
  seconds: number,
  caughtUp?: (loaded: LoadedBroker) => Promise<void> | undefined,
): Promise<object> {
  const turns = Object.entries(brokers).map(([name, loaded]) => ({ name, loaded, usage: loaded.broker.measure(), instances: 0 }));
  for (const turn of turns) {
    turn.instances = await turn.loaded.run(seconds);
    await caughtUp?.(turn.loaded);
  }
  const ended = turns.map(({ name, usage, instances }) => ({ name, instances, ...usage() }));
  return {
    brokerCpuMicros: Object.fromEntries(ended.map(({ name, cpuMicros, instances }) => [name, cpuMicros / instances])),
    instancesPerSecond: Object.fromEntries(ended.map(({ name, instances }) => [name, instances / seconds])),
    waitedShare: Math.max(...ended.map(({ waitedShare }) => waitedShare)),
  };
}
