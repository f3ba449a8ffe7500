/** Tests moves on a network that loses, repeats and delays, and while the fleet changes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { clusterOfKey } from '../../../protocol/key.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import { FORWARDING_MS } from '../../state/moves.ts';
import { MovingFleet } from '../../testing/moving-fleet.suite.ts';
import { MessagesLeft } from '../messages-left.ts';

const NEWS = 'message-boundary-non-interrupting';
/** Arrives, is lost, arrives twice, late, or again after the source has forgotten the move. */
const FATES = [[0], [0], [0], [], [0, 0], [3], [0, 5], [0, 900]];

function publish(fleet: MovingFleet, clusterId: number, timeToLive = 0, correlationKey = 'a'): void {
  expect(fleet.submit(clusterId, 'MESSAGE', 'PUBLISH', { name: 'news', correlationKey, timeToLive })?.intent).toBe('PUBLISHED');
}

function taken(fleet: MovingFleet): readonly bigint[] {
  return fleet.events('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED').map(({ value }) => value.messageKey);
}

/** Returns an instance of cluster 0 whose move to cluster 1 is sealed. */
function frozen(lost: string): { readonly fleet: MovingFleet; readonly key: bigint } {
  const fleet = new MovingFleet([1, 1, 1], [NEWS]);
  const key = fleet.create(NEWS);
  fleet.lose(lost);
  expect(fleet.move(key, { clusterId: 1 })).toBeUndefined();
  return { fleet, key };
}

test('one copy runs, each message arrives once, and nothing is left, whatever the network does', async () => {
  const kind = fc.constantFrom('move', 'move', 'call off', 'publish', 'publish', 'wait');
  const steps = fc.array(fc.record({ kind, clusterId: fc.integer({ min: 0, max: 2 }) }), { minLength: 8, maxLength: 20 });
  const fates = fc.array(fc.constantFrom(...FATES), { maxLength: 80, size: 'max' });
  let moves = 0;
  const property = fc.property(steps, fates, fc.boolean(), (drawnSteps, drawn, endsEarly) => {
    const fleet = new MovingFleet([2, 1, 2], [NEWS]);
    let [key, sent] = [fleet.create(NEWS), 0];
    fleet.network = () => drawn[sent++] ?? [0];
    for (const { kind: what, clusterId } of drawnSteps) {
      if (what === 'move') fleet.move((key = fleet.roots()[0] ?? key), { clusterId });
      if (what === 'call off') fleet.to(key, 'INSTANCE_MOVE', 'CANCEL');
      if (what === 'publish') publish(fleet, clusterId, 86_400_000);
      if (what === 'wait') fleet.pass(4);
      expect(fleet.roots().length).toBeLessThan(2);
    }
    if (!endsEarly || fleet.roots().length === 0) {
      fleet.pass(1_500);
      expect(taken(fleet)).toHaveLength(drawnSteps.filter((step) => step.kind === 'publish').length);
      expect(fleet.keysIn('message-subscriptions')).toHaveLength(3);
    }
    expect(fleet.keysIn('jobs').map((job) => fleet.to(job, 'JOB', 'COMPLETE')?.intent)).toEqual(['COMPLETED']);
    fleet.pass(2_000);
    expect(new Set(taken(fleet)).size).toBe(taken(fleet).length);
    for (const table of [
      'element-instances',
      'message-subscriptions',
      'process-message-subscriptions',
      'departures',
      'former-keys',
    ] as const)
      expect(fleet.keysIn(table), table).toEqual([]);
    fleet.checkReplay();
    moves += fleet.events('INSTANCE_MOVE', 'MOVED').length;
  });
  await fc.assert(property, { numRuns: Number(process.env['RUNS'] ?? 25) });
  expect(moves).toBeGreaterThan(0);
}, 200_000);

test.each(['moves', 'is called off'])('messages without a time to live reach a frozen instance that %s', (end) => {
  const { fleet, key } = frozen('IMPORT');
  for (const clusterId of [0, 1, 2]) publish(fleet, clusterId);
  fleet.pass(60);
  expect([fleet.roots(), taken(fleet)]).toEqual([[], []]);
  fleet.lose();
  if (end === 'is called off') fleet.to(key, 'INSTANCE_MOVE', 'CANCEL');
  fleet.pass(10);
  expect(fleet.roots().map(clusterOfKey)).toEqual([end === 'moves' ? 1 : 0]);
  expect(taken(fleet)).toHaveLength(3);
});

