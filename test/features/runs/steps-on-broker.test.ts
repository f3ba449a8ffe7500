/** The rules of steps that need both a worker and a broker: rollouts, races, cancellations and attempts. */
import { once } from 'node:events';
import { createCodec } from '@millrace/codec';
import { type Branches, type DurableContext, type Job, silentLogger, timeOut, type WorkerOptions } from '@millrace/worker';
import { checkReplay, createTestBroker, type TestBroker } from '@millrace/worker/testing';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';

type Handler = (job: Job, ctx: DurableContext & Branches) => Promise<object | void>;

let broker: TestBroker;

beforeAll(async () => {
  broker = await createTestBroker({ history: true, timeout: '30s' });
});
afterAll(() => broker.close());

function serve(type: string, handler: Handler, options: WorkerOptions = {}): () => Promise<unknown> {
  const running = broker
    .worker({ log: silentLogger, ...options })
    .task(type, handler)
    .run();
  onTestFinished(async () => void (await running.drain()));
  return () => running.drain();
}

async function begin(type: string, attempts = 3, input = {}) {
  const { key } = await broker.client.enqueue(type, input, { onExhausted: 'fail', attempts });
  const after = async (span: '1s' | '1h' = '1s') => {
    await broker.advance(span);
    return broker.client.runs.get(key);
  };
  return { key, after };
}

test('an old worker hands back a run with a patch, as checkReplay predicts, and a new one ends it', async () => {
  const paid: string[] = [];
  const code =
    (isNew: boolean): Handler =>
    async (_job, ctx) => {
      const isPrepaid = isNew && (await ctx.patched('prepay'));
      if (isPrepaid) await ctx.step('prepay', () => paid.push('prepay'));
      await ctx.receive('delivered');
      if (!isPrepaid) await ctx.step('charge', () => paid.push('charge'));
    };
  const stopFirst = serve('order', code(true));
  const { key, after } = await begin('order');
  await after();
  await stopFirst();
  expect(await checkReplay(broker.client, 'order', code(true))).toEqual({ checked: 1, departures: [] });
  const problem = expect.stringContaining("the patch 'prepay'");
  expect((await checkReplay(broker.client, 'order', code(false))).departures).toMatchObject([{ key, problem }]);

  const stopOld = serve('order', code(false));
  await broker.client.runs.send(key, 'delivered');
  await broker.untilIdle();
  expect(await broker.client.runs.get(key)).toMatchObject({
    waitingFor: 'no fitting worker',
    error: problem,
    attempt: 1,
    hasIncident: false,
  });
  await stopOld();
  serve('order', code(true));
  expect([(await after())?.state, paid]).toEqual(['completed', ['prepay']]);
});

test('a message stops work in a race, and a wait that has lost takes none', async () => {
  const ticks: number[] = [];
  serve('ticker', async (_job, ctx) => {
    for (let key = 0; ; key++) {
      const work = async (): Promise<void> => {
        await ctx.sleep('tick', '25m');
        await ctx.step('work', () => ticks.push(key), { key });
      };
      if ((await ctx.race({ stop: ctx.receive('stop'), work })).winner === 'stop') return { key };
    }
  });
  const { key, after } = await begin('ticker');
  await after('1h');
  await broker.client.runs.send(key, 'stop');
  expect([(await after('1h'))?.result, ticks]).toEqual([{ key: 2 }, [0, 1]]);
});

test('a cancellation aborts a step without an undo after one with an undo', async () => {
  const effects: string[] = [];
  const type = 'canceled';
  serve(type, async (_job, ctx) => {
    await ctx.step('hold', () => {}, { undo: () => effects.push('release') });
    await ctx.step('ship', async ({ signal }) => {
      effects.push('ship');
      await once(signal, 'abort');
      effects.push('aborted');
    });
  });
  const { key, after } = await begin(type);
  await expect.poll(() => effects).toEqual(['ship']);
  await broker.client.runs.cancel(key);
  expect([(await after())?.state, effects]).toEqual(['canceled', ['ship', 'aborted', 'release']]);
});

