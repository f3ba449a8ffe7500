/** Tests which clusters a call with a routing key reaches, with which claims, and what its caller is told. */
import { CreateProcessInstanceRequest, PublishMessageRequest } from '@millrace/proto/gateway';
import { CorrelateMessageRequest } from '@millrace/proto/v1/commands';
import { ClusterReport } from '@millrace/proto/v1/fleet';
import { EnqueueJobRequest } from '@millrace/proto/v1/jobs';
import { expect, test } from 'vitest';
import { type Verdict, verdict } from '../../../../core/protocol/claim.ts';
import type { FleetEntry, FleetList } from '../../../../core/protocol/fleet-list.ts';
import { orderOf } from '../../../../core/protocol/routing-key-owner.ts';
import { status } from '../../../../core/protocol/status.ts';
import { clusterEntry, clusterList } from '../../../../core/protocol/values/fleet.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimPlatform } from '../../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createProcessInstance } from '../../service/commands/create-process-instance.ts';
import { correlate } from '../../service/commands/message-commands.ts';
import { publishMessage } from '../../service/commands/publish-message.ts';
import type { CommandRpc } from '../../service/context/command-rpc.ts';
import { enqueueItem } from '../../service/enqueue/enqueue-jobs.ts';
import { type Refusal, refuse, rejected } from '../../service/requests/refusal.ts';
import type { ProxiedCluster } from '../clusters.ts';
import { KeyedCall } from './keyed-call.ts';
import { subjectOf } from './subject.ts';

/** Cluster 0 owns it while it is active, and then cluster 1. */
const ROUTING_KEY = '@0:k';
const DRAINED = [{ state: 'draining', formerSets: [0b11] }, {}] as const;
const UNWRITTEN = { code: status.UNAVAILABLE, isUnwritten: true };

function saying(name: Verdict): Refusal {
  const { type, problem, reason } = verdict(name);
  return rejected('CREATE', type, problem, reason);
}

/** Clusters that answer as a test tells them. */
class Fleet {
  list: FleetList;
  /** Such as "0 AS_OWNER". */
  readonly calls: string[] = [];
  /** By call. Default: the id of the cluster. `never`: no answer. */
  readonly answers = new Map<string, Refusal | 'never'>();
  readonly searches = new Map<string, Promise<unknown>>();
  readonly silent = new Set<number>();
  readonly reports: Partial<ClusterReport>[] = [];
  /** For how long the reports have named their uninformed clusters. */
  lackMs = 60_000;
  refreshed = (): void => {};

  constructor(entries: readonly Partial<FleetEntry>[] = [{}, {}]) {
    this.list = clusterList.complete({ clusters: entries.map((entry, id) => clusterEntry.complete({ id, state: 'active', ...entry })) });
  }

  get all(): readonly ProxiedCluster[] {
    return this.list.clusters.map((entry) => this.ofId(entry.id));
  }

  ofId(id: number): ProxiedCluster {
    const unavailable = this.silent.has(id) ? { ...UNWRITTEN, problem: `cluster ${id} is silent` } : undefined;
    const forward: ProxiedCluster['forward'] = (_rpc, _request, { claim }, answered) => {
      const call = `${id} ${claim?.claim}`;
      if (unavailable === undefined) this.calls.push(call);
      const answer = unavailable ?? this.answers.get(call) ?? { id };
      if (answer !== 'never') answered(answer as never, undefined);
    };
    const [entry, report] = [this.list.clusters[id], ClusterReport.fromPartial(this.reports[id] ?? {})];
    const uninformedMs = (other: number) => (report.uninformedClusters.includes(other) ? this.lackMs : undefined);
    const health = unavailable ? 'silent' : 'up';
    return { id, entry, report, health, unavailable, forward, uninformedMs, counts: { failOvers: 0 } } as ProxiedCluster;
  }

  pick(tried: readonly ProxiedCluster[] = []): ProxiedCluster | undefined {
    return this.all.findLast(({ id, entry, health }) => entry.state === 'active' && health === 'up' && tried.every((one) => one.id !== id));
  }

  noneAvailable(): Refusal {
    return { ...UNWRITTEN, problem: 'no cluster takes new work' };
  }

  refresh(): Promise<void> {
    return Promise.resolve(this.refreshed());
  }

  async run<Request>(rpc: CommandRpc<Request, unknown>, request: Request): Promise<unknown> {
    const scheduler = createSimScheduler(createSeededRandom(1));
    const { timers, random } = createSimPlatform(scheduler, createSeededRandom(2));
    const results: unknown[] = [];
    new KeyedCall(
      { clusters: this, timers, random, searches: this.searches },
      rpc,
      request,
      subjectOf(rpc, request, rpc.routingKeyOf?.(request) ?? ''),
      {},
    ).start((result) => results.push(result));
    await scheduler.runFor(5_000);
    expect(results).toHaveLength(1);
    return results[0];
  }

