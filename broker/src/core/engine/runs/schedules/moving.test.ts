/** Each time starts once while schedules follow their owners. */
import { expect, test } from 'vitest';
import { clusterOfKey, partitionOfKey } from '../../../protocol/key.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import { ownerOf } from '../../../protocol/routing-key-owner.ts';
import { scheduleRoutingKey, scheduleSettings } from '../../../protocol/values/schedule.ts';
import { MessagesLeft } from '../../fleet/messages-left.ts';
import { removalReport } from '../../fleet/removal-report.ts';
import { randomNumbersOf } from '../../processing/random-numbers.ts';
import { FORWARDING_MS } from '../../state/moves.ts';
import { ROUTING_SETTLE_MS } from '../../state/routing.ts';
import { EngineFleet } from '../../testing/engine-fleet.suite.ts';
import { MINUTE_MS, SchedulingFleet } from '../../testing/schedules.suite.ts';

const IDS = Array.from({ length: 12 }, (_, index) => `c${index}`);

/** Returns the cluster that has the schedule, and the other one. */
function sides(fleet: SchedulingFleet): readonly [number, number] {
  const owner = ownerOf(fleet.list, scheduleRoutingKey('s'));
  return [owner, 1 - owner];
}

test('after partitions were added, each schedule is at its new owner with its run', () => {
  const fleet = new SchedulingFleet();
  for (const scheduleId of IDS) fleet.set({ overlap: 'QUEUE' }, { scheduleId });
  fleet.runTo(2);
  fleet.submit(0, 'PARTITION_ADDITION', 'ADD', { partitionCount: 3 });
  fleet.pass(40);
  const owners = IDS.map((id) => partitionOfMessage(scheduleRoutingKey(id), 3));
  expect(new Set(owners).size).toBe(3);
  expect(IDS.map((id) => partitionOfKey(fleet.view(id).lastRun.instanceKey))).toEqual(owners);
  expect(IDS.map((id) => fleet.view(id).lastRun.instanceKey).sort()).toEqual(fleet.roots().sort());
  fleet.finish();
  expect(fleet.started()).toEqual([...IDS.map(() => 1), ...IDS.map(() => 2)]);
  fleet.checkReplay();
});

test('a partition that is removed is not closed before its schedules have left', () => {
  const cluster = new EngineFleet([3], ['service-task']);
  cluster.pass(1);
  const settings = scheduleSettings.complete({ processId: 'service-task', everyMs: MINUTE_MS });
  for (const scheduleId of IDS) cluster.submit(0, 'SCHEDULE', 'SET', { scheduleId, settings });
  const sizes = (): number[] => [1, 2, 3].map((id) => cluster.engine(0, id).state.schedules.size);
  const isAwaited = (): boolean => removalReport(cluster.engine(0, 3).state, 3).hasOpenRequests;
  cluster.submit(0, 'PARTITION_REMOVAL', 'DRAIN', { partitionCount: 2 });
  cluster.deliver();
  expect([sizes().includes(0), isAwaited()]).toEqual([false, true]);
  cluster.pass(70);
  const owners = IDS.map((id) => partitionOfMessage(scheduleRoutingKey(id), 2));
  expect(sizes()).toEqual([1, 2, 3].map((id) => owners.filter((owner) => owner === id).length));
  expect(cluster.events('PROCESS_INSTANCE_CREATION', 'CREATED')).toHaveLength(IDS.length);
  cluster.nowMs += FORWARDING_MS;
  cluster.pass(1);
  expect(isAwaited()).toBe(false);
});

test('a schedule leaves a draining cluster, which is not empty until then', () => {
  const fleet = new SchedulingFleet([2, 2]);
  const [from, to] = sides(fleet);
  fleet.set({ processId: 'instant' });
  fleet.runTo(2);
  fleet.give('PAUSE');
  const left = (): number => [1, 2].reduce((sum, id) => sum + new MessagesLeft(fleet.engine(from, id)).report(fleet.nowMs).deliveries, 0);
  fleet.change({ [from]: 'draining' });
  expect(left()).toBe(1);
  fleet.pass(3);
  expect([fleet.clusters(), left(), fleet.view().isPaused]).toEqual([[to], 0, true]);
  expect(fleet.give('BACKFILL', { fromMs: MINUTE_MS, toMs: 2 * MINUTE_MS })).toMatchObject({ added: 0, repeated: 2 });
  expect(fleet.submit(from, 'SCHEDULE', 'REMOVE', { scheduleId: 's' })?.rejectionReason).toMatch(`belongs to cluster ${to}`);
  fleet.checkReplay();
});

