/** A balance that leaves the cluster at risk says so. */
import type { ClusterState } from '@millrace/client';
import { expect, test } from 'vitest';
import { balanceWarnings } from './balance-warnings.ts';

function clusterOf(clusterSize: number, alive: readonly boolean[], zoneRisks: ClusterState['zoneRisks'] = []): ClusterState {
  return { clusterSize, brokers: alive.map((isAlive, nodeId) => ({ nodeId, alive: isAlive })), zoneRisks } as unknown as ClusterState;
}

const risk = (isAvoidable: boolean) => [{ zone: 'a', partitionIds: [1], isAvoidable }];

test.each([
  ['a single broker', clusterOf(1, [true]), [], ['--cluster-size']],
  ['a broker that is down', clusterOf(3, [true, true, false]), [], ['again when they are back']],
  ['a broker that has not started', clusterOf(3, [true, true]), [], ['again when they are back']],
  ['a broker that was given up', clusterOf(3, [true, true, false]), [2], []],
  ['too few zones', clusterOf(3, [true, true, true], risk(false)), [], ['loss of zone a']],
  ['a risk that it ends', clusterOf(3, [true, true, true], risk(true)), [], []],
])('the warnings of a balance with %s', (_name, state, without, expected) => {
  expect(balanceWarnings(state, without)).toEqual(expected.map((text) => expect.stringContaining(text)));
});