  create(): Promise<unknown> {
    return this.run(createProcessInstance, CreateProcessInstanceRequest.fromPartial({ businessId: ROUTING_KEY }));
  }

  publish(message: Partial<PublishMessageRequest> = {}): Promise<unknown> {
    return this.run(publishMessage, PublishMessageRequest.fromPartial({ correlationKey: ROUTING_KEY, ...message }));
  }

  enqueue(lastingRequest: boolean): Promise<unknown> {
    return this.run(enqueueItem, EnqueueJobRequest.fromPartial({ id: ROUTING_KEY, requestId: 'r', lastingRequest }));
  }

  correlate(): Promise<unknown> {
    return this.run(correlate, CorrelateMessageRequest.fromPartial({ correlationKey: ROUTING_KEY }));
  }
}

test.each<[Verdict, string]>([
  ['notHeld', '1 AS_OWNER'],
  ['locked', '1 AS_OWNER_LOCKED'],
])('after a former owner has said %s, the call is %s', async (said, next) => {
  const fleet = new Fleet(DRAINED);
  fleet.answers.set('0 IF_HELD', saying(said));
  expect(await fleet.publish({ messageId: 'm' })).toEqual({ id: 1 });
  expect(fleet.calls).toEqual(['0 IF_HELD', next]);
});

test('the cluster that knows a lasting request answers it, and the one that holds its id does not act', async () => {
  const fleet = new Fleet(DRAINED);
  fleet.answers.set('0 IF_KNOWN', saying('notHeld'));
  expect(await fleet.enqueue(true)).toEqual({ id: 1 });
  expect(fleet.calls).toEqual(['0 IF_KNOWN', '1 IF_KNOWN']);
});

test('a call does not overtake a lasting one with its routing key', async () => {
  const fleet = new Fleet(DRAINED);
  for (const id of [0, 1]) fleet.answers.set(`${id} IF_KNOWN`, saying('notHeld'));
  const order: string[] = [];
  await Promise.all([true, false].map((isLasting) => fleet.enqueue(isLasting).then(() => order.push(`${isLasting}`))));
  expect(fleet.calls).toEqual(['0 IF_KNOWN', '1 IF_KNOWN', '0 IF_HELD', '0 IF_HELD']);
  expect([order, fleet.searches.size]).toEqual([['true', 'false'], 0]);
});

test('a former owner answers a repeat while the owner and another former one do not answer', async () => {
  const fleet = new Fleet([{}, { formerSets: [0b10] }, { formerSets: [0b100] }]);
  fleet.silent.add(0);
  fleet.answers.set('1 IF_HELD', 'never');
  expect(await fleet.create()).toEqual({ id: 2 });
});

test.each([0, 1])('a call with an id goes nowhere else while cluster %i is silent, and names the remedy', async (id) => {
  const fleet = new Fleet(DRAINED);
  fleet.answers.set('0 IF_HELD', saying('notHeld'));
  fleet.silent.add(id);
  expect(await fleet.create()).toMatchObject({ ...UNWRITTEN, problem: expect.stringContaining(`millrace clusters lost ${id}`) });
  expect(fleet.calls).toEqual(id === 0 ? [] : ['0 IF_HELD']);
});

test('a call of an old era is routed again with the newer list, and not for ever', async () => {
  const fleet = new Fleet();
  fleet.answers.set('0 AS_OWNER', saying('oldEra')).set('0 IF_HELD', saying('notHeld'));
  expect(await fleet.create()).toMatchObject(UNWRITTEN);
  fleet.calls.length = 0;
  fleet.refreshed = () => void (fleet.list = new Fleet(DRAINED).list);
  expect(await fleet.create()).toEqual({ id: 1 });
  expect(fleet.calls).toEqual(['0 AS_OWNER', '0 IF_HELD', '1 AS_OWNER']);
});

test('a message without an id goes to another cluster while its owner is silent, unless it starts a process', async () => {
  const fleet = new Fleet();
  expect(await fleet.publish()).toEqual({ id: 0 });
  fleet.silent.add(0);
  expect(await fleet.publish()).toEqual({ id: 1 });
  fleet.answers.set('1 IF_FREE', saying('needsOwner'));
  expect(await fleet.publish()).toMatchObject({ ...UNWRITTEN, problem: expect.stringContaining('cluster 0 owns') });
});

test.each([refuse(status.UNAVAILABLE, 'the connection was lost'), { ...refuse(status.RESOURCE_EXHAUSTED, 'full'), isUnwritten: true }])(
  'a message goes to no second cluster after "$problem"',
  async (refusal) => {
    const fleet = new Fleet();
    fleet.answers.set('0 AS_OWNER', refusal);
    expect(await fleet.publish()).toEqual(refusal);
    expect(fleet.calls).toEqual(['0 AS_OWNER']);
  },
);

