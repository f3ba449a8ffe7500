/**
 * Brokers in this process go from a build of level 5 to one of level 6, in which signals are new. Both are this code, so
 * this tests the rules of levels. `test/faults/upgrade-rows.ts` rolls from the program of the last release.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type Cluster, startCluster } from '../../../test/features/cluster/cluster.ts';
import { connect } from '../../../test/features/cluster/connect.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import { compareCluster } from '../cli/replica-hashes.ts';
import { describeBuilds } from '../cli/status-builds.ts';
import { featureLevels } from '../core/protocol/levels.ts';
import { valueTypes } from '../core/protocol/value-types.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import type { Broker, BrokerParts } from './broker.ts';

function build(id: string, min: number, max: number): BrokerParts {
  const levels = featureLevels({ min, max }, { ...valueTypes, SIGNAL: { ...valueTypes.SIGNAL, level: 6 } });
  return { platform: { ...systemPlatform, build: { id, levels } } };
}

const [OLD, NEW] = [build('old', 5, 5), build('new', 5, 6)];
const SOON = { timeout: 30_000 };
const model = new URL('../../../test/models/service-task.bpmn', import.meta.url);

async function start(size: number, parts: BrokerParts): Promise<Cluster<Broker>> {
  const cluster = await startCluster(inProcess(parts), {
    brokers: size,
    flags: { partitions: '2', replicationFactor: String(size), readModel: 'off' },
  });
  onTestFinished(() => cluster.stop());
  await connect(cluster.brokers[0], { deadline: '30s' }).deploy(model);
  return cluster;
}

function storedLevel(cluster: Cluster<Broker>, node: number): unknown {
  return JSON.parse(readFileSync(join(cluster.dataDir(node), 'broker.json'), 'utf8')).level;
}

test('the level rises when all brokers and gateways support it, and until then each can go back', async () => {
  const cluster = await start(3, OLD);
  const gateway = await cluster.startGateway(inProcess(OLD));
  await cluster.replace(0, inProcess(NEW));
  const client = connect(cluster.brokers[0], { deadline: '30s' });
  const refusal = (): Promise<string> => client.finalizeUpgrade({ dryRun: true }).then(() => '', String);
  const status = async (): Promise<readonly string[]> =>
    describeBuilds(await client.clusterState())
      .trimEnd()
      .split('\n');
  await expect.poll(refusal, SOON).toMatch(/member 1 supports 5.*Upgrade all/);
  await expect
    .poll(status, SOON)
    .toEqual([expect.stringMatching('level 5, 2 builds'), '  build new: 0', expect.stringMatching('old: 1, 2, gateway-')]);
  const [compared] = await compareCluster(await client.clusterState());
  expect(compared?.otherBuilds?.length).toBeGreaterThan(0);
  const signal = { signalName: 'go' };
  await expect(client.broadcastSignal(signal)).rejects.toMatchObject({
    code: 'FAILED_PRECONDITION',
    message: expect.stringContaining('admin finalize'),
  });

  for (const parts of [NEW, OLD, NEW]) await cluster.replace(1, inProcess(parts));
  await cluster.brokers[2]?.stop();
  await expect.poll(refusal, SOON).toContain('broker 2 does not answer');
  await cluster.replace(2, inProcess(NEW));
  await expect.poll(refusal, SOON).toMatch(/and member gateway-\w+ supports 5\./);
  await gateway.stop();
  await expect.poll(status, SOON).toEqual(['feature level 5, build new', expect.stringContaining('all members support level 6')]);
  expect(storedLevel(cluster, 1)).toBe(5);

  expect(await client.finalizeUpgrade()).toEqual({ previousLevel: 5, level: 6 });
  await client.broadcastSignal(signal);
  expect(await client.finalizeUpgrade()).toEqual({ previousLevel: 6, level: 6 });
  await expect(client.finalizeUpgrade({ level: 5 })).rejects.toThrow('cannot be lowered');
  await expect.poll(() => [0, 1, 2].map((node) => storedLevel(cluster, node)), SOON).toEqual([6, 6, 6]);
  const metrics = await (await fetch(`http://${cluster.brokers[1]?.managementAddress}/metrics`)).text();
  expect(metrics).toMatch(/^millrace_feature_level 6$/m);
  expect(metrics).toContain('millrace_build_info{build="new"} 1');
  await expect(cluster.replace(2, inProcess(OLD))).rejects.toThrow('is at feature level 6, and this version supports 5:');
}, 120_000);

test('a new cluster begins at the highest level', async () => {
  const cluster = await start(2, NEW);
  const client = connect(cluster.brokers[1], { deadline: '30s' });
  await expect.poll(async () => (await client.clusterState()).featureLevel, SOON).toBe(6);
  await client.broadcastSignal({ signalName: 'go' });
});

test('a single broker raises its level when it starts', async () => {
  const cluster = await start(1, OLD);
  await cluster.replace(0, inProcess(NEW));
  await connect(cluster.brokers[0], { deadline: '30s' }).broadcastSignal({ signalName: 'go' });
  await expect(cluster.replace(0, inProcess(OLD))).rejects.toThrow('is at feature level 6');
});

test('the very first command of a new cluster may need the highest level', async () => {
  const cluster = await startCluster(inProcess(NEW), { brokers: 1, flags: { partitions: '2', readModel: 'off' } });
  onTestFinished(() => cluster.stop());
  await expect(connect(cluster.brokers[0], { deadline: '30s' }).broadcastSignal({ signalName: 'go' })).resolves.toBeDefined();
});
