/** Tests how a proxy divides new work, and what it does when a cluster fails or returns. */
import { CancelProcessInstanceRequest, CreateProcessInstanceWithResultRequest, PublishMessageRequest } from '@millrace/proto/gateway';
import { describe, expect, test } from 'vitest';
import type { FleetEntry } from '../../../core/protocol/fleet-list.ts';
import { noCreates } from '../../../core/protocol/fleet-refusals.ts';
import { wireKey } from '../../../core/protocol/key.ts';
import { status } from '../../../core/protocol/status.ts';
import { cancelProcessInstance } from '../service/commands/cancel-process-instance.ts';
import { createProcessInstanceWithResult } from '../service/commands/create-process-instance-with-result.ts';
import { processNotFound } from '../service/commands/creation-value.ts';
import { publishMessage } from '../service/commands/publish-message.ts';
import { submitCommand } from '../service/context/submit.ts';
import { refuse, rejected } from '../service/requests/refusal.ts';
import { ScriptedFleet } from './scripted-fleet.suite.ts';

async function started(entries: readonly Partial<FleetEntry>[] = [{}, {}], site?: string): Promise<ScriptedFleet> {
  const fleet = new ScriptedFleet(entries, site);
  await fleet.scheduler.runFor(100);
  return fleet;
}

const cancel = (fleet: ScriptedFleet, partition: number): Promise<unknown> =>
  submitCommand(cancelProcessInstance, CancelProcessInstanceRequest.create({ processInstanceKey: wireKey(partition, 9) }), fleet.context);

describe('new work', () => {
  test.each<[string, Partial<FleetEntry>[], number[]]>([
    ['goes by weight', [{ weight: 300 }, { weight: 100 }], [75, 25]],
    ['goes to the own site first', [{ site: 'west' }, { site: 'east', weight: 1 }, { site: 'east', weight: 3 }], [0, 25, 75]],
    ['avoids clusters that are not active', [{ state: 'draining' }, { state: 'joining' }, { state: 'lost' }, {}], [0, 0, 0, 100]],
    ['avoids the weight 0, also at the own site', [{ site: 'east', weight: 0 }, {}], [0, 100]],
    ['takes the weight 0 when nothing else is left', [{ weight: 0 }, { state: 'draining' }], [100, 0]],
  ])('%s', async (_name, entries, expected) => {
    expect(await (await started(entries, 'east')).spread(100)).toEqual(expected);
  });

  test('that arrives together stays together under load, and the shares still hold', async () => {
    const fleet = await started([{ weight: 300 }, { weight: 100 }]);
    const rounds: number[][] = [];
    for (let round = 0; round < 50; round++) rounds.push(await fleet.spread(20));
    expect(rounds[0]).toEqual([15, 5]);
    expect(rounds.slice(30).filter((counts) => !counts.includes(20))).toEqual([]);
    expect(Math.abs(fleet.cluster(1).commands.length - 250)).toBeLessThan(20);
    expect(Math.min(...(await fleet.spread(400)))).toBeGreaterThan(70);
    // The first spread after a pause makes up for the last run.
    for (const count of [400, 20]) {
      await fleet.scheduler.runFor(600);
      expect(await fleet.spread(count)).not.toContain(0);
    }
  });

  test('follows a newer list, and no older one', async () => {
    const fleet = await started();
    const first = fleet.list;
    fleet.list = { ...first, version: 2, clusters: first.clusters.map((entry) => ({ ...entry, weight: entry.id })) };
    await fleet.scheduler.runFor(1100);
    fleet.list = first;
    await fleet.scheduler.runFor(1100);
    expect(await fleet.spread(10)).toEqual([0, 10]);
  });

  test('avoids a cluster without a leader, which still gets the calls with its keys', async () => {
    const fleet = await started();
    fleet.cluster(1).hasLeader = false;
    await fleet.scheduler.runFor(300);
    void cancel(fleet, 65);
    expect(await fleet.spread(10)).toEqual([10, 1]);
  });

  const draining = noCreates(1, 'is draining');
  test.each([
    ['is full', { ...refuse(status.RESOURCE_EXHAUSTED, 'full'), isUnwritten: true }, 10],
    ['drains', rejected('CREATE', 'INVALID_STATE', draining.problem), 10],
    ['lacks the definition', processNotFound(5n), 10],
    ['may have written it', refuse(status.UNAVAILABLE, 'the leader has changed'), 5],
    ['rejects it', rejected('CREATE', 'INVALID_ARGUMENT', 'Expected a start event'), 5],
  ])('when a cluster %s', async (_name, refusal, atOther) => {
    const fleet = await started();
    fleet.cluster(1).refusal = refusal;
    expect(await fleet.spread(10)).toEqual([atOther, 5]);
  });

  test('reaches a cluster that has replaced the only one since the last list', async () => {
    const fleet = new ScriptedFleet([{}, {}]);
    const both = fleet.list;
    fleet.list = { ...both, clusters: both.clusters.slice(0, 1) };
    await fleet.scheduler.runFor(100);
    fleet.list = {
      ...both,
      version: 2,
      clusters: both.clusters.map((entry) => (entry.id === 0 ? { ...entry, state: 'draining' } : entry)),
    };
    fleet.cluster(0).refusal = rejected('CREATE', 'INVALID_STATE', draining.problem);
    expect(await fleet.spread(10)).toEqual([10, 10]);
  });

  test('is tried once in each cluster', async () => {
    const fleet = await started([{}, {}, {}]);
    for (const cluster of fleet.clusters) cluster.refusal = { ...refuse(status.RESOURCE_EXHAUSTED, 'full'), isUnwritten: true };
    expect(await fleet.spread(1)).toEqual([1, 1, 1]);
  });
});

