/** The loop that balances replicas, on a cluster whose changes a test answers. */
import type { BalanceReplicasRequest } from '@millrace/proto/v1/admin';
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import { fakeCluster } from '../../../api/testing/fake-gateway.ts';
import { PartitionList } from '../../../partition/replica/partition-list.ts';
import { systemPlatform } from '../../../platform/platform.ts';
import type { Timers } from '../../../platform/timers.ts';
import { Caller } from '../authorization/caller.ts';
import type { BrokerView, ChangeProblem } from '../context/gateway-context.ts';
import { createGatewayContext } from '../create-context.ts';
import { FakePartition } from '../testing/fake-partition.ts';
import { balanceReplicas } from './balance.ts';

const CLUSTER_ID = 3;
const GOING_ON = { problem: 'it takes longer', isGoingOn: true };
const REFUSED = { problem: 'another change runs', isGoingOn: false };
const withoutPauses: Timers = { ...systemPlatform.timers, schedule: (_delayMs, run) => systemPlatform.timers.schedule(0, run) };

interface Story extends Partial<BalanceReplicasRequest> {
  /** The answer to each change, counted from 1. */
  readonly answer?: (count: number, stop: () => undefined) => ChangeProblem | undefined;
  readonly caller?: Caller;
}

/** Moves the only replica from broker 0 to broker 1. Returns what was reported and changed, in order. */
async function balance({ answer, caller, ...request }: Story = {}) {
  const partition = new FakePartition(1, CLUSTER_ID);
  const fake = fakeCluster([partition]);
  const brokers = fake.brokers().flatMap((first): BrokerView[] => [first, { ...first, nodeId: 1, partitions: [] }]);
  const events: string[] = [];
  const stopped = new AbortController();
  let count = 0;
  const change = async (...words: readonly unknown[]): Promise<ChangeProblem | undefined> => {
    events.push(words.join(' '));
    return answer?.(++count, () => {
      stopped.abort();
    });
  };
  const replicaChanges = {
    add: (...given: readonly number[]) => change('add', ...given),
    remove: (...given: readonly number[]) => change('remove', ...given),
  };
  const cluster = { ...fake, clusterId: CLUSTER_ID, askBrokers: async () => brokers, replicaChanges };
  const parts = { cluster, partitions: new PartitionList([partition]), firstPartitionCount: 1, clock: systemPlatform.clock };
  const context = createGatewayContext({ ...parts, timers: withoutPauses }, new AbortController().signal);
  const refusal = await balanceReplicas({ withoutNodeIds: [0], dryRun: false, ...request }, context, {
    caller,
    signal: stopped.signal,
    report: ({ step, refusal: reason }) => void events.push(reason ?? `step ${step?.number}/${step?.count} of ${step?.partitionId}`),
  });
  return { refusal, events };
}

const [FIRST, ADD, SECOND, REMOVE] = ['step 1/2 of 193', 'add 1 1', 'step 2/2 of 193', 'remove 1 0 1'];

test('a replica is added before the old one is removed, and a slow change is waited for', async () => {
  const balanced = await balance({ answer: (count) => (count === 1 ? GOING_ON : undefined) });
  expect(balanced).toEqual({ refusal: undefined, events: [FIRST, ADD, ADD, SECOND, REMOVE] });
});

test('a refused step leads to a new plan', async () => {
  const { events } = await balance({ answer: (count) => (count === 1 ? REFUSED : undefined) });
  expect(events).toEqual([FIRST, ADD, REFUSED.problem, FIRST, ADD, SECOND, REMOVE]);
});

test.each([
  [REFUSED, status.FAILED_PRECONDITION, 5],
  [GOING_ON, status.DEADLINE_EXCEEDED, 20],
])('it gives up when a change never succeeds: %j', async (problem, code, tries) => {
  const { refusal, events } = await balance({ answer: () => problem });
  expect([refusal?.code, events.filter((event) => event === ADD).length, events.includes(REMOVE)]).toEqual([code, tries, false]);
});

test('no step begins after the caller has left', async () => {
  expect((await balance({ answer: (_count, stop) => stop() })).events).toEqual([FIRST, ADD]);
});

test('whoever is known may see the plan, and only administrators may run it', async () => {
  const caller = new Caller('ada', [], [{ who: ['ada'], may: ['read', 'operate', 'work', 'deploy'] }]);
  expect(await balance({ caller, dryRun: true })).toEqual({ refusal: undefined, events: [FIRST, SECOND] });
  expect(await balance({ caller })).toMatchObject({ refusal: { code: status.PERMISSION_DENIED }, events: [] });
});

test.each([
  [{ withoutNodeIds: [7] }, 'there is no broker 7'],
  [{ replicas: 0 }, 'too small'],
  [{ replicas: 2 }, 'start more brokers'],
])('%j is refused before anything changes', async (request, text) => {
  expect(await balance(request)).toEqual({
    refusal: { code: status.INVALID_ARGUMENT, problem: expect.stringContaining(text) },
    events: [],
  });
});