test('former owners are asked about a message without an id only if it starts a process', async () => {
  const fleet = new Fleet(DRAINED);
  await fleet.publish();
  fleet.answers.set('1 IF_FREE', saying('needsOwner')).set('0 IF_HELD', saying('notHeld'));
  await fleet.publish();
  expect(fleet.calls).toEqual(['1 IF_FREE', '1 IF_FREE', '0 IF_HELD', '1 AS_OWNER']);
});

test.each([0n, 86_400_000n])('a cluster that lacks subscriptions gets no message that lives for %i ms', async (timeToLive) => {
  const fleet = new Fleet();
  const refused = { ...UNWRITTEN, problem: expect.stringContaining('subscriptions') };
  fleet.reports[1] = { uninformedClusters: [0] };
  expect(await fleet.publish({ timeToLive, messageId: 'm' })).toMatchObject(refused);
  expect(await fleet.publish({ timeToLive })).toEqual({ id: 1 });
  fleet.reports[0] = { uninformedClusters: [1] };
  expect(await fleet.publish({ timeToLive })).toMatchObject(refused);
  expect(fleet.calls).toEqual(['1 IF_FREE']);
  fleet.silent.add(1);
  expect(await fleet.publish({ messageId: 'm' })).toEqual({ id: 0 });
});

test.each([
  [0, 3, '0 AS_OWNER'],
  [0, Infinity, '1 IF_FREE'],
  [60_000, 3, '1 IF_FREE'],
])('if the owner has lacked subscriptions for %i ms and does for %d more reports, a message goes to %s', async (lackMs, reports, call) => {
  const fleet = new Fleet();
  let read = 0;
  fleet.lackMs = lackMs;
  fleet.reports[1] = { uninformedClusters: [0] };
  fleet.refreshed = () => void (fleet.reports[1] = { uninformedClusters: ++read > reports ? [] : [0] });
  await fleet.publish();
  expect(fleet.calls).toEqual([call]);
});

test('a promoted cluster that waits for the subscriptions of a silent one gets no message', async () => {
  const fleet = new Fleet();
  fleet.reports[0] = { uninformedClusters: [0] };
  fleet.silent.add(1);
  expect(await fleet.publish()).toMatchObject({ ...UNWRITTEN, problem: expect.stringContaining('cluster 0 was restored or promoted') });
  expect(fleet.calls).toEqual([]);
});

test('an owner that lacks a deployment gets the call when it has it', async () => {
  const fleet = new Fleet();
  fleet.reports[1] = { revision: 2n };
  expect(await fleet.create()).toMatchObject({ ...UNWRITTEN, problem: expect.stringContaining('deployments') });
  fleet.refreshed = () => void (fleet.reports[0] = { revision: 2n });
  expect(await fleet.publish()).toEqual({ id: 0 });
  expect(fleet.calls).toEqual(['0 AS_OWNER']);
});

test('a former owner that lacks a deployment is not believed about start locks', async () => {
  const fleet = new Fleet(DRAINED);
  fleet.answers.set('0 IF_HELD', saying('notHeld'));
  fleet.reports[1] = { revision: 2n };
  expect(await fleet.publish({ messageId: 'm' })).toMatchObject({ ...UNWRITTEN, problem: expect.stringContaining('cluster 0 may hold') });
  expect(await fleet.create()).toEqual({ id: 1 });
});

test('a correlation says NOT_FOUND only while all clusters answer', async () => {
  const fleet = new Fleet([{}, {}, {}]);
  fleet.answers.set('0 AS_OWNER', rejected('CORRELATE', 'NOT_FOUND', 'none'));
  expect(await fleet.correlate()).toMatchObject({ code: status.NOT_FOUND });
  fleet.silent.add(1);
  expect(await fleet.correlate()).toMatchObject({ ...UNWRITTEN, problem: 'no subscription was found, but cluster 1 is silent' });
  expect(fleet.calls).toEqual(['0 AS_OWNER', '0 AS_OWNER']);
});

test('a message goes to the deputy of its key', async () => {
  const fleet = new Fleet([{}, { site: 'west' }, { site: 'west' }, { site: 'west' }]);
  const [deputy = -1] = [1, 2, 3].sort(orderOf(ROUTING_KEY, []));
  fleet.silent.add(0);
  expect(await fleet.publish()).toEqual({ id: deputy });
  fleet.silent.add(deputy);
  expect(await fleet.publish()).toMatchObject({ ...UNWRITTEN, problem: expect.stringContaining(`only the clusters 0, ${deputy} take`) });
  expect(fleet.calls).toEqual([`${deputy} IF_FREE`]);
});
