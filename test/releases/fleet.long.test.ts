/** A cluster with the data of a release becomes the home of a fleet, and is replaced by a new cluster. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, createClient } from '@millrace/client';
import { FleetService } from '@millrace/proto/v1/fleet';
import { expect, onTestFinished, test } from 'vitest';
import type { Broker } from '../../broker/src/app/broker.ts';
import { SERVICE_TASK } from '../../broker/src/app/restore/restore.suite.ts';
import { restore } from '../../broker/src/app/restore/restore.ts';
import { grpcChannels } from '../../broker/src/shell/gateway/fleet/grpc-channel.ts';
import { systemTimers } from '../../broker/src/shell/platform/timers.ts';
import { Fleet } from '../features/cluster/fleet.ts';
import { inProcess } from '../features/cluster/in-process.ts';
import { unpackFixture } from './fixture.ts';
import { fixtureFile, type Release, releases } from './releases.ts';

const timeout = 60_000;
/** The first feature level of fleets. */
const FLEET_LEVEL = 2;

function setUp(): { fleet: Fleet<Broker>; place: (name: string) => string } {
  const [fleet, folder] = [new Fleet(inProcess()), mkdtempSync(join(tmpdir(), 'millrace-fleet-'))];
  onTestFinished(async () => {
    await fleet.stop();
    rmSync(folder, { recursive: true });
  });
  return { fleet, place: (name) => join(folder, name) };
}

function connect({ gatewayAddress }: { readonly gatewayAddress: string }) {
  const client: Client = createClient({ address: gatewayAddress, env: {}, retry: false, deadline: '1m' });
  const channel = grpcChannels(systemTimers)([gatewayAddress]);
  onTestFinished(async () => {
    channel.close();
    await client.close();
  });
  return { client, channel };
}

async function replaceHome(release: Release): Promise<void> {
  const { fleet, place } = setUp();
  const { waiting } = unpackFixture(fixtureFile(release), place('old'));
  const [old, fresh] = await Promise.all([
    fleet.addCluster({ dataDir: place('old'), partitions: '2', clock: 'controlled' }),
    fleet.addCluster({ clock: 'controlled' }),
  ]);
  const { client, channel } = connect(await fleet.addProxy());
  const definitions = async ({ restAddress }: typeof old): Promise<string[]> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"page":{"limit":1000}}' };
    const answer = await fetch(`http://${restAddress}/v2/process-definitions/search`, request);
    const { items = [] } = (await answer.json()) as { items?: Record<string, string>[] };
    return items
      .map((item) => `${item['processDefinitionId']} ${item['version']} ${BigInt(item['processDefinitionKey'] ?? 0) % 2n ** 51n}`)
      .sort();
  };
  await expect.poll(() => definitions(old), { timeout }).not.toEqual([]);
  await expect.poll(() => definitions(fresh), { timeout }).toEqual(await definitions(old));

  await channel.call(FleetService.drainCluster, { clusterId: 0 });
  const removal = await channel.call(FleetService.removeCluster, { clusterId: 0, confirmEmpty: false });
  const left = /running process instances: (\d+)/.exec('problem' in removal ? removal.problem : '');
  expect(Number(left?.[1])).toBeGreaterThanOrEqual(waiting.length);
  await expect
    .poll(() => channel.call(FleetService.listClusters, { localOnly: false }), { timeout })
    .toMatchObject({ list: { homeId: 1 } });
  await client.deploy(SERVICE_TASK);
  const { processInstanceKey } = await client.createInstance({ processId: 'service-task' });
  expect(BigInt(processInstanceKey) >> 57n).toBe(1n);
  await expect(connect(old).client.createInstance({ processId: 'service-task' })).rejects.toThrow('cluster 0 is draining');
  const metrics = await (await fetch(`http://${fresh.managementAddress}/metrics`)).text();
  expect(metrics).toContain('millrace_link_up{cluster="0"} 1');
}

