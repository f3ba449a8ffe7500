/** What all runs under test share: a real broker, the server for their effects, and a worker for the jobs that they call. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient, type Run, type RunRef } from '@millrace/client';
import { silentLogger, worker } from '@millrace/worker';
import { type BrokerProcess, startBrokerProcess } from '../../../support/broker-process.ts';
import { EffectServer } from './effect-server.ts';
import { LEASE_MS, WorkerProcess, type WorkerSettings } from './worker-process.ts';

export const CHILD_TYPE = 'child';
const CHILDREN_MAX = 256;
const POLL_GAP_MS = 15;

/** Does the work of a called job, and gets its variable `name`. */
export type Child = (name: string) => unknown;

export interface StageOptions {
  /** The broker of another build. */
  readonly program?: string;
  /** Puts files into the stage's folder before the broker opens `data` in it. */
  readonly fill?: (folder: string) => void;
}

export class Stage {
  readonly effects = new EffectServer();
  /** By the tag of the caller, which called jobs inherit. */
  readonly children = new Map<string, Child>();
  /** The workers run in it. It lasts until the process exits. */
  readonly folder: string;
  readonly address: string;
  readonly client;
  readonly #broker: BrokerProcess;
  readonly #childWorker;
  readonly #workers = new Map<string, WorkerProcess>();
  #lastPoll = Promise.resolve();

  static async open({ program, fill }: StageOptions = {}): Promise<Stage> {
    const folder = mkdtempSync(join(tmpdir(), 'millrace-steps-'));
    fill?.(folder);
    const stage = new Stage(folder, await startBrokerProcess(join(folder, 'data'), ['--rest-port', '0'], [], program));
    await stage.effects.listen();
    return stage;
  }

  constructor(folder: string, broker: BrokerProcess) {
    this.folder = folder;
    this.address = broker.gateway;
    this.#broker = broker;
    this.client = createClient({ address: broker.gateway, restAddress: `http://${broker.rest}`, env: {}, deadline: '2m' });
    this.#childWorker = worker({ address: broker.gateway, max: CHILDREN_MAX, lease: LEASE_MS, log: silentLogger })
      .task<{ name: string }>(CHILD_TYPE, async ({ run, variables: { name } }) => {
        await this.children.get(run?.tags[0] ?? '')?.(name);
        return { done: name };
      })
      .run();
    process.once('exit', () => {
      void this.killWorkers();
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    });
  }

  /** Runs with equal settings share a process, unless they name an owner. It may not be started yet. */
  workerOf(command: string, settings: WorkerSettings, owner = ''): WorkerProcess {
    const id = JSON.stringify([command, settings, owner]);
    const found = this.#workers.get(id) ?? new WorkerProcess(command, this, settings);
    this.#workers.set(id, found);
    return found;
  }

  /** All runs share one rate of polls, so that many of them cost no more than a few. */
  turnToPoll(): Promise<void> {
    this.#lastPoll = this.#lastPoll.then(() => sleep(POLL_GAP_MS));
    return this.#lastPoll;
  }

  /** For a run whose worker was killed: its lease would outlast the test. */
  async endLease(ref: RunRef): Promise<void> {
    const run = await this.client.runs.get(ref);
    if (run?.state !== 'running') return;
    for await (const { jobKey } of this.client.jobs.search(await this.searchOf(run)))
      await this.client.updateJobTimeout({ jobKey, timeout: 1 });
  }

  /** A count of runs waits until the history has all confirmed writes, which a search does not. */
  async searchOf({ key, tags }: Run): Promise<{ filter: { processInstanceKey: string } }> {
    await this.client.runs.count({ tags });
    return { filter: { processInstanceKey: key } };
  }

  async killWorkers(): Promise<void> {
    await Promise.all([...this.#workers.values()].map((one) => one.kill()));
    this.#workers.clear();
  }

  async close(): Promise<void> {
    await this.killWorkers();
    await this.#childWorker.drain({ deadline: 0 });
    await this.client.close();
    await this.#broker.stop();
    this.effects.close();
  }
}
