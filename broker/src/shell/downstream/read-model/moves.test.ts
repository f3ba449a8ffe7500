/** Moves, from the engines of two clusters to the answers of their histories. */

import { expect, test } from 'vitest';
import { EngineFleet } from '../../../core/engine/testing/engine-fleet.suite.ts';
import { extended, file, tag, timer, withBoundary } from '../../../core/model/testing/bpmn-xml.ts';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import { partitionNumber } from '../../../core/protocol/key.ts';
import type { CollectionName } from './collections.ts';
import { PartitionQueries } from './queries/partition-queries.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import { query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

const TIMED_TASK = file(
  withBoundary(timer('timeDuration', 'P1D'), {}, tag('bpmn:userTask', { id: 'work' }, extended(tag('zeebe:userTask')))),
);
/** A call with its job, a message, a timer, a user task, and an incident for the missing correlation key. */
const STARTED = [['call-activity'], ['message-catch', '{"orderId":"a"}'], ['process'], ['message-catch']] as const;
const OPEN = {
  processInstances: { state: 'ACTIVE' },
  elementInstances: { state: 'ACTIVE' },
  jobs: { endTime: { $exists: false } },
  incidents: { state: 'ACTIVE' },
  userTasks: { state: 'CREATED' },
  messageSubscriptions: { messageSubscriptionState: 'CREATED' },
  timers: {},
};

async function historyOf(fleet: EngineFleet, id: number) {
  const [database, number] = [await open(), partitionNumber(id, 1)];
  const writer = await ReadModelWriter.open(database, number);
  const queries = new PartitionQueries({ number, partitionId: 1, deploymentPartition: number }, database.dialect);
  let written = 0;
  const found = async (collection: string, filter: object) => {
    const { answer } = await database.read(
      queries.ask({ kind: 'search', collection: collection as CollectionName, search: { filter } }, undefined),
    );
    return (answer as unknown as { items: { item: Record<string, unknown> }[] }).items.map(({ item }) => item);
  };
  /** Writes what is new, and counts what is open. */
  const openCounts = async (): Promise<readonly number[]> => {
    const [out, firstPosition] = [new BatchWriter(), written + 1];
    for (const { record } of fleet.records.filter(({ clusterId }) => clusterId === id).slice(written))
      out.add({ ...record, position: ++written }, '');
    const range = { term: 1, firstPosition, lastPosition: written };
    await writer?.write({ ...range, snapshot: 'no', packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
    const [elements] = await database.read(inOrder(query('SELECT sum(activated - completed) AS active FROM element_count')));
    const counts = [Number(elements?.['active']), (await found('processInstances', { hasIncident: true })).length];
    for (const [collection, filter] of Object.entries(OPEN)) counts.push((await found(collection, filter)).length);
    return counts;
  };
  return { found, openCounts, close: () => database.close() };
}

test.each([false, true])('all that was open at the source is open only at the target; in one transaction: %s', async (isAtOnce) => {
  const fleet = new EngineFleet([1, 1], ['child', 'call-activity', 'message-catch', TIMED_TASK]);
  fleet.change({ 0: 'active', 1: 'active' });
  for (const [bpmnProcessId, variables = '{}'] of STARTED)
    fleet.submit(0, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId, variables });
  fleet.pass(2);
  const [source, target] = [await historyOf(fleet, 0), await historyOf(fleet, 1)];
  const before = [5, 1, 5, 5, 1, 1, 1, 1, 1];
  if (!isAtOnce) expect(await source.openCounts()).toEqual(before);
  for (const { value } of fleet.events('PROCESS_INSTANCE_CREATION', 'CREATED'))
    fleet.submit(0, 'INSTANCE_MOVE', 'MOVE', { clusterId: 1 }, 1, value.processInstanceKey);
  fleet.pass(3);
  expect([await source.openCounts(), await target.openCounts()]).toEqual([before.map(() => 0), before]);

  const left = await source.found('processInstances', { state: 'TERMINATED', movedToKey: { $exists: true } });
  const newKeys = new Map(left.map((one) => [one['processInstanceKey'], one['movedToKey']]));
  expect(newKeys.size).toBe(5);
  for (const { processInstanceKey, movedToKey, processDefinitionId, rootProcessInstanceKey } of left)
    expect(await target.found('processInstances', { movedFromKey: processInstanceKey })).toMatchObject([
      { processInstanceKey: movedToKey, processDefinitionId, rootProcessInstanceKey: newKeys.get(rootProcessInstanceKey) },
    ]);
  expect(await target.found('variables', { name: 'orderId' })).toMatchObject([{ value: '"a"' }]);
  await Promise.all([source.close(), target.close()]);
});
