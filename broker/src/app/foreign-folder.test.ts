/** Starts a broker on a data folder that is marked as one of an earlier release. */
import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type Cluster, startCluster } from '../../../test/features/cluster/cluster.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import { RECORD_FORMAT } from '../core/protocol/record-codec.ts';
import type { Broker } from './broker.ts';

/** Size and time of the last change of each file, without the lock. */
function filesOf(folder: string): readonly string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name !== 'lock');
  return names.sort().map((name) => `${name} ${statSync(join(folder, name)).size} ${statSync(join(folder, name)).mtimeMs}`);
}

/** Founds a cluster of two brokers, and stops them. */
async function stoppedCluster(warnings: string[] = []): Promise<Cluster<Broker>> {
  const log = { info: () => undefined, warn: (_facts: object, message: string) => void warnings.push(message), error: () => undefined };
  const cluster = await startCluster(inProcess({ log }), {
    brokers: 2,
    flags: { partitions: '1', replicationFactor: '2', readModel: 'off' },
  });
  onTestFinished(() => cluster.stop());
  await cluster.stopAll();
  return cluster;
}

test('a folder of an earlier release is not changed while the cluster refuses it, and is upgraded when it is accepted', async () => {
  const warnings: string[] = [];
  const [cluster, other] = await Promise.all([stoppedCluster(warnings), stoppedCluster()]);
  const mountFolderOfOther = (node: number): void => {
    rmSync(cluster.dataDir(node), { recursive: true });
    renameSync(other.dataDir(node), cluster.dataDir(node));
  };
  mountFolderOfOther(1);
  const markFile = join(cluster.dataDir(1), 'broker.json');
  const mark = JSON.parse(readFileSync(markFile, 'utf8')) as object;
  writeFileSync(markFile, JSON.stringify({ ...mark, recordFormat: RECORD_FORMAT - 1, version: 'earlier' }));
  const files = filesOf(cluster.dataDir(1));

  await cluster.startBroker(0);
  const started = cluster.startBroker(1);
  const refusals = (): number => warnings.filter((text) => text.includes('belongs to another cluster')).length;
  await expect.poll(refusals, { timeout: 20_000 }).toBeGreaterThan(1);
  await cluster.stopBroker(0);
  expect(filesOf(cluster.dataDir(1))).toEqual(files);

  mountFolderOfOther(0);
  await Promise.all([cluster.startBroker(0), started]);
  expect(JSON.parse(readFileSync(markFile, 'utf8'))).toMatchObject(mark);
}, 40_000);
