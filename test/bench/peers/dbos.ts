/**
 * DBOS on PostgreSQL, both with default settings: the shapes `steps` and `tasks` of the benchmark `end-to-end` as a workflow with
 * five steps. It runs in the process that starts it, which is the fastest way that DBOS has.
 */
import { AsyncResource } from 'node:async_hooks';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { eventually, runProgram } from '../../exporters/target.ts';
import { startPostgres } from '../../postgres-server.ts';
import { OpenInstances } from '../end-to-end/open-instances.ts';
import { FIRST_STEPS, orderOf } from '../end-to-end/shapes.ts';
import type { StartPeer } from './peer.ts';
import { fetchedOnce } from './programs.ts';

const VERSION = '5.3.0';

type Workflow = (order: Record<string, unknown>) => Promise<unknown>;

/** What is used of the package `@dbos-inc/dbos-sdk`. */
interface Sdk {
  readonly DBOS: {
    registerWorkflow(workflow: Workflow, options: { readonly name: string }): Workflow;
    startWorkflow(workflow: Workflow): Workflow;
    runStep(step: () => Promise<object>, options: { readonly name: string }): Promise<object>;
    setConfig(config: object): void;
    launch(): Promise<void>;
    shutdown(): Promise<void>;
  };
}

function fetchSdk(folder: string): Promise<unknown> {
  return runProgram('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', `@dbos-inc/dbos-sdk@${VERSION}`]);
}

export const startDbos: StartPeer = async (folder, loop) => {
  const require = createRequire(join(await fetchedOnce(`dbos-${VERSION}`, fetchSdk), 'package.json'));
  const { DBOS } = require('@dbos-inc/dbos-sdk') as Sdk;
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
  // DBOS refuses an address without a password, which this server does not ask for.
  DBOS.setConfig({ name: 'bench', systemDatabaseUrl: database.url.replace('@', ':none@'), logLevel: 'error', runAdminServer: false });
  await DBOS.launch();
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
