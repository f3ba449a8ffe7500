/** Tests what keeps an instance where it is, and how ids, leases, limits and suspensions go with one that moves. */
import { expect, test } from 'vitest';
import { between, extended, file, tag } from '../../../model/testing/bpmn-xml.ts';
import { clusterOfKey, counterOfKey, partitionOfKey, wireKey } from '../../../protocol/key.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import { ownerOf } from '../../../protocol/routing-key-owner.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { instanceRows } from '../../../protocol/values/instance-rows.ts';
import type { Move } from '../../state/moves.ts';
import { ALL_LISTS } from '../../state/table-rows.ts';
import { MovingFleet } from '../../testing/moving-fleet.suite.ts';
import { MOVE_BYTES_MAX, MOVE_DEPTH_MAX } from './collect-rows.ts';

const NEWS = 'message-boundary-non-interrupting';
const ACTIVATION = { type: 'work', worker: 'worker', timeout: 60_000, maxJobsToActivate: 10 };

/** Both the check and the move name the obstacle, and the instance stays. */
function expectRefusal(fleet: MovingFleet, key: bigint, target: Partial<Move>, obstacle: Move['obstacle']): void {
  const [elements, records] = [fleet.keysIn('element-instances'), fleet.records.length];
  expect(fleet.to(key, 'INSTANCE_MOVE', 'CHECK', target)).toMatchObject({ intent: 'REFUSED', value: { obstacle } });
  expect(fleet.records).toHaveLength(records);
  expect(fleet.move(key, target)?.obstacle).toBe(obstacle);
  expect(fleet.keysIn('element-instances')).toEqual(elements);
}

function activate(fleet: MovingFleet, clusterId: number, members: Partial<Value<'JOB_BATCH'>> = {}): Value<'JOB_BATCH'>['jobs'] {
  const answer = fleet.submit(clusterId, 'JOB_BATCH', 'ACTIVATE', { ...ACTIVATION, ...members });
  return answer?.valueType === 'JOB_BATCH' ? answer.value.jobs : [];
}

function routingKeyOf(fleet: MovingFleet, clusterId: number): string {
  return 'abcdefghijkl'.split('').find((routingKey) => ownerOf(fleet.list, routingKey) === clusterId) ?? '';
}

test('each list of a move belongs to a table', () => {
  expect([...ALL_LISTS].sort()).toEqual(Object.keys(instanceRows.fields).sort());
});

test('a target must exist, be active, and differ from the source', () => {
  const fleet = new MovingFleet([1, 2, 1], [NEWS]);
  const key = fleet.create(NEWS);
  fleet.change({ 2: 'draining' });
  for (const target of [{ clusterId: 0 }, { clusterId: 2 }, { clusterId: 7 }, { clusterId: 1, partitionId: 3 }])
    expectRefusal(fleet, key, target, 'NO_TARGET');
  expect(fleet.to(key, 'INSTANCE_MOVE', 'CHECK')).toMatchObject({ intent: 'CHECKED', value: { clusterId: 1 } });
});

test('instances spread over all partitions of all other clusters', () => {
  const fleet = new MovingFleet([1, 2, 2], [NEWS]);
  for (let count = 0; count < 40; count++) fleet.move(fleet.create(NEWS), {}, 0);
  fleet.pass(1);
  expect(new Set(fleet.roots().map(partitionOfKey))).toEqual(new Set([65, 66, 129, 130]));
});

test('an instance stays if it is large, banned, awaited, or waits for a signal', () => {
  const fleet = new MovingFleet([1, 1], [NEWS, 'signal-catch']);
  const variables = JSON.stringify({ orderId: 'a', text: 'ä'.repeat(MOVE_BYTES_MAX / 2) });
  expectRefusal(fleet, fleet.create(NEWS, { variables }), {}, 'TOO_LARGE');
  const banned = fleet.create(NEWS);
  fleet.engine(0).state.partition.ban(counterOfKey(banned), 'a fault');
  expectRefusal(fleet, banned, {}, 'BANNED');
  expectRefusal(fleet, fleet.create('signal-catch'), {}, 'SIGNAL');
  const before = fleet.roots();
  fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'CREATE_WITH_AWAITING_RESULT', { bpmnProcessId: NEWS, variables: '{"orderId":"a"}' });
  const awaited = fleet.roots().find((key) => !before.includes(key)) ?? -1n;
  expectRefusal(fleet, awaited, {}, 'AWAITED');
  fleet.pass(600);
  const moved = fleet.move(awaited, {});
  expect(fleet.answers.at(-1)?.rejectionReason).toContain(`goes on as ${moved?.otherKey}`);
});

