/** Creates instances of one task and completes their jobs. */
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, createClient } from '@millrace/client';
import { type RunningWorker, silentLogger, worker } from '@millrace/worker';
import type { BrokerProcess } from '../../support/broker-process.ts';

const model = new URL('../../models/service-task.bpmn', import.meta.url);
/** A killed broker gives the jobs of the worker away again after this time. */
const LEASE = '10s';
/** Jobs that the worker has at the same time. */
const JOBS_MAX = 128;

/** A client and a worker of a broker. */
export class Load {
  readonly client: Client;
  readonly #worker: RunningWorker | undefined;
  #completed = 0;
  /** Called one by one, as instances are completed. */
  readonly #waiting: (() => void)[] = [];

  private constructor(gateway: string, works: boolean) {
    this.client = createClient({ address: gateway, retry: false, env: {} });
    const count = (): object => {
      this.#completed++;
      this.#waiting.shift()?.();
      return { paid: true };
    };
    this.#worker = works
      ? worker({ address: gateway, max: JOBS_MAX, lease: LEASE, log: silentLogger }).task('work', count).run()
      : undefined;
  }

  /** Without a worker, the instances wait at their task. */
  static async open({ gateway }: BrokerProcess, works = true): Promise<Load> {
    const load = new Load(gateway, works);
    await load.client.deploy(model);
    return load;
  }

  /** Runs instances, so many at the same time: the next one begins when another has been completed. */
  async run(count: number, inFlight: number): Promise<void> {
    const target = this.#completed + count;
    let created = 0;
    const runOne = async (): Promise<void> => {
      while (created++ < count) {
        const completed = new Promise<void>((resolve) => this.#waiting.push(resolve));
        await Promise.all([this.create(created), completed]);
      }
    };
    await Promise.all(Array.from({ length: inFlight }, runOne));
    while (this.#completed < target) await wait(10);
  }

  /** Creates instances at a rate, however long each takes. Resolves when all are completed, with the rate that was reached. */
  async runAt(perSecond: number, count: number, created: (key: string) => Promise<void> | undefined = () => undefined): Promise<number> {
    const target = this.#completed + count;
    const open: Promise<void>[] = [];
    const startedMs = performance.now();
    for (let index = 0; index < count; index++) {
      open.push(this.create(index).then(created));
      const aheadMs = (index * 1000) / perSecond - (performance.now() - startedMs);
      if (aheadMs > 0) await wait(aheadMs);
    }
    const reached = count / ((performance.now() - startedMs) / 1000);
    await Promise.all(open);
    while (this.#completed < target) await wait(10);
    return reached;
  }

  /** Creates one instance and returns its key. */
  async create(index: number): Promise<string> {
    const variables = { customer: `customer-${index % 1000}`, total: index };
    return (await this.client.createInstance({ processId: 'service-task', businessId: `order-${index}`, variables })).processInstanceKey;
  }

  async close(): Promise<void> {
    await this.#worker?.drain({ deadline: '1s' });
    await this.client.close();
  }
}

/** Waits until the read model has every record. */
export async function caughtUp({ management }: BrokerProcess): Promise<void> {
  interface Status {
    readonly exporters: readonly { readonly partitions: readonly { readonly behindRecords: number }[] }[];
  }
  for (;;) {
    const { exporters } = (await (await fetch(`http://${management}/exporters`)).json()) as Status;
    if (exporters.every(({ partitions }) => partitions.length > 0 && partitions.every(({ behindRecords }) => behindRecords === 0))) return;
    await wait(200);
  }
}
