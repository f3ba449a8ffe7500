/**
 * Brokers in this process go from a build of level 1 to one of level 2, in which signals are new. Both are this code, so
 * this tests the rules of levels. `test/faults/upgrade-rows.ts` rolls from the program of the last release.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type Cluster, startCluster } from '../../../test/cluster/cluster.ts';
import { connect } from '../../../test/cluster/connect.ts';
import { inProcess } from '../../../test/cluster/in-process.ts';
import { compareCluster } from '../cli/replica-hashes.ts';
import { describeBuilds } from '../cli/status-builds.ts';
import { featureLevels } from '../core/protocol/levels.ts';
import { valueTypes } from '../core/protocol/value-types.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import type { Broker, BrokerParts } from './broker.ts';

function build(id: string, min: number, max: number): BrokerParts {
  const levels = featureLevels({ min, max }, { ...valueTypes, SIGNAL: { ...valueTypes.SIGNAL, level: 2 } });
  return { platform: { ...systemPlatform, build: { id, levels } } };
}

const [OLD, NEW] = [build('old', 1, 1), build('new', 1, 2)];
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
  await expect.poll(refusal, SOON).toMatch(/member 1 supports 1.*Upgrade all/);
  await expect
    .poll(status, SOON)
    .toEqual([expect.stringMatching('level 1, 2 builds'), '  build new: 0', expect.stringMatching('old: 1, 2, gateway-')]);
  const [compared] = await compareCluster(await client.clusterState());
  expect(compared?.otherBuilds?.length).toBeGreaterThan(0);
  const signal = { signalName: 'go' };
  await expect(client.broadcastSignal(signal)).rejects.toMatchObject({
    code: 'FAILED_PRECONDITION',
    message: expect.stringContaining('admin finalize'),
  });
  // A stack trace needs level 2 as well, but the failure must count without it.
  await client.createInstance({ processId: 'service-task' });
  const keys: string[] = [];
  for await (const { key } of client.activateJobs({ type: 'work', max: 1, lease: '1m' })) keys.push(key);
  const stream = await client.openJobStream();
  await stream.report({ kind: 'fail', jobKey: keys[0] ?? '', retries: 0, stackTrace: 'at work' });
  stream.cancel();
  const failures = async (): Promise<readonly string[]> => {
    const found: string[] = [];
    for await (const { valueType, intent, json } of client.followRecords({ recordTypes: ['EVENT'], valueTypes: ['JOB', 'INCIDENT'] }))
      found.push(`${valueType} ${intent}${json.includes('at work') ? ' with its stack trace' : ''}`);
    return found;
  };
  await expect.poll(failures, SOON).toEqual(['JOB CREATED', 'JOB FAILED', 'INCIDENT CREATED']);

  for (const parts of [NEW, OLD, NEW]) await cluster.replace(1, inProcess(parts));
  await cluster.brokers[2]?.stop();
  await expect.poll(refusal, SOON).toContain('broker 2 does not answer');
  await cluster.replace(2, inProcess(NEW));
  await expect.poll(refusal, SOON).toMatch(/and member gateway-\w+ supports 1\./);
  await gateway.stop();
  await expect.poll(status, SOON).toEqual(['feature level 1, build new', expect.stringContaining('all members support level 2')]);
  expect(storedLevel(cluster, 1)).toBe(1);

  expect(await client.finalizeUpgrade()).toEqual({ previousLevel: 1, level: 2 });
  await client.broadcastSignal(signal);
  expect(await client.finalizeUpgrade()).toEqual({ previousLevel: 2, level: 2 });
  await expect(client.finalizeUpgrade({ level: 1 })).rejects.toThrow('cannot be lowered');
  await expect.poll(() => [0, 1, 2].map((node) => storedLevel(cluster, node)), SOON).toEqual([2, 2, 2]);
  const metrics = await (await fetch(`http://${cluster.brokers[1]?.managementAddress}/metrics`)).text();
  expect(metrics).toMatch(/^millrace_feature_level 2$/m);
  expect(metrics).toContain('millrace_build_info{build="new"} 1');
  await expect(cluster.replace(2, inProcess(OLD))).rejects.toThrow('is at feature level 2, and this version supports 1:');
}, 120_000);

test('a new cluster begins at the highest level', async () => {
  const cluster = await start(2, NEW);
  const client = connect(cluster.brokers[1], { deadline: '30s' });
  await expect.poll(async () => (await client.clusterState()).featureLevel, SOON).toBe(2);
  await client.broadcastSignal({ signalName: 'go' });
});

test('a single broker raises its level when it starts, and cannot skip one', async () => {
  const cluster = await start(1, OLD);
  await expect(cluster.replace(0, inProcess(build('later', 2, 3)))).rejects.toThrow('supports 2 to 3: upgrade to the releases in between');
  await cluster.replace(0, inProcess(NEW));
  await connect(cluster.brokers[0], { deadline: '30s' }).broadcastSignal({ signalName: 'go' });
  await expect(cluster.replace(0, inProcess(OLD))).rejects.toThrow('is at feature level 2');
});

test('the very first command of a new cluster may need the highest level', async () => {
  const cluster = await startCluster(inProcess(NEW), { brokers: 1, flags: { partitions: '2', readModel: 'off' } });
  onTestFinished(() => cluster.stop());
  await expect(connect(cluster.brokers[0], { deadline: '30s' }).broadcastSignal({ signalName: 'go' })).resolves.toBeDefined();
});