test('a frozen instance takes no command, and keeps both clusters in the fleet', () => {
  const { fleet, key } = frozen('IMPORT');
  expect(fleet.to(key, 'PROCESS_INSTANCE', 'CANCEL')?.rejectionReason).toMatch(
    /no such process.* \(its process instance may have moved\)$/,
  );
  expect(fleet.to(key, 'KEY_LOOKUP', 'LOCATE', { keys: [key] })?.value).toMatchObject({ keys: [key], place: 'FROZEN' });
  expect(new MessagesLeft(fleet.engine(0)).report(fleet.nowMs)).toMatchObject({ deliveries: 1, owed: [1] });
});

test('a partition lists an instance while it is frozen and for the asked time after it has left, to callers of its tenant', () => {
  const { fleet, key } = frozen('CONCLUDE');
  const listed = (asked: object) => fleet.to(key, 'KEY_LOOKUP', 'LIST', asked)?.value;
  fleet.pass(30);
  expect(listed({})).toMatchObject({ keys: [key] });
  expect(listed({ scopes: [{ isAnyTenant: false, tenantIds: ['other'], isAnyProcess: true, processIds: [] }] })).toMatchObject({
    keys: [],
  });
  fleet.lose();
  fleet.pass(30);
  expect([listed({ withinMs: 30_000 }), listed({ withinMs: 1_000 })]).toMatchObject([{ keys: [key] }, { keys: [] }]);
});

test('a move that the target has taken cannot be called off', () => {
  const { fleet, key } = frozen('CONCLUDE');
  fleet.lose();
  fleet.to(key, 'INSTANCE_MOVE', 'CANCEL');
  fleet.pass(1);
  expect(fleet.answers.at(-1)).toMatchObject({ intent: 'MOVED', value: { obstacle: 'NONE', otherKey: fleet.roots()[0] } });
});

test('the source answers no offer until a silent cluster has the new address', () => {
  const fleet = new MovingFleet([1, 1, 1], [NEWS]);
  const key = fleet.create(NEWS);
  fleet.network = (_command, from, to) => (from === 1 && to === 2 ? [] : [0]);
  expect(fleet.move(key, { clusterId: 1 }, (2 * FORWARDING_MS) / 1000)?.obstacle).toBe('NONE');
  publish(fleet, 2);
  fleet.pass(5);
  fleet.lose();
  fleet.pass(40);
  expect(taken(fleet)).toHaveLength(1);
});

test.each(['returns', 'is removed', 'is given up'])('an instance stays frozen while its target is lost, until that %s', (end) => {
  const { fleet, key } = frozen(end === 'returns' ? 'CONCLUDE' : 'IMPORT');
  fleet.change({ 1: 'lost' });
  fleet.pass(100);
  expect(fleet.roots()).not.toContain(key);
  if (end === 'is given up') fleet.to(key, 'INSTANCE_MOVE', 'CANCEL');
  else fleet.change({ 1: end === 'returns' ? 'active' : 'removed' });
  fleet.lose();
  fleet.pass(40);
  publish(fleet, 2);
  fleet.pass(1);
  expect(fleet.roots().map(clusterOfKey)).toEqual([end === 'returns' ? 1 : 0]);
  expect(taken(fleet)).toHaveLength(1);
  expect(fleet.keysIn('process-message-subscriptions')).toHaveLength(end === 'returns' ? 3 : 2);
});

test.each(['active', 'removed'] as const)('no old address stays when the target is lost before it readdresses, and then %s', (state) => {
  const fleet = new MovingFleet([1, 1, 1], [NEWS]);
  const key = fleet.create(NEWS);
  fleet.lose('CREATE');
  fleet.move(key, { clusterId: 1 });
  publish(fleet, 2, 86_400_000);
  fleet.change({ 1: 'lost' });
  fleet.pass(1);
  fleet.lose();
  fleet.change({ 1: state });
  fleet.pass(60);
  expect(fleet.keysIn('message-subscriptions').map(clusterOfKey)).toEqual(state === 'active' ? [0, 1, 2] : [1]);
  expect(taken(fleet)).toHaveLength(state === 'active' ? 1 : 0);
  fleet.checkReplay();
});

