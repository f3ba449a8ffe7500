/** Replicas are opened, join, and are removed, as the group of the partition says. */

import { beforeEach, expect, test } from 'vitest';
import { State } from '../../../core/engine/state/state.ts';
import type { LeaderRank, Location } from '../../../core/membership/properties.ts';
import type { MemberChange } from '../../../core/raft/configuration.ts';
import type { OtherReplica } from '../../partition/replica/raft/leader-hand-over.ts';
import type { Members } from '../../partition/replica/raft/raft-file.ts';
import { replicaIdOf } from '../../partition/replica/raft/replica-id.ts';
import type { Logger } from '../../platform/logger.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimNetwork, type SimNetwork } from '../../platform/simulated/sim-network.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler, type SimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { answerGroupChanges } from '../groups/group-changes.ts';
import { GroupClient } from '../groups/group-client.ts';
import { openPeers } from '../peers/connected-peers.ts';
import { PeerRequests } from '../peers/peer-requests.ts';
import { type PlacedReplica, Placement, type ReplicaHost } from './placement.ts';

const log: Logger = { info: () => undefined, warn: () => undefined, error: () => undefined };
let leader = '0';
let isAnswering = true;
const listeners = new Set<(partitionId: number) => void>();
const leaders = {
  leaderOf: (id: number) => (id === 1 ? leader : undefined),
  onChange(listener: (partitionId: number) => void) {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
};
/** The broker whose replica comes and goes, and the disk of its new replicas. */
const NODE = 3;
const NEW_DISK = 7;
const newId = replicaIdOf(NODE, NEW_DISK);

let scheduler: SimScheduler;
let network: SimNetwork;
/** Partitions of the cluster. Only the first one has a leader. */
let partitionIds: readonly number[];
/** The group of partition 1 as broker 0 leads it. */
let others: OtherReplica[];
let index: number;
let steps: string[];
/** The replica of the other broker. */
let replica: PlacedReplica | undefined;
/** Node ids of brokers whose disk is nearly full. */
let fullDisks: number[];
/** The rank of each broker that is not normal. */
let ranks: Record<number, LeaderRank>;
/** Whether another broker has the history of the one whose replica goes. */
let isHistoryCopied: boolean;
let prepared: Promise<void>;
let leading: Placement;
let placed: Placement;
/** The operator's way to the groups, at broker 0. */
let operator: GroupClient;

const locationOf = (node: number): Location => ({ zone: '', leaderRank: ranks[node] ?? 'normal' });
const other = (id: number, isLearner = false): OtherReplica => ({
  id,
  isLearner,
  isActive: true,
  hasFailed: false,
  lagRecords: 0,
  storedPosition: 0,
});
const voters = (ids: readonly number[]): Members['configuration'] => ({
  voters: ids,
  outgoing: [],
  learners: [],
  nextLearners: [],
  leavesByItself: false,
});

async function changeMember(change: MemberChange): Promise<undefined> {
  steps.push(`${change.kind} ${change.id}`);
  index++;
  others = others.filter(({ id }) => id !== change.id);
  if (change.kind !== 'remove') others.push(other(change.id, change.kind === 'addLearner'));
  // The new replica gets the log, and learns who the members are.
  if (change.id === newId && change.kind !== 'remove') replica = placedReplica({ index, configuration: voters([1, newId]) });
}

function placedReplica(members: Members, role = 'follower'): PlacedReplica {
  return {
    replicaId: newId,
    partition: { status: () => ({ role }) },
    members: () => members,
    others: () => [],
    lastLeader: () => ({ id: replicaIdOf(0, 0), isRecent: false }),
    handOver: () => Promise.resolve(),
  };
}

function leadingReplica(): PlacedReplica {
  return {
    ...placedReplica({ index, configuration: voters([1]) }),
    replicaId: replicaIdOf(0, 0),
    others: () => others,
    handOver: async (to) => void steps.push(`hand over to ${to}`),
  };
}

let isStopping = false;

beforeEach(async () => {
  isStopping = false;
  const random = createSeededRandom(1);
  scheduler = createSimScheduler(random);
  network = createSimNetwork(scheduler, random);
  [fullDisks, partitionIds, ranks] = [[], [1], {}];
  [others, index, steps, replica] = [[other(replicaIdOf(1, 0)), other(replicaIdOf(2, 0))], 10, [], undefined];
  const start = async (nodeId: number): Promise<{ readonly requests: PeerRequests; readonly placement: Placement }> => {
    const host = `m${nodeId}`;
    const platform = createSimPlatform(scheduler, createSeededRandom(nodeId + 1), { network: network.machine(host) });
    const id = String(nodeId);
    const peers = await openPeers({ platform, id, listen: { host, port: 1 }, advertiseHost: host, mustMatch: {}, log });
    for (const known of [0, NODE]) if (known !== nodeId) peers.setAddress(String(known), `m${known}:1`);
    const requests = new PeerRequests(peers);
    const brokers = {
      isKnown: (node: number) => node <= NODE,
      isDiskFull: (node: number) => fullDisks.includes(node),
      isAnswering: () => isAnswering,
      askReplica: async () =>
        ({ id: 1, role: 'follower', term: 1, health: 'healthy', reason: '', ...(isStopping && { isStopping }) }) as const,
      locationOf,
    };
    const groups = new GroupClient({ requests, leaders, brokers, platform, closing: new AbortController().signal });
    if (nodeId === 0) operator = groups;
    const replicaHost: ReplicaHost = {
      partitionIds: () => partitionIds,
      replica: () => (nodeId === 0 ? leadingReplica() : replica),
      learn: () => Promise.resolve(),
      async open() {
        steps.push('open');
        replica = placedReplica({ index: 0, configuration: voters([]) });
      },
      async remove() {
        steps.push('delete');
        replica = undefined;
      },
      async setAside() {
        steps.push('set aside');
        replica = undefined;
      },
      noteFounding: () => Promise.resolve(),
    };
    const placement = new Placement({
      nodeId,
      platform,
      log,
      requests,
      groups,
      leaders,
      brokers,
      host: replicaHost,
      prepareHandOver: () => prepared,
    });
    return { requests, placement };
  };
  const [first, second] = [await start(0), await start(NODE)];
  [leading, placed] = [first.placement, second.placement];
  [isHistoryCopied, prepared] = [true, Promise.resolve()];
  second.requests.answer('historyIsCopied', async () => ({ isDone: isHistoryCopied }));
  answerGroupChanges(
    first.requests,
    () => ({
      replicaId: replicaIdOf(0, 0),
      partition: { status: () => ({ role: 'leader' }) },
      members: () => ({ index, configuration: voters([]) }),
      others: () => others,
      state: () => new State(true),
      changeMember,
      handOver: () => Promise.resolve(),
    }),
    () => ({}),
  );
  void placed.run();
});

/** Lets virtual time pass until the promise has settled. */
async function settled<T>(promise: Promise<T>): Promise<T> {
  let isDone = false;
  void promise.then(() => {
    isDone = true;
  });
  for (let step = 0; !isDone && step < 1000; step++) await scheduler.runFor(100);
  expect(isDone).toBe(true);
  return promise;
}

test('a broker gets a replica, and loses it again', async () => {
  expect(await settled(operator.add(1, NODE, 60_000))).toBeUndefined();
  expect(steps).toEqual(['open', `addLearner ${newId}`, `addVoter ${newId}`]);
  expect(await settled(operator.add(1, NODE, 60_000))).toBeUndefined();
  expect(await settled(operator.remove(1, NODE, 0, 60_000))).toBeUndefined();
  await scheduler.runFor(10_000);
  expect([steps.slice(3), replica]).toEqual([[`remove ${newId}`, 'delete'], undefined]);
});

test('a change is given up in time when the broker says nothing', async () => {
  network.cut('m0', `m${NODE}`);
  const startMs = scheduler.elapsedMs();
  expect(await settled(operator.add(1, NODE, 10_000))).toEqual({ problem: expect.stringContaining('cannot be reached'), isGoingOn: false });
  expect(scheduler.elapsedMs() - startMs).toBeLessThan(15_000);
});

test('two removals at the same time leave as many replicas as each of them wants', async () => {
  await settled(operator.add(1, NODE, 60_000));
  const [first, second] = await settled(Promise.all([operator.remove(1, NODE, 3, 60_000), operator.remove(1, 2, 3, 60_000)]));
  expect(others).toHaveLength(2);
  const refused = { problem: expect.stringMatching(/^without broker [23], partition 1 would have 2 of 3 replicas/), isGoingOn: false };
  expect([first, second]).toEqual(expect.arrayContaining([undefined, refused]));
});

test('a broker that does not exist is refused, and one that nobody knows any more is removed', async () => {
  const [unknown, gone] = [NODE + 1, NODE + 2];
  others.unshift(other(replicaIdOf(gone, 0)));
  const problem = await settled(operator.remove(1, unknown, 0, 60_000));
  expect(problem).toEqual({ problem: 'there is no broker 4; partition 1 is on brokers 0, 1, 2, 5', isGoingOn: false });
  expect(await settled(operator.remove(1, gone, 0, 60_000))).toBeUndefined();
  expect(steps).toEqual([`remove ${replicaIdOf(gone, 0)}`]);
});

test('a replica stays until another broker has its history', async () => {
  await settled(operator.add(1, NODE, 60_000));
  isHistoryCopied = false;
  const late = await settled(operator.remove(1, NODE, 0, 10_000));
  expect(late).toEqual({ problem: expect.stringContaining('until another one has copied its history'), isGoingOn: true });
  expect(steps).not.toContain(`remove ${newId}`);
  isHistoryCopied = true;
  expect(await settled(operator.remove(1, NODE, 0, 10_000))).toBeUndefined();
  expect(steps).toContain(`remove ${newId}`);
});

test('a new replica takes the place of one whose disk was lost', async () => {
  const lost = replicaIdOf(NODE, 0);
  others.push({ ...other(lost), isActive: false });
  await scheduler.runFor(20_000);
  expect(steps).toEqual(['open', `addLearner ${newId}`, `remove ${lost}`, `addVoter ${newId}`]);
});

test('a former leader that does not know a replica cannot delete it', async () => {
  replica = placedReplica({ index: index + 5, configuration: voters([newId]) });
  await scheduler.runFor(20_000);
  expect([steps, replica === undefined]).toEqual([[], false]);
});

test('a replica that leads a group of its own is not deleted', async () => {
  replica = placedReplica({ index, configuration: voters([newId]) }, 'leader');
  await scheduler.runFor(20_000);
  expect([steps, replica === undefined]).toEqual([[], false]);
});

test('a replica that the others need is not removed', async () => {
  others = [{ ...other(replicaIdOf(1, 0)), isActive: false }, other(replicaIdOf(NODE, 0))];
  replica = { ...placedReplica({ index, configuration: voters([1]) }), replicaId: replicaIdOf(NODE, 0) };
  const problem = await settled(operator.remove(1, NODE, 0, 2_000));
  expect(problem).toEqual({ problem: expect.stringContaining('only 1 of 2 replicas would work'), isGoingOn: false });
  expect(steps).toEqual([]);
});

test.each([[[1]], [[1, 2]]])('a broker whose disk is full hands its partitions to one with space (partitions %j)', async (ids) => {
  partitionIds = ids;
  void leading.run();
  await scheduler.runFor(20_000);
  expect(steps).toEqual([]);
  fullDisks = [0, 1];
  await scheduler.runFor(6_000);
  expect([...new Set(steps)]).toEqual([`hand over to ${replicaIdOf(2, 0)}`]);
});

test.each([
  { lagRecords: 0, expected: [`hand over to ${replicaIdOf(1, 0)}`] },
  { lagRecords: 1_000_000, expected: [] },
])('a hand-over waits for the archive, and needs a successor after that: lag $lagRecords', async ({ lagRecords, expected }) => {
  let archive = (): void => undefined;
  prepared = new Promise((resolve) => (archive = resolve));
  ranks = { 0: 'witness' };
  void leading.run();
  await scheduler.runFor(20_000);
  expect(steps).toEqual([]);
  others = others.map((one) => ({ ...one, lagRecords }));
  archive();
  await scheduler.runFor(10);
  expect(steps).toEqual(expected);
});

test.each([
  ['a witness', () => void (ranks = { 0: 'witness' })],
  ['a broker with a full disk', () => void (fullDisks = [0])],
])('%s hands no partition to a broker that stops', async (_name, arrange) => {
  arrange();
  isStopping = true;
  void leading.run();
  await scheduler.runFor(20_000);
  expect(steps).toEqual([]);
  isStopping = false;
  await scheduler.runFor(6_000);
  expect(steps[0]).toMatch(/^hand over to/);
});

test('a replica that has failed gets no partition to lead', async () => {
  others = [{ ...other(replicaIdOf(1, 0)), hasFailed: true }, other(replicaIdOf(2, 0))];
  fullDisks = [0];
  void leading.run();
  await scheduler.runFor(6_000);
  expect([...new Set(steps)]).toEqual([`hand over to ${replicaIdOf(2, 0)}`]);
});

test('a broker that has left gets no partition to lead, although Raft still counts it as active', async () => {
  [ranks, isAnswering] = [{ 0: 'witness' }, false];
  void leading.run();
  await scheduler.runFor(20_000);
  const whileAway = [...steps];
  isAnswering = true;
  await scheduler.runFor(6_000);
  expect([whileAway, [...new Set(steps)]]).toEqual([[], [`hand over to ${replicaIdOf(1, 0)}`]]);
});

test.each([
  ['it was down when it was removed', 5, { id: 0, isRecent: false }, ['set aside']],
  ['it knows members of another life of the partition', 50, { id: 0, isRecent: false }, ['set aside']],
  ['it follows a leader of a second group', 5, { id: replicaIdOf(7, 0), isRecent: true }, []],
])('a replica that its group does not list is not deleted when %s', async (_, ownIndex, lastLeader, expected) => {
  replica = { ...placedReplica({ index: ownIndex, configuration: voters([1, newId]) }), lastLeader: () => lastLeader };
  void placed.run();
  await scheduler.runFor(20_000);
  expect(steps).toEqual(expected);
});

test('a witness hands its partition over as soon as another broker has caught up, although one has no leader', async () => {
  [ranks, partitionIds] = [{ 0: 'witness', 2: 'preferred' }, [1, 2]];
  others = others.map((known) => ({ ...known, lagRecords: 5_000 }));
  void leading.run();
  await scheduler.runFor(1_000);
  expect(steps).toEqual([]);
  others = others.map((known) => ({ ...known, lagRecords: 0 }));
  await scheduler.runFor(400);
  expect([...new Set(steps)]).toEqual([`hand over to ${replicaIdOf(2, 0)}`]);
});

test('a preferred zone that fails repeatedly must answer for longer each time before it leads again', async () => {
  ranks = { 2: 'preferred' };
  void leading.run();
  const handsOverWithin = async (spanMs: number): Promise<boolean> => {
    steps = [];
    await scheduler.runFor(spanMs);
    return steps.length > 0;
  };
  const failAfter = async (ledMs: number): Promise<void> => {
    for (leader of ['2', '0']) {
      for (const listener of listeners) listener(1);
      if (leader === '2') await scheduler.runFor(ledMs);
    }
  };
  await failAfter(1_000);
  expect(await handsOverWithin(6_000)).toBe(true);
  await failAfter(1_000);
  expect([await handsOverWithin(29_000), await handsOverWithin(12_000)]).toEqual([false, true]);
  await failAfter(1_000);
  expect(await handsOverWithin(50_000)).toBe(false);
  isAnswering = false;
  expect(await handsOverWithin(6_000)).toBe(false);
  isAnswering = true;
  expect([await handsOverWithin(59_000), await handsOverWithin(12_000)]).toEqual([false, true]);
  await failAfter(601_000);
  expect(await handsOverWithin(6_000)).toBe(true);
});
