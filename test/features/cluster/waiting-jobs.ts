/** Enqueued jobs that sleep and wait, and schedules that tick, while a test changes their cluster or fleet. */
import type { Client } from '@millrace/client';
import { silentLogger, worker } from '@millrace/worker';
import { expect, onTestFinished } from 'vitest';
import { firstPage } from '../../../broker/src/cli/queries/first-page.ts';
import { until } from './until.ts';

const HOUR_MS = 3_600_000;
const LIMIT_MS = 90_000;
const IDS = Array.from({ length: 6 }, (_, index) => `customer-${index}`);

export class WaitingJobs {
  readonly #client: Client;
  /** The instances that have run each step. */
  readonly #steps: string[] = [];
  /** By schedule and time: the ids of the jobs that have run for it. */
  readonly #ticks = new Map<string, Set<string | undefined>>();
  readonly #firstTimes = new Map<string, number>();
  readonly #keys: string[] = [];

  /** The brokers need a controlled clock. */
  constructor(client: Client, address: string) {
    this.#client = client;
    const running = worker({ address, connect: { env: {} }, log: silentLogger, lease: '10s' })
      .task<{ id: string }>('flow', async ({ variables: { id } }, ctx) => {
        await ctx.step('begin', () => void this.#steps.push(id));
        const [, own, shared] = await Promise.all([
          ctx.sleep('hour', HOUR_MS),
          ctx.waitFor('own', { correlationKey: id }),
          ctx.waitFor('shared', { correlationKey: 'all' }),
        ]);
        return [own, shared, await ctx.call('echo', { job: 'echo' }, { id })];
      })
      .task<{ id: string }>('echo', async ({ variables }) => variables.id)
      .task<{ id: string; scheduledAt: string }>('tick', ({ id, variables }) => {
        const name = `${variables.id} ${Date.parse(variables.scheduledAt)}`;
        this.#ticks.set(name, (this.#ticks.get(name) ?? new Set()).add(id));
      })
      .run();
    onTestFinished(async () => void (await running.drain({ deadline: 0 })));
  }

  /** Resolves when all jobs are parked. */
  async begin(): Promise<void> {
    for (const id of IDS) this.#keys.push((await this.#client.enqueue('flow', { id }, { id })).key);
    const parked = () => firstPage(this.#client.jobFailures.search({ filter: { isParked: true } }));
    await until(async () => (await parked()).totalItems === IDS.length, LIMIT_MS);
    for (const id of IDS) {
      const { nextRunAt = '' } = await this.#client.schedules.set({
        id,
        job: 'tick',
        every: '1s',
        missed: 'all',
        overlap: 'allow',
        variables: { id },
      });
      this.#firstTimes.set(id, Date.parse(nextRunAt));
    }
  }

  /** Checks that each time has started once, that the ids are still taken, and that each job ends with its messages. */
  async finish(): Promise<void> {
    const client = this.#client;
    const untilMs = Date.now();
    const names = [...this.#firstTimes].flatMap(([id, firstMs]) =>
      Array.from({ length: Math.floor((untilMs - firstMs) / 1000) + 2 }, (_, index) => `${id} ${firstMs + index * 1000}`),
    );
    await expect.poll(() => names.filter((name) => !this.#ticks.has(name)), { timeout: LIMIT_MS }).toEqual([]);
    for (const id of IDS) {
      await client.schedules.remove(id);
      expect(await client.enqueue('flow', { id }, { id })).toMatchObject({ repeated: true });
      await client.publishMessage({ name: 'own', correlationKey: id, variables: { id }, timeToLive: '1d' });
    }
    await client.publishMessage({ name: 'shared', correlationKey: 'all', variables: { n: 1 }, timeToLive: '1d' });
    const results = Promise.all(this.#keys.map((key) => client.result(BigInt(key), { timeout: '1d' })));
    let hasEnded = false;
    results.finally(() => (hasEnded = true)).catch(() => undefined);
    // The clock must go on, because requests between partitions are repeated by it.
    await until(() => client.pinClock({ time: Date.now() + HOUR_MS }).then(() => hasEnded), LIMIT_MS);
    expect(await results).toEqual(IDS.map((id) => [{ id }, { n: 1 }, id]));
    expect(this.#steps.sort()).toEqual(IDS);
    expect([...this.#ticks].filter(([, jobs]) => jobs.size > 1)).toEqual([]);
  }
}
