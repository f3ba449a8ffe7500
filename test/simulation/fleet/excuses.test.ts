/** Each exemption of a fleet ends on both sides of its period. */
import { expect, test } from 'vitest';
import { partitionNumber, wireKey } from '../../../broker/src/core/protocol/key.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { emptyWorld } from '../world/empty-world.ts';
import { FLEET_EXEMPTIONS } from '../world/exemptions.ts';
import { instant } from '../world/world.ts';
import { Excuses } from './excuses.ts';
import { answersAreRight, type Evidence, locksHold } from './invariants.ts';
import { isCompletedAtCopy, mayMissInSecondOutage } from './move-invariants.ts';
import { MoveLog } from './move-log.ts';
import { dyingPeriods, endOrphanedLeases } from './orphaned-leases.ts';
import type { SimFleet } from './sim-fleet.ts';

test.each(FLEET_EXEMPTIONS)(
  '$breach during $during covers no earlier, later or unknown call, and counts each once',
  async ({ breach, during }) => {
    const world = emptyWorld();
    const excuses = new Excuses(world);
    excuses.periods = [{ kind: during, fromMs: 1_000, untilMs: 2_000, clusterId: 1 }];
    const covered = [999, 1_000, 2_000, 2_000, 2_001].map((atMs) => excuses.covers(breach, `call ${atMs}`, [instant(atMs)]));
    expect(covered).toEqual([false, true, true, true, false]);
    expect(excuses.covers(breach, 'unknown', [])).toBe(false);
    expect(excuses.covers(breach, 'elsewhere', [instant(1_500)], 0)).toBe(false);
    const { marks = {} } = await world.run({}, async () => undefined);
    expect(Object.entries(marks).filter(([, count]) => count > 0)).toEqual([[`exempt.${breach}.${during}`, 2]]);
  },
);

test('a broker that dies orphans only the leases of its last seconds of work', () => {
  const killed = { killedAtMs: [20_000], freezes: [] };
  const sinceMs = (...brokers: Parameters<typeof dyingPeriods>[0]['brokers']): number | undefined =>
    dyingPeriods({ id: 0, brokers })[0]?.fromMs;
  expect(sinceMs(killed)).toBe(14_000);
  expect(sinceMs({ ...killed, freezes: [{ fromMs: 15_000, untilMs: 18_000 }] })).toBe(11_000);
  expect(sinceMs(killed, { killedAtMs: [1_000], freezes: [] })).toBe(19_900);
  expect(sinceMs(killed, { killedAtMs: [], freezes: [{ fromMs: 18_000, untilMs: 19_000 }] })).toBe(19_900);
  expect(sinceMs(killed, { killedAtMs: [], freezes: [{ fromMs: 18_000, untilMs: 21_000 }] })).toBe(14_000);
});

test.each([
  { receivedMs: 500, ended: 1 },
  { receivedMs: 1_500, ended: 0 },
])('a lease from 1500 ms on is orphaned only if its job has not reached a worker since: $receivedMs ms', async ({ receivedMs, ended }) => {
  const excuses = new Excuses(emptyWorld());
  excuses.periods = [{ kind: 'dying', fromMs: 1_000, untilMs: 2_000 }];
  const logs = { instances: new Map([[1n, { job: { key: 2n, leasedMs: 1_500 } }]]), moves: new MoveLog() };
  const workers = { receivedMs: new Map([[2n, receivedMs]]), lastOutcomes: new Map(), completed: new Set() };
  let calls = 0;
  await endOrphanedLeases({ call: () => calls++ } as unknown as SimFleet, { logs, workers, excuses } as unknown as Evidence);
  expect(calls).toBe(ended);
});

test('the lease of a job whose outcome a copy has taken ends under the present key of the released job', async () => {
  const excuses = new Excuses(emptyWorld());
  excuses.periods = [{ kind: 'givenUp', fromMs: 1_000, untilMs: 2_000 }];
  const [key, present] = [wireKey(1, 5), wireKey(2, 7)];
  const logs = {
    instances: new Map([[1n, { job: { key, leasedMs: 500 } }]]),
    copies: { all: [{ releasedMs: 1_500, completedJobs: [key] }] },
    moves: { firstKey: wireKey, lastKey: () => present },
  };
  const lastOutcomes = new Map([[key, { fromMs: 1_600, untilMs: 1_700 }]]);
  const workers = { receivedMs: new Map([[key, 600]]), lastOutcomes, completed: new Set([key]) };
  const ended: bigint[] = [];
  const fleet = { call: (_: unknown, { jobKey }: { jobKey: bigint }) => ended.push(jobKey) };
  await endOrphanedLeases(fleet as unknown as SimFleet, { logs, workers, excuses } as unknown as Evidence);
  expect(ended).toEqual([present]);
});

test('a copy excuses only the job whose outcome it has taken', () => {
  const excuses = new Excuses(emptyWorld());
  excuses.periods = [{ kind: 'givenUp', fromMs: 1_000, untilMs: 2_000 }];
  const all = [
    { releasedMs: 1_500, completedJobs: [wireKey(1, 5)] },
    { releasedMs: 2_500, completedJobs: [wireKey(1, 6)] },
  ];
  const evidence = { logs: { copies: { all }, moves: new MoveLog() }, excuses } as unknown as Evidence;
  expect([5, 6, 7].map((counter) => isCompletedAtCopy(evidence, wireKey(1, counter)))).toEqual([true, false, false]);
});

