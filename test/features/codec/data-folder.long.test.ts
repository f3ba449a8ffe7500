/** What a broker of its own process writes to its disk, and what `millrace show` and `millrace sweep` make of it. */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { silentLogger, worker } from '@millrace/worker';
import { expect, onTestFinished, test } from 'vitest';
import { millraceAt } from '../../../broker/src/cli/clusters/printed.suite.ts';
import { IBAN, temporaryCodec } from '../../../packages/codec/src/stores.suite.ts';
import { straightProcess } from '../../bench/load/straight-process.ts';
import { startBrokerProcess } from '../../support/broker-process.ts';

const PATIENT = { timeout: 60_000, interval: 200 };
const timeout = 300_000;

function filesIn(folder: string, isWanted: (path: string) => boolean = () => true): Map<string, Buffer> {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map((file) => join(file.parentPath, file.name)).filter(isWanted);
  return new Map(paths.map((path) => [path, readFileSync(path)]));
}

async function begin() {
  const stores = temporaryCodec(10_000);
  const data = join(stores.folder, 'data');
  const broker = await startBrokerProcess(data);
  const client = createClient({ address: broker.gateway, codec: stores.codec, deadline: '2m' });
  onTestFinished(async () => {
    await client.close();
    await broker.kill();
  });
  await client.deploy({ name: 'p.bpmn', content: String(straightProcess('p', [{ task: 'work' }])) });
  return { ...stores, data, broker, client, millrace: (...argv: string[]) => millraceAt(broker.gateway, ...argv) };
}

test('a sealed file of 100 MB adds less than 10 KB to the log, and no file has a plain value', { timeout }, async () => {
  const { client, broker, data, objectFolder, millrace } = await begin();
  const file = randomBytes(100_000_000).fill(IBAN, 0, 1_000);
  const running = worker({ client, log: silentLogger })
    .task('work', { fetch: ['iban'] }, async ({ variables }, ctx) => {
      const head = await ctx.step('read', () => (variables['iban'] as Buffer).toString('latin1', 0, IBAN.length));
      return { copy: { iban: head }, isSame: file.equals(variables['iban'] as Buffer) };
    })
    .run();
  // Other files come and go while the broker runs.
  const isSegment = (path: string) => path.endsWith('.log') && !path.includes('state');
  // Segments are made in advance, and filled with zeros.
  const logBytes = () => [...filesIn(data, isSegment).values()].reduce((sum, bytes) => sum + bytes.findLastIndex(Boolean) + 1, 0);
  const before = logBytes();
  const variables = { customerId: 17, iban: file, note: 'this-stays-plain' };
  const done = await client.createInstance({ processId: 'p', variables, awaitResult: true, fetchVariables: ['copy', 'isSame'] });
  await running.drain();
  expect(done.variables).toEqual({ copy: { iban: IBAN }, isSame: true });
  const grownBytes = logBytes() - before;
  expect(grownBytes).toBeGreaterThan(500);
  expect(grownBytes).toBeLessThan(10_000);
  await expect
    .poll(() => millrace('show', done.processInstanceKey), PATIENT)
    .toMatch(/^(?=.*<sealed for "17" and stored, 100000028 bytes>)(?=.*\{"iban":<sealed for "17">\})/s);
  await broker.stop();
  const holding = (text: string) =>
    [...filesIn(data), ...filesIn(objectFolder)].flatMap(([path, bytes]) => (bytes.includes(text) ? path : []));
  expect(holding('this-stays-plain').length).toBeGreaterThan(1);
  expect([holding(IBAN), holding(btoa(`"${IBAN}"`))]).toEqual([[], []]);
});

test('sweep deletes only old objects that no variable, message, step or schedule refers to', { timeout }, async () => {
  const { client, codec, objectFolder, millrace } = await begin();
  const objects = () => readdirSync(objectFolder).filter((name) => !name.startsWith('.cluster-'));
  const sweep = (...flags: string[]) => millrace('sweep', objectFolder, '--older-than', '1d', ...flags);
  expect(await sweep()).toMatch(/^1 .*it has no instance/s);
  const scan = Buffer.alloc(10_001);
  const running = worker({ client, log: silentLogger })
    .task('work', async (job, ctx) => {
      await ctx.step('scan', () => scan);
      await client.setVariables({ elementInstanceKey: job.processInstanceKey, variables: { scan: null } });
      // The search cuts this value before its reference.
      return { long: { text: 'x'.repeat(9_000), scan: job.variables['scan'] } };
    })
    .run();
  await client.publishMessage({ name: 'm', correlationKey: 'a', timeToLive: '1h', variables: { scan } });
  await client.schedules.set({ id: 's', process: 'p', every: '1d', variables: { scan } });
  await client.createInstance({ processId: 'p', variables: { scan }, awaitResult: true });
  await running.drain();
  const referenced = objects();
  await codec.encode({ scan });
  for (const id of objects()) utimesSync(join(objectFolder, id), 0, 0);
  await codec.encode({ scan });
  const history = () =>
    client.instances
      .search({ filter: { state: 'COMPLETED' } })
      .pages()
      .next();
  await expect.poll(async () => (await history()).value?.totalItems, PATIENT).toBe(1);
  expect(await sweep('--dry-run')).toMatch(/^0 Would delete 1 object with 10,?001 bytes.\nKept 4 .* and 1 younger/);
  expect([await millrace('sweep', objectFolder, '--older-than', '1m'), objects().length]).toEqual([
    expect.stringContaining('at least 1h'),
    6,
  ]);
  expect(await sweep()).toMatch(/^0 Deleted 1 object/);
  expect([objects(), objects().length]).toEqual([expect.arrayContaining(referenced), 5]);
});