test('an offer to a frozen instance does not hold up the messages that go to new partitions', () => {
  const orderId = 'abcdefgh'.split('').find((routingKey) => partitionOfMessage(routingKey, 2) === 2) ?? '';
  const fleet = new MovingFleet([1, 1], [NEWS]);
  const key = fleet.create(NEWS, { variables: JSON.stringify({ orderId }) });
  fleet.lose('IMPORT');
  fleet.move(key, { clusterId: 1 });
  publish(fleet, 1, 0, orderId);
  fleet.submit(1, 'PARTITION_ADDITION', 'ADD', { partitionCount: 2 });
  fleet.pass(5);
  fleet.lose();
  fleet.pass(30);
  publish(fleet, 1, 0, orderId);
  fleet.pass(1);
  expect(taken(fleet)).toHaveLength(2);
});

test('the first keys find an instance after several moves, when no source remembers them', () => {
  const fleet = new MovingFleet([2, 1], [NEWS]);
  const keys = [fleet.create(NEWS), ...fleet.keysIn('jobs')];
  for (const clusterId of [0, 1, 0, 1]) fleet.move(fleet.roots()[0] ?? -1n, { clusterId }, 2);
  fleet.pass(FORWARDING_MS / 1000);
  expect(fleet.submit(0, 'KEY_LOOKUP', 'LOCATE', { keys })?.value).toMatchObject({ place: 'UNKNOWN' });
  const present = [...fleet.roots(), ...fleet.keysIn('jobs')];
  expect(fleet.submit(1, 'KEY_LOOKUP', 'LOCATE', { keys })?.value).toMatchObject({ place: 'HERE', keys: present });
});

test.each(['is frozen', 'is thawed', 'has moved twice'])('a job that has reached no worker is given back when its instance %s', (when) => {
  const fleet = new MovingFleet([1, 1, 1], [NEWS]);
  const [key, job = -1n] = [fleet.create(NEWS), ...fleet.keysIn('jobs')];
  const [timeout, activatedMs] = [3_600_000, fleet.nowMs];
  fleet.submit(0, 'JOB_BATCH', 'ACTIVATE', { type: 'work', timeout, maxJobsToActivate: 1 });
  if (when !== 'has moved twice') fleet.lose('IMPORT');
  const moved = fleet.move(key, { clusterId: 1 }, 3);
  if (moved !== undefined) fleet.move(moved.otherKey, { clusterId: 2 }, 3);
  fleet.lose('IMPORT');
  fleet.to(job, 'JOB', 'YIELD', { deadline: activatedMs + timeout });
  if (when === 'is thawed') fleet.to(key, 'INSTANCE_MOVE', 'CANCEL');
  fleet.pass(3);
  fleet.lose();
  fleet.pass(30);
  expect(fleet.events('JOB', 'YIELDED').map(({ clusterId }) => clusterId)).toEqual(fleet.roots().map(clusterOfKey));
  expect([...fleet.engines.values()].map(({ state }) => state.moves.openCount)).toEqual([0, 0, 0]);
  fleet.checkReplay();
});

test.each(['before', 'after'])('a job that is given back %s its target is removed is free when that is added again', (when) => {
  const fleet = new MovingFleet([1, 1], [NEWS]);
  const [key, job = -1n] = [fleet.create(NEWS), ...fleet.keysIn('jobs')];
  const [timeout, activatedMs] = [3_600_000, fleet.nowMs];
  const giveBack = (): unknown => fleet.to(job, 'JOB', 'YIELD', { deadline: activatedMs + timeout });
  const openMoves = (): number => fleet.engine(0).state.moves.openCount;
  fleet.submit(0, 'JOB_BATCH', 'ACTIVATE', { type: 'work', timeout, maxJobsToActivate: 1 });
  fleet.move(key, { clusterId: 1 }, 3);
  fleet.lose('IMPORT');
  if (when === 'before') giveBack();
  fleet.change({ 1: 'lost' }, [1]);
  fleet.change({ 1: 'removed' }, [1]);
  if (when === 'after') giveBack();
  fleet.pass(30);
  expect(openMoves()).toBe(0);
  fleet.lose();
  fleet.change({ 1: 'active' });
  fleet.pass(30);
  expect(fleet.events('JOB', 'YIELDED').map(({ clusterId }) => clusterId)).toEqual([1]);
  expect(openMoves()).toBe(0);
  fleet.checkReplay();
});
