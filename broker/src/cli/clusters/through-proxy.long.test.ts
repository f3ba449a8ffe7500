/** Each command that calls a gateway works through a proxy, or says where to go. The tests build on each other. */
import { fileURLToPath } from 'node:url';
import { type Client, createClient } from '@millrace/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Fleet } from '../../../../test/features/cluster/fleet.ts';
import { inProcess } from '../../../../test/features/cluster/in-process.ts';
import type { Broker } from '../../app/broker.ts';
import { millraceAt } from './printed.suite.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const ABSENT = String((65n << 51n) + 999_999n);
const model = (name: string): string => fileURLToPath(new URL(`../../../../test/models/${name}.bpmn`, import.meta.url));

let fleet: Fleet<Broker>;
let client: Client;
const used = new Set<string>();
/** By cluster. */
const instances: string[] = [];

function millrace(...argv: string[]): Promise<string> {
  used.add(argv[0] ?? '').add(argv.slice(0, 2).join(' '));
  return millraceAt(fleet.proxy.gatewayAddress, ...argv);
}

beforeAll(async () => {
  fleet = await Fleet.start(inProcess(), 2);
  client = createClient({ address: fleet.proxy.gatewayAddress, env: {} });
  await client.deploy(model('child'));
  for (const { gatewayAddress } of fleet.brokers)
    instances.push(/\d{16,}/.exec((await millraceAt(gatewayAddress, 'create', 'child')).split('processInstanceKey')[1] ?? '')?.[0] ?? '');
}, 120_000);

afterAll(async () => {
  await client?.close();
  await fleet.stop();
});

test('clusters and status show both clusters, at the proxy and at a broker', async () => {
  const row = (id: number, state: string, share: string): RegExp =>
    new RegExp(`\\n${id} +${state} +healthy +- +100 +${share} .* 1 instance +127`);
  await expect.poll(() => millrace('clusters', 'list'), PATIENT).toMatch(row(1, 'active', '\\d+%'));
  expect(await millrace('clusters')).toMatch(row(0, 'active, home', '\\d+%'));
  expect(await millraceAt(fleet.brokers[1]?.gatewayAddress, 'clusters')).toMatch(row(0, 'active, home', '-'));
  expect(JSON.parse((await millrace('clusters', '--json')).slice(2))).toMatchObject({
    fromProxy: true,
    homeId: 0,
    clusters: [{}, { clusterId: 1 }],
  });
  expect(await millrace('status')).toMatch(/^0 proxy for 2 clusters.*\n1 +active.*millrace status --address 127/s);
  expect(await millrace('status', '--hash')).toMatch(/^2 this is a proxy/);
  expect(await millraceAt(fleet.brokers[1]?.gatewayAddress, 'status')).toContain('cluster 1 in a fleet of 2: active;');
});

test('a plan and a move show what they would do', async () => {
  expect(await millrace('clusters', 'plan', '--measure', '1s')).toMatch(/^0 ID .* HEADROOM\n0 +active +100 .* \d+% \(\w+\)\n1 /);
  await expect.poll(() => millrace('move', '--from', '1', '--to', '0'), PATIENT).toMatch(/^1 1 root instance to move/);
});

test('queries and retry cover both clusters, without a warning', async () => {
  const jobs: string[] = [];
  while (jobs.length < 2)
    for await (const { key } of client.activateJobs({ type: 'work', lease: '5m', max: 2 })) {
      await client.failJob({ jobKey: key, retries: 0, message: 'no stock' });
      jobs[jobs.length] = key;
    }
  await expect.poll(() => millrace('incidents'), PATIENT).toMatch(/^0 2 incidents/);
  const listed = await millrace('instances');
  for (const key of instances)
    expect([listed, await millrace('show', key)]).toEqual([expect.stringContaining(key), expect.stringMatching(/^0 .*no stock/s)]);
  expect(listed).not.toContain('Warning');
  const withoutObjects = fileURLToPath(new URL('.', import.meta.url));
  expect(await millrace('sweep', withoutObjects, '--older-than', '30d', '--dry-run')).toMatch(/^0 Would delete 0 objects/);
  for (const key of jobs) expect(await millrace('trace-job', key)).toMatch(/^0 TIME.*no stock/s);
  expect([await millrace('jobs'), await millrace('tasks')]).toEqual([expect.stringMatching(/^0 .*work/s), expect.stringMatching(/^0 /)]);
  const retried = millrace('retry', '--process', 'child', '--yes');
  for (let done = 0; done < 2;)
    for await (const { key } of client.activateJobs({ type: 'work', lease: '5m', max: 2 })) {
      await client.completeJob({ jobKey: key });
      done++;
    }
  expect(await retried).toMatch(/^0 .*2 continued, 0 failed again/s);
});

