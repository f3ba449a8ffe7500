/** BullMQ on Redis: the shape `job` of the benchmark `end-to-end` and the loads of `everyday`, driven by BullMQ's own queue and worker. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { runProgram, stopProgram } from '../../features/exporters/target.ts';
import { cpuMicros, residentBytes } from '../../support/process-usage.ts';
import { OpenInstances } from '../end-to-end/open-instances.ts';
import { orderOf } from '../end-to-end/shapes.ts';
import type { Life, Lives, Payload, Queues } from '../everyday/queues.ts';
import type { StartPeer } from './peer.ts';
import { fetchedOnce } from './programs.ts';
import { type RedisServer, type Sync, startRedis } from './redis.ts';

const BULLMQ_VERSION = '6.9.14';
const IOREDIS_VERSION = '6.2.0';
const QUEUE = 'bench';
/** Completed jobs that Redis keeps. By default it would keep all of them in memory. */
const KEPT_JOBS_MAX = 1_000;

interface Closable {
  close(): Promise<void>;
}

interface SdkJob {
  readonly id: string;
  readonly data: Payload;
  waitUntilFinished(events: Closable): Promise<Payload>;
  getState(): Promise<string>;
  getChildrenValues(): Promise<Record<string, Payload>>;
  log(line: string): Promise<unknown>;
  updateProgress(percent: number): Promise<unknown>;
}

interface SdkQueue extends Closable {
  add(name: string, data: object, options?: object): Promise<SdkJob>;
  getJob(id: string): Promise<SdkJob | undefined>;
  addBulk(jobs: readonly object[]): Promise<unknown>;
}

/** What is used of the package `bullmq`. */
interface Sdk {
  readonly Queue: new (name: string, options: object) => SdkQueue;
  readonly QueueEvents: new (name: string, options: object) => Closable;
  readonly Worker: new (name: string, handler: (job: SdkJob) => Promise<unknown>, options: object) => Closable;
  readonly FlowProducer: new (options: object) => Closable & { add(flow: object): Promise<unknown> };
}

async function fetchSdk(folder: string): Promise<void> {
  const packages = [`bullmq@${BULLMQ_VERSION}`, `ioredis@${IOREDIS_VERSION}`];
  await runProgram('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', ...packages]);
}

async function startWithSdk(folder: string, sync: Sync): Promise<RedisServer & { sdk: Sdk }> {
  const server = await startRedis(folder, sync);
  const packages = await fetchedOnce(`bullmq-${BULLMQ_VERSION}-ioredis-${IOREDIS_VERSION}`, fetchSdk);
  return { ...server, sdk: createRequire(join(packages, 'package.json'))('bullmq') as Sdk };
}

export async function startBullmqQueues(folder: string, sync: Sync): Promise<Queues> {
  const { sdk, redis, connection } = await startWithSdk(folder, sync);
  const opened: Closable[] = [];
  return {
    hasResults: true,
    folder,
    queue(name) {
      const queue = new sdk.Queue(name, { connection });
      // Only a queue whose results are awaited pays for reading its events.
      let events: Closable | undefined;
      opened.push({ close: () => queue.close().then(() => events?.close()) });
      return {
        async add(data) {
          const job = await queue.add('j', data);
          return { result: () => job.waitUntilFinished((events ??= new sdk.QueueEvents(name, { connection, lastEventId: '0' }))) };
        },
        addAll: (payloads, idOf) => queue.addBulk(payloads.map((data) => ({ name: 'j', data, opts: idOf ? { jobId: idOf(data) } : {} }))),
        work(concurrency, handler, options) {
          const kept = options?.isEndless ? { removeOnComplete: { count: KEPT_JOBS_MAX } } : {};
          const worker = new sdk.Worker(name, ({ data }) => Promise.resolve(handler(data)), { connection, concurrency, ...kept });
          return Promise.resolve(() => worker.close());
        },
      };
    },
    lives: livesOf(sdk, connection, opened),
    cpuMicros: () => cpuMicros(redis),
    residentBytes: () => residentBytes(redis),
    stop: () => Promise.all(opened.map((one) => one.close())).then(() => stopProgram(redis)),
  };
}

function livesOf(sdk: Sdk, connection: object, opened: Closable[]): Lives {
  const queues: Partial<Record<Life, SdkQueue>> = {};
  const open = <T extends Closable>(one: T): T => opened[opened.push(one) - 1] as T;
  return {
    async add(life, data) {
      const queue = (queues[life] ??= open(new sdk.Queue(life, { connection })));
      const { id } = await queue.add('j', data, {
        ...(life === 'options' && { jobId: `id-${data.id}`, attempts: 5, priority: 1 + (data.id % 3), removeOnComplete: { age: 3_600 } }),
        ...(life === 'retried' && { attempts: 3, backoff: 50 }),
      });
      return async () => (await queue.getJob(id))?.getState();
    },
    work(life, concurrency, handler) {
      const run = (job: SdkJob): Promise<Payload> =>
        handler(job.data, { log: (line) => job.log(line), progress: (percent) => job.updateProgress(percent) });
      const worker = new sdk.Worker(life, run, { connection, concurrency });
      return () => worker.close();
    },
    async sumOfChildren(life, payloads) {
      const queueName = `${life}-parent`;
      let worker: Closable | undefined;
      const results = new Promise<Record<string, Payload>>((resolve) => {
        worker = new sdk.Worker(queueName, async (job) => resolve(await job.getChildrenValues()), { connection });
      });
      const children = payloads.map((data) => ({ name: 'j', queueName: life, data }));
      await open(new sdk.FlowProducer({ connection })).add({ name: 'all', queueName, children });
      const values = Object.values(await results);
      await worker?.close();
      return values.reduce((sum, { id }) => sum + id, 0);
    },
  };
}

export const startBullmq: StartPeer = async (folder, loop) => {
  const { sdk, redis, connection } = await startWithSdk(folder, 'always');
  const open = new OpenInstances(loop);
  const queue = new sdk.Queue(QUEUE, { connection });
  const handler = ({ data: { id } }: { readonly data: { readonly id: number } }): Promise<object> => {
    open.finish(id);
    return Promise.resolve(orderOf(id));
  };
  const worker = new sdk.Worker(QUEUE, handler, { connection, concurrency: loop.inFlight, removeOnComplete: { count: KEPT_JOBS_MAX } });
  return {
    protocol: 'redis',
    start: (slot) => open.start(slot, (id) => queue.add('work', orderOf(id))),
    cpuMicros: () => cpuMicros(redis),
    async stop() {
      await worker.close();
      await queue.close();
      await stopProgram(redis);
    },
  };
};
