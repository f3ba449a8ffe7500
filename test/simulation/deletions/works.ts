/** The kinds of work that customers have: how each begins, loses its file, and ends right. */
import type { Client } from '@millrace/client';
import { load } from '@millrace/codec';
import { silentLogger, worker } from '@millrace/worker';
import { expect, vi } from 'vitest';
import { INLINE_BYTES_MAX, PATIENT, type Site, TENANTS, type Tenant } from './site.ts';

export interface Plan {
  /** A text that only this work has, in the clear and in its file. */
  readonly tag: string;
  readonly kind: keyof typeof KINDS;
  readonly tenant: Tenant;
  readonly customerId: string;
  /** Another customer. Shared work serves both; any other has an order of this id. */
  readonly otherId: string;
  readonly isShared: boolean;
  /** Characters before the id in a step. */
  readonly padding: number;
}

export interface Work {
  /** Ends the last reference to its file. */
  drop?(client: Client): Promise<unknown>;
  /** Rejects unless it ends with its values. */
  finish(client: Client): Promise<void>;
}

interface Payment {
  readonly tag: string;
  readonly payees: readonly { readonly iban: string }[];
  readonly scan: Buffer;
}

export const fileOf = (tag: string): Buffer => Buffer.alloc(INLINE_BYTES_MAX + 1, tag);

function variablesOf({ tag, customerId, otherId, isShared }: Plan) {
  const payees = [customerId, ...(isShared ? [otherId] : [])].map((id) => ({ customerId: id, iban: `DE-${id}` }));
  return { tag, customerId, payees, scan: fileOf(tag), ...(!isShared && { orderId: otherId }) };
}

function receiptOf({ tag, payees, scan }: Payment): object {
  return { paid: payees.filter(({ iban }) => iban.startsWith('DE-')).length, hasFile: fileOf(tag).equals(scan) };
}

/** The tags of the handlers that have reached their wait. */
const waiting = new Set<string>();

/** Returns the function that stops them. */
export function startWorkers(site: Site): () => Promise<unknown> {
  waiting.clear();
  const options = { tenants: [...TENANTS], log: silentLogger };
  const running = [
    worker({ ...options, client: site.client('north') })
      .task<Payment>('pay', async ({ variables: { tag, payees, scan } }, ctx) => {
        const copy = Buffer.from(await ctx.step('copy', async () => (await load(scan)).toString('base64')), 'base64');
        waiting.add(tag);
        await ctx.waitFor('go', { correlationKey: tag });
        return receiptOf({ tag, payees, scan: copy.equals(await load(scan)) ? copy : Buffer.alloc(0) });
      })
      .task<Payment>('receive', async ({ variables: { tag } }, ctx) =>
        receiptOf((await ctx.waitFor('sent', { correlationKey: tag })) as unknown as Payment),
      )
      .run(),
    worker({ ...options, client: site.client('north', 'root', false) })
      .task<{ tag: string; login: string; padding: number }>('sign-up', async ({ variables: { tag, login, padding } }, ctx) => {
        await ctx.step('create', () => ({ tag, text: 'x'.repeat(padding), account: { customerId: atob(login) } }));
      })
      .task<{ tag: string; ids: string[] }>('nightly', async ({ variables: { tag, ids } }, ctx) => {
        for (const [index, customerId] of ids.entries())
          await ctx.call('bill', { job: 'bill' }, { tag, customerId, index }, { key: index });
        return { billed: ids.length };
      })
      .task<{ tag: string; index: number }>('bill', async ({ variables: { tag, index } }, ctx) => {
        waiting.add(tag);
        if (index === 0) await ctx.waitFor('go', { correlationKey: tag });
      })
      .run(),
  ];
  return () => Promise.all(running.map((one) => one.drain()));
}

function untilWaiting({ tag }: Plan): Promise<boolean> {
  return vi.waitUntil(() => waiting.has(tag), PATIENT);
}

const go = (client: Client, { tag }: Plan): Promise<unknown> =>
  client.publishMessage({ name: 'go', correlationKey: tag, timeToLive: '1h' });
const resultOf = (client: Client, key: string): Promise<unknown> => client.result(key, { timeout: '2m' });

function expectPaid(receipt: unknown, plan: Plan): void {
  expect(receipt).toEqual({ paid: plan.isShared ? 2 : 1, hasFile: true });
}

export const KINDS = {
  async job(client: Client, plan: Plan): Promise<Work> {
    const { key } = await client.enqueue('pay', variablesOf(plan), { attempts: 1 });
    await untilWaiting(plan);
    return {
      drop: (now) => now.setVariables({ elementInstanceKey: key, variables: { scan: null } }),
      async finish(now) {
        await go(now, plan);
        expectPaid(await resultOf(now, key), plan);
      },
    };
  },
  async message(client: Client, plan: Plan): Promise<Work> {
    const { tag } = plan;
    await client.publishMessage({ name: 'sent', correlationKey: tag, timeToLive: '30d', variables: variablesOf(plan) });
    return {
      async finish(now) {
        expect(
          (
            await now.messages
              .search({ filter: { correlationKey: tag } })
              .pages()
              .next()
          ).value?.items,
        ).toHaveLength(1);
        expectPaid(await resultOf(now, (await now.enqueue('receive', { tag }, { attempts: 1 })).key), plan);
      },
    };
  },
  async schedule(client: Client, plan: Plan): Promise<Work> {
    const id = btoa(plan.tag).replaceAll('=', '');
    await client.schedules.set({ id, job: 'unserved', cron: '0 0 29 2 *', variables: variablesOf(plan) });
    return {
      drop: (now) => now.schedules.remove(id),
      finish: async (now) => expectPaid(receiptOf((await now.schedules.get(id)).variables as unknown as Payment), plan),
    };
  },
  /** Only the state has the file: in the result that a suspended instance holds back. */
  async suspension(client: Client, plan: Plan): Promise<Work> {
    const { scan, ...variables } = variablesOf(plan);
    const type = `render-${btoa(plan.tag).replaceAll('=', '')}`;
    const { key: processInstanceKey } = await client.enqueue(type, variables);
    for await (const { key } of client.activateJobs({ type, lease: '1d', max: 1, requestTimeout: '1m' })) {
      await client.suspend({ processInstanceKey });
      await client.completeJob({ jobKey: key, variables: { ...variables, scan } });
    }
    return {
      drop: (now) => now.cancelInstance({ processInstanceKey }),
      async finish(now) {
        await now.resume({ processInstanceKey });
        expectPaid(receiptOf((await resultOf(now, processInstanceKey)) as Payment), plan);
      },
    };
  },
  /** It has ended, and only a step names the customer. */
  async mention(client: Client, { tag, customerId, padding }: Plan): Promise<Work> {
    const { key } = await client.enqueue('sign-up', { tag, login: btoa(customerId), padding });
    await resultOf(client, key);
    return { finish: async (now) => void (await resultOf(now, key)) };
  },
  /** It is at the first of two customers. */
  async loop(client: Client, plan: Plan): Promise<Work> {
    const { key } = await client.enqueue('nightly', { tag: plan.tag, ids: [plan.customerId, plan.otherId] });
    await untilWaiting(plan);
    return {
      async finish(now) {
        await go(now, plan);
        expect(await resultOf(now, key)).toEqual({ billed: 2 });
      },
    };
  },
};
