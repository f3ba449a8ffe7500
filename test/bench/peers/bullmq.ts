/** BullMQ on Redis: the shape `job` of the benchmark `end-to-end`, driven by BullMQ's own queue and worker. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { eventually, freePort, runProgram, stopProgram } from '../../exporters/target.ts';
import { cpuMicros } from '../../process-usage.ts';
import { OpenInstances } from '../end-to-end/open-instances.ts';
import { orderOf } from '../end-to-end/shapes.ts';
import { type StartPeer, startEngine } from './peer.ts';
import { fetchedOnce, requireCommand } from './programs.ts';

const BULLMQ_VERSION = '6.9.0';
const IOREDIS_VERSION = '5.11.1';
const QUEUE = 'bench';
/** Completed jobs that Redis keeps. By default it would keep all of them in memory. */
const KEPT_JOBS_MAX = 1_000;
/** Redis writes to the disk before it answers, as a broker does. */
const DURABLE = ['--save', '', '--appendonly', 'yes', '--appendfsync', 'always'];

/** What is used of the package `bullmq`. */
interface Sdk {
  readonly Queue: new (name: string, options: object) => { add(name: string, data: object): Promise<unknown>; close(): Promise<void> };
  readonly Worker: new (
    name: string,
    handler: (job: { readonly data: { readonly id: number } }) => Promise<object>,
    options: object,
  ) => { close(): Promise<void> };
}

async function fetchSdk(folder: string): Promise<void> {
  const packages = [`bullmq@${BULLMQ_VERSION}`, `ioredis@${IOREDIS_VERSION}`];
  await runProgram('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', ...packages]);
}

export const startBullmq: StartPeer = async (folder, loop) => {
  requireCommand('redis-server', 'install Redis, such as the package redis-server of Debian');
  const packages = await fetchedOnce(`bullmq-${BULLMQ_VERSION}-ioredis-${IOREDIS_VERSION}`, fetchSdk);
  const require = createRequire(join(packages, 'package.json'));
  const { Queue, Worker } = require('bullmq') as Sdk;
  const connection = { host: '127.0.0.1', port: await freePort() };
  const redis = await startEngine(folder, 'redis-server', [
    '--bind',
    connection.host,
    '--port',
    `${connection.port}`,
    '--dir',
    folder,
    ...DURABLE,
  ]);
  await eventually(() => runProgram('redis-cli', ['-p', `${connection.port}`, 'ping'], { stdio: 'ignore' }), 'Redis does not start');
  const open = new OpenInstances(loop);
  const queue = new Queue(QUEUE, { connection });
  const handler = ({ data: { id } }: { readonly data: { readonly id: number } }): Promise<object> => {
    open.finish(id);
    return Promise.resolve(orderOf(id));
  };
  const worker = new Worker(QUEUE, handler, { connection, concurrency: loop.inFlight, removeOnComplete: { count: KEPT_JOBS_MAX } });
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
