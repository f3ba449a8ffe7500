/** The codec in a client and a worker, with a broker that must never get a plain value. */
// Compiling the broker takes long on a busy machine, and must not count as the test's time.
import '@millrace/broker/in-process';
import { inspect } from 'node:util';
import { createClient, defineJob } from '@millrace/client';
import { BpmnError, outcome, retry, silentLogger, worker } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { load } from '../../../packages/codec/src/index.ts';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';
import { straightProcess } from '../../bench/load/straight-process.ts';

const SCAN = Buffer.alloc(1_000, 7);
const secret = { customerId: 17, iban: IBAN };

async function begin() {
  const stores = temporaryCodec();
  const broker = await createTestBroker({ timeout: '50s' });
  const client = createClient({ address: broker.address, codec: stores.codec });
  onTestFinished(async () => {
    await client.close();
    await broker.close();
  });
  const recorded = async (): Promise<string> =>
    JSON.stringify(await broker.records(), (_name, part) => (typeof part === 'bigint' ? 0 : part));
  const drained = (running: { drain(): Promise<unknown> }): void => onTestFinished(async () => void (await running.drain()));
  return { ...stores, broker, client, recorded, drained };
}

test('steps, waits, calls, checkpoints and repeated attempts have plain values, and the broker has none', async () => {
  const { codec, broker, client, recorded, drained } = await begin();
  const input = z.object({ iban: z.string(), scan: z.instanceof(Buffer) });
  const pay = defineJob('pay', { input });
  const seen: unknown[] = [];
  const running = broker
    .worker({ codec })
    .task('main', { use: [retry({ retries: 1, delay: '1ms' })] }, async ({ variables }, ctx) => {
      if (variables['draft'] === undefined) {
        ctx.progress({ draft: { iban: variables['iban'], bytes: Buffer.from([1]) } });
        throw new Error('once more');
      }
      const found = await ctx.step('find', () => seen.push('find') && IBAN);
      const refused = await ctx
        .step('refuse', () => Promise.reject(new BpmnError('NO', 'no', { variables: { account: IBAN } })))
        .catch((error: BpmnError) => error.variables);
      const scan = await ctx.step('scan', () => SCAN);
      const told = await ctx.waitFor('told', { correlationKey: 'a' });
      const paid = await ctx.call('pay', { job: 'pay' }, { iban: found, scan });
      return { iban: { refused, told, paid, draft: variables['draft'] } };
    })
    .task(pay, ({ variables }) => ({ iban: variables.iban, bytes: variables.scan.length }))
    .run();
  drained(running);
  await client.publishMessage({ name: 'told', correlationKey: 'a', timeToLive: '1h', variables: secret });
  const { key } = await client.enqueue('main', secret);
  const paid = { iban: IBAN, bytes: SCAN.length };
  const draft = { iban: IBAN, bytes: Buffer.from([1]) };
  expect([await client.result(key), seen]).toEqual([{ iban: { refused: { account: IBAN }, told: secret, paid, draft } }, ['find']]);

  const items = [
    { ...secret, scan: SCAN },
    { ...secret, scan: 1 },
    { iban: IBAN, scan: SCAN },
  ];
  const runs = await client.enqueueAll(items.map((variables) => ({ job: pay, variables: variables as never })));
  expect(runs).toMatchObject([{ repeated: false }, { code: 'INVALID_ARGUMENT' }, { failure: 'no-subject' }]);
  await broker.untilIdle();
  expect(await recorded()).toContain('millrace:codec');
  expect(await recorded()).not.toContain(IBAN);
});

test('each command of the client seals its variables', async () => {
  const { broker, client, recorded } = await begin();
  await client.deploy({ name: 'p.bpmn', content: String(straightProcess('p', [{ task: 'work' }])) });
  const variables = secret;
  const create = () => client.with({ deadline: '50s' }).createInstance({ processId: 'p', variables, requestId: 'once' });
  const [{ processInstanceKey }, again] = [await create(), await create()];
  expect(again).toMatchObject({ processInstanceKey, repeated: true });
  await client.createInstances([{ processId: 'p', variables }]);
  await client.setVariables({ elementInstanceKey: processInstanceKey, variables });
  await client.modifyInstance({ processInstanceKey, activate: [{ elementId: 'step-0', variables: [{ variables }] }] });
  await client.broadcastSignal({ signalName: 's', variables });
  await client.evaluateConditional({ variables });
  await client.schedules.set({ id: 's', process: 'p', every: '1h', variables });
  expect(await client.schedules.get('s')).toMatchObject({ variables });
  // The broker writes these commands before it rejects them.
  const jobKey = processInstanceKey as never;
  const stream = await client.openJobStream();
  await Promise.allSettled([
    client.correlateMessage({ name: 'm', correlationKey: 'a', variables }),
    client.completeJob({ jobKey, variables }),
    client.failJob({ jobKey, retries: 1, variables }),
    client.throwError({ jobKey, code: 'E', variables }),
    client.completeUserTask({ userTaskKey: jobKey, variables }),
    stream.report({ kind: 'complete', jobKey, variables }),
  ]);
  await stream.end();
  const sealed = (await broker.records()).filter(({ value }) => inspect(value['variables']).includes('millrace:codec'));
  expect(sealed.map(({ valueType }) => valueType)).toEqual(expect.arrayContaining(['JOB', 'USER_TASK', 'SIGNAL', 'VARIABLE_DOCUMENT']));
  expect(await recorded()).not.toContain(IBAN);
});

