/** `millrace erase` against real brokers: what it removes, what it leaves, and which bytes their files have afterwards. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, createClient } from '@millrace/client';
import { createCodec, folderKeys } from '@millrace/codec';
import { worker } from '@millrace/worker';
import { expect, onTestFinished, test } from 'vitest';
import type { Broker } from '../../broker/src/app/broker.ts';
import { millraceAt } from '../../broker/src/cli/clusters/printed.suite.ts';
import { hashPassword } from '../../broker/src/shell/api/access/password.ts';
import { type Cluster, type ClusterSettings, startCluster } from '../cluster/cluster.ts';
import { Fleet } from '../cluster/fleet.ts';
import { inProcess } from '../cluster/in-process.ts';
import { ask, postgresPrograms, startPostgres } from '../postgres-server.ts';
import { call, receiveTask, serviceTask, straight, userTask } from './models.ts';
import { RestCaller } from './rest-caller.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const SLOW = { timeout: 240_000 };
/** Each is a text that only one place of the history has, behind the name of its customer. */
const PLACES = ['input', 'former', 'long', 'incident', 'reason', 'plan', 'delivered', 'buffered', 'refused', 'step', 'line', 'business'];

const MODELS = {
  order: [call('pay', 'payment')],
  payment: [serviceTask('charge')],
  review: [receiveTask('wait'), userTask('check')],
  single: [userTask('check')],
  parent: [call('each', 'single')],
};

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-erasure-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function started(settings: ClusterSettings): Promise<Cluster<Broker>> {
  const cluster = await startCluster(inProcess(), settings);
  onTestFinished(() => cluster.stop());
  return cluster;
}

function clientOf({ gatewayAddress }: Pick<Broker, 'gatewayAddress'>, options: Parameters<typeof createClient>[0] = {}): Client {
  const client = createClient({ address: gatewayAddress, env: {}, ...options });
  onTestFinished(() => client.close());
  return client;
}

async function deploy(client: Client): Promise<void> {
  for (const [id, steps] of Object.entries(MODELS)) await client.deploy({ name: `${id}.bpmn`, content: Buffer.from(straight(id, steps)) });
}

/** All bytes below the folder of a broker's history. A file that a rewrite replaces meanwhile makes it throw. */
function historyBytes(dataDir: string): string {
  const entries = readdirSync(join(dataDir, 'exporters', 'read-model'), { recursive: true, withFileTypes: true });
  return entries.flatMap((entry) => (entry.isFile() ? readFileSync(join(entry.parentPath, entry.name), 'latin1') : [])).join('\n');
}