const NOT_FOUND = /^1 .*NOT_FOUND/;
const OWN_ADDRESS = /^1 .*this is a proxy.*cluster 1 is at 127/;

test.each<readonly [string, RegExp]>([
  ['topology', /^0 .*partitionsCount: 2/s],
  ['deploy-resource MODEL', /^0 .*version: 1/s],
  ['deploy-resource MODEL --check', /^0 .*need nothing/s],
  ['migrate child --from 1', /^2 .*both mean version 1/s],
  ['create-process-instance absent', NOT_FOUND],
  ['create-process-instance-with-result absent', NOT_FOUND],
  ['evaluate-decision absent', /^1 .*no decision found/],
  ['evaluate-conditional', /^0 /],
  ['publish-message paid', /^0 /],
  ['send note KEY', NOT_FOUND],
  ['suspend --job-type absent', /^0 .*is suspended/],
  ['suspended', /^0 /],
  ['resume --job-type absent', /^0 .*is resumed/],
  ['limit absent --concurrency 2', /^0 /],
  ['limits', /^0 .*absent/s],
  ['workers', /^0 /],
  ['erase --variable customerId=absent', /^0 Erased nothing/],
  ['broadcast-signal closing', /^0 /],
  ['activate-jobs absent --request-timeout 1ms', /^0 /],
  ...['cancel-process-instance', 'resolve-incident', 'complete-job', 'complete-user-task'].map(
    (name) => [`${name} KEY`, NOT_FOUND] as const,
  ),
  [`delete-resource ${(1n << 51n) + 999_999n}`, NOT_FOUND],
  ['set-variables KEY --variables {}', NOT_FOUND],
  ['modify-process-instance KEY --activate work', NOT_FOUND],
  ['migrate-process-instance KEY --target KEY --mapping work=work', NOT_FOUND],
  ['fail-job KEY --retries 1', NOT_FOUND],
  ['throw-error KEY --code LATE', NOT_FOUND],
  ['update-job-retries KEY --retries 1', NOT_FOUND],
  ['update-job-timeout KEY --timeout 1m', NOT_FOUND],
  ...[
    'backup',
    'admin balance',
    'admin resume',
    'admin finalize',
    'admin add-replica 1 0',
    'admin remove-replica 1 0',
    'admin add-partitions 3',
    'admin remove-partitions 1',
  ].map((line) => [line, OWN_ADDRESS] as const),
])('%s', async (line, expected) => {
  const argv = line.split(' ').map((word) => (word === 'KEY' ? ABSENT : word === 'MODEL' ? model('child') : word));
  expect(await millrace(...argv)).toMatch(expected);
});

test('admin promote says that a proxy is no standby', async () => {
  used.add('admin promote');
  expect(await millraceAt(undefined, 'admin', 'promote', '--standby', fleet.proxy.managementAddress)).toMatch('is not a standby');
});

test('admin exporter names the clusters', async () => {
  used.add('admin exporter');
  expect(await millraceAt(undefined, 'admin', 'exporter', '--management', fleet.proxy.managementAddress)).toMatch(OWN_ADDRESS);
});

test('add corrects a member, and refuses what is no further cluster', async () => {
  const address = fleet.brokers[1]?.gatewayAddress ?? '';
  expect(await millrace('clusters', 'add', `${address}+${address}`, '--weight', '7')).toBe('0 cluster 1 is active\n');
  expect((await client.listClusters()).clusters[1]).toMatchObject({ weight: 7, addresses: [address] });
  expect(await millrace('clusters', 'add', address, '--foreign')).toMatch(/^1 .*in the list already, and is not foreign/);
  expect(await millrace('clusters', 'add', fleet.proxy.gatewayAddress, '--foreign-id', '5')).toMatch(/^1 .*it is a proxy/);
  expect(await millrace('clusters', 'drian', '1')).toMatch(/^2 error: unknown command 'drian'/);
  expect(await millrace('clusters', '--json')).toMatch(/^0 /);
});

