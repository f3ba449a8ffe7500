/** Tests what a proxy answers to a key of a cluster that its list lacks. Another proxy may have handed that key out. */
import { CompleteJobRequest } from '@millrace/proto/gateway';
import { RetryRunsRequest } from '@millrace/proto/v1/runs';
import { describe, expect, test } from 'vitest';
import type { FleetEntry } from '../../../core/protocol/fleet-list.ts';
import { partitionNumber, partitionOfKey, wireKey } from '../../../core/protocol/key.ts';
import { status } from '../../../core/protocol/status.ts';
import { completeJob } from '../service/commands/complete-job.ts';
import { submitCommand } from '../service/context/submit.ts';
import { allPositions } from '../service/dispatch/queries.ts';
import { cancelRuns, retryRuns } from '../service/runs/many-runs.ts';
import { ScriptedFleet } from './scripted-fleet.suite.ts';

const key = wireKey(partitionNumber(2, 1), 9);
const doubt = expect.stringMatching(/cluster 1 does not answer, and may have a newer list; repeat the call$/);

/** The proxy knows clusters 0 and 1. `add` puts cluster 2 in the list that the clusters send. */
async function started(second: Partial<FleetEntry> = {}): Promise<{ readonly fleet: ScriptedFleet; add(): void }> {
  const fleet = new ScriptedFleet([{}, second, {}]);
  const whole = fleet.list;
  fleet.list = { ...whole, clusters: whole.clusters.slice(0, 2) };
  await fleet.scheduler.runFor(100);
  return { fleet, add: () => Object.assign(fleet, { list: { ...whole, version: whole.version + 1 } }) };
}

async function answerOf<Answer>(fleet: ScriptedFleet, call: Promise<Answer> | Answer): Promise<Answer> {
  await fleet.scheduler.runFor(2000);
  return await call;
}

const complete = (fleet: ScriptedFleet): Promise<unknown> =>
  answerOf(fleet, submitCommand(completeJob, CompleteJobRequest.create({ jobKey: key }), fleet.context));

describe('a command with such a key', () => {
  test('reaches a cluster that has just been added, although another one is dead', async () => {
    const { fleet, add } = await started();
    fleet.cluster(1).kill();
    add();
    await complete(fleet);
    expect(fleet.cluster(2).commands).toMatchObject([{ jobKey: key }]);
  });

  test.each(['frozen', 'dead'] as const)('can be repeated while a cluster is %s, and is not found when all answer', async (state) => {
    const { fleet } = await started();
    fleet.cluster(1).state = state;
    expect(await complete(fleet)).toMatchObject({ code: status.UNAVAILABLE, isUnwritten: true, problem: doubt });
    fleet.cluster(1).state = 'running';
    await fleet.scheduler.runFor(1000);
    expect(await complete(fleet)).toMatchObject({ code: status.NOT_FOUND });
  });

  test.each(['lost', 'joining'] as const)('is not found if only a %s cluster is dead', async (state) => {
    const { fleet } = await started({ state });
    fleet.cluster(1).kill();
    expect(await complete(fleet)).toMatchObject({ code: status.NOT_FOUND });
  });
});

test('queries and repairs with such a key can be repeated while a cluster is dead', async () => {
  const { fleet } = await started();
  fleet.cluster(1).kill();
  const { readModel, repairs, workerQueries } = fleet.context;
  const calls: unknown[] = [
    readModel?.()?.get('jobs', String(key)),
    repairs.processedPosition(key),
    workerQueries.listJobDeliveries({ jobKey: key }, {}),
  ];
  expect(await answerOf(fleet, Promise.all(calls))).toMatchObject([
    { kind: 'unavailable', problem: doubt },
    { code: status.UNAVAILABLE, problem: doubt },
    { gaps: [doubt] },
  ]);
});

test.each([retryRuns, cancelRuns])('a proxy that has no list yet does not say that $name has found no run', async (change) => {
  const { context } = new ScriptedFleet([{}]);
  const request = RetryRunsRequest.fromPartial({ filter: { types: ['work'] } });
  expect(await change(request, context, {})).toMatchObject({ code: status.UNAVAILABLE, isUnwritten: true });
});

test('a read of all runs covers a cluster that has just been added', async () => {
  const { fleet, add } = await started({ identity: 'linked' });
  fleet.context.repairs.processedPosition = async (of) => ({ partitionId: partitionOfKey(of), position: 1n });
  add();
  fleet.list = { ...fleet.list, clusters: fleet.list.clusters.map((entry) => ({ ...entry, identity: 'linked', partitionCount: 1 })) };
  expect(await answerOf(fleet, allPositions(fleet.context))).toMatchObject(
    [0, 1, 2].map((id) => ({ partitionId: partitionNumber(id, 1) })),
  );
});
