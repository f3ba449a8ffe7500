/** Temporal: a workflow with one activity, driven by its own client and worker for Node. */
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { eventually, freePort, runProgram, stopProgram } from '../../features/exporters/target.ts';
import { startPostgres } from '../../support/postgres-server.ts';
import { cpuMicros } from '../../support/process-usage.ts';
import type { ClosedLoop } from '../load/closed-loop.ts';
import { slotOf, slotPayload } from '../load/slot-payload.ts';
import { databaseSettings, type Peer, type StartPeer, startEngine } from './peer.ts';
import { fetchedOnce, requireCommand } from './programs.ts';
import { TEMPORAL_PORTS, temporalLimits, temporalSettings } from './temporal-settings.ts';

const SERVER_VERSION = '1.30.7';
const SDK_VERSION = '1.29.0';
const NAMESPACE = 'default';
const TASK_QUEUE = 'bench';
/** Tasks of each kind that the worker has at the same time: more than there are instances. */
const TASKS_MAX = 1_000;
const DAY_SECONDS = 86_400;
/** The first port that is tried, and how many for each of those that the server needs. */
const PORTS_FROM = 17_000;
const PORT_CANDIDATES = 100;

/** The worker reads it from a file, and runs it in a sandbox. `ends` tells the benchmark that a workflow has ended. */
const WORKFLOW = `
const { proxyActivities, proxySinks } = require('@temporalio/workflow');
const { work } = proxyActivities({ startToCloseTimeout: '1 minute' });
const { ends } = proxySinks();
exports.oneTask = async (payload) => {
  await work(payload);
  ends.reached(payload);
};
`;

interface Connection {
  readonly workflowService: { registerNamespace(request: object): Promise<unknown> };
  close(): Promise<void>;
}

/** What is used of the packages `@temporalio/worker` and `@temporalio/client`. */
interface Sdk {
  readonly NativeConnection: { connect(options: object): Promise<Connection> };
  readonly Worker: { create(options: object): Promise<{ run(): Promise<void>; shutdown(): void }> };
  readonly Runtime: { install(options: object): void };
  readonly DefaultLogger: new (level: string) => object;
  readonly Client: new (options: object) => { readonly workflow: { start(name: string, options: object): Promise<unknown> } };
}

async function fetchServer(folder: string): Promise<void> {
  requireCommand('go', 'install Go, version 1.26 or later');
  const programs = ['server', 'tools/sql'].map((name) => `go.temporal.io/server/cmd/${name}@v${SERVER_VERSION}`);
  await runProgram('go', ['install', ...programs], { env: { ...process.env, GOBIN: folder } });
}

async function fetchSdk(folder: string): Promise<void> {
  const packages = ['client', 'worker', 'workflow'].map((name) => `@temporalio/${name}@${SDK_VERSION}`);
  await runProgram('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', ...packages]);
}

/** Creates both databases and their tables. */
async function createTables(tool: string, port: string): Promise<void> {
  for (const [database, schema] of [
    ['temporal', 'temporal'],
    ['temporal_visibility', 'visibility'],
  ] as const) {
    const flags = ['--plugin', 'postgres12', '--ep', '127.0.0.1', '-p', port, '-u', 'test', '--pw', 'test', '--db', database];
    // It writes each statement to the standard error output.
    for (const step of [['create'], ['setup-schema', '-v', '0.0'], ['update-schema', '--schema-name', `postgresql/v12/${schema}`]])
      await runProgram(tool, [...flags, ...step], { stdio: ['ignore', 'pipe', 'ignore'] });
  }
}

/** Different ports. The server accepts only numbers below 32,768. */
function freePorts(count: number): Promise<readonly number[]> {
  const candidatesOf = (index: number): readonly number[] =>
    Array.from({ length: PORT_CANDIDATES }, (_, candidate) => PORTS_FROM + index * PORT_CANDIDATES + candidate);
  return Promise.all(Array.from({ length: count }, (_, index) => freePort(candidatesOf(index))));
}

/** Connects a client and a worker. */
async function connect(address: string, loop: ClosedLoop): Promise<Pick<Peer, 'start'> & { close(): Promise<void> }> {
  const folder = await fetchedOnce(`temporal-sdk-${SDK_VERSION}`, fetchSdk);
  const require = createRequire(join(folder, 'package.json'));
  const sdk = { ...require('@temporalio/worker'), ...require('@temporalio/client') } as Sdk;
  const workflowsPath = join(folder, 'workflow.js');
  writeFileSync(workflowsPath, WORKFLOW);
  sdk.Runtime.install({ logger: new sdk.DefaultLogger('ERROR'), telemetryOptions: { logging: { filter: 'ERROR' } } });
  const connection = await eventually(() => sdk.NativeConnection.connect({ address }), 'Temporal does not start');
  const retention = { seconds: DAY_SECONDS };
  await connection.workflowService.registerNamespace({ namespace: NAMESPACE, workflowExecutionRetentionPeriod: retention });
  const options = {
    connection,
    namespace: NAMESPACE,
    taskQueue: TASK_QUEUE,
    workflowsPath,
    maxConcurrentWorkflowTaskExecutions: TASKS_MAX,
    maxConcurrentActivityTaskExecutions: TASKS_MAX,
    activities: {
      work(payload: string) {
        loop.job(slotOf(Buffer.from(payload)));
        return payload;
      },
    },
    sinks: { ends: { reached: { fn: (_: object, payload: string) => loop.ended(slotOf(Buffer.from(payload)), true) } } },
  };
  // The server refuses a new namespace for some seconds.
  const worker = await eventually(() => sdk.Worker.create(options), 'Temporal does not accept a worker');
  const running = worker.run();
  const client = new sdk.Client({ connection, namespace: NAMESPACE });
  let lastId = 0;
  const start = async (slot: number): Promise<void> => {
    // The first task comes with the answer, which saves the server a message to the worker.
    const workflow = { taskQueue: TASK_QUEUE, workflowId: `one-task-${++lastId}`, args: [slotPayload(slot)], requestEagerStart: true };
    await client.workflow.start('oneTask', workflow);
  };
  return {
    start: (slot) => void start(slot).then(() => loop.created(slot, true)),
    async close() {
      worker.shutdown();
      await running;
      await connection.close();
    },
  };
}

export const startTemporal: StartPeer = async (folder, loop) => {
  const programs = await fetchedOnce(`temporal-${SERVER_VERSION}`, fetchServer);
  const database = await startPostgres(join(folder, 'postgres'), databaseSettings);
  const databasePort = new URL(database.url).port;
  await createTables(join(programs, 'sql'), databasePort);
  const ports = await freePorts(TEMPORAL_PORTS);
  const files = { settings: join(folder, 'server.yaml'), limits: join(folder, 'limits.yaml') };
  writeFileSync(files.limits, temporalLimits());
  writeFileSync(files.settings, temporalSettings(ports, `127.0.0.1:${databasePort}`, files.limits));
  const engine = await startEngine(folder, join(programs, 'server'), ['--config-file', files.settings, '--allow-no-auth', 'start']);
  const driver = await connect(`127.0.0.1:${ports[0]}`, loop);
  return {
    protocol: 'grpc',
    start: driver.start,
    cpuMicros: () => cpuMicros(engine) + database.cpuMicros(),
    async stop() {
      await driver.close();
      await stopProgram(engine);
      await database.stop();
    },
  };
};