test('a cluster is weighted, drained to zero, removed, and another one is added', async () => {
  expect(await millrace('clusters', 'weight', '1', '300')).toBe('0 cluster 1 has the weight 300\n');
  expect(await millrace('clusters', 'weight', '16', '1')).toMatch(/^2 .*from 0 to 15/);
  expect(await millrace('clusters', 'drain', '7')).toMatch(NOT_FOUND);
  const { processInstanceKey } = JSON.parse((await millraceAt(fleet.brokers[1]?.gatewayAddress, 'create', 'child', '--json')).slice(2)) as {
    readonly processInstanceKey: string;
  };
  expect(await millrace('clusters', 'drain', '1', '--timeout', '1ms')).toMatch(/^1 .*the drain goes on; left: 1 instance/s);
  expect(await millrace('clusters', 'remove', '1')).toMatch(/^1 .*FAILED_PRECONDITION/);
  expect(await millrace('clusters', 'activate', '1')).toBe('0 cluster 1 is active\n');
  await client.cancelInstance({ processInstanceKey });
  expect(await millrace('clusters', 'drain', '1', '--wait')).toMatch(/^0 .*cluster 1 is drained/s);
  expect(await millrace('clusters', 'remove', '1')).toMatch(/^0 cluster 1 is out of the list/);
  expect(await millrace('clusters', 'force-home', '1', '--alone', '--yes')).toMatch(/^2 --alone is not for a proxy/);
  const removed = fleet.brokers[1]?.gatewayAddress;
  await expect.poll(() => millraceAt(removed, 'clusters', 'force-home', '1', '--alone', '--yes'), PATIENT).toMatch(/^0 .*a new fleet/s);
  expect(await millraceAt(removed, 'create', 'child')).toMatch(/^0 /);
  const { gatewayAddress } = await fleet.addCluster();
  expect(await millrace('clusters', 'add', gatewayAddress, '--site', 'south', '--weight', '50')).toBe('0 cluster 2 is active\n');
  await expect.poll(() => millrace('clusters'), PATIENT).toMatch(/^0 .*\n0 .*\n2 +active +healthy +south +50 /);
});

// After the drain, which would wait ten minutes for the request id of the job.
test('a job is enqueued and its result fetched, and a schedule is set, listed and removed', async () => {
  const key = /\d{16,}/.exec(await millrace('enqueue', 'mail', '--variables', '{"to":"ada"}'))?.[0] ?? '';
  for await (const job of client.activateJobs({ type: 'mail', lease: '5m', max: 1, requestTimeout: '30s' }))
    await client.completeJob({ jobKey: job.key, variables: { sentTo: job.variables['to'] } });
  expect(await millrace('result', key, '--json')).toBe('0 {"sentTo":"ada"}\n');
  expect(await millrace('runs', 'get', key, '--json')).toMatch(/^0 .*"state":"completed"/s);
  expect(await millrace('schedule', 'set', 'leap-day', '--job', 'mail', '--cron', '0 0 29 2 *')).toMatch(/^0 /);
  expect(await millrace('schedules')).toMatch(/^0 .*leap-day .* 29 Feb \d{4} 00:00/s);
  expect(await millrace('schedule', 'remove', 'leap-day')).toMatch(/^0 /);
  expect(await millrace('schedules')).not.toContain('leap-day');
});

test('while the home is down, commands warn of it, and nothing is given up without consent', async () => {
  await fleet.brokers[0]?.stop();
  await expect.poll(() => millrace('clusters'), PATIENT).toMatch(/^1 .*\n0 +active, home +unreachable.*millrace help clusters lost/s);
  expect(await millrace('instances')).toMatch(/^0 .*Warning: cluster 0 cannot be asked, so it is left out/s);
  expect(await millrace('clusters', 'force-home', '2')).toMatch(/^1 .*deleted everywhere.*Nothing was changed/s);
  expect((await client.listClusters()).homeId).toBe(0);
  expect(await millrace('clusters', 'force-home', '2', '--yes')).toMatch(/^0 .*cluster 2 is the home\n$/s);
  expect(await millrace('clusters', 'lost', '0')).toMatch(/^1 .*can be used a second time.*Nothing was changed/s);
  expect((await client.listClusters()).clusters[0]?.state).toBe('active');
  expect(await millrace('clusters', 'lost', '0', '--yes')).toMatch(/^0 .*cluster 0 is lost/s);
  expect(await millrace('clusters')).toMatch(/^0 .*\n0 +lost /);
  expect(await millrace('instances')).toMatch(/^0 .*Warning: cluster 0 is declared lost/s);
});

/** They call no gateway. */
const OFFLINE = [
  'broker',
  'gateway',
  'proxy',
  'init',
  'dev',
  'log',
  'recover',
  'restore',
  'types',
  'convert',
  'create-access',
  'hash-password',
  'bench',
  'help',
];
/** They run until they are stopped, and make only calls that `every-operation.long.test.ts` of the proxy tries. */
const ENDLESS = ['worker', 'mcp', 'stream-activated-jobs'];

test('no command is left out', async () => {
  const namesIn = async (...group: string[]): Promise<readonly string[]> => {
    const commands = await millraceAt(undefined, ...group, '--help');
    return [...commands.matchAll(/^ {2}([a-z][\w-]*)/gm)].flatMap(([, name = '']) => (name === 'help' ? [] : [[...group, name].join(' ')]));
  };
  const names = [...(await namesIn()), ...(await namesIn('admin')), ...(await namesIn('clusters'))];
  expect(names).toContain('clusters drain');
  expect(names.filter((name) => !used.has(name) && !OFFLINE.includes(name) && !ENDLESS.includes(name))).toEqual([]);
});
