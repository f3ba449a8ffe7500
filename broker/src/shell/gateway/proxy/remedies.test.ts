/** Tests what a proxy does and says about a cluster that is paused, has lost its data, or is the home and down. */

import { DeployResourceRequest } from '@millrace/proto/gateway';
import { SuspendJobTypeRequest } from '@millrace/proto/v1/suspensions';
import { expect, test } from 'vitest';
import { status } from '../../../core/protocol/status.ts';
import { deployResource } from '../service/commands/deploy-resource.ts';
import { suspendJobType } from '../service/commands/suspension-commands.ts';
import { submitCommand } from '../service/context/submit.ts';
import { proxyFleet } from './fleet-calls.ts';
import { ScriptedFleet } from './scripted-fleet.suite.ts';

async function problemsOf({ context, scheduler }: ScriptedFleet): Promise<unknown> {
  await scheduler.runFor(2_000);
  const listed = await proxyFleet(context.clusters).listClusters({ localOnly: true }, {});
  return 'health' in listed ? listed.health.map(({ problem }) => problem) : listed;
}

test('new instances avoid a cluster that is paused after a restore, unless no other is up', async () => {
  const fleet = new ScriptedFleet([{}, {}]);
  fleet.cluster(1).isPaused = true;
  expect(await problemsOf(fleet)).toEqual(['', expect.stringContaining("run 'millrace admin resume --address 1'")]);
  expect(await fleet.spread(10)).toEqual([10, 0]);
  fleet.cluster(1).isPaused = false;
  expect(await problemsOf(fleet)).toEqual(['', '']);
  expect(await fleet.spread(10)).toEqual([5, 5]);
  fleet.cluster(1).isPaused = true;
  fleet.cluster(0).kill();
  await fleet.scheduler.runFor(2_000);
  expect(await fleet.spread(10)).toEqual([0, 10]);
});

test('new instances avoid a cluster with other settings, unless no other is up', async () => {
  const fleet = new ScriptedFleet([{}, {}]);
  fleet.cluster(1).problems = [{ clusterId: 1, text: 'it has another flag' }];
  await fleet.scheduler.runFor(2_000);
  expect(await fleet.spread(10)).toEqual([5, 5]);
  fleet.cluster(1).problems = [{ clusterId: 1, text: 'it has another flag', reason: 'OTHER_SETTINGS' }];
  expect(await problemsOf(fleet)).toEqual(['', 'it has another flag']);
  expect(await fleet.spread(10)).toEqual([10, 0]);
  fleet.cluster(0).kill();
  await fleet.scheduler.runFor(2_000);
  expect(await fleet.spread(10)).toEqual([0, 10]);
});

test('a home with other data must be replaced as the home first', async () => {
  const fleet = new ScriptedFleet([{ identity: 'gone' }, { identity: 'gone' }]);
  expect(await problemsOf(fleet)).toEqual([
    expect.stringMatching(/force-home ID.*then 'lost 0'/),
    expect.stringContaining("run 'millrace clusters lost 1'"),
  ]);
});

test('a report from before a cluster joined is no reason to give it up', async () => {
  const fleet = new ScriptedFleet([{}, {}]);
  await fleet.scheduler.runFor(2_000);
  const route = fleet.context.clusters.all[1];
  if (route === undefined) throw new Error('Expected two clusters');
  route.update({ ...route.entry, identity: 'joined' }, fleet.list);
  expect(route.reason).toBe('it has not reported since it joined, and is asked again');
});

test.each([
  [0, /can undo the change .*force-home/],
  [1, /gives out jobs as before .*stop its workers/],
])('a suspension that misses cluster %i says what follows from that', async (id, remark) => {
  const fleet = new ScriptedFleet([{}, {}]);
  fleet.cluster(id).kill();
  await fleet.scheduler.runFor(2_000);
  const answer = submitCommand(suspendJobType, SuspendJobTypeRequest.create({ jobType: 'work' }), fleet.context);
  await fleet.scheduler.runFor(100);
  expect(await answer).toMatchObject({ code: status.UNAVAILABLE, problem: expect.stringMatching(remark) });
});

test('a deployment that fails because the home is down says how to go on', async () => {
  const fleet = new ScriptedFleet([{}, {}]);
  fleet.cluster(0).kill();
  await fleet.scheduler.runFor(2_000);
  expect(await submitCommand(deployResource, DeployResourceRequest.create(), fleet.context)).toMatchObject({
    code: status.UNAVAILABLE,
    isUnwritten: true,
    problem: expect.stringMatching(/^cluster 0 is unavailable.*It is the home.*force-home/),
  });
});

test.each([
  [2_000, { code: status.INVALID_ARGUMENT, problem: 'no resources' }],
  [8_000, { code: status.UNAVAILABLE, problem: 'the home of the fleet is changing; repeat the call' }],
])('a deployment waits a while for a home that learns of its role after %i ms', async (lateMs, expected) => {
  const fleet = new ScriptedFleet([{}, {}]);
  await fleet.scheduler.runFor(2_000);
  fleet.cluster(0).refusal = { code: status.FAILED_PRECONDITION, problem: 'not the home', reason: { name: 'NOT_HOME' } };
  const answer = submitCommand(deployResource, DeployResourceRequest.create(), fleet.context);
  await fleet.scheduler.runFor(lateMs);
  fleet.cluster(0).refusal = { code: status.INVALID_ARGUMENT, problem: 'no resources' };
  await fleet.scheduler.runFor(1_000);
  expect(await answer).toMatchObject(expected);
});