test('a command sends its values as they were at the call, also if the caller changes them at once', async () => {
  const { codec, broker, client, drained } = await begin();
  await client.deploy({ name: 'p.bpmn', content: String(straightProcess('p', [{ task: 'echo' }])) });
  const input = z.object({ customerId: z.number(), iban: z.string(), page: z.object({ n: z.number() }), scan: z.instanceof(Buffer) });
  const echo = defineJob('echo', { input });
  const running = broker.worker({ codec }).task(echo, ({ variables }) => variables);
  drained(running.run());
  const fresh = () => ({ ...secret, page: { n: 1 }, scan: Buffer.from(SCAN) });
  const [variables, options] = [fresh(), { id: 'first' }];
  const [job, instance] = [
    { job: echo, variables },
    { processId: 'p', variables },
  ];
  const calls = Promise.all([
    client.enqueue(echo, variables, options),
    client.enqueueAll([job, job]),
    client.createInstance(instance),
    client.createInstances([instance, instance]),
    client.schedules.set({ id: 's', job: echo, every: '1h', variables }),
  ]);
  variables.iban = options.id = 'changed';
  variables.page.n = 2;
  variables.scan.fill(0);
  const [one, all, created, many, schedule] = await calls;
  const runs = [one, ...all, created, ...many] as { key?: string; processInstanceKey?: string }[];
  for (const run of runs) expect(await client.result(run.key ?? `${run.processInstanceKey}`)).toEqual(fresh());
  expect(schedule.variables).toEqual(fresh());
  expect(await client.enqueue(echo, fresh(), { id: 'first' })).toMatchObject({ key: one.key, repeated: true });
});

test('setting a schedule again changes nothing, unless a value or its key differs, or it was not sealed', async () => {
  const { broker, client, keys } = await begin();
  const settings = { id: 's', job: 'pay', every: '1h' } as const;
  const changes = async (variables: object) => (await client.schedules.set({ ...settings, variables })).changed;
  await broker.client.schedules.set({ ...settings, variables: secret });
  expect([await changes(secret), await changes(secret)]).toEqual([true, false]);
  expect(await changes({ ...secret, iban: IBAN.toLowerCase() })).toBe(true);
  expect([await changes({ ...secret, scan: SCAN }), await changes({ ...secret, scan: SCAN })]).toEqual([true, false]);
  const other = { ...secret, scan: Buffer.alloc(SCAN.length, 8) };
  expect(await changes(other)).toBe(true);
  await keys.rotate('17');
  expect(await changes(other)).toBe(true);
  expect((await client.schedules.get('s')).variables).toEqual(other);
});

test("a worker takes its client's codec, loads only what it reads, and has incidents for what is missing", async () => {
  const { client, keys, store, loaded, recorded, drained } = await begin();
  const running = worker({ client, log: silentLogger })
    .task('count', async ({ variables }) => ({ bytes: ((await load(variables['scan'])) as Buffer).length }))
    .task('fetch', { fetch: ['scan'] }, ({ variables }) => ({
      iban: IBAN,
      names: Object.keys(variables),
      is: Buffer.isBuffer(variables['scan']),
    }))
    .task('forget', ({ variables }) => ({ bytes: (variables['scan'] as Buffer).length }))
    .task('fail', () => outcome.fail('no', { retries: 0, variables: { iban: IBAN } }))
    .task('late', async () => ({ deleted: await keys.delete('18'), iban: IBAN }))
    .run();
  drained(running);
  const run = async (type: string, variables: object) => client.result((await client.enqueue(type, variables)).key);
  expect([await run('count', { scan: SCAN, other: SCAN }), loaded.length]).toEqual([{ bytes: SCAN.length }, 1]);
  expect(await run('fetch', { customerId: 17, scan: SCAN, other: SCAN })).toEqual({ iban: IBAN, names: ['scan'], is: true });
  await expect(run('forget', { scan: SCAN })).rejects.toThrow('was not loaded');
  await expect(run('fail', secret)).rejects.toThrow('no');
  await expect(run('late', { customerId: 18 })).rejects.toThrow("Variable 'iban': The keys of the subject '18' were deleted");
  const lost = await client.codec?.openJob([]).encode({ scan: SCAN });
  for await (const { id } of store.list()) await store.delete(id);
  await expect(run('fetch', lost ?? {})).rejects.toThrow(/Variable 'scan': Expected the object \w+ in the store/);
  expect(await recorded()).not.toContain(IBAN);
});
