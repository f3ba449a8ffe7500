/** Tests defined jobs from their producer to their result, on the broker of the test kit. */
import { MillraceError } from '@millrace/client';
import { afterAll, expect, expectTypeOf, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { defineJob, type Logger, silentLogger } from '../../index.ts';
import { worker as declareWorker, type WorkerBuilder } from '../../worker.ts';
import { createMemoryGateway } from '../memory-gateway.ts';
import { createVirtualTiming } from '../virtual-timing.ts';
import { createTestBroker } from './test-broker.ts';

const testBroker = await createTestBroker({ partitions: 2 });
const { client, advance, worker } = testBroker;
afterAll(testBroker.close);

function serve(declared: Pick<WorkerBuilder, 'run'>): void {
  const running = declared.run();
  onTestFinished(async () => void (await running.drain()));
}

test('a definition gives handler and result their types, and the result is only what the handler returned', async () => {
  const sendMail = defineJob<{ to: string }, { id: string }>('send-mail');
  serve(worker().task(sendMail, ({ variables }) => ({ id: variables.to.toUpperCase() })));
  const run = await client.enqueue(sendMail, { to: 'ada' });
  const result = await client.result(run.key);
  expectTypeOf(result).toEqualTypeOf<{ id: string }>();
  expect(result).toEqual({ id: 'ADA' });
  // @ts-expect-error The result lacks `id`.
  worker().task(sendMail, () => ({ other: 1 }));
  // @ts-expect-error The input lacks `to`.
  void (() => client.enqueue(sendMail, { from: 'ada' }));
});

test('schemas refuse an input before it is sent, and convert it for the handler', async () => {
  const measure = defineJob('measure', {
    input: z.object({ text: z.string().transform((text) => text.length) }),
    output: z.object({ n: z.number() }),
  });
  serve(worker().task(measure, ({ variables }) => ({ n: variables.text + 1, dropped: true })));
  const [bad, good] = await client.enqueueAll([
    { job: measure, variables: { text: 7 as never } },
    { job: measure, variables: { text: 'abc' } },
  ]);
  expect(bad).toMatchObject({ code: 'INVALID_ARGUMENT', message: expect.stringContaining("input schema of 'measure'") });
  if (good === undefined || MillraceError.is(good)) throw new Error('Expected a run');
  expect(await client.result(good.key)).toEqual({ n: 4 });
});

test('a schema checks the input as JSON, which is what the worker gets', async () => {
  const refused = { code: 'INVALID_ARGUMENT', message: expect.stringMatching(/whose JSON fits.*received string/) };
  const [job, variables] = [defineJob('strict', { input: z.object({ at: z.date() }) }), { at: new Date(0) }];
  await expect(client.enqueue(job, variables)).rejects.toMatchObject(refused);
  expect(await client.enqueueAll([{ job, variables }])).toMatchObject([refused]);
  await expect(client.schedules.set({ id: 'strict', job, variables, every: '1d' })).rejects.toMatchObject(refused);
});

test('a Date arrives as a string, and the types say so', async () => {
  const remind = defineJob<{ at: Date }, { next: Date }>('remind');
  serve(
    worker()
      .task(remind, ({ variables: { at } }) => ({ next: new Date(at.replace('1970', '1971')) }))
      .task('caller', async (_job, ctx) => ({ year: (await ctx.call('a', { job: remind }, { at: new Date(0) })).next.slice(0, 4) })),
  );
  const { next } = await client.result((await client.enqueue(remind, { at: new Date(0) })).key);
  expect(next.slice(0, 4)).toBe('1971');
  expect(await client.result((await client.enqueue('caller')).key)).toEqual({ year: '1971' });
  // @ts-expect-error A result is an object.
  defineJob<object, number>('count');
});

test('a definition takes no handler', () => {
  expect(() => defineJob('a', (() => {}) as never)).toThrow('worker().task');
  expect(() => defineJob({ id: 'a' } as never)).toThrow('job type first');
});

test('a worker serves the tenant of a definition, unless it names its own', async () => {
  const job = defineJob('bill', { tenantId: 'acme' });
  for (const tenants of [[], ['other']]) {
    const timing = createVirtualTiming();
    const gateway = createMemoryGateway(timing);
    const running = declareWorker({ gateway, timing, tenants, source: 'poll' })
      .task(job, () => {})
      .run();
    await timing.advance(10);
    expect(gateway.polls[0]?.tenantIds).toEqual([tenants[0] ?? 'acme']);
    await Promise.all([running.drain(), timing.advance(20_000)]);
  }
});

test('the clock of the kit drives delay, debounce and backoff up to the incident', async () => {
  const flaky = defineJob<{ n: number; first?: true }>('flaky', {
    attempts: 2,
    backoff: { from: '1h', to: '1h' },
    debounce: '10m',
    onExhausted: 'incident',
  });
  const seen: unknown[] = [];
  const startMs = testBroker.nowMs();
  serve(
    worker().task(flaky, ({ variables }) => {
      seen.push([(testBroker.nowMs() - startMs) / 60_000, variables]);
      throw new Error('no luck');
    }),
  );
  const { key } = await client.enqueue(flaky, { n: 1, first: true }, { id: 'a' });
  await advance('5m');
  expect(await client.enqueue(flaky, { n: 2 }, { id: 'a' })).toMatchObject({ key, repeated: true });
  await expect(client.result(key, { timeout: 0 })).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
  const failure = client.result(key).catch((error: unknown) => error);
  await advance('3h');
  expect(seen).toEqual([15, 75].map((minute) => [minute, { n: 2 }]));
  expect(await failure).toMatchObject({
    code: 'FAILED_PRECONDITION',
    details: { incident: { errorMessage: expect.stringContaining('no luck') } },
  });
  await client.cancelInstance({ processInstanceKey: key });
  await expect(client.result(key)).rejects.toMatchObject({ code: 'ABORTED' });
});

test('a handler calls a definition with its types and attempts', async () => {
  const double = defineJob<{ n: number }, { n: number; retries: number }>('double', { attempts: 3 });
  serve(
    worker()
      .task(double, ({ variables, retries }) => ({ n: 2 * variables.n, retries }))
      .task(defineJob('outer'), async (_job, ctx) => ({ retries: (await ctx.call('twice', double, { n: 2 })).retries })),
  );
  expect(await client.result((await client.enqueue('outer')).key)).toEqual({ retries: 3 });
});

test.each([
  [{ attempts: 0 }, 'at least 1 attempt'],
  [{ attempts: 1.5 }, 'whole number'],
  [{ id: 'a', debounce: -1 }, 'debounce of 0 ms or more'],
  [{ debounce: '1s' }, 'Expected an id'],
  [{ id: '' }, 'not empty'],
  [{ id: 7 }, 'but got number'],
  [{ backoff: { from: '2s', to: '1s' } }, "'to' is at least"],
  [{ backoff: '1s' }, 'a backoff such as'],
  [{ retries: 3 }, "but got 'retries'"],
])('the options %j are refused', async (options, text) => {
  const refused = { code: 'INVALID_ARGUMENT', message: expect.stringContaining(text) };
  await expect(client.enqueue('refused', {}, options as object)).rejects.toMatchObject(refused);
});

test('a worker warns once of each option in which a run differs from its definition, unless it can supply that', async () => {
  const warnings: unknown[][] = [];
  const log: Logger = {
    ...silentLogger,
    warn: (_, fields = {}) => void warnings.push([fields['option'], fields['defined'], fields['actual']]),
  };
  const payOut = defineJob('pay-out', { attempts: 1, backoff: { from: '5s' }, onExhausted: 'incident', queue: 'bank' });
  const capped = defineJob('capped', { attempts: 1 });
  serve(
    worker({ log })
      .task(payOut, ({ retries }) => ({ retries }))
      .task(capped, { attempts: 1 }, () => ({})),
  );
  const resultOf = async (job: string | typeof payOut, options = {}): Promise<unknown> =>
    await client.result((await client.enqueue(job, {}, options)).key);
  expect([await resultOf(payOut), await resultOf('capped'), warnings]).toEqual([{ retries: 1 }, {}, []]);
  expect([await resultOf('pay-out', { queue: 'bank' }), warnings]).toEqual([{ retries: 1 }, []]);
  const own = { attempts: 20, backoff: { from: '1s' }, onExhausted: 'fail' };
  expect([await resultOf('pay-out', own), await resultOf('pay-out', own)]).toEqual([{ retries: 20 }, { retries: 20 }]);
  expect(warnings).toEqual([
    ['attempts', 1, 20],
    ['backoff.from', 5_000, 1_000],
    ['onExhausted', 'incident', 'fail'],
    ['queue', 'bank', null],
  ]);
});
