/**
 * DBOS on PostgreSQL, both with default settings: the shapes `steps` and `tasks` of the benchmark `end-to-end` as a workflow with
 * five steps, and the stream of the benchmark `output`. A workflow runs in the process that starts it, which is the fastest way that DBOS has.
 */
import { AsyncResource } from 'node:async_hooks';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { eventually, runProgram } from '../../features/exporters/target.ts';
import { startPostgres } from '../../support/postgres-server.ts';
import { OpenInstances } from '../end-to-end/open-instances.ts';
import { FIRST_STEPS, orderOf } from '../end-to-end/shapes.ts';
import type { Produce, StartPeer, Stream } from './peer.ts';
import { fetchedOnce } from './programs.ts';

const VERSION = '5.3.0';

type Workflow = (order: Record<string, unknown>) => Promise<unknown>;

/** What is used of the package `@dbos-inc/dbos-sdk`. */
interface Sdk {
  readonly DBOS: {
    registerWorkflow(workflow: Workflow, options: { readonly name: string }): Workflow;
    startWorkflow(workflow: Workflow, options?: { readonly workflowID: string }): Workflow;
    writeStream(key: string, value: object): Promise<void>;
    readStream(workflowId: string, key: string): AsyncIterable<object>;
    runStep(step: () => Promise<object>, options: { readonly name: string }): Promise<object>;
    setConfig(config: object): void;
    launch(): Promise<void>;
    shutdown(): Promise<void>;
  };
}

function fetchSdk(folder: string): Promise<unknown> {
  return runProgram('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', `@dbos-inc/dbos-sdk@${VERSION}`]);
}

async function loadSdk(): Promise<Sdk> {
  return createRequire(join(await fetchedOnce(`dbos-${VERSION}`, fetchSdk), 'package.json'))('@dbos-inc/dbos-sdk') as Sdk;
}

function launch({ DBOS }: Sdk, url: string, settings: object = {}): Promise<void> {
  // DBOS refuses an address without a password, which this server does not ask for.
  DBOS.setConfig({ name: 'bench', systemDatabaseUrl: url.replace('@', ':none@'), logLevel: 'error', runAdminServer: false, ...settings });
  return DBOS.launch();
}

/** LISTEN and NOTIFY wake the reader, which `DBOSClient` would not have. A write inside a step costs one statement and no checkpoint. */
export async function startDbosStream(folder: string, produce: Produce, notificationCoalesceMs: number | undefined): Promise<Stream> {
  const { DBOS } = await loadSdk();
  const database = await startPostgres(join(folder, 'postgres'));
  const write = (): Promise<object> => produce((token) => DBOS.writeStream('token', token));
  const workflow = DBOS.registerWorkflow(() => DBOS.runStep(write, { name: 'write' }), { name: 'answer' });
  await launch({ DBOS }, database.url, { notificationCoalesceMs });
  await DBOS.startWorkflow(workflow, { workflowID: 'answer' })({});
  return {
    tokens: DBOS.readStream('answer', 'token'),
    cpuMicros: () => database.cpuMicros(),
    stop: () => DBOS.shutdown().then(() => database.stop()),
  };
}

export const startDbos: StartPeer = async (folder, loop) => {
  const { DBOS } = await loadSdk();
  const database = await startPostgres(join(folder, 'postgres'));
  const open = new OpenInstances(loop);
  let running = 0;
  const steps: Workflow = async (order) => {
    const id = order['id'] as number;
    running++;
    for (const name of FIRST_STEPS) await DBOS.runStep(() => Promise.resolve({ ok: true }), { name });
    const last = (): Promise<object> => {
      open.finish(id);
      return Promise.resolve(orderOf(id));
    };
    return DBOS.runStep(last, { name: 'work' }).finally(() => running--);
  };
  // A name stays taken after a shutdown.
  const workflow = DBOS.registerWorkflow(steps, { name: `steps-${loop.inFlight}` });
  await launch({ DBOS }, database.url);
  return {
    protocol: 'postgresql',
    // The loop starts the next one from within a step, where DBOS would refuse it.
    start: AsyncResource.bind((slot: number) => open.start(slot, (id) => DBOS.startWorkflow(workflow)(orderOf(id)))),
    cpuMicros: () => database.cpuMicros(),
    async stop() {
      await eventually(() => (running === 0 ? Promise.resolve() : Promise.reject(new Error(`${running} run`))), 'the workflows do not end');
      await DBOS.shutdown();
      await database.stop();
    },
  };
};
