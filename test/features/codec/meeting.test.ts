/** The codec where it meets workers without one, loops over subjects, interceptors, texts and the test kit. */
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { defineProcess } from '@millrace/bpmn';
import { BpmnError, type Completion, deadLetter, idempotency, type Job, retry, silentLogger, validation } from '@millrace/worker';
import { createTestBroker, runHandler } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { load } from '../../../packages/codec/src/index.ts';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';

const SCAN = Buffer.alloc(3_000, 7);
const secret = { customerId: 17, iban: IBAN };
const textOf = (value: unknown): string => JSON.stringify(value, (_name, part) => (typeof part === 'bigint' ? 0 : part));

async function begin() {
  const stores = temporaryCodec(2_000);
  const broker = await createTestBroker({ timeout: '50s', codec: stores.codec });
  onTestFinished(broker.close);
  const { client } = broker;
  const drained = (running: { drain(): Promise<unknown> }): void => onTestFinished(async () => void (await running.drain()));
  const run = async (type: string, variables: object) => client.result((await client.enqueue(type, variables, { attempts: 1 })).key);
  return { ...stores, broker, client, drained, run };
}

test('a worker without a codec fails when it reads an envelope, and can pass on what has one', async () => {
  const { broker, client, drained, run } = await begin();
  const uses: Record<string, (variables: Job['variables']) => unknown> = {
    text: (variables) => String(variables['iban']),
    condition: (variables) => (variables['iban'] ? 1 : 2),
    body: (variables) => JSON.stringify(variables['payees']),
  };
  const letters: string[] = [];
  const problems: unknown[] = [];
  const plain = broker
    .worker({ codec: undefined, log: { ...silentLogger, warn: (_message, fields) => void problems.push(fields?.['problem']) } })
    .task<{ use: string }>('read', { use: [deadLetter({ sink: ({ job }) => void letters.push(textOf(job)) })] }, ({ variables }) => ({
      result: uses[variables.use]?.(variables),
    }))
    .task('wait', async (_job, ctx) => ({ text: String((await ctx.waitFor('told', { correlationKey: 'a' }))?.['iban']) }))
    .task('pass', { use: [(_job, ctx, next) => next(ctx), retry({ retries: 1, delay: '1ms' })] }, ({ variables }, ctx) => {
      if (variables['again']) return { payees: variables['payees'] };
      ctx.progress({ again: true });
      throw new Error('once more');
    });
  drained(plain.run());
  const payees = [secret];
  for (const use of Object.keys(uses))
    for (const padding of ['', 'x'.repeat(1_500)])
      await expect(run('read', { ...secret, payees, use, padding })).rejects.toThrow(/iban' is sealed.*Give the worker the option 'codec'/);
  expect(letters).toEqual(Array(6).fill(expect.stringContaining('millrace:codec')));
  await client.publishMessage({ name: 'told', correlationKey: 'a', timeToLive: '1h', variables: secret });
  await client.enqueue('wait', {});
  await broker.untilIdle();
  expect(problems).toContainEqual(expect.stringContaining("'told.iban' is sealed"));
  expect(await run('pass', { ...secret, payees, scan: SCAN })).toEqual({ payees });
});

test('each pass of a loop has its own subject, and an erased one stops only its own', async () => {
  const { broker, client, keys, drained } = await begin();
  const loop = { collection: '=payees', element: 'payee' } as const;
  await client.deploy(await defineProcess('p', {}, (flow) => flow.forEach('each', loop, (each) => each.serviceTask('pay'))).toResources());
  const payees = [1, 2, 3].map((customerId) => ({ customerId, iban: IBAN + customerId }));
  const { processInstanceKey } = await client.createInstance({ processId: 'p', variables: { payees } });
  await keys.delete('1');
  const paid: string[] = [];
  const pay = broker.worker().task<{ payee: typeof secret; payees: (typeof secret)[] }>('pay', async ({ variables }, ctx) => {
    paid.push(await ctx.step('pay', () => variables.payee.iban));
    expect(() => variables.payees.map(({ iban }) => iban)).toThrow("'1' were deleted");
    return { receipt: { iban: variables.payee.iban }, all: variables.payees };
  });
  drained(pay.run());
  await broker.untilIdle();
  const { incidents, localVariables } = await broker.history(processInstanceKey);
  expect(incidents).toMatchObject([{ message: expect.stringContaining("Variable 'payee': The keys of the subject '1' were deleted") }]);
  expect(paid.toSorted()).toEqual([`${IBAN}2`, `${IBAN}3`]);
  const receipts = [...localVariables.values()].flatMap(({ receipt }) => textOf(receipt ?? 0).match(/"subject":"\d"/) ?? []);
  expect(receipts.toSorted()).toEqual(['"subject":"2"', '"subject":"3"']);
});

test('a loop runs over a list of files, and the test broker compares plain values', async () => {
  const { broker, client, loaded, drained } = await begin();
  const loop = { collection: '=scans', element: 'scan', output: { element: '=size', collection: 'sizes' } } as const;
  await client.deploy(await defineProcess('p', {}, (flow) => flow.forEach('each', loop, (each) => each.serviceTask('size'))).toResources());
  const size = broker.worker().task<{ scan: Buffer }>('size', async ({ variables }) => ({ size: (await load(variables.scan)).length }));
  drained(size.run());
  const variables = { ...secret, scans: [SCAN, SCAN.subarray(1_500)] };
  const instance = broker.expectInstance((await client.createInstance({ processId: 'p', variables })).processInstanceKey);
  await instance.toHaveVariables({ sizes: [3_000, 1_500] });
  expect(loaded).toHaveLength(2);
  await instance.toHaveVariables(variables);
  await instance.not.toHaveVariables({ iban: 'other' });
});

test('a test broker without a codec refuses to compare an envelope', async () => {
  await using broker = await createTestBroker({ timeout: '50s' });
  const { key } = await broker.client.enqueue('none', await temporaryCodec().codec.encode(secret));
  await broker.expectInstance(key).toHaveVariables({ customerId: 17 });
  await expect(broker.expectInstance(key).not.toHaveVariables({ iban: IBAN })).rejects.toThrow("Give createTestBroker the option 'codec'");
});

test('no message, stack, log line, progress or store gets an opened value', async () => {
  const { broker, client, keys, drained, run } = await begin();
  const kept: string[] = [];
  const store = {
    get: () => (kept[0] === undefined ? undefined : (JSON.parse(kept[0]) as Completion)),
    set: (_key: string, completion: Completion) => void kept.push(textOf(completion)),
  };
  const letters: string[] = [];
  const sink = (letter: object): void => void letters.push(textOf(letter));
  const running = broker
    .worker()
    .task<typeof secret>('once', { use: [idempotency({ store, keyOf: () => 'k' })] }, ({ variables }) => ({
      iban: variables.iban,
      mark: Buffer.from([kept.length]),
    }))
    .task<{ iban: { no: string; name: string } }>('tell', { use: [deadLetter({ sink })] }, async ({ variables: { iban } }, ctx) => {
      ctx.report({ done: 1, message: `at ${iban.no.slice(0, 18)}` });
      ctx.log.info('paying', { to: textOf(iban) });
      await ctx.step('refuse', () => Promise.reject(new Error(iban.no)), { attempts: 1 }).catch(() => {});
      await ctx.step('go-on', () => 1);
      throw new Error(`${'.'.repeat(480)} bad ${iban.no}`, { cause: new Error(iban.name) });
    })
    .task<typeof secret>('throw', ({ variables }) => Promise.reject(new BpmnError('NO', `no ${variables.iban}`)))
    .batch<typeof secret>('batch', { size: 2, linger: '50s' }, (jobs) =>
      Promise.reject(new Error(jobs.map((job) => job.variables.iban).join())),
    )
    .run();
  drained(running);
  const result = { iban: IBAN, mark: Buffer.from([0]) };
  expect([await run('once', secret), await run('once', secret)]).toEqual([result, result]);
  await expect(run('tell', { customerId: 17, iban: { no: IBAN, name: 'Anna "Lovelace"' }, scan: SCAN })).rejects.toThrow('bad <sealed>');
  await expect(run('throw', secret)).rejects.toThrow('no <sealed>');
  const both = [secret, { customerId: 18, iban: 'Lovelace' }].map((one) => expect(run('batch', one)).rejects.toThrow('<sealed>,<sealed>'));
  await Promise.all(both);
  const written = textOf([await broker.records(), kept, letters]);
  expect([written.includes('bad <sealed>'), letters.length]).toEqual([true, 1]);
  expect(written).not.toMatch(/DE0212|Lovelace/);
  await keys.delete('17');
  await expect(client.result((await client.enqueue('once', {})).key)).rejects.toThrow('were deleted');
});

test('a binary or stored value can be the whole result, and passes through schemas', async () => {
  const { broker, store, drained, run } = await begin();
  const schema = z.object({ scan: z.instanceof(Buffer) });
  const running = broker
    .worker()
    .task('bytes', () => SCAN)
    .task<{ scan: Buffer }>('same', ({ variables }) => variables.scan)
    .task('output', { output: schema }, ({ variables }) => ({ scan: variables['scan'] as typeof SCAN }))
    .task<{ scan: Buffer }>('input', { use: [validation({ input: schema })] }, ({ variables }) => ({ size: variables.scan.length }))
    .run();
  drained(running);
  expect(await run('output', { scan: SCAN })).toEqual({ scan: SCAN });
  const objects: unknown[] = [];
  for await (const object of store.list()) objects.push(object);
  expect(objects).toHaveLength(1);
  expect([await run('bytes', {}), await run('same', { scan: SCAN })]).toEqual([SCAN, SCAN]);
  expect(await run('input', { scan: SCAN })).toEqual({ size: SCAN.length });
});

test('runHandler with a codec takes and gives plain values, and the handler must load as in a worker', async () => {
  const { codec } = temporaryCodec();
  const job = { variables: { ...secret, scan: SCAN } };
  const mark = Buffer.from([1]);
  const end = await runHandler<typeof job.variables>(
    async ({ variables }, ctx) => {
      const scan = await ctx.step('scan', () => load(variables.scan));
      await ctx.sleep('pause', '1h');
      return {
        scan,
        iban: variables.iban,
        told: await ctx.waitFor('told', { correlationKey: 'a' }),
        echo: await ctx.call('echo', { job: 'echo' }, { mark }),
      };
    },
    job,
    { codec, steps: { onWait: () => ({ mark }), onCall: ({ variables }) => ({ is: Buffer.isBuffer(variables['mark']), mark }) } },
  );
  expect(end).toEqual({ kind: 'complete', variables: { scan: SCAN, iban: IBAN, told: { mark }, echo: { is: true, mark } } });
  const careless = await runHandler<typeof job.variables>(({ variables }) => ({ size: variables.scan.length }), job, { codec });
  expect(careless).toMatchObject({ kind: 'fail', retries: 0, message: expect.stringContaining('was not loaded') });
});
