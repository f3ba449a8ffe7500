/** What a team needs once a process has changed: handlers for old versions, and a history in its tests. */
import { defineProcess, type JobTypesOf, type RetiredJobTypes, variables } from '@millrace/bpmn';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';

const start = { variables: variables<{ total: number }>() };
const before = defineProcess('claim', start, (flow) => flow.serviceTask('fax').timer('cool-down', { duration: '90d' }).serviceTask('pay'));
const claim = defineProcess('claim', start, (flow) => flow.serviceTask('pay'));

test('a retired job type needs a handler, and the history has what happened until the broker was idle', async () => {
  const broker = await createTestBroker({ history: true, partitions: 2, timeout: '60s' });
  onTestFinished(broker.close);
  await broker.client.deploy(await before.toResources());
  const { processInstanceKey } = await broker.client.createInstance({ processId: 'claim', variables: { total: 12 } });
  await broker.client.deploy(await claim.toResources());
  const declared = broker
    .worker<JobTypesOf<typeof claim> & RetiredJobTypes<'fax'>>()
    .task('pay', ({ variables: { total } }) => ({ paid: total + 1 }));
  // @ts-expect-error the retired type has no handler yet
  void (() => declared.run());
  const running = declared.task('fax', () => ({ faxed: true })).run();
  onTestFinished(async () => void (await running.drain()));

  await broker.untilIdle();
  expect((await broker.client.instances.get(processInstanceKey)).state).toBe('ACTIVE');
  await broker.advance('200 days');
  expect((await broker.client.instances.get(processInstanceKey)).state).toBe('COMPLETED');
  expect(await broker.client.result(processInstanceKey)).toEqual({ total: 12, faxed: true, paid: 13 });
});

test('a search without a history names the option', async () => {
  const broker = await createTestBroker();
  onTestFinished(broker.close);
  await expect(broker.client.instances.get('2251799813685249')).rejects.toThrow('createTestBroker({ history: true })');
});
