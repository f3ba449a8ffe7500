/**
 * An application with enqueued jobs, steps, schedules and a codec. A release runs it to fill a fixture, and a later build goes on with
 * it. Fixtures hold journals of these handlers and these values, so they never change: add new ones instead.
 */
import { mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type * as BpmnPackage from '@millrace/bpmn';
import type * as ClientPackage from '@millrace/client';
import type * as CodecPackage from '@millrace/codec';
import type * as OutboxPackage from '@millrace/outbox';
import type * as WorkerPackage from '@millrace/worker';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process.ts';
import { FLAGS, PAYLOAD } from '../stories.ts';

/** The packages of one build. */
export interface Sdk {
  readonly bpmn: typeof BpmnPackage;
  readonly client: typeof ClientPackage;
  readonly codec: typeof CodecPackage;
  readonly outbox: typeof OutboxPackage;
  readonly worker: typeof WorkerPackage;
}

/** Loads the packages of a built release. */
export function sdkIn(folder: string): Sdk {
  const load = (name: keyof Sdk) => createRequire(join(folder, 'package.json'))(`@millrace/${name}`);
  return { bpmn: load('bpmn'), client: load('client'), codec: load('codec'), outbox: load('outbox'), worker: load('worker') };
}

/** What a test must know about a fixture. */
export interface JobContents {
  /** The keys of the enqueued jobs, by their id: the name in {@link JOBS}, a space, and one of {@link ENDS}. */
  readonly keys: Readonly<Record<string, string>>;
  readonly outbox: OutboxRows;
}

/** The SQL that creates the table, and its rows as JSON. */
export interface OutboxRows {
  readonly schema: string;
  readonly rows: string;
}

/** The release writes everything twice. What it wrote before a stop is in the store, and before a kill only in the log. */
export const ENDS = ['stop', 'kill'] as const;
/** The clock stands at this time. It lies in the future, so that no delay, id or history expires as a fixture ages. */
export const RECORDED_AT = new Date('2100-01-01T00:00:00Z');
export const WAIT_MS_MAX = 30_000;

export const VALUES = { ...PAYLOAD, big: 9_007_199_254_740_993_123n };
/** The codec seals `iban`, and moves `letter` to its store. */
export const SECRETS = { customerId: 17, iban: 'XX00-sealed-1234', letter: 'long ä '.repeat(500) };
const OFFLOAD_ABOVE_BYTES = 2_048;

export const JOBS = {
  finished: { type: 'echo', variables: VALUES, options: {} },
  shortId: { type: 'echo', variables: VALUES, options: { keepId: '1h' } },
  delayed: { type: 'echo', variables: VALUES, options: { delay: '2h' } },
  waiting: { type: 'unserved', variables: VALUES, options: { priority: 7, attempts: 4 } },
  failed: { type: 'flaky', variables: VALUES, options: { attempts: 1, onExhausted: 'incident' } },
  backsOff: { type: 'flaky', variables: VALUES, options: { attempts: 5, backoff: { from: '2h', to: '2h' } } },
  sleeps: { type: 'sleeps', variables: VALUES, options: {} },
  waits: { type: 'waits', variables: VALUES, options: {} },
  timesOut: { type: 'waits', variables: VALUES, options: {} },
  calls: { type: 'calls', variables: VALUES, options: {} },
  sealedFinished: { type: 'echo', variables: SECRETS, options: {} },
  sealedDelayed: { type: 'echo', variables: SECRETS, options: { delay: '2h' } },
  sealedSleeps: { type: 'sleeps', variables: SECRETS, options: {} },
} as const;

/** `daily` is due two hours after {@link RECORDED_AT}. */
export const SCHEDULES = {
  daily: { job: 'echo', cron: '30 7 * * *', timeZone: 'Asia/Kolkata', attempts: 3, priority: 2, variables: { ...VALUES, ...SECRETS } },
  paused: { job: 'echo', every: 900_000, missed: 'skip', variables: VALUES },
} as const;

/** Who runs a handler. Results and steps name it, so work that was done again shows. */
export type Author = 'release' | 'later';

export interface Application {
  readonly broker: BrokerProcess;
  readonly client: ClientPackage.Client;
  readonly keyStore: CodecPackage.KeyStore;
  startWorker(by: Author): WorkerPackage.RunningWorker;
}

export interface Sealing {
  readonly codec: ReturnType<typeof CodecPackage.createCodec>;
  readonly store: CodecPackage.SweepableStore;
  readonly keyStore: CodecPackage.KeyStore;
}

/** A codec with its objects and keys in `home`. */
export function openSealing(sdk: Sdk, home: string, options: Pick<CodecPackage.EncryptOptions, 'texts'> = {}): Sealing {
  for (const name of ['objects', 'keys']) mkdirSync(join(home, name), { recursive: true });
  const store = sdk.codec.folderStore(join(home, 'objects'));
  const keyStore = sdk.codec.folderKeys(join(home, 'keys'));
  const codec = sdk.codec.createCodec({
    offload: { store, above: OFFLOAD_ABOVE_BYTES },
    encrypt: { variables: ['iban'], subject: 'customerId', keys: keyStore, ...options },
  });
  return { codec, store, keyStore };
}

/** Starts a broker and a client on the folders in `home`. `program`: the broker of another build. */
export async function openApplication(sdk: Sdk, home: string, program?: string): Promise<Application> {
  const { codec, keyStore } = openSealing(sdk, home);
  const broker = await startBrokerProcess(join(home, 'data'), FLAGS, [], program);
  const connection = { address: broker.gateway, codec };
  const client = sdk.client.createClient({ ...connection, env: {} });
  await client.pinClock({ time: RECORDED_AT });
  return { broker, client, keyStore, startWorker: (by) => startWorker(sdk, connection, by) };
}

function startWorker(sdk: Sdk, connection: WorkerPackage.WorkerOptions, by: Author): WorkerPackage.RunningWorker {
  const echo = async ({ variables }: WorkerPackage.Job) => {
    const entries = Object.entries(variables).map(async ([name, value]) => [name, await sdk.codec.load(value)] as const);
    return { ...Object.fromEntries(await Promise.all(entries)), by };
  };
  const parked =
    (wait: (ctx: WorkerPackage.StepContext, job: WorkerPackage.Job) => Promise<unknown>) =>
    async (job: WorkerPackage.Job, ctx: WorkerPackage.StepContext) => {
      const first = await ctx.step('first', () => echo(job));
      const repeats = [await ctx.step('again', () => `${by} 1`), await ctx.step('again', () => `${by} 2`)];
      const failure = await ctx.step('fails', () => Promise.reject(new Error(`failed in ${by}`))).catch((error: Error) => error.message);
      const got = (await wait(ctx, job)) ?? null;
      return { ...first, repeats, failure, got, last: await ctx.step('last', () => by) };
    };
  const sleeps = parked((ctx) => ctx.sleep('nap', '2h'));
  const waits = parked((ctx, job) => ctx.waitFor('paid', { correlationKey: job.processInstanceKey, timeout: '2h' }));
  const calls = parked((ctx) => ctx.call('child', { job: 'unserved' }, VALUES));
  const declared = sdk.worker
    .worker({ ...connection, log: sdk.worker.silentLogger })
    .task('echo', echo)
    .task('sleeps', sleeps)
    .task('waits', waits)
    .task('calls', calls)
    .task('flaky', async (job) => {
      if (by === 'release') throw new Error('refused by the release');
      return { ...(await echo(job)), attempt: job.attempt };
    });
  return (by === 'later' ? declared.task('unserved', echo) : declared).run();
}

/** Resolves with all items of a search. */
export async function itemsOf<T>(search: AsyncIterable<T>): Promise<readonly T[]> {
  const items: T[] = [];
  for await (const item of search) items.push(item);
  return items;
}
