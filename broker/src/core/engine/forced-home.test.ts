/** The list that a forced home decides, when the standby of the former one asks for it. */
import { expect, test } from 'vitest';
import { clusterEntry } from '../protocol/values/fleet.ts';
import { EngineFleet } from './testing/engine-fleet.suite.ts';

function force(identity: string) {
  const fleet = new EngineFleet([1, 1], []);
  fleet.change({ 0: 'active', 1: 'active' });
  const cluster = clusterEntry.complete({ id: 0, identity, timeline: 7, addresses: ['standby:26500'] });
  const answer = fleet.submit(1, 'FLEET', 'FORCE', { list: fleet.list, cluster, timeline: 7 });
  return { answer, list: fleet.engine(1).state.fleet.list };
}

test('the standby replaces its former site in the same list, so the two never share keys', () => {
  const clusters = [{ id: 0, timeline: 7, addresses: ['standby:26500'] }, { id: 1 }];
  expect(force('0').list).toMatchObject({ homeId: 1, epoch: 2, clusters });
});

test('the copy of another cluster is refused, and forces nothing', () => {
  expect(force('other')).toMatchObject({ answer: { recordType: 'COMMAND_REJECTION' }, list: { epoch: 1 } });
});
