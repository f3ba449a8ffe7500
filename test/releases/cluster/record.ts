/** Kills all three brokers of a release at once while jobs are enqueued, and packs their folders. */
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@millrace/client';
import { programIn } from '../../../tools/build/built-commit.mjs';
import { asProcesses } from '../../features/cluster/as-processes.ts';
import { type ClusterSettings, startCluster } from '../../features/cluster/cluster.ts';
import { until } from '../../features/cluster/until.ts';
import { type Contents, packFixture } from '../fixture.ts';
import { sdkIn } from '../jobs/application.ts';
import { beginStories, deployModels } from '../story-runs.ts';

export const CLUSTER: ClusterSettings = { brokers: 3, flags: { partitions: 2, clock: 'controlled', restPort: 0 } };
export const JOB = 'numbered';

export interface ClusterContents extends Contents {
  /** The number in the input of each job whose `enqueue` was answered, by the key in that answer. */
  readonly answered: Readonly<Record<string, number>>;
}

const CALLERS = 32;
const ANSWERS_BEFORE_THE_KILL = 300;
const WAIT_MS_MAX = 60_000;

/** `folder`: the built release. */
export async function recordCluster(folder: string, file: URL): Promise<void> {
  const cluster = await startCluster(asProcesses({ program: programIn(folder) }), CLUSTER);
  const options = { address: cluster.broker(0).gatewayAddress, env: {} };
  const client = createClient({ ...options, deadline: WAIT_MS_MAX });
  await until(async () => (await client.clusterState()).featureLevel !== undefined, WAIT_MS_MAX, 'a feature level');
  await deployModels(client);
  const waiting = await beginStories(client, 'cluster');
  await client.close();

  const caller = sdkIn(folder).client.createClient({ ...options, retry: { attempts: 1 } });
  const answered: Record<string, number> = {};
  let count = 0;
  const enqueueUntilKilled = async (): Promise<never> => {
    for (;;) {
      const number = ++count;
      answered[(await caller.enqueue(JOB, { number })).key] = number;
      if (number === ANSWERS_BEFORE_THE_KILL) await cluster.stop({ keepsData: true });
    }
  };
  await Promise.allSettled(Array.from({ length: CALLERS }, enqueueUntilKilled));
  await caller.close();
  if (count < ANSWERS_BEFORE_THE_KILL) throw new Error(`Expected ${ANSWERS_BEFORE_THE_KILL} jobs before the kill, but all calls failed`);
  for (const log of globSync(join(cluster.folder, '*.log'))) rmSync(log);
  packFixture(cluster.folder, { waiting, finished: [], answered } satisfies ClusterContents, file);
  rmSync(cluster.folder, { recursive: true });
}
