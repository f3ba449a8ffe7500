/** Tests where the instances of timer start events and signal start events begin, and that each begins once. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { definitions, path, referring, tag, timer } from '../../../model/testing/bpmn-xml.ts';
import { removalReport } from '../../fleet/removal-report.ts';
import { EngineFleet, type Network } from '../../testing/engine-fleet.suite.ts';

function starting(id: string, event: string, name = ''): string {
  const elements = [tag('bpmn:startEvent', { id: 'start' }, event), tag('bpmn:endEvent', { id: 'end', name }), path('start', 'end')];
  return definitions(tag('bpmn:signal', { id: 'go', name: 'go' }), tag('bpmn:process', { id, isExecutable: 'true' }, ...elements));
}

const AUDIT = starting('audit', referring('signal', 'go'));
const ALL_ARRIVE: Network = () => [0];
const losing =
  (lost: string): Network =>
  ({ valueType, intent }) =>
    valueType === 'FLEET_DELIVERY' && intent === lost ? [] : [0];

function fleetOf(partitionCounts: readonly number[], weights: readonly number[]): EngineFleet {
  const fleet = new EngineFleet(partitionCounts, [AUDIT]);
  fleet.change(Object.fromEntries(partitionCounts.map((_, id) => [id, 'active'])));
  fleet.decide({ hasPlaces: true, clusters: fleet.list.clusters.map((entry) => ({ ...entry, weight: weights[entry.id] ?? 0 })) });
  fleet.pass(1);
  return fleet;
}

/** Each has the next number as its variable. */
function broadcast(fleet: EngineFleet, count = 1, clusterId = 0): void {
  for (let left = count; left > 0; left--) {
    fleet.submit(clusterId, 'SIGNAL', 'BROADCAST', { signalName: 'go', variables: `{"n":${fleet.answers.length}}` });
    fleet.deliver();
  }
}

function starts(fleet: EngineFleet): readonly { place: string; variables: string; processDefinitionKey: number }[] {
  return fleet.records.flatMap(({ clusterId, engine, record }) =>
    record.valueType === 'PROCESS_EVENT' && record.intent === 'TRIGGERING'
      ? { ...record.value, place: `${clusterId}.${engine.config.partitionId}` }
      : [],
  );
}

const places = (fleet: EngineFleet): readonly string[] => starts(fleet).map(({ place }) => place);
const deliveries = (fleet: EngineFleet): number =>
  [...fleet.engines.values()].reduce((sum, { state }) => sum + state.fleetDeliveries.table.size, 0);

function deploy(fleet: EngineFleet, xml: string): void {
  fleet.submit(0, 'DEPLOYMENT', 'CREATE', { resources: [{ resourceName: 'a.bpmn', resource: new TextEncoder().encode(xml) }] });
  fleet.deliver();
}

test('the firings of a cycle start in all partitions', () => {
  const cluster = new EngineFleet([3], [starting('tick', timer('timeCycle', 'R30/PT1S'))]);
  cluster.pass(40);
  expect([places(cluster).length, new Set(places(cluster))]).toEqual([30, new Set(['0.1', '0.2', '0.3'])]);
  cluster.checkReplay();
});

test('starts spread over the clusters by weight, and over their partitions', () => {
  const fleet = fleetOf([1, 2, 1], [100, 400, 0]);
  broadcast(fleet, 500, 2);
  const counts = ['0.1', '1.1', '1.2', '2.1'].map((place) => places(fleet).filter((one) => one === place).length);
  expect(counts.map((count) => Math.round(count / 100))).toEqual([1, 2, 2, 0]);
  expect([counts[3], starts(fleet).length, deliveries(fleet)]).toEqual([0, 500, 0]);
});

test('without places, a cluster may have an earlier release, and gets no start', () => {
  const fleet = fleetOf([1, 1], [0, 100]);
  fleet.decide({ hasPlaces: false });
  broadcast(fleet, 5);
  expect(new Set(places(fleet))).toEqual(new Set(['0.1']));
});

test('a silent cluster delays a start by one query, and a draining one passes its own on', () => {
  const fleet = fleetOf([1, 1, 1], [100, 100, 0]);
  fleet.change({ 0: 'draining' });
  fleet.cut.add(1);
  broadcast(fleet);
  fleet.pass(2);
  expect(places(fleet)).toEqual(['2.1']);
});

test('a cluster that knows of its drain, or lacks the version, declines at once', () => {
  const fleet = fleetOf([1, 1], [0, 100]);
  fleet.change({ 1: 'draining' }, [0]);
  broadcast(fleet);
  fleet.change({ 1: 'active' });
  const { value } = [...fleet.engine(1).state.definitions.table.entries()][0]?.[1] ?? {};
  fleet.submit(1, 'FLEET_COPY', 'APPLY', { ...fleet.list, deletedKey: value?.processDefinitionKey ?? -1 });
  broadcast(fleet);
  expect(places(fleet)).toEqual(['0.1', '0.1']);
});