test('a step with an undo that has failed is no lost outcome', async () => {
  const type = 'declined';
  const effects: string[] = [];
  const handler: Handler = async (_job, ctx) => {
    await ctx.step('hold', () => {}, { undo: () => effects.push('release') });
    await ctx.step('charge', () => Promise.reject(new Error('declined')), { undo: () => effects.push('refund') });
  };
  serve(type, handler);
  expect([await (await begin(type)).after('1h'), effects]).toMatchObject([{ state: 'failed', hasIncident: false }, ['release']]);
});

test('a worker without the codec leaves a sealed run to one that has it, which undoes it', async () => {
  const codec = createCodec({ encrypt: { keys: temporaryCodec().keys, variables: ['iban'], subject: 'customerId', texts: true } });
  const effects: string[] = [];
  const handler: Handler = async (_job, ctx) => {
    await ctx.step('hold', () => 'held', { undo: (result) => effects.push(result) });
    await ctx.receive('go');
    await ctx.step('charge', () => Promise.reject(new Error('declined')), { attempts: 1, undo: () => effects.push('refund') });
  };
  const stopFirst = serve('sealed', handler, { codec });
  const { key } = await broker.client.enqueue('sealed', { customerId: 1 }, { onExhausted: 'fail' });
  await broker.untilIdle();
  await stopFirst();
  const stopBare = serve('sealed', handler);
  await broker.client.runs.send(key, 'go');
  await broker.untilIdle();
  expect(await broker.client.runs.get(key)).toMatchObject({ state: 'waiting', error: expect.stringContaining("option 'codec'") });
  await stopBare();
  serve('sealed', handler, { codec });
  await broker.advance('1s');
  expect([await broker.client.runs.get(key), effects]).toMatchObject([{ state: 'failed', hasIncident: false }, ['held']]);
});

test('a step that keeps failing is bounded by the attempts, although others succeed', async () => {
  let charges = 0;
  const handler: Handler = async (job, ctx) => {
    await ctx.step(`quote-${job.attempt}`, () => 12);
    await ctx.step('charge', () => (++charges > 9 ? 'enough' : Promise.reject(new Error('declined'))));
  };
  serve('buy', handler, {});
  expect([(await (await begin('buy')).after('1h'))?.state, charges]).toEqual(['failed', 3]);
});

test('a manual retry does not resume a saga that was refunded', async () => {
  serve('transfer', (_job, ctx) =>
    ctx
      .step('credit', () => Promise.reject(new Error('503')))
      .catch(async (error: unknown) => {
        await ctx.step('refund', () => {});
        throw error;
      }),
  );
  const { key, after } = await begin('transfer', 1);
  await after();
  await expect(broker.client.runs.retry(key)).rejects.toThrow(/fromStep/);
});

test('a manual retry gives a final failure all its attempts again', async () => {
  let tries = 0;
  serve('flaky', (_job, ctx) => ctx.step('call', () => (++tries < 4 ? Promise.reject(new Error('503')) : {})));
  const { key, after } = await begin('flaky', 2);
  expect([(await after('1h'))?.state, tries]).toEqual(['failed', 2]);
  await broker.client.runs.retry(key);
  await broker.advance('1h');
  expect(tries).toBe(4);
});

test('lists a run between two attempts of a step as retrying, and a bulk retry starts the next', async () => {
  let tries = 0;
  const call = (): void => {
    if (++tries === 1) throw new Error('down');
  };
  serve('backing-off', (_job, ctx) => ctx.step('call', call, { attempts: 2, backoff: { from: '1d', to: '1d' } }));
  const { key, after } = await begin('backing-off');
  expect(await after()).toMatchObject({ state: 'retrying', error: 'down', times: { dueAt: expect.any(String) } });
  const filter = { job: 'backing-off', state: 'retrying' } as const;
  const listed = async (): Promise<unknown> => (await broker.client.runs.list(filter)[Symbol.asyncIterator]().next()).value;
  await vi.waitFor(async () => expect(await listed()).toMatchObject({ key, error: 'down' }), 20_000);
  await broker.client.runs.retryAll(filter);
  await vi.waitFor(async () => expect((await after())?.state).toBe('completed'), 20_000);
});

