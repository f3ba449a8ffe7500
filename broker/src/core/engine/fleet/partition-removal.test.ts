/** What the engines do when partitions are removed: nothing may be sent to one that is gone. */
import { expect, test } from 'vitest';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import type { AnyCommand, AnyRecord } from '../../protocol/record.ts';
import { redirectedTo } from '../../protocol/redirection.ts';
import { type ValueTypeName, valueTypes } from '../../protocol/value-types.ts';
import { ROUTING_SETTLE_MS } from '../state/routing.ts';
import type { State } from '../state/state.ts';
import { EngineCluster } from '../testing/engine-cluster.suite.ts';
import { removalReport } from './removal-report.ts';

/** Belongs to partition 3 of 3, and to partition 1 of 2. */
const KEY = ['a', 'b', 'c', 'd', 'e', 'f'].find((key) => partitionOfMessage(key, 3) === 3 && partitionOfMessage(key, 2) === 1);

class Shrinking extends EngineCluster {
  state(id: number): State {
    const engine = this.engines[id - 1];
    if (engine === undefined) throw new Error(`Expected partition ${id} to exist`);
    return engine.state;
  }

  give(id: number, valueType: ValueTypeName, intent: string, members: object = {}, key = -1): AnyRecord {
    const answer = this.run(id, { valueType, intent, key, value: valueTypes[valueType].codec.complete(members) } as AnyCommand);
    this.pass(10);
    return answer as AnyRecord;
  }

  step(intent: 'DRAIN' | 'CLOSE' | 'DELETE'): AnyRecord {
    if (intent === 'CLOSE') this.nowMs += ROUTING_SETTLE_MS;
    this.pass(1);
    return this.give(1, 'PARTITION_REMOVAL', intent, { partitionCount: 2, revision: this.state(1).removal.revision });
  }

  root(id: number): number | undefined {
    return [...this.state(id).elements.table.entries()].find(([, row]) => row.flowScopeKey < 0)?.[0];
  }
}

test.each([1, 2])('an instance of partition %i closes a subscription that it had opened on a deleted partition', (id) => {
  const cluster = new Shrinking(3);
  cluster.deploy('message-catch');
  cluster.give(id, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: 'message-catch', variables: JSON.stringify({ orderId: KEY }) });
  for (const intent of ['DRAIN', 'CLOSE', 'DELETE'] as const) cluster.step(intent);
  // From here on, a command for it throws.
  cluster.engines.pop();
  expect(cluster.state(1).messageSubscriptions.table.size).toBe(1);
  cluster.give(id, 'PROCESS_INSTANCE', 'CANCEL', {}, cluster.root(id));
  cluster.give(id, 'SIGNAL', 'BROADCAST', { signalName: 's' });
  cluster.deploy('service-task');
  expect([cluster.state(1).messageSubscriptions.table.size, cluster.state(id).processMessageSubscriptions.table.size]).toEqual([0, 0]);
});

test('a start lock holds while its instance follows the messages, and ends with it', () => {
  const cluster = new Shrinking(3);
  cluster.deploy('message-start');
  const name = [...cluster.state(3).messageStarts.table.entries()][0]?.[1].value.messageName;
  for (const _ of [1, 2]) cluster.give(3, 'MESSAGE', 'PUBLISH', { name, correlationKey: KEY, timeToLive: 1e9 });
  cluster.step('DRAIN');
  cluster.give(3, 'INSTANCE_MOVE', 'MOVE', { clusterId: 0 }, cluster.root(3));
  expect([cluster.root(3), cluster.count('JOB', 'CREATED')]).toEqual([undefined, 1]);
  cluster.give(1, 'PROCESS_INSTANCE', 'CANCEL', {}, cluster.root(1));
  expect(cluster.count('JOB', 'CREATED')).toBe(2);
});

test('a draining partition redirects new work, and a signal that it lacks holds its deletion up', () => {
  let isCut = false;
  const cluster = new Shrinking(3, () => (isCut ? 'is lost' : 'arrives'));
  cluster.step('DRAIN');
  const answers = [
    cluster.give(3, 'PROCESS_INSTANCE_CREATION', 'CREATE'),
    cluster.give(3, 'CONDITIONAL_EVALUATION', 'EVALUATE'),
    cluster.give(3, 'DECISION_EVALUATION', 'EVALUATE'),
    cluster.give(3, 'SIGNAL', 'BROADCAST'),
  ];
  expect(answers.map(redirectedTo)).toEqual([2, 2, 2, 2]);
  expect(removalReport(cluster.state(2), 2).hasOpenRequests).toBe(false);
  isCut = true;
  cluster.give(2, 'SIGNAL', 'BROADCAST', { signalName: 's' });
  expect(removalReport(cluster.state(2), 2).hasOpenRequests).toBe(true);
});

test('steps out of order, and those decided for an earlier removal, are rejected', () => {
  const cluster = new Shrinking(3);
  cluster.step('DRAIN');
  const { revision } = cluster.state(1).removal;
  expect(cluster.step('DELETE').recordType).toBe('COMMAND_REJECTION');
  expect(cluster.addPartitions(4)?.rejectionReason).toContain('still being removed');
  cluster.give(1, 'PARTITION_REMOVAL', 'DRAIN', { partitionCount: 1 });
  expect(cluster.give(1, 'PARTITION_REMOVAL', 'CLOSE', { revision }).recordType).toBe('COMMAND_REJECTION');
});