test.each([
  { name: 'before the freeze', atMs: 999, frozen: 5, isOffered: false, isMissed: false },
  { name: 'during the freeze', atMs: 1_500, frozen: 5, isOffered: false, isMissed: true },
  { name: 'while the instance subscribes again', atMs: 2_100, frozen: 5, isOffered: false, isMissed: true },
  { name: 'after that', atMs: 2_101, frozen: 5, isOffered: false, isMissed: false },
  { name: 'while another instance is frozen', atMs: 1_500, frozen: 6, isOffered: false, isMissed: false },
  { name: 'that was offered', atMs: 1_500, frozen: 5, isOffered: true, isMissed: false },
])('a move that is called off explains a missing ping $name: $isMissed', ({ atMs, frozen, isOffered, isMissed }) => {
  const moves = new MoveLog();
  const note = (timestampMs: number, valueType: string, intent: string, value: object): void =>
    moves.note(1, { timestampMs, valueType, intent, value } as AnyRecord);
  const ping = { name: 'ping', messageName: 'ping', correlationKey: 'k', variables: 'v', processInstanceKey: wireKey(1, 5) };
  const move = { moveKey: 9n, processInstanceKey: frozen, rows: { jobs: [] } };
  note(0, 'MESSAGE_SUBSCRIPTION', 'CREATED', ping);
  note(1_000, 'INSTANCE_MOVE', 'SEALED', move);
  note(2_000, 'INSTANCE_MOVE', 'REFUSED', move);
  note(atMs, 'MESSAGE', 'PUBLISHED', ping);
  if (isOffered) note(atMs, 'MESSAGE_SUBSCRIPTION', 'CORRELATING', ping);
  expect(moves.missedAtMs('v', 100)).toBe(isMissed ? atMs : undefined);
});

test.each([
  { name: 'its own cluster', clusterId: 0, isExcused: true },
  { name: 'the target of its move', clusterId: 1, isExcused: true },
  { name: 'another cluster', clusterId: 2, isExcused: false },
])('the lost seconds of $name explain a doubled job or lock, and a lost outcome: $isExcused', async ({ clusterId, isExcused }) => {
  const [moves, excuses, partition] = [new MoveLog(), new Excuses(emptyWorld()), partitionNumber(0, 1)];
  excuses.periods = [{ kind: 'lostSeconds', fromMs: 1_000, untilMs: 2_000, clusterId }];
  const value = { moveKey: 9n, processInstanceKey: 5, clusterId: 1, rows: { jobs: [{ key: 6 }] } };
  moves.note(partition, { valueType: 'INSTANCE_MOVE', intent: 'SEALED', value } as unknown as AnyRecord);
  const job = { key: wireKey(partition, 6), leasedMs: 1_100 };
  const holder = { key: wireKey(partition, 5), startedMs: 0, variables: { businessId: 'a' }, job };
  const rival = { ...holder, key: wireKey(partitionNumber(2, 1), 5), startedMs: 1_500 };
  const logs = { moves, copies: { all: [] }, of: () => [holder, rival], instances: new Map([[holder.key, holder]]) };
  const outcomes = { completedTwice: [job.key], completed: new Set(), lastOutcomes: new Map([[job.key, instant(1_500)]]) };
  const workers = { ...outcomes, receivedMs: new Map([[job.key, 1_200]]) };
  const evidence = { logs, excuses, workers, clients: { faults: [] }, times: { of: () => [instant(1_500)] } } as unknown as Evidence;
  let isEnded = false;
  await endOrphanedLeases({ call: () => (isEnded = true) } as unknown as SimFleet, evidence);
  expect([locksHold(evidence) === undefined, answersAreRight(evidence) === undefined, isEnded]).toEqual([isExcused, isExcused, isExcused]);
});

test('a period excuses only the breaches that are named for it', () => {
  const excuses = new Excuses(emptyWorld());
  excuses.periods = [{ kind: 'givenUp', fromMs: 1_000, untilMs: 2_000 }];
  expect(excuses.covers('callLost', 'call 1', [instant(1_500)])).toBe(false);
});

test.each([
  { name: 'in the outage that has closed its subscription', atMs: 1_900, steps: ['DELETED'], isExcused: false },
  { name: 'between two outages', atMs: 2_500, steps: ['DELETED'], isExcused: false },
  { name: 'in the next outage', atMs: 3_500, steps: ['DELETED'], isExcused: true },
  { name: 'in the next outage, after its subscription was opened again', atMs: 3_500, steps: ['DELETED', 'CREATED'], isExcused: false },
  { name: 'in the next outage, whose subscription has stayed', atMs: 3_500, steps: [], isExcused: false },
])('a second outage explains a missing ping $name: $isExcused', ({ atMs, steps, isExcused }) => {
  const [moves, excuses] = [new MoveLog(), new Excuses(emptyWorld())];
  excuses.periods = [1_000, 3_000].map((fromMs) => ({ kind: 'outage', fromMs, untilMs: fromMs + 1_000 }));
  const value = { name: 'ping', messageName: 'ping', correlationKey: 'k', variables: 'v', processInstanceKey: wireKey(1, 5) };
  const note = (timestampMs: number, valueType: string, intent: string): void =>
    moves.note(1, { timestampMs, valueType, intent, value } as unknown as AnyRecord);
  note(0, 'MESSAGE_SUBSCRIPTION', 'CREATED');
  for (const intent of steps) note(1_500, 'MESSAGE_SUBSCRIPTION', intent);
  note(atMs, 'MESSAGE', 'PUBLISHED');
  expect(mayMissInSecondOutage({ logs: { moves }, excuses } as unknown as Evidence, 'v')).toBe(isExcused);
});
