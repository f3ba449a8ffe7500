/** When all clocks jump at once, each broker takes its own for the wrong one for a moment. */
import { expect, test } from 'vitest';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import type { Replica } from './replica.ts';
import { ReplicaGroup } from './testing/replica-group.ts';

test('an elected replica that offers the lead in vain leads afterwards', async () => {
  const group = new ReplicaGroup(3);
  const listeners: (() => void)[] = [];
  let first: Replica | undefined;
  let hasCompared = false;
  group.timeOf = (id, clock) => ({
    ...{ clock, timeZone: 'UTC', isCompared: true, knowsOthers: true, isConfirmed: true },
    isOutvoted: (nodeId) => nodeId === id - 1 && (id > 1 || (first?.consensus.isLeader === true && !hasCompared)),
    onCompared(listener) {
      listeners.push(listener);
      return () => undefined;
    },
  });
  for (const id of group.ids) {
    await group.start(id);
    first ??= group.partition(1) as Replica;
  }
  while (first?.consensus.isLeader !== true) await group.scheduler.runFor(10);
  await group.scheduler.runFor(100);
  expect(first.status().role).toBe('follower');
  hasCompared = true;
  for (let second = 0; second < 3; second++) {
    for (const listener of listeners) listener();
    await group.scheduler.runFor(10);
    first.receive({ valueType: 'SIGNAL', intent: 'BROADCAST', key: -1, value: valueTypes.SIGNAL.codec.initial });
    await group.scheduler.runFor(1_000);
  }
  expect(first.status().role).toBe('leader');
});
