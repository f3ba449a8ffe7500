/** Tests the proposals of `millrace clusters plan`. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type ClusterLoad, headroomOf, planFleet } from './fleet-plan.ts';

const IDLE = {
  clusterId: 0,
  isDraining: false,
  weight: 100,
  instancesPerSecond: 0,
  backlog: 0,
  instances: 0,
  cpu: 0.02,
  memory: 0.1,
  disk: 0.3,
};

const plan = (...loads: Partial<ClusterLoad>[]) => planFleet(loads.map((load, clusterId) => ({ ...IDLE, ...load, clusterId })));
const weights = (...loads: Partial<ClusterLoad>[]) => plan(...loads).weights.map(({ to }) => to);
const moves = (...loads: Partial<ClusterLoad>[]) => plan(...loads).moves.map(({ from, to, instances }) => `${from}>${to}: ${instances}`);

test('weights follow the capacity, by at most a factor of two', () => {
  expect(weights({ instancesPerSecond: 500, cpu: 0.6 }, { instancesPerSecond: 500, cpu: 0.3 })).toEqual([67, 133]);
  expect(weights({ instancesPerSecond: 500, cpu: 0.9 }, { instancesPerSecond: 500, cpu: 0.01 })).toEqual([50, 180]);
});

test('noise, an idle fleet, and load that a site gets whatever the weights are change nothing', () => {
  expect(weights({ instancesPerSecond: 500, cpu: 0.5 }, { instancesPerSecond: 500, cpu: 0.4 })).toEqual([]);
  expect(weights({ cpu: 0.5 }, {})).toEqual([]);
  expect(weights({ instancesPerSecond: 600, cpu: 0.6 }, { instancesPerSecond: 200, cpu: 0.2 })).toEqual([]);
  expect(moves({ instances: 11_000 }, { instances: 9_000 })).toEqual([]);
  expect(moves({ instances: 150 }, {})).toEqual([]);
  expect(plan()).toEqual({ weights: [], moves: [], warnings: [] });
});

test('instances follow the weights, and leave a draining cluster', () => {
  expect(moves({ instances: 4_000 }, {}, { weight: 200 })).toEqual(['0>2: 2000', '0>1: 1000']);
  expect(moves({ instances: 3, isDraining: true }, {}, {})).toEqual(['0>1: 2', '0>2: 1']);
  expect(moves({ instances: 4_000 }, { weight: 0 })).toEqual([]);
});

test('a cluster that is short of space gets less, and no moved instances', () => {
  expect(plan({ instances: 900, memory: 0.9 }, { instances: 900 })).toMatchObject({
    weights: [{ clusterId: 0, to: 50, reason: 'its memory is 90% full' }],
    moves: [{ from: 0, to: 1, instances: 300 }],
  });
  expect(moves({ instances: 9_000 }, { disk: 0.95 })).toEqual([]);
  expect(plan({ disk: 0.95 }, { memory: 0.85 })).toEqual({ weights: [], moves: [], warnings: [expect.stringContaining('add brokers')] });
  expect(headroomOf({ ...IDLE, memory: 0.75 })).toEqual({ resource: 'memory', free: 0.25 });
});

test('after the moves of a plan, draining clusters are empty and the next plan has none', async () => {
  const cluster = fc.record({ instances: fc.nat(1e6), weight: fc.integer({ min: 1, max: 1_000 }), isDraining: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(cluster, { maxLength: 6 }), (drawn) => {
      const before = [IDLE, ...drawn];
      const proposed = plan(...before).moves;
      const after = before.map((load, id) => ({
        ...load,
        instances: proposed.reduce(
          (left, move) => left + move.instances * (Number(move.to === id) - Number(move.from === id)),
          load.instances,
        ),
      }));
      expect(after.filter(({ instances, isDraining }) => instances < 0 || (isDraining && instances > 0))).toEqual([]);
      expect(moves(...after)).toEqual([]);
    }),
  );
});