test.each(['RECEIVE', 'ACKNOWLEDGE'])('without its %s, a start waits for a lost cluster, and begins there once', (intent) => {
  const fleet = fleetOf([1, 1], [0, 100]);
  fleet.network = losing(intent);
  broadcast(fleet);
  fleet.change({ 1: 'lost' });
  fleet.pass(40);
  fleet.network = ALL_ARRIVE;
  fleet.change({ 1: 'active' });
  fleet.pass(40);
  expect([places(fleet), deliveries(fleet)]).toEqual([['1.1'], 0]);
});

test('a start that waits for a lost cluster goes elsewhere when that is removed', () => {
  const fleet = fleetOf([1, 1], [0, 100]);
  fleet.network = losing('RECEIVE');
  broadcast(fleet);
  for (const state of ['lost', 'removed'] as const) {
    fleet.change({ 1: state }, [1]);
    fleet.pass(5);
    if (state === 'lost') expect([places(fleet), fleet.engine(0).state.fleetDeliveries.pending.total]).toEqual([[], 1]);
  }
  expect([places(fleet), deliveries(fleet)]).toEqual([['0.1'], 0]);
});

test('a cluster that goes back in time gets the start again that it has not acknowledged', () => {
  const fleet = fleetOf([1, 1], [0, 100]);
  const goBack = fleet.backUp(1);
  fleet.network = losing('ACKNOWLEDGE');
  broadcast(fleet);
  fleet.network = ALL_ARRIVE;
  goBack();
  fleet.pass(40);
  expect([places(fleet), deliveries(fleet)]).toEqual([['1.1'], 0]);
});

/** A cluster with starts that partition 2 has invited and not received. */
function withStartsUnderWay(): EngineFleet {
  const cluster = new EngineFleet([2], [AUDIT]);
  cluster.network = losing('RECEIVE');
  broadcast(cluster, 10);
  expect(deliveries(cluster)).toBeGreaterThan(0);
  return cluster;
}

test('a start whose version was deleted on its way begins in the latest one', () => {
  const cluster = withStartsUnderWay();
  const waiting = deliveries(cluster);
  const resourceKey = starts(cluster)[0]?.processDefinitionKey ?? -1;
  deploy(cluster, starting('audit', referring('signal', 'go'), 'second'));
  cluster.submit(0, 'RESOURCE_DELETION', 'DELETE', { resourceKey });
  cluster.deliver();
  cluster.network = ALL_ARRIVE;
  cluster.pass(5);
  expect(starts(cluster).filter(({ processDefinitionKey }) => processDefinitionKey !== resourceKey)).toHaveLength(waiting);
});

test('a partition that is being removed gets no further start, and is not closed while one is under way', () => {
  const cluster = withStartsUnderWay();
  const waiting = deliveries(cluster);
  cluster.submit(0, 'PARTITION_REMOVAL', 'DRAIN', { partitionCount: 1 });
  broadcast(cluster, 10);
  cluster.pass(3_700);
  const isSettled = (): boolean => removalReport(cluster.engine(0).state, 1).isSettled;
  expect([deliveries(cluster), isSettled()]).toEqual([waiting, false]);
  cluster.network = ALL_ARRIVE;
  cluster.pass(30);
  expect([starts(cluster).length, isSettled()]).toEqual([20, true]);
});

test('each signal starts one instance while commands are lost, late and doubled, and clusters drain, are lost and return', async () => {
  const clusterId = fc.integer({ min: 0, max: 2 });
  const step = fc.oneof(
    fc.record({ from: clusterId }),
    fc.record({ seconds: fc.constantFrom(1, 3) }),
    fc.record({
      id: fc.constantFrom(1, 2),
      state: fc.constantFrom('active', 'draining', 'lost' as const),
      untold: fc.array(clusterId, { maxLength: 1 }),
    }),
  );
  const fates = fc.array(fc.constantFrom([0], [0], [0], [], [1], [0, 3]), { minLength: 1, maxLength: 23 });
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 30 }), fates, (steps, delays) => {
    const fleet = fleetOf([2, 2, 1], [100, 200, 200]);
    let sent = 0;
    fleet.network = ({ valueType }) => (valueType === 'FLEET_DELIVERY' ? (delays[sent++ % delays.length] ?? []) : [0]);
    for (const one of steps) {
      if ('from' in one) broadcast(fleet, 2, one.from);
      else if ('seconds' in one) fleet.pass(one.seconds);
      else fleet.change({ [one.id]: one.state }, one.untold);
    }
    fleet.network = ALL_ARRIVE;
    fleet.change({ 1: 'active', 2: 'active' });
    fleet.pass(70);
    const signals = fleet.answers.flatMap((answer) => (answer.valueType === 'SIGNAL' ? answer.value.variables : []));
    expect(
      starts(fleet)
        .map(({ variables }) => variables)
        .sort(),
    ).toEqual(signals.sort());
    expect(deliveries(fleet)).toBe(0);
    fleet.checkReplay();
  });
  await fc.assert(property, { numRuns: 30 });
});
