/**
 * Brokers start on the data of a release at feature level 4. That release is this code with other levels, which is enough for a
 * simple process. `test/releases` opens the data of the real releases.
 */
import { cpSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Cluster, startCluster } from '../../../test/features/cluster/cluster.ts';
import { connect } from '../../../test/features/cluster/connect.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import { counterOfKey, wireKey } from '../core/protocol/key.ts';
import { featureLevels, LEVELS } from '../core/protocol/levels.ts';
import { processInstanceCreation } from '../core/protocol/values/process-instance.ts';
import type { Partition } from '../shell/partition/replica/partition.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import type { Broker } from './broker.ts';

const OLD = { platform: { ...systemPlatform, build: { id: 'old', levels: featureLevels({ min: 4, max: 4 }) } } };
const SOON = { timeout: 30_000 };
const timeout = 120_000;
const model = new URL('../../../test/models/service-task.bpmn', import.meta.url);

const optionsOf = (brokers: number) => ({ brokers, flags: { partitions: '1', replicationFactor: String(brokers), readModel: 'off' } });

async function oldCluster(brokers: number): Promise<Cluster<Broker>> {
  const cluster = await startCluster(inProcess(OLD), optionsOf(brokers));
  onTestFinished(() => cluster.stop());
  await connect(cluster.brokers[0], { deadline: '30s' }).deploy(model);
  return cluster;
}

const replicasOf = ({ brokers }: Cluster<Broker>): readonly Partition[] => brokers.flatMap((broker) => broker?.partitions ?? []);
const levelsOf = (cluster: Cluster<Broker>): readonly unknown[] => replicasOf(cluster).map((replica) => replica.status().level);
/** A single broker finalizes its upgrade when it starts. */
const raisedLevels = (brokers: number): readonly number[] => Array(brokers).fill(brokers === 1 ? LEVELS.max : LEVELS.min);

async function create(leader: Partition, n: number): Promise<bigint> {
  const value = processInstanceCreation.codec.complete({ bpmnProcessId: 'service-task', variables: JSON.stringify({ n }) });
  const answer = await leader.submit({ valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE', key: -1, value });
  if (answer.kind !== 'record' || answer.record.valueType !== 'PROCESS_INSTANCE_CREATION') throw new Error(JSON.stringify(answer));
  return wireKey(1, answer.record.value.processInstanceKey);
}

test.each([1, 3])('after a crash of %i old brokers, no answered key names another instance', { timeout }, async (brokers) => {
  const old = await oldCluster(brokers);
  // Only with its pin does a leader answer before the events are committed.
  await expect.poll(() => replicasOf(old).every((replica) => (replica.status().pin?.holder ?? 'own') === 'own'), SOON).toBe(true);
  const leader = replicasOf(old).find((replica) => replica.status().role === 'leader') as Partition;
  const kept = await create(leader, 0);
  const upgraded = new Cluster(inProcess(), optionsOf(brokers));
  onTestFinished(() => upgraded.stop());
  const answered = await Promise.all([1, 2, 3].map((n) => create(leader, n)));
  // Nothing runs between these answers and the copy, so it has their commands without events.
  for (const node of old.nodes) cpSync(old.dataDir(node), upgraded.dataDir(node), { recursive: true });
  await old.stopAll();

  await upgraded.startAll();
  await expect.poll(() => levelsOf(upgraded), SOON).toEqual(raisedLevels(brokers));
  const client = connect(upgraded.brokers[0], { deadline: '30s' });
  await client.createInstance({ processId: 'service-task', variables: { n: 4 } });
  const jobs = await Array.fromAsync(client.activateJobs({ type: 'work', max: 10, lease: '1m' }));
  expect(jobs.map(({ variables }) => variables)).toEqual([0, 1, 2, 3, 4].map((n) => ({ n })));
  const [first, ...later] = jobs.map(({ processInstanceKey }) => BigInt(processInstanceKey));
  expect(first).toBe(kept);
  for (const key of later) expect(counterOfKey(key)).toBeGreaterThan(2 ** 32);
  for (const key of answered)
    await expect(client.cancelInstance({ processInstanceKey: String(key) })).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

test.each([1, 3])('after a stop, %i brokers raise the level without a command, and go on', { timeout }, async (brokers) => {
  const old = await oldCluster(brokers);
  await old.stopAll();
  const upgraded = new Cluster(inProcess(), optionsOf(brokers));
  onTestFinished(() => upgraded.stop());
  for (const node of old.nodes) cpSync(old.dataDir(node), upgraded.dataDir(node), { recursive: true });
  await upgraded.startAll();
  await expect.poll(() => levelsOf(upgraded), SOON).toEqual(raisedLevels(brokers));
  await connect(upgraded.brokers[0], { deadline: '30s' }).createInstance({ processId: 'service-task' });
});

/** Size and time of the last change of each file, without the lock. */
function filesOf(folder: string): readonly string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name !== 'lock');
  return names.sort().map((name) => `${name} ${statSync(join(folder, name)).size} ${statSync(join(folder, name)).mtimeMs}`);
}

test('a broker writes nothing beside a running cluster of an old level, and goes on when the others are upgraded', {
  timeout,
}, async () => {
  const cluster = await oldCluster(2);
  const warnings: string[] = [];
  const log = { info: () => undefined, warn: (_facts: object, message: string) => void warnings.push(message), error: () => undefined };
  await expect.poll(() => levelsOf(cluster), SOON).toEqual([4, 4]);
  await cluster.stopBroker(1);
  const files = filesOf(cluster.dataDir(1));

  const started = cluster.replace(1, inProcess({ log }));
  await expect.poll(() => warnings.join(), SOON).toMatch(/at feature level 4.*admin finalize.*Or stop all brokers/);
  await cluster.stopBroker(0);
  expect(filesOf(cluster.dataDir(1))).toEqual(files);

  await Promise.all([cluster.replace(0, inProcess()), started]);
  await expect.poll(() => levelsOf(cluster), SOON).toEqual([LEVELS.min, LEVELS.min]);
});
