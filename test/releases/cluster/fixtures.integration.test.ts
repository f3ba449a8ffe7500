/** This build goes on with the three folders of a cluster that was killed under load. */
import { existsSync } from 'node:fs';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { asProcesses } from '../../features/cluster/as-processes.ts';
import { Cluster } from '../../features/cluster/cluster.ts';
import { unpackFixture } from '../fixture.ts';
import { clusterFixtureFile, releases } from '../releases.ts';
import { WAITED } from '../stories.ts';
import { endStories } from '../story-runs.ts';
import { CLUSTER, type ClusterContents, JOB } from './record.ts';

const recorded = releases.filter((release) => release === releases.at(-1) || existsSync(clusterFixtureFile(release)));

test.for(recorded)('the killed cluster of release $commit keeps its answers, and goes on', { timeout: 180_000 }, async (release) => {
  const cluster = new Cluster(asProcesses(), CLUSTER);
  onTestFinished(() => cluster.stop());
  const contents = unpackFixture<ClusterContents>(clusterFixtureFile(release), cluster.folder);
  await cluster.startAll();
  const { gatewayAddress, restAddress } = cluster.broker(1);
  const client = createClient({ address: gatewayAddress, env: {}, deadline: '1m' });
  onTestFinished(() => client.close());
  const numberOf = async (key: string) => [key, (await client.runs.get(key))?.input?.['number']] as const;
  const numbers = async () => Object.fromEntries(await Promise.all(Object.keys(contents.answered).map(numberOf)));
  await expect.poll(numbers, { timeout: 60_000, interval: 1_000 }).toEqual(contents.answered);
  const { key } = await client.enqueue(JOB, { number: 0 });
  expect(Object.keys(contents.answered)).not.toContain(key);
  await client.runs.cancelAll({ job: JOB });
  // Each broker has its own clock.
  for (const broker of cluster.brokers) {
    const own = createClient({ address: broker.gatewayAddress, env: {} });
    await own.advanceClock({ by: WAITED });
    await own.close();
  }
  expect(await endStories(client, restAddress, contents)).toEqual([]);
});