test.each([MOVE_DEPTH_MAX, 10_000])('a chain of %i calls moves as a whole or not at all', (callDepthMax) => {
  const call = tag('bpmn:callActivity', { id: 'call' }, extended(tag('zeebe:calledElement', { processId: '=next' })));
  const fleet = new MovingFleet([1, 1], [file(between('call', call))]);
  Object.assign(fleet.engine(0).config, { callDepthMax });
  const key = fleet.create('process', { variables: '{"next":"process"}' });
  expectRefusal(fleet, fleet.keysIn('called-instances')[0] ?? -1n, {}, 'CALLED');
  if (callDepthMax > MOVE_DEPTH_MAX) return expectRefusal(fleet, key, {}, 'TOO_LARGE');
  const moved = fleet.move(key, {});
  expect(moved?.instanceKeys.length).toBeGreaterThanOrEqual(callDepthMax);
  fleet.to(moved?.otherKey ?? -1n, 'PROCESS_INSTANCE', 'CANCEL');
  expect([...fleet.keysIn('element-instances'), ...fleet.keysIn('incidents')]).toEqual([]);
});

test('an instance that the target refuses runs again with its keys', () => {
  const fleet = new MovingFleet([1, 1], [NEWS]);
  const key = fleet.create(NEWS);
  const jobs = fleet.keysIn('jobs');
  fleet.submit(0, 'SUSPENSION', 'SUSPEND', { kind: 'JOB_TYPE', name: 'work' });
  expect(fleet.move(key, {})?.obstacle).toBe('SUSPENDED');
  fleet.submit(0, 'SUSPENSION', 'RESUME', { kind: 'JOB_TYPE', name: 'work' });
  fleet.engine(1).state.definitions.table.delete(counterOfKey(fleet.keysIn('processes')[0] ?? -1n));
  expect(fleet.move(key, {})?.obstacle).toBe('NO_DEFINITION');
  expect(fleet.keysIn('jobs')).toEqual(jobs);
  expect(activate(fleet, 0)).toHaveLength(1);
});

test('a business id leaves a draining cluster for its new owner, and is never free', () => {
  const fleet = new MovingFleet([2, 3, 3], [NEWS]);
  const businessId = routingKeyOf(fleet, 0);
  const key = fleet.create(NEWS, { businessId, requestId: 'first' });
  for (const clusterId of [0, 1, -1]) expectRefusal(fleet, key, { clusterId }, 'HOLDS_ID');
  fleet.change({ 0: 'draining' });
  const again = { bpmnProcessId: NEWS, businessId, era: fleet.list.era, claim: 'IF_HELD' } as const;
  const holders = (): number[] =>
    [0, 1, 2].filter((id) => fleet.submit(id, 'PROCESS_INSTANCE_CREATION', 'CREATE', again)?.rejectionType === 'ALREADY_EXISTS');
  fleet.lose('IMPORT');
  fleet.move(key, {});
  expect(holders()).toEqual([0]);
  fleet.lose();
  fleet.pass(2);
  expect(holders()).toEqual([ownerOf(fleet.list, businessId)]);
  const repeated = fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'CREATE', { ...again, requestId: 'first' });
  expect(repeated?.value).toMatchObject({ processInstanceKey: counterOfKey(key) });
});

test('the messages that wait for a start lock follow it, and start one instance after the other', () => {
  const fleet = new MovingFleet([2, 2], ['message-start']);
  const message = { name: 'order', correlationKey: routingKeyOf(fleet, 0), timeToLive: 3_600_000 };
  for (let count = 0; count < 3; count++) fleet.submit(0, 'MESSAGE', 'PUBLISH', message);
  fleet.change({ 0: 'draining' });
  fleet.move(fleet.roots()[0] ?? -1n, {});
  for (let count = 0; count < 3; count++) {
    expect(fleet.roots().map(clusterOfKey)).toEqual([1]);
    fleet.to(fleet.keysIn('jobs')[0] ?? -1n, 'JOB', 'COMPLETE');
    fleet.pass(1);
  }
  expect([...fleet.roots(), ...fleet.keysIn('message-start-locks')]).toEqual([]);
  fleet.checkReplay();
});

