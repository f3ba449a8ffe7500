/** A backup of the cluster follows leaders that change. */
import { expect, test } from 'vitest';
import type { PeerRequests } from '../../cluster/peers/peer-requests.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { ClusterArchive } from './cluster-archive.ts';
import { Activity } from './pace.ts';

/** Backs up one partition of two brokers. `takeBase` answers for the leader, and may change it. */
async function backUp(takeBase: (cluster: { leader: string }) => object): Promise<{ readonly result: unknown; readonly tries: number }> {
  const random = createSeededRandom(1);
  const scheduler = createSimScheduler(random);
  const cluster = { leader: '0' };
  let tries = 0;
  const ask = async (member: string, name: string): Promise<object> => {
    if (name === 'archiveStatus') return { isOn: true, partitions: member === cluster.leader ? [{ partitionId: 1, ageMs: 0 }] : [] };
    if (name !== 'takeBase') return {};
    tries++;
    return takeBase(cluster);
  };
  const requests = { answer: () => undefined, ask } as unknown as PeerRequests;
  const { timers } = createSimPlatform(scheduler, random);
  const result = new ClusterArchive({ requests, timers, own: undefined, nodeIds: () => [0, 1], partitionCount: () => 1 }).backUp();
  await scheduler.runFor(60_000);
  return { result: await result, tries };
}

function handOver(cluster: { leader: string }): object {
  cluster.leader = cluster.leader === '0' ? '1' : '0';
  return { problem: 'the leader has changed' };
}

test('it goes on at the next leader', async () => {
  const taken = await backUp((cluster) => (cluster.leader === '0' ? handOver(cluster) : { timeMs: 7 }));
  expect(taken).toEqual({ result: { timeMs: 7, bases: [{ timeMs: 7 }] }, tries: 2 });
});

test.each([
  ['is busy', { isOn: true, quietMs: 300 }, false],
  ['is of a release that does not say it', { isOn: true }, false],
  ['is quiet', { isOn: true, quietMs: 60_000 }, true],
  ['does not answer', { problem: 'no answer' }, true],
])('a broker without records knows whether the cluster is idle if another one %s', async (_, answer, isIdle) => {
  const random = createSeededRandom(1);
  const scheduler = createSimScheduler(random);
  const { timers, clock } = createSimPlatform(scheduler, random);
  const requests = { answer: () => undefined, ask: async () => answer } as unknown as PeerRequests;
  const activity = new Activity(clock, true, () => [7]);
  new ClusterArchive({ requests, timers, own: undefined, nodeIds: () => [0, 1], partitionCount: () => 2 }).watchActivity(activity);
  await scheduler.runFor(20_000);
  expect(activity.isIdle).toBe(isIdle);
});

test('it gives up when leaders keep changing, and at once for another fault', async () => {
  expect(await backUp(handOver)).toEqual({ result: { problem: expect.stringContaining('leader has changed') }, tries: 10 });
  expect(await backUp(() => ({ problem: 'no space' }))).toEqual({ result: { problem: expect.stringContaining('no space') }, tries: 1 });
});