test('a frozen schedule is listed, and is not set a second time', () => {
  const fleet = new SchedulingFleet([1, 1]);
  const [from] = sides(fleet);
  fleet.set();
  fleet.lose('IMPORT');
  fleet.change({ [from]: 'draining' });
  fleet.pass(1);
  fleet.runTo(2);
  fleet.set();
  expect([fleet.clusters(), fleet.started()]).toEqual([[], []]);
  expect(fleet.submit(from, 'SCHEDULE_LIST', 'LIST', { pageSize: 1 })?.value).toMatchObject({ views: [{ scheduleId: 's' }] });
  fleet.lose();
  fleet.pass(45);
  expect(fleet.started()).toEqual([2]);
});

test('a schedule leaves without a run that cannot move, before gateways stop asking its partition', () => {
  const fleet = new SchedulingFleet([1, 1], ['signal-catch']);
  const [from, to] = sides(fleet);
  fleet.set({ processId: 'signal-catch', everyMs: ROUTING_SETTLE_MS });
  fleet.give('RUN');
  fleet.change({ [from]: 'draining' });
  fleet.pass(60);
  expect(fleet.clusters()).toEqual([from]);
  fleet.runTo(30);
  expect([fleet.clusters(), fleet.roots().map(clusterOfKey), fleet.view().lastRun.state]).toEqual([[to], [from], 'UNSPECIFIED']);
  fleet.checkReplay();
});

test('a lost cluster starts nothing, and its schedule is merged with the one that has replaced it', () => {
  const fleet = new SchedulingFleet([1, 1]);
  const [owner] = sides(fleet);
  fleet.set({ processId: 'instant', missed: 'ALL' });
  fleet.runTo(1);
  fleet.change({ [owner]: 'lost' });
  fleet.set({ processId: 'instant', missed: 'ALL', variables: '{"newer":true}' });
  fleet.runTo(4);
  fleet.change({ [owner]: 'active' });
  fleet.runTo(6);
  expect([fleet.clusters(), fleet.started(), fleet.view().settings.variables]).toEqual([[owner], [1, 2, 3, 4, 5, 6], '{"newer":true}']);
  fleet.checkReplay();
});

test('a restored cluster does not start the times of a schedule that has left it since the backup', () => {
  const fleet = new SchedulingFleet([1, 1]);
  const [from, to] = sides(fleet);
  fleet.set({ processId: 'instant' });
  fleet.runTo(1);
  const restore = fleet.backUp(from);
  fleet.change({ [from]: 'draining' });
  fleet.pass(3);
  fleet.runTo(4);
  restore();
  fleet.pass(5);
  expect(fleet.clusters()).toHaveLength(2);
  // The engines have not noted a restore, so this is the timeline that an activation puts into the list.
  fleet.list = { ...fleet.list, clusters: fleet.list.clusters.map((entry) => ({ ...entry, timeline: 0 })) };
  fleet.change({});
  fleet.pass(5);
  fleet.runTo(5);
  expect([fleet.clusters(), fleet.started()]).toEqual([[to], [1, 2, 3, 4, 5]]);
});

test.each([1, 2, 3])('each time starts once while clusters drain and packets are lost, doubled and late (seed %i)', (seed) => {
  const random = randomNumbersOf(seed, undefined);
  const pick = <T>(items: readonly T[]): T => items.at(Math.floor(random() * items.length)) as T;
  const fleet = new SchedulingFleet([2, 1, 2]);
  const ids = IDS.slice(0, 6);
  const set = (scheduleId: string): unknown => fleet.set({ overlap: 'QUEUE', missed: 'ALL', jitterMs: 20_000 }, { scheduleId });
  for (const id of ids) set(id);
  fleet.network = () => pick([[0], [0], [0], [], [0, 3], [7]]);
  let draining = 0;
  while (fleet.nowMs < 12 * MINUTE_MS) {
    const action = pick(['drain', 'set', 'backfill', 'finish', 'finish']);
    if (action === 'drain') fleet.change({ [draining]: 'active', [draining = pick([0, 1, 2])]: 'draining' });
    if (action === 'set') set(pick(ids));
    if (action === 'backfill') fleet.give('BACKFILL', { scheduleId: pick(ids), fromMs: 1, toMs: fleet.nowMs });
    if (action === 'finish') fleet.finish();
    fleet.pass(pick([1, 2, 5, 9]));
  }
  fleet.lose();
  while (fleet.nowMs < 16.5 * MINUTE_MS) fleet.finish();
  const expected = Array.from({ length: 16 * ids.length }, (_, index) => 1 + Math.floor(index / ids.length));
  expect(fleet.started().sort((one, other) => one - other)).toEqual(expected);
  expect(fleet.events('INSTANCE_MOVE', 'MOVED').length).toBeGreaterThan(ids.length);
  expect(fleet.clusters().sort()).toEqual(ids.map((id) => ownerOf(fleet.list, scheduleRoutingKey(id))).sort());
  fleet.checkReplay();
});