test('definition keys are translated both ways, and in rejections', async () => {
  const fleet = await started([{ weight: 0 }, {}]);
  const [shown, own] = [wireKey(1, 7), wireKey(65, 7)];
  const created = fleet.create({ processDefinitionKey: shown });
  await fleet.scheduler.runFor(20);
  expect(await created).toMatchObject({ processDefinitionKey: shown, processInstanceKey: wireKey(65, 9) });
  expect(fleet.cluster(1).commands).toMatchObject([{ processDefinitionKey: own }]);
  fleet.cluster(1).refusal = refuse(status.FAILED_PRECONDITION, `definition ${own} is suspended`);
  const refused = fleet.create({ processDefinitionKey: shown });
  await fleet.scheduler.runFor(20);
  expect(await refused).toMatchObject({ problem: `definition ${shown} is suspended` });
});

describe('when the home at the own site', () => {
  const sites = [{ site: 'east' }, { site: 'west' }];

  test('dies, new work goes to the other site at once, and open calls are not repeated', async () => {
    const fleet = await started(sites, 'east');
    fleet.cluster(0).state = 'frozen';
    const open = fleet.create();
    await fleet.scheduler.runFor(5);
    fleet.cluster(0).kill();
    expect(await fleet.spread(10)).toEqual([0, 10]);
    expect(await open).toEqual({ code: status.UNAVAILABLE, problem: expect.stringContaining('may still take effect') });
    expect(await cancel(fleet, 1)).toMatchObject({ problem: 'cluster 0 is unavailable: connection refused', isUnwritten: true });
  });

  test.each([0, 60, 130, 249])('falls silent %i ms after a probe, it is left within 2 s and gets only probes', async (offsetMs) => {
    const fleet = await started(sites, 'east');
    await fleet.scheduler.runFor(150 + offsetMs);
    await fleet.spread(1);
    fleet.cluster(0).state = 'frozen';
    const ended: unknown[] = [];
    void fleet.create().then((result) => ended.push(result));
    await fleet.scheduler.runFor(1150);
    expect(await fleet.spread(10)).toEqual([0, 10]);
    await fleet.scheduler.runFor(500);
    expect(ended).toEqual([
      { code: status.UNAVAILABLE, problem: 'cluster 0: it has not answered for 1000 ms; the command may still take effect' },
    ]);
    const before = fleet.cluster(0).contacts;
    for (let second = 0; second < 10; second++) await fleet.spread(20).then(() => fleet.scheduler.runFor(980));
    expect(fleet.cluster(0).contacts - before).toBeLessThanOrEqual(50);
    expect(fleet.context.clusters.all[0]?.health).toBe('silent');
  });

  test('stands still for less than the time-out, no call fails', async () => {
    const fleet = await started(sites, 'east');
    fleet.cluster(0).state = 'frozen';
    const open = fleet.create();
    await fleet.scheduler.runFor(600);
    fleet.cluster(0).state = 'running';
    await fleet.scheduler.runFor(100);
    expect(await open).toMatchObject({ version: 1 });
    expect(await fleet.spread(10)).toEqual([10, 0]);
  });

  test('returns, it gets nothing before it has the deployments, and then its share grows over 30 s', async () => {
    const fleet = await started(sites, 'east');
    fleet.cluster(0).kill();
    fleet.cluster(1).revision = 2n;
    await fleet.scheduler.runFor(2000);
    fleet.cluster(0).state = 'running';
    await fleet.scheduler.runFor(5000);
    expect(await fleet.spread(100)).toEqual([0, 100]);
    fleet.cluster(0).revision = 2n;
    const shares: number[] = [];
    for (let step = 0; step < 4; step++) {
      await fleet.scheduler.runFor(10_000);
      shares.push(Math.round(Number((await fleet.spread(90))[0]) / 30));
    }
    expect(shares).toEqual([1, 2, 3, 3]);
  });

  test('is frozen before the proxy starts, the proxy serves the other site', async () => {
    const fleet = new ScriptedFleet(sites, 'east');
    fleet.cluster(0).state = 'frozen';
    await fleet.scheduler.runFor(20);
    expect(await fleet.spread(10)).toEqual([0, 10]);
  });

  test('replaces its broker as planned, no call fails or leaves the site', async () => {
    const fleet = await started(sites, 'east');
    const results: Promise<unknown>[] = [];
    for (let step = 0; step < 12; step++) {
      results.push(fleet.create());
      if (step === 3) fleet.cluster(0).replaceBroker();
      await fleet.scheduler.runFor(1);
    }
    await fleet.scheduler.runFor(50);
    expect(await Promise.all(results)).toMatchObject(results.map(() => ({ processInstanceKey: wireKey(1, 9) })));
  });
});