test('gives a caller the code and the cause of a failure two calls below it', async () => {
  serve('bank', (_job, ctx) =>
    ctx.step('pay', () => Promise.reject(Object.assign(new Error('declined'), { code: 'E42' })), { attempts: 1 }),
  );
  serve('till', (_job, ctx) => ctx.call('charge', { job: 'bank' }, {}));
  serve('shop', (_job, ctx) => ctx.call('settle', { job: 'till' }, {}).catch(({ code, message }) => ({ code, message })));
  const { after } = await begin('shop');
  const message = "The step or call 'charge' failed: The step or call 'pay' failed: declined";
  expect((await after())?.result).toEqual({ code: 'E42', message });
});

test('a step that a timeout has cut off is not replaced by a new patch after a manual retry', async () => {
  const paid: string[] = [];
  const hang: Handler = (_job, ctx) => ctx.step('pay', ({ signal }) => once(signal, 'abort'));
  const stopOld = serve('cut-off', hang, { use: [timeOut({ limit: '2s' })] });
  const { key } = await begin('cut-off', 1);
  await vi.waitFor(async () => expect((await broker.client.runs.get(key))?.state).toBe('failed'), { timeout: 30_000 });
  await stopOld();
  serve('cut-off', async (_job, ctx) => {
    const name = (await ctx.patched('new')) ? 'charge' : 'pay';
    await ctx.step(name, () => paid.push(name));
  });
  await broker.client.runs.retry(key);
  await broker.untilIdle();
  expect(paid).toEqual(['pay']);
});

test.each([false, true])(
  'resumes a step from its checkpoint, and gives the next one what was there before, with a codec: %s',
  async (isSealed) => {
    const [starts, type] = [[] as string[], `copying-${isSealed}`];
    const copying: Handler = async (job, ctx) => {
      const { at = 0, more = '' } = job.variables as { at?: number; more?: string };
      if (at === 0) ctx.checkpoint({ at: 1 });
      for (const key of ['a', 'b', 'c']) {
        const copy = (): void => {
          starts.push(key + at + more);
          ctx.checkpoint({ at: 5, more: '+' });
          if (key !== 'b' && more === '') throw new Error('down');
        };
        await ctx.step('copy', copy, { key });
        if (key === 'b') await ctx.sleep('rest', '1s');
      }
    };
    const codec = createCodec({ encrypt: { keys: temporaryCodec().keys, variables: ['at'], subject: 'customerId', texts: true } });
    serve(type, copying, { ...(isSealed && { codec }) });
    const { after } = await begin(type, 3, { customerId: 1 });
    expect([(await after('1h'))?.state, starts]).toEqual(['completed', ['a0', 'a5+', 'b1', 'c1', 'c5+']]);
  },
);

test('saves no checkpoint of steps that run side by side', async () => {
  const starts: unknown[] = [];
  serve('copying', async (job, ctx) => {
    const copy = (): void => {
      starts.push(job.variables['at']);
      ctx.checkpoint({ at: 5 });
    };
    await ctx.all([ctx.step('a', copy), ctx.step('b', copy)]);
    await ctx.sleep('rest', '1s');
    await ctx.step('c', copy);
  });
  const { after } = await begin('copying');
  expect([(await after('1h'))?.state, starts]).toEqual(['completed', [undefined, undefined, undefined]]);
});

test('a retry continues the children of a fan-out that was open when another branch failed', async () => {
  const sent: number[] = [];
  let isDown = true;
  serve('letter', async (job, ctx) => {
    const { n } = job.variables as { n: number };
    await ctx.step('send', () => sent.push(n));
    if (n > 0) await ctx.sleep('settle', '1m');
  });
  serve('mailing', async (_job, ctx) => {
    const bill = async (): Promise<unknown> => {
      await ctx.sleep('first', '10s');
      return ctx.step('bill', () => (isDown ? Promise.reject(new Error('down')) : 1), { attempts: 1 });
    };
    await ctx.all([ctx.callAll('letters', 'letter', [{ n: 0 }, { n: 1 }]), bill]);
  });
  const { key, after } = await begin('mailing');
  expect((await after('1h'))?.state).toBe('failed');
  isDown = false;
  await broker.client.runs.retry(key);
  expect([(await after('1h'))?.state, sent.sort()]).toEqual(['completed', [0, 1]]);
});
