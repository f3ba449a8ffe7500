/**
 * Clients of a cluster that loses all its disks, and what must be true after its restore. Each instance waits for a message,
 * mostly of another partition, and then has a job.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { type Client, type Job, MillraceError } from '@millrace/client';
import type { Result } from './load.ts';
import { outcomeOf } from './outcome.ts';

/** Work that was acknowledged earlier before the loss must be restored. In milliseconds. */
const LOSS_MS_MAX = 2_000;
const CLIENTS = 4;
const PAUSE_MS = 20;
/** Longest time for the last jobs, in milliseconds. The machine may be busy. */
const REST_MS_MAX = 90_000;
const PAGE_ITEMS = 1_000;

/** Times are those of the acknowledgement, by the monotonic clock. */
interface Instance {
  key?: string;
  createdAtMs?: number;
  completedAtMs?: number;
}

export class DisasterLoad {
  readonly #instances: Instance[] = [];
  /** What each key has been the key of. */
  readonly #keys = new Map<string, string>();
  readonly #doubled: string[] = [];
  #lostAtMs = Number.POSITIVE_INFINITY;
  /** Age of the oldest work that was acknowledged and is missing, in milliseconds. */
  #lossMs = 0;
  readonly #lost: string[] = [];

  get acknowledged(): number {
    return this.#instances.filter(({ key }) => key !== undefined).length;
  }

  /** Works until the signal aborts. */
  async run(client: Client, signal: AbortSignal): Promise<void> {
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) if ((await outcomeOf(step)) !== 'acknowledged') await pause(PAUSE_MS);
    };
    const creators = Array.from({ length: CLIENTS }, () => repeat(() => this.#create(client)));
    await Promise.all([...creators, repeat(() => this.#work(client))]);
  }

  disksAreLost(): void {
    this.#lostAtMs = performance.now();
  }

  /** Runs all instances of the restored cluster to their end, with as many new ones as would use the lost keys again. */
  async end(client: Client): Promise<Result & { readonly lossMs: number }> {
    const { restAddress } = await client.clusterState();
    const before = [...this.#instances.entries()];
    const lastSeconds = before.filter(([, { createdAtMs = 0 }]) => this.#lostAtMs - createdAtMs < 2 * LOSS_MS_MAX);
    // A publisher repeats what may be lost. A second message with the same id is refused.
    for (const [label] of before) await this.#publish(client, label);
    for (let count = 0; count < lastSeconds.length + CLIENTS; count++) await this.#create(client);
    const newest = this.#instances.slice(before.length).map(({ key = '' }) => key);
    let states = new Map<string, string>();
    const isDone = (): boolean => newest.every((key) => states.has(key)) && [...states.values()].every((state) => state === 'COMPLETED');
    for (const untilMs = performance.now() + REST_MS_MAX; !isDone() && performance.now() < untilMs; await pause(PAUSE_MS)) {
      await outcomeOf(() => this.#work(client));
      states = await statesOf(restAddress);
    }
    for (const [key, state] of states) if (state !== 'COMPLETED') this.#lost.push(`instance ${key} does not end: it is ${state}`);
    for (const key of newest)
      if (!states.has(key)) this.#lost.push(`instance ${key} was created after the restore, and is not in the history`);
    for (const [label, { key, createdAtMs = 0 }] of before)
      if (key !== undefined && !states.has(key)) this.#missing(`the creation of instance ${label}`, createdAtMs);
    return { acknowledged: this.acknowledged, lost: this.#lost, doubled: this.#doubled, longestPauseMs: 0, lossMs: this.#lossMs };
  }

  async #create(client: Client): Promise<void> {
    const instance: Instance = {};
    const label = this.#instances.push(instance) - 1;
    if (label % 2 === 0) await this.#publish(client, label);
    const variables = { label, orderId: `order-${label}` };
    const { processInstanceKey } = await client.createInstance({ processId: 'message-then-task', variables });
    Object.assign(instance, { key: processInstanceKey, createdAtMs: performance.now() });
    this.#meet(processInstanceKey, `instance ${label}`);
    if (label % 2 === 1) await this.#publish(client, label);
  }

  async #publish(client: Client, label: number): Promise<void> {
    const id = `order-${label}`;
    try {
      const { messageKey: key } = await client.publishMessage({ name: 'paid', correlationKey: id, messageId: id, timeToLive: '30d' });
      this.#meet(key, `message ${label}`);
    } catch (error) {
      if (!MillraceError.is(error) || error.code !== 'ALREADY_EXISTS') throw error;
    }
  }

  async #work(client: Client): Promise<void> {
    const jobs: Job<{ label: number }>[] = [];
    for await (const job of client.activateJobs<{ label: number }>({ type: 'work', lease: '5s', max: 64, requestTimeout: '200ms' }))
      jobs.push(job);
    const complete = async ({ key, variables: { label } }: (typeof jobs)[number]): Promise<void> => {
      const instance = this.#instances[label] ?? {};
      this.#meet(key, `the job of instance ${label}`);
      const { completedAtMs = Number.POSITIVE_INFINITY } = instance;
      if (completedAtMs < this.#lostAtMs) this.#missing(`the completion of the job of instance ${label}`, completedAtMs);
      await client.completeJob({ jobKey: key });
      instance.completedAtMs = performance.now();
    };
    await Promise.all(jobs.map(complete));
  }

  #meet(key: string, owner: string): void {
    const known = this.#keys.get(key) ?? owner;
    if (known !== owner) this.#doubled.push(`key ${key} was that of ${known}, and is that of ${owner}`);
    this.#keys.set(key, owner);
  }

  #missing(what: string, acknowledgedAtMs: number): void {
    const ageMs = Math.round(this.#lostAtMs - acknowledgedAtMs);
    this.#lossMs = Math.max(this.#lossMs, ageMs);
    if (ageMs > LOSS_MS_MAX) this.#lost.push(`${what} was acknowledged ${ageMs} ms before the loss, and is missing`);
  }
}

interface InstancePage {
  readonly items: readonly { readonly processInstanceKey: string; readonly state: string }[];
  readonly page: { readonly endCursor?: string };
}

/** The states of all instances in the history, by key. */
async function statesOf(restAddress: string): Promise<Map<string, string>> {
  const states = new Map<string, string>();
  for (let after: string | undefined; ;) {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ page: { limit: PAGE_ITEMS, after } }),
    };
    const answer = await fetch(`http://${restAddress}/v2/process-instances/search`, request);
    if (!answer.ok) return new Map();
    const { items, page } = (await answer.json()) as InstancePage;
    for (const { processInstanceKey, state } of items) states.set(processInstanceKey, state);
    if (items.length < PAGE_ITEMS) return states;
    after = page.endCursor;
  }
}