test('a new cluster gets the deployments of one with data of the last release, and takes over as the home', async () => {
  await replaceHome(releases.at(-1) as Release);
}, 180_000);

test.each(releases.slice(0, -1).filter(({ level }) => level >= FLEET_LEVEL))(
  'a new cluster takes over as the home from one with data of release $commit',
  replaceHome,
  180_000,
);

test('a restored cluster stays outside until it is activated, and a restored copy cannot take the place of its original', async () => {
  const { fleet, place } = setUp();
  const flags = { readModel: 'off', partitions: '2' };
  const [home, second] = await Promise.all([
    fleet.addCluster(flags),
    fleet.addCluster({ ...flags, dataDir: place('1'), archive: place('archive') }),
  ]);
  const atHome = connect(home);
  const clusters = [home, second].map(({ gatewayAddress }) => ({ addresses: [gatewayAddress], site: '', foreign: false }));
  await atHome.channel.call(FleetService.foundFleet, { clusters });
  await connect(second).client.takeBackup();

  await restore({ locations: [place('archive')], mode: 'restore', dataDir: place('copy') });
  const copy = connect(await fleet.addCluster({ ...flags, clusterId: '1', dataDir: place('copy') }));
  expect(await copy.channel.call(FleetService.activateCluster, { clusterId: 1 })).toMatchObject({
    problem: expect.stringMatching(/still runs/) as string,
  });
  await copy.client.resumeCluster();
  expect(await copy.channel.call(FleetService.forceHome, { clusterId: 1, alone: true })).toMatchObject({ list: { clusters: [{ id: 1 }] } });
  await copy.client.deploy(SERVICE_TASK);
  await copy.client.createInstance({ processId: 'service-task' });

  await atHome.client.deploy(SERVICE_TASK);
  await second.stop();
  rmSync(place('1'), { recursive: true });
  await restore({ locations: [place('archive')], mode: 'restore', dataDir: place('1') });
  const { client } = connect(await fleet.startCluster(1));
  const ownProblems = async () => (await client.listClusters({ localOnly: true })).clusters[1]?.problems.join();
  await expect.poll(ownProblems, { timeout }).toMatch(/paused after a restore.*admin resume --address 127/);
  await client.resumeCluster();
  await expect.poll(ownProblems, { timeout }).not.toContain('paused');
  await expect(client.createInstance({ processId: 'service-task' })).rejects.toThrow(/restored from a backup/);
  await expect
    .poll(() => atHome.channel.call(FleetService.listClusters, { localOnly: false }), { timeout })
    .toMatchObject({ health: [{ reachable: true }, { problem: expect.stringMatching(/restored.*clusters activate 1/) as string }] });
  await atHome.channel.call(FleetService.activateCluster, { clusterId: 1 }, { timeoutMs: timeout });
  await expect.poll(() => client.createInstance({ processId: 'service-task' }), { timeout }).toMatchObject({ version: 1 });
}, 180_000);