describe('when the cluster at the own site answers heartbeats', () => {
  const sites = [{ site: 'east' }, { site: 'west' }];

  /** The cluster that takes a message without an id whose key cluster 0 owns. */
  async function takerOfMessage(fleet: ScriptedFleet): Promise<number> {
    const request = PublishMessageRequest.create({ name: 'paid', correlationKey: '@0:k' });
    const before = fleet.clusters.map(({ commands }) => commands.length);
    void submitCommand(publishMessage, request, fleet.context);
    await fleet.scheduler.runFor(20);
    return fleet.clusters.findIndex(({ commands }, id) => commands.length > (before[id] ?? 0));
  }

  async function stalled(holds: 1 | 2): Promise<ScriptedFleet> {
    const fleet = await started(sites, 'east');
    fleet.cluster(0).holds = holds;
    for (let step = 0; step < 13; step++) await fleet.spread(2).then(() => fleet.scheduler.runFor(80));
    return fleet;
  }

  test('and no command, creates and messages leave it within 2 s, and calls with its keys stay', async () => {
    const fleet = await stalled(2);
    void cancel(fleet, 1);
    expect(await fleet.spread(10)).toEqual([1, 10]);
    expect(await takerOfMessage(fleet)).toBe(1);
    expect(await fleet.context.fleet?.listClusters({ localOnly: true }, {})).toMatchObject({
      health: [{ reachable: true, share: 0, problem: expect.stringContaining('commands have waited') }, { problem: '' }],
    });
  });

  test('and half of its commands, creates leave it, and messages keep their order', async () => {
    const fleet = await stalled(1);
    expect(await fleet.spread(10)).toEqual([0, 10]);
    expect(await takerOfMessage(fleet)).toBe(0);
  });

  test('and was only slow, it has its share back at once', async () => {
    const fleet = await stalled(2);
    fleet.cluster(0).release();
    await fleet.scheduler.runFor(300);
    expect(await fleet.spread(10)).toEqual([10, 0]);
  });

  test('and lets its commands expire, its share grows slowly', async () => {
    const fleet = await stalled(2);
    fleet.cluster(0).release(refuse(status.DEADLINE_EXCEEDED, 'no answer'));
    await fleet.scheduler.runFor(3_250);
    expect(await fleet.spread(10)).toEqual([1, 9]);
  });

  test('and hangs like all others, it still gets the work', async () => {
    const fleet = await stalled(2);
    fleet.cluster(1).holds = 2;
    await fleet.spread(1).then(() => fleet.scheduler.runFor(1_300));
    expect(await fleet.spread(10)).toEqual([5, 5]);
  });

  test('and a caller awaits a result, it keeps its share', async () => {
    const fleet = await started(sites, 'east');
    fleet.cluster(0).holds = 2;
    const request = CreateProcessInstanceWithResultRequest.create({ request: { bpmnProcessId: 'order' } });
    void submitCommand(createProcessInstanceWithResult, request, fleet.context);
    await fleet.scheduler.runFor(3_000);
    expect([fleet.cluster(0).commands.length, await fleet.spread(10)]).toEqual([1, [10, 0]]);
  });

  test.each([
    [['0', '0b'], 2_000, 0],
    [['0', '0b'], 3_500, 1],
    [['0'], 3_500, 0],
  ])('at %j and knows no leader for %i ms, the proxy moves on to the next address %i times', async (addresses, spanMs, resets) => {
    const fleet = await started([{ addresses }, {}]);
    Object.assign(fleet.cluster(0), { hasLeader: false, resets: 0 });
    await fleet.scheduler.runFor(spanMs);
    expect([fleet.cluster(0).resets, fleet.context.clusters.all[0]?.health]).toEqual([resets, 'up']);
  });
});

test('a cluster with other data than the list names gets no calls', async () => {
  const fleet = await started([{}, { identity: 'lost with its disk' }]);
  await fleet.scheduler.runFor(1000);
  expect(await fleet.spread(10)).toEqual([10, 0]);
  expect(await cancel(fleet, 65)).toMatchObject({ problem: expect.stringContaining('millrace clusters lost 1') });
});

test('without a cluster, the refusal names each one and its reason', async () => {
  const fleet = await started([{}, { state: 'draining' }]);
  fleet.cluster(0).kill();
  await fleet.scheduler.runFor(20);
  const refused = fleet.create();
  await fleet.scheduler.runFor(20);
  expect(await refused).toMatchObject({
    problem: 'no cluster takes new work (cluster 0: connection refused; cluster 1: it is draining)',
  });
});
