/** Tests a replica that applies an entry with many records. */
import { readFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { Engine } from '../../../../core/engine/engine.ts';
import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { Pieces, turn } from '../../../platform/event-loop.ts';
import type { Snapshot } from '../../store/snapshot.ts';
import { ReplicaGroup } from '../testing/replica-group.ts';

/** One command makes an event for each of them, so all are in one entry. */
const VARIABLES = 1_000;

const resource = readFileSync(new URL('../../../../../../test/models/service-task.bpmn', import.meta.url));
const deployment = valueTypes.DEPLOYMENT.codec.complete({ resources: [{ resourceName: 'service-task.bpmn', resource }] });
const variables = JSON.stringify(Object.fromEntries(Array.from({ length: VARIABLES }, (_, index) => [`v${index}`, index])));
const creation = valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({ bpmnProcessId: 'service-task', variables });
const commands: readonly AnyCommand[] = [
  { valueType: 'DEPLOYMENT', intent: 'CREATE', key: -1, value: deployment },
  { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE', key: -1, value: creation },
];

afterEach(() => vi.restoreAllMocks());

/** Calls `meanwhile` in the first turn that other work gets after the follower has applied the first variable. */
async function whileApplying<T>(meanwhile: (follower: ReturnType<ReplicaGroup['running']>, applied: number) => T) {
  const group = new ReplicaGroup(2);
  for (const id of group.ids) await group.start(id);
  const leader = await group.leader();
  const follower = group.running(group.ids.find((id) => id !== leader) ?? 0);
  // Virtual time stands still while a replica works.
  vi.spyOn(Pieces.prototype, 'isOver', 'get').mockReturnValue(true);
  const replay = Engine.prototype.replay;
  let applied = 0;
  let found: Promise<T> | undefined;
  vi.spyOn(Engine.prototype, 'replay').mockImplementation(function (this: Engine, record) {
    if (record.valueType === 'VARIABLE' && applied++ === 0) found = turn().then(() => meanwhile(follower, applied));
    return replay.call(this, record);
  });
  for (const command of commands) await group.settled(group.partition(leader).submit(command));
  await group.scheduler.runFor(1_000);
  if (found === undefined) throw new Error('Expected that the follower applies variables, but it did not');
  return { found: await found, leader: group.running(leader) };
}

async function contentOf({ position, chunks, close }: Snapshot<unknown>): Promise<{ position: number; count: number }> {
  let count = 0;
  for await (const _ of chunks) count++;
  await close();
  return { position, count };
}

test('other work gets turns within one entry', async () => {
  const { found } = await whileApplying((_, applied) => applied);
  expect(found).toBeLessThan(VARIABLES / 2);
});

test('a snapshot that is asked for meanwhile has the whole entry', async () => {
  const { found, leader } = await whileApplying(({ exportSource }) => exportSource.snapshot());
  expect(await contentOf(found)).toEqual(await contentOf(await leader.exportSource.snapshot()));
});

test('so has the hash of the state', async () => {
  const { found, leader } = await whileApplying(({ partition }) => partition.stateHash());
  expect(found).toEqual(await leader.partition.stateHash());
});

test('a start does not decode the events that the stored state has already', async () => {
  const group = new ReplicaGroup(1);
  await group.start(1);
  for (const command of commands) await group.settled(group.partition(1).submit(command));
  const before = await group.partition(1).stateHash();
  await group.settled(group.running(1).close());
  group.kill(1);
  const decoded = vi.spyOn(BatchReader.prototype, 'record');
  await group.start(1);
  expect(await group.partition(1).stateHash()).toEqual(before);
  expect(decoded.mock.calls.length).toBeLessThan(10);
});