test('a job keeps its lease and its token', () => {
  const fleet = new MovingFleet([1, 1], [NEWS]);
  const key = fleet.create(NEWS);
  const leaseToken = activate(fleet, 0, { withLease: true })[0]?.leaseToken ?? '';
  fleet.move(key, {}, 59);
  const [job = -1n] = fleet.keysIn('jobs');
  expect(activate(fleet, 1)).toEqual([]);
  expect(fleet.engine(1).state.moves.cameLeased(counterOfKey(job))).toBe(true);
  expect(fleet.to(job, 'JOB', 'COMPLETE')?.rejectionType).toBe('INVALID_STATE');
  expect(fleet.to(job, 'JOB', 'COMPLETE', { leaseToken })?.intent).toBe('COMPLETED');
});

test('under a limit, a running job stays with its permit, and waiting ones obey the limit at the target', () => {
  const fleet = new MovingFleet([1, 1], [NEWS]);
  for (const clusterId of [0, 1]) fleet.submit(clusterId, 'JOB_LIMIT', 'SET', { type: 'work', concurrency: 2 });
  const keys = [1, 2, 3].map(() => fleet.create(NEWS));
  expect(activate(fleet, 0)).toHaveLength(1);
  expect(keys.map((key) => fleet.move(key, {}, 6)?.obstacle)).toEqual(['BUSY', 'NONE', 'NONE']);
  expect(activate(fleet, 1)).toHaveLength(1);
  expect(fleet.engine(0).state.jobs.lanes.countsOf('work')).toEqual({ running: 1, waiting: 0 });
  fleet.checkReplay();
});

test('a suspended instance stays suspended, and gets what was held after its resume', () => {
  const fleet = new MovingFleet([1, 1], [NEWS]);
  const key = fleet.create(NEWS);
  fleet.to(key, 'INSTANCE_SUSPENSION', 'SUSPEND');
  fleet.submit(0, 'MESSAGE', 'PUBLISH', { name: 'news', correlationKey: 'a' });
  fleet.to(fleet.keysIn('jobs')[0] ?? -1n, 'JOB', 'COMPLETE');
  const moved = fleet.move(key, {}, 5)?.otherKey ?? -1n;
  expect(fleet.keysIn('held-commands').map(clusterOfKey)).toEqual([1, 1]);
  fleet.to(moved, 'INSTANCE_SUSPENSION', 'RESUME');
  fleet.pass(1);
  const completed = fleet.events('PROCESS_INSTANCE', 'ELEMENT_COMPLETED').filter(({ clusterId }) => clusterId === 1);
  expect(completed.map(({ value }) => value.elementId)).toEqual(['news', 'newsEnd', 'task', 'end', NEWS]);
  expect(fleet.keysIn('suspensions')).toEqual([]);
  fleet.checkReplay();
});

test('a dry run names a deleted version', () => {
  const fleet = new MovingFleet([2, 1], [NEWS]);
  const created = fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: NEWS, variables: '{"orderId":"a"}' }, 2);
  const { processDefinitionKey, processInstanceKey } = (created as RecordOf<'PROCESS_INSTANCE_CREATION'>).value;
  const { fleetId, epoch, homeId } = fleet.list;
  const step = { fleetId, epoch, homeId, deletedKey: processDefinitionKey };
  for (const clusterId of [0, 1]) fleet.submit(clusterId, 'FLEET_COPY', 'APPLY', step);
  fleet.pass(1);
  const key = wireKey(2, processInstanceKey);
  expect(fleet.to(key, 'INSTANCE_MOVE', 'CHECK')).toMatchObject({ intent: 'REFUSED', value: { obstacle: 'NO_DEFINITION' } });
  expect(fleet.move(key, {})?.obstacle).toBe('NO_DEFINITION');
});