/** Files of a history that are deleted, and still on the disk because they are open. Only Linux tells. */
function heldFiles(dataDir: string): readonly string[] {
  const links = existsSync('/proc/self/fd') ? readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`) : [];
  const paths = links.filter((link) => existsSync(link)).map((link) => readlinkSync(link));
  return paths.filter((path) => path.startsWith(join(dataDir, 'exporters')) && path.endsWith('(deleted)'));
}

const placesIn = (bytes: string, name: string): readonly string[] => PLACES.filter((place) => bytes.includes(`${name}-${place}`));

async function keysOf(client: Client, filter: object = {}): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const { processInstanceKey } of client.instances.search({ filter })) keys.push(processInstanceKey);
  return keys;
}

/** Leaves a text at each of {@link PLACES}, in four instances of which one is called and one is a job. */
async function addCustomer(client: Client, rest: RestCaller, name: string): Promise<void> {
  const variables = { customerId: name, note: `${name}-former`, file: `${name}-long`.repeat(1_000) };
  const order = await client.createInstance({ processId: 'order', variables, businessId: `${name}-business` });
  const review = await client.createInstance({ processId: 'review', variables: { customerId: name, iban: `${name}-input` } });
  for await (const { key } of client.activateJobs({ type: 'work', lease: '5m', max: 1, requestTimeout: '30s' }))
    await client.failJob({ jobKey: key, retries: 0, message: `${name}-incident` });
  await expect.poll(() => rest.search('message-subscriptions', { messageSubscriptionState: 'CREATED' }), PATIENT).toHaveLength(1);
  await client.publishMessage({ name: 'paid', correlationKey: 'k', messageId: `${name}-delivered` });
  await client.publishMessage({
    name: 'early',
    correlationKey: 'x',
    timeToLive: '1h',
    variables: { a: `${name}-buffered`, customerId: name },
  });
  await rest.call('messages/correlation', { name: `${name}-refused`, correlationKey: name });
  const instances = { processInstanceKey: order.processInstanceKey };
  await expect.poll(() => keysOf(client, instances), PATIENT).toHaveLength(1);
  const plan = { variables: { note: `${name}-plan` } };
  await rest.itemsOf(await rest.call('/millrace/v1/batch-operations', { type: 'ADD_VARIABLE', instances, plan }));
  await expect.poll(() => rest.search('user-tasks', { processInstanceKey: review.processInstanceKey }), PATIENT).toHaveLength(1);
  await client.suspend({ processInstanceKey: review.processInstanceKey, reason: `${name}-reason` });
  await client.schedules.set({ id: `yearly-${name[0]}`, job: 'mail', cron: '0 0 29 2 *', variables: { customerId: name } });
  const { key } = await client.enqueue('mail', { customerId: name });
  await client.result(key, { timeout: '1m' });
}

async function addCustomers(broker: Broker, client: Client): Promise<RestCaller> {
  const rest = new RestCaller(() => broker.restAddress, { 'millrace-actor': 'ada' });
  await deploy(client);
  const running = worker({ client })
    .task<{ customerId: string }>('mail', async ({ variables: { customerId } }, ctx) => {
      ctx.log.info(`${customerId}-line`);
      await ctx.step('send', () => `${customerId}-step`);
    })
    .run();
  try {
    for (const name of ['gone', 'kept']) await addCustomer(client, rest, `${name}4711`);
  } finally {
    await running.drain();
  }
  return rest;
}

test('no file of the history has a byte of the customer, also after a restart and a rebuild; others keep theirs', SLOW, async () => {
  const cluster = await started({ flags: { partitions: '2', archive: temporaryFolder(), exporter: ['audit:json-lines'] } });
  const client = clientOf(cluster.broker(0));
  const erase = (...flags: string[]): Promise<string> =>
    millraceAt(cluster.broker(0).gatewayAddress, 'erase', '--variable', 'customerId=gone4711', ...flags);
  const files = (): string => historyBytes(cluster.dataDir(0));
  await addCustomers(cluster.broker(0), client);
  await expect.poll(() => placesIn(files(), 'gone4711'), PATIENT).toEqual(PLACES);

  expect(await erase('--dry-run')).toMatch(/^0 Would erase 4 instances, 2 messages and 1 schedule:.*Nothing was changed/s);
  expect(await keysOf(client)).toHaveLength(8);
  const report = await erase();
  expect(report).toMatch(/^0 Erased 4 instances, 2 messages and 1 schedule:.*No file.*\nlog .*\nstate store .*\nexporter audit /s);
  expect(report).toMatch(/\narchive +about \d{4}-/);
  expect(report).not.toContain('gone4711');
  const expectOnlyOthers = async (): Promise<void> => {
    const now = clientOf(cluster.broker(0));
    await expect.poll(() => keysOf(now), PATIENT).toHaveLength(4);
    await expect.poll(() => files().includes('gone4711'), PATIENT).toBe(false);
    expect(placesIn(files(), 'kept4711')).toEqual(PLACES);
    expect(await keysOf(now, { state: { $in: ['ACTIVE', 'SUSPENDED'] } })).toHaveLength(3);
    expect((await now.schedules.list()).schedules.map(({ id }) => id)).toEqual(['yearly-k']);
  };
  expect(files()).not.toContain('gone4711');
  await expect.poll(() => heldFiles(cluster.dataDir(0)), PATIENT).toEqual([]);
  await expectOnlyOthers();
  await cluster.restartAll();
  await expectOnlyOthers();
  await cluster.stopAll();
  rmSync(join(cluster.dataDir(0), 'exporters', 'read-model'), { recursive: true });
  await cluster.startAll();
  expect(await erase()).toMatch(/^0 Erased nothing.*No file/s);
  await expectOnlyOthers();
});

test('what matches, what is left out, and an erasure that was interrupted', SLOW, async () => {
  const broker = (await started({})).broker(0);
  const client = clientOf(broker);
  const rest = new RestCaller(() => broker.restAddress);
  const erase = (...argv: string[]): Promise<string> => millraceAt(broker.gatewayAddress, 'erase', '--variable', ...argv);
  const create = async (processId: string, variables: object, more: object = {}): Promise<string> =>
    (await client.createInstance({ processId, variables, ...more })).processInstanceKey;
  await deploy(client);
  const others = [
    await create('single', { id: '017' }),
    await create('single', { id: 170, other: 17 }),
    await create('single', { id: [17] }),
  ];
  for (const id of [17, '17']) await create('single', { id });
  const named = await create('single', {}, { businessId: '17' });
  const shared = await create('parent', { id: 17 });
  await client.setVariables({ elementInstanceKey: shared, variables: { id: 18 } });
  const messages = { a: { id: 17 }, b: { id: '17' }, c: { id: 170 }, d: { inner: { id: 17 } }, e: { id: 1, n: 17 } };
  for (const [name, variables] of Object.entries(messages))
    await client.publishMessage({ name, correlationKey: 'x', messageId: 'once', timeToLive: '1h', variables });
  await client.publishMessage({ name: 'f', correlationKey: '17', timeToLive: '1h' });

  // The caller ends after the first step, which cancels.
  const first = await rest.call('/millrace/v1/erasure', { variable: 'id', value: 17 });
  expect(first).toMatchObject({ isDone: false, messages: [{ name: 'a' }, { name: 'b' }], sharedInstanceKeys: [shared], sameIdCount: 2 });
  await rest.itemsOf(first);
  expect(await erase('id="17"')).toMatch(new RegExp(`^1 Erased 2 instances, 0 messages.*other values, too: ${shared}.*Left out: 2 `, 's'));
  expect(await keysOf(client, { parentProcessInstanceKey: { $exists: false }, state: 'ACTIVE' })).toEqual([...others, named, shared]);
  // Only the erased messages have left the buffer.
  await client.publishMessage({ name: 'a', correlationKey: 'x', messageId: 'once' });
  await expect(client.publishMessage({ name: 'c', correlationKey: 'x', messageId: 'once' })).rejects.toMatchObject({
    code: 'ALREADY_EXISTS',
  });
  expect(await erase('id=17', '--include-ids', '--include-shared')).toMatch(/^0 Erased 3 instances, 1 message and/);
  expect(await keysOf(client)).toEqual(others);

  for (const pair of ['id', '=17', 'id=', 'id=null', 'id={}']) expect(await erase(pair)).toMatch(/^2 /);
  expect(await erase('id=1', 'id=2')).toMatch(/^2 .*one value at a time/);
  for (const value of [' ', true, {}])
    expect(await rest.call('/millrace/v1/erasure', { variable: 'id', value })).toMatchObject({ httpStatus: 400 });
  expect(await erase('id=*', '--dry-run')).toMatch(/^0 Would erase nothing/);
});

test("--keys makes the copies of one customer's sealed values unreadable", SLOW, async () => {
  const [broker, folder] = [(await started({})).broker(0), temporaryFolder()];
  const codec = createCodec({ encrypt: { variables: ['iban'], subject: 'id', keys: folderKeys(folder) } });
  const erase = (...flags: string[]): Promise<string> => millraceAt(broker.gatewayAddress, 'erase', '--variable', 'id=17', ...flags);
  const client = clientOf(broker, { codec });
  await client.enqueue('mail', { id: 17, iban: 'DE17' });
  const copyOf = async (id: number): Promise<object> => JSON.parse(JSON.stringify(await codec.encode({ id, iban: `DE${id}` }))) as object;
  const [gone, kept] = [await copyOf(17), await copyOf(18)];
  expect(await erase('--keys', join(folder, 'absent'))).toMatch(/^2 .*is not a folder/);
  expect(await erase('--keys', folder, '--dry-run')).toMatch(/^0 Would erase 1 instance.*Would delete the customer's keys/s);
  expect(await codec.decode(gone)).toMatchObject({ iban: 'DE17' });
  expect(await erase('--keys', folder)).toMatch(/^0 Erased 1 instance.*Deleted 1 key/s);
  await expect(codec.decode(gone)).rejects.toThrow('were deleted');
  expect(await codec.decode(kept)).toMatchObject({ iban: 'DE18' });
});

test('a broker without a history refuses', async () => {
  const broker = (await started({ flags: { readModel: 'off' } })).broker(0);
  expect(await millraceAt(broker.gatewayAddress, 'erase', '--variable', 'id=17')).toMatch(/^1 .*keeps no history/);
});

test('each replica erases, and one that is down does so when it is back; rules and tenants apply', SLOW, async () => {
  const [access, hash] = [join(temporaryFolder(), 'access.json'), await hashPassword('secret')];
  const rules = [
    { who: ['root'], may: ['read', 'operate', 'deploy'] },
    { who: ['red'], may: ['read', 'operate'], tenants: ['red'] },
    { who: ['reader', 'clerk'], may: ['read'] },
    { who: ['clerk'], may: ['operate'], processes: ['single'] },
  ];
  writeFileSync(access, JSON.stringify({ users: { root: hash, red: hash, reader: hash, clerk: hash }, rules }));
  const cluster = await started({ brokers: 3, flags: { replicationFactor: '3', partitions: '1', multiTenancy: 'on', access } });
  const as = (username: string, tenantId = ''): Client =>
    clientOf(cluster.broker(0), { auth: { kind: 'basic', username, password: 'secret' }, tenantId });
  const [root, subject] = [as('root'), { variable: 'id', value: 17 }];
  await expect.poll(() => root.erase({ ...subject, isDryRun: true }), PATIENT).toMatchObject({ instances: [] });
  for (const tenant of ['red', 'blue']) {
    const client = as('root', tenant);
    await client.deploy({ name: 'single.bpmn', content: Buffer.from(straight('single', MODELS.single)) });
    await client.createInstance({ processId: 'single', variables: { id: 17, iban: `${tenant}-input` } });
  }
  const placesAt = (node: number): readonly string[] =>
    ['red', 'blue'].filter((tenant) => placesIn(historyBytes(cluster.dataDir(node)), tenant).length > 0);
  for (const node of cluster.nodes) await expect.poll(() => placesAt(node), PATIENT).toEqual(['red', 'blue']);
  await expect(root.erase(subject)).rejects.toThrow('the tenants blue, red');
  for (const name of ['reader', 'clerk']) await expect(as(name).erase(subject)).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });

  const red = as('red');
  expect(await red.erase(subject)).toMatchObject({ instances: [{ isRunning: true }], uncovered: [] });
  expect(cluster.nodes.map(placesAt)).toEqual([['blue'], ['blue'], ['blue']]);

  await cluster.stopBroker(2);
  await expect.poll(() => root.erase(subject), PATIENT).toMatchObject({ uncovered: [expect.stringContaining('broker 2 is down')] });
  expect(cluster.nodes.map(placesAt)).toEqual([[], [], ['blue']]);
  await cluster.startBroker(2);
  await expect.poll(() => placesAt(2), PATIENT).toEqual([]);
});

test('a proxy erases in all clusters, with the history that a moved instance has left behind', SLOW, async () => {
  const fleet = await Fleet.start(inProcess(), 2);
  onTestFinished(() => fleet.stop());
  const [client, source] = [clientOf(fleet.proxy), clientOf(fleet.brokers[0] as Broker)];
  const millrace = (...argv: string[]): Promise<string> => millraceAt(fleet.proxy.gatewayAddress, ...argv);
  const files = (): readonly string[] => fleet.clusters.map((cluster) => historyBytes(cluster.dataDir(0)));
  await deploy(client);
  const { processInstanceKey } = await source.createInstance({ processId: 'parent', variables: { iban: 'gone-input' } });
  await source.createInstance({ processId: 'single', variables: { iban: 'kept-input' } });
  await expect.poll(() => keysOf(client), PATIENT).toHaveLength(3);
  expect(await millrace('move', '--from', '0', '--to', '1', processInstanceKey, '--yes')).toContain('1 instance moved');
  // Only the new place has the variable.
  await client.setVariables({ elementInstanceKey: processInstanceKey, variables: { id: 17 } });
  for (const id of [0, 1])
    await client.publishMessage({ name: 'a', correlationKey: `@${id}:gone-input`, timeToLive: '1h', variables: { id: 17 } });
  await expect.poll(() => files().map((bytes) => bytes.includes('gone-input')), PATIENT).toEqual([true, true]);

  await expect(source.erase({ variable: 'id', value: 17 })).rejects.toThrow('send this to a proxy');
  expect(await millrace('erase', '--variable', 'id=17')).toMatch(/^0 Erased 4 instances, 2 messages/);
  expect(files().map((bytes) => ['gone-input', 'kept-input'].filter((text) => bytes.includes(text)))).toEqual([['kept-input'], []]);
  await fleet.brokers[1]?.stop();
  expect(await millrace('erase', '--variable', 'id=17')).toMatch(/^1 .*cluster 1/);
});

test.runIf(postgresPrograms !== undefined)('PostgreSQL has no rows of the customer, and after VACUUM FULL no bytes', SLOW, async () => {
  const server = await startPostgres(temporaryFolder());
  onTestFinished(() => server.stop());
  const broker = (await started({ flags: { readModel: server.url } })).broker(0);
  const client = clientOf(broker);
  await addCustomers(broker, client);
  const hasBytes = async (text: string): Promise<boolean> => {
    await ask(server.url, 'CHECKPOINT');
    const files = `SELECT pg_relation_filepath(oid) AS path FROM pg_class WHERE relnamespace::regnamespace::text IN ('millrace_1', 'pg_toast')`;
    return (
      (await ask(server.url, `SELECT 1 FROM (${files}) f WHERE position('${text}'::bytea IN pg_read_binary_file(path)) > 0`)).length > 0
    );
  };
  expect(await millraceAt(broker.gatewayAddress, 'erase', '--variable', 'customerId=gone4711')).toMatch(
    /^0 Erased 4 instances, 2 messages.*no rows of it.*\nPostgreSQL +VACUUM FULL/s,
  );
  const rows = JSON.stringify(await ask(server.url, "SELECT schema_to_xml('millrace_1', false, false, '')"));
  expect([rows.includes('gone4711'), placesIn(rows, 'kept4711')]).toEqual([false, PLACES]);
  expect(await hasBytes('gone4711')).toBe(true);
  await ask(server.url, 'VACUUM (FULL, ANALYZE)');
  expect([await hasBytes('gone4711'), await hasBytes('kept4711')]).toEqual([false, true]);
});