test('a restored home decides nothing until another one is forced, and then has its instances and the deployments that it had lost', async () => {
  const { fleet, place } = setUp();
  const flags = { readModel: 'off' };
  const [home] = await Promise.all([
    fleet.addCluster({ ...flags, dataDir: place('0'), archive: place('archive') }),
    fleet.addCluster(flags),
  ]);
  const { client, channel } = connect(await fleet.addProxy());
  const deploy = (count: number) => client.deploy({ name: 'task.bpmn', content: `${readFileSync(SERVICE_TASK, 'utf8')}<!-- ${count} -->` });
  const create = (businessId?: string) => client.createInstance({ processId: 'service-task', businessId });
  await expect.poll(() => deploy(1), { timeout }).toBeDefined();
  const kept = await create('@0:kept');
  await connect(home).client.takeBackup();
  cpSync(place('archive'), place('earlier'), { recursive: true });
  await deploy(2);
  await home.stop();
  rmSync(place('0'), { recursive: true });
  await restore({ locations: [place('earlier')], mode: 'restore', dataDir: place('0') });
  rmSync(place('archive'), { recursive: true });
  const direct = connect(await fleet.startCluster(0)).client;
  await direct.resumeCluster();

  await expect(direct.deploy(SERVICE_TASK)).rejects.toThrow(/restored from a backup.*force-home/);
  await expect.poll(() => deploy(3).catch(String), { timeout }).toMatch(/restored from a backup.*force-home/);
  await expect.poll(() => create(), { timeout }).toMatchObject({ version: 2 });
  const change = (method: typeof FleetService.activateCluster | typeof FleetService.forceHome, clusterId: number) =>
    channel.call(method, { clusterId }, { timeoutMs: timeout });
  expect(await change(FleetService.activateCluster, 0)).toMatchObject({ problem: expect.stringMatching(/force-home/) as string });
  expect(await change(FleetService.forceHome, 0)).toMatchObject({
    problem: expect.stringMatching(/cluster 1 .* has newer deployments/) as string,
  });
  expect(await change(FleetService.forceHome, 1)).toMatchObject({ list: { homeId: 1 } });
  expect(await change(FleetService.activateCluster, 0)).toHaveProperty('list');

  await expect.poll(() => direct.createInstance({ processId: 'service-task' }), { timeout }).toMatchObject({ version: 2 });
  await expect.poll(() => create('@0:kept').catch(String), { timeout }).toMatch(/ALREADY_EXISTS/);
  await client.cancelInstance({ processInstanceKey: kept.processInstanceKey });
  await deploy(3);
  await expect.poll(() => direct.createInstance({ processId: 'service-task' }), { timeout }).toMatchObject({ version: 1003 });
}, 180_000);

test('ids count once while a restored cluster is activated, also after a change of the list since its backup', async () => {
  const { fleet, place } = setUp();
  const flags = { readModel: 'off' };
  const [, second] = await Promise.all([
    fleet.addCluster(flags),
    fleet.addCluster({ ...flags, dataDir: place('1'), archive: place('archive') }),
  ]);
  const { client } = connect(await fleet.addProxy());
  await expect.poll(() => client.deploy(SERVICE_TASK), { timeout }).toBeDefined();
  await expect.poll(() => client.listClusters(), { timeout }).toMatchObject({ clusters: [{ state: 'active' }, { state: 'active' }] });
  /** Repeats the call until it has a definite answer. Undefined: the id is in use. */
  const create = async (id: string): Promise<string | undefined> => {
    for (;;) {
      const named = id.startsWith('order') ? { businessId: id } : { requestId: id };
      const result = await client.createInstance({ processId: 'service-task', ...named }).catch(String);
      if (typeof result !== 'string') return result.processInstanceKey;
      if (result.includes('ALREADY_EXISTS')) return undefined;
      await wait(20);
    }
  };
  const ids = Array.from({ length: 24 }, (_, index) => `${index % 2 === 0 ? 'order' : 'request'}-${index}`);
  const keys = await Promise.all(ids.map(create));
  expect(keys.some((key) => BigInt(key ?? 0) >> 57n === 1n)).toBe(true);
  await connect(second).client.takeBackup();
  await client.addCluster({ addresses: [(await fleet.addCluster(flags)).gatewayAddress] });
  await second.stop();
  rmSync(place('1'), { recursive: true });
  await restore({ locations: [place('archive')], mode: 'restore', dataDir: place('1') });
  await connect(await fleet.startCluster(1)).client.resumeCluster();
  const repeats = Promise.all(ids.map(create));
  await expect.poll(() => client.activateCluster({ clusterId: 1 }).then(() => true), { timeout }).toBe(true);
  const isFirst = (key: string | undefined, index: number): boolean => key === undefined || key === keys[index];
  expect((await repeats).every(isFirst)).toBe(true);
  expect((await Promise.all(ids.map(create))).every(isFirst)).toBe(true);
}, 180_000);
