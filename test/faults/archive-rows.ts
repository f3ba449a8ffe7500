/** All brokers lose their disks under load, and the cluster is restored from its archive. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { succeeds } from '../features/archive/program.ts';
import { hasS3Server, NO_S3_SERVER, startS3Server } from '../features/archive/s3-server.ts';
import { TestCluster } from './cluster.ts';
import { DisasterLoad } from './disaster.ts';
import type { Result } from './load.ts';
import { type StandaloneRow, THREE } from './row.ts';

/** Load before the loss, at least, and how much longer at most. In milliseconds. */
const LOAD_MS = 6_000;
const RANDOM_MS_MAX = 1_000;
/** On a busy machine the load goes on until so many instances are created, but at most for so many milliseconds. */
const INSTANCES_MIN = 300;
const LOAD_MS_MAX = 120_000;

export const archiveRows: readonly StandaloneRow[] = [
  {
    number: 40,
    fault: 'all disks lost, restored from a folder',
    async runRound(round) {
      const folder = mkdtempSync(join(tmpdir(), 'millrace-archive-'));
      const result = await loseAllDisks(folder, round);
      if (result.lost.length + result.doubled.length === 0) rmSync(folder, { recursive: true });
      return result;
    },
  },
  {
    number: 41,
    fault: 'all disks lost, restored from S3',
    whyLeftOut: () => (hasS3Server() ? undefined : NO_S3_SERVER),
    async runRound(round) {
      const server = await startS3Server();
      try {
        return await loseAllDisks(server.url('cluster'), round);
      } finally {
        await server.stop();
      }
    },
  },
];

/** In every second round, a leader is killed and a backup is taken before. The other rounds replay the whole log. */
async function loseAllDisks(archive: string, round: number): Promise<Result> {
  const cluster = await TestCluster.start({ ...THREE, flags: { archive, 'read-model': 'sqlite', 'rest-port': '0' } });
  const [load, stopped] = [new DisasterLoad(), new AbortController()];
  const [before, after] = [cluster.connect('3s'), cluster.connect('60s')];
  let isGood = false;
  try {
    await before.deploy(new URL('message-then-task.bpmn', import.meta.url), { deadline: '20s' });
    const running = load.run(before, stopped.signal);
    await pause(LOAD_MS / 2);
    if (round % 2 === 0) await changeLeaderAndBackUp(cluster);
    const [wanted, untilMs] = [load.acknowledged + INSTANCES_MIN, performance.now() + LOAD_MS_MAX];
    while (load.acknowledged < wanted && performance.now() < untilMs) await pause(100);
    if (load.acknowledged < wanted) throw new Error(`Expected ${INSTANCES_MIN} instances within ${LOAD_MS_MAX} ms, but there were fewer`);
    await pause(LOAD_MS / 2 + Math.random() * RANDOM_MS_MAX);
    load.disksAreLost();
    stopped.abort();
    await Promise.all([running, ...cluster.nodes.map((node) => cluster.kill(node))]);
    const startMs = performance.now();
    await restore(cluster, archive);
    const longestPauseMs = performance.now() - startMs;
    const { lossMs, ...result } = await load.end(after);
    // The restored cluster goes on in a timeline of its own.
    await backUpByGateway(cluster);
    console.log(`the oldest missing work was acknowledged ${lossMs} ms before the loss`);
    isGood = result.lost.length + result.doubled.length === 0;
    return { ...result, longestPauseMs };
  } finally {
    stopped.abort();
    await Promise.all([before.close(), after.close()]);
    if (!isGood) console.log(`the data and the logs of the brokers are in ${cluster.folder}`);
    await cluster.stop({ keepsData: !isGood });
  }
}

async function changeLeaderAndBackUp(cluster: TestCluster): Promise<void> {
  const leader = (await cluster.leaderOf(1)) ?? 0;
  await cluster.kill(leader);
  await cluster.startBroker(leader);
  await cluster.whole();
  await cluster.command('backup');
}

async function backUpByGateway(cluster: TestCluster): Promise<void> {
  const gateway = await cluster.startGateway();
  try {
    await succeeds('backup', '--address', gateway.gateway);
  } finally {
    await gateway.kill();
  }
}

async function restore(cluster: TestCluster, archive: string): Promise<void> {
  for (const node of cluster.nodes) rmSync(cluster.dataDir(node), { recursive: true });
  await succeeds('restore', '--archive', archive, '--data-dir', cluster.dataDir(0));
  await Promise.all(cluster.nodes.map((node) => cluster.startBroker(node)));
  await cluster.balance();
  await cluster.whole();
  await cluster.command('admin', 'resume');
}
