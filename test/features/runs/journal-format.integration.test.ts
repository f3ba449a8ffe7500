/** Tests the format of a journal through the gateway and the history, with calls on the wire. */
import { credentials, Metadata } from '@grpc/grpc-js';
import { startInProcessBroker } from '@millrace/broker/in-process';
import { createClient } from '@millrace/client';
import { ActivateJobsRequest, type ActivateJobsResponse, GatewayClient } from '@millrace/proto/gateway';
import { JournalClient, JournalState, WriteJournalRequest, type WriteJournalResponse } from '@millrace/proto/v1/journal';
import { RunFilter, RunsClient } from '@millrace/proto/v1/runs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { all } from './calls.ts';

const FORMAT = 2027;
type Write = Partial<Pick<WriteJournalRequest, 'park' | 'handBack'>> & { readonly entries?: readonly object[]; readonly marks?: object };

const step = (name: string, beganAfter: number, isFailed = false): object => ({
  name,
  occurrence: 1,
  edition: FORMAT,
  beganAfter,
  step: isFailed ? { failure: { type: 'Error' } } : { value: '1' },
});

async function open() {
  const broker = await startInProcessBroker({ history: true });
  onTestFinished(() => broker.stop());
  const client = createClient({ address: broker.address, env: {}, deadline: '1m' });
  const journals = new JournalClient(broker.address, credentials.createInsecure());
  const runs = new RunsClient(broker.address, credentials.createInsecure());
  const gateway = new GatewayClient(broker.address, credentials.createInsecure());
  for (const one of [journals, runs, gateway]) onTestFinished(() => one.close());
  onTestFinished(() => client.close({ grace: 0 }));
  const poll = async (type: string, edition: number, requestTimeout: bigint) => {
    const headers = new Metadata();
    headers.set('millrace-lost-leases-max', '1');
    headers.set('millrace-journal-edition', String(edition));
    const request = ActivateJobsRequest.fromPartial({ type, timeout: 3_600_000n, maxJobsToActivate: 1, requestTimeout });
    return (await all<ActivateJobsResponse>(gateway.activateJobs(request, headers))).flatMap(({ jobs }) => jobs);
  };
  const attempt = async (type = 'order') => {
    const [job] = await poll(type, FORMAT, 30_000n);
    if (job === undefined) throw new Error(`Expected a job of type ${type}, but there is none`);
    const headers = JSON.parse(job.customHeaders) as Record<string, string>;
    const journal = JournalState.decode(Buffer.from(headers['millrace:journal'] ?? '', 'base64'));
    const write = (members: Write) => {
      const request = WriteJournalRequest.fromPartial({
        ...members,
        jobKey: job.key,
        leaseToken: job.jobLeaseToken,
      } as WriteJournalRequest);
      return new Promise<WriteJournalResponse>((resolve, reject) => {
        journals.writeJournal(request, (error, response) => (error ? reject(error) : resolve(response)));
      });
    };
    const fail = () => client.failJob({ jobKey: String(job.key), retries: 0, message: 'failed' });
    const id = headers['millrace:jobId'] ?? String(job.key);
    return { job, id, write, fail, edition: journal.edition, names: journal.settled.map(({ name }) => name) };
  };
  const listed = () =>
    new Promise((resolve) => {
      runs.listRuns({ filter: RunFilter.create(), pageSize: 0, pageToken: '' }, (_error, page) => resolve(page.runs));
    });
  return { broker, client, poll, attempt, listed };
}

test('a run without a fitting worker is shown and counted, until one goes on', { timeout: 120_000 }, async () => {
  const { broker, client, poll, attempt, listed } = await open();
  await client.enqueue('order', {});
  const first = await attempt();
  await expect(first.write({ entries: [{ ...step('pay', 0), edition: 2030 }] })).rejects.toThrow('newer broker');
  await expect(first.write({ handBack: '' })).rejects.toThrow('needs a reason');
  expect([(await first.write({})).edition, (await first.write({ entries: [step('pay', 0)] })).edition]).toEqual([0, FORMAT]);
  expect(await first.write({ handBack: 'no patch' })).toMatchObject({ parked: true });
  expect(await listed()).toMatchObject([{ state: 2, waitingFor: 'no fitting worker', error: 'no patch' }]);
  await vi.waitFor(async () => {
    expect(await poll('order', 2026, -1n)).toEqual([]);
    expect(await listed()).toMatchObject([{ state: 2, waitingFor: 'no fitting worker', error: expect.stringContaining('Upgrade') }]);
  }, 30_000);
  expect(await (await fetch(`http://${broker.managementAddress}/metrics`)).text()).toMatch(/no_fitting_worker_total\{type="order"\} [2-9]/);
  expect(await attempt()).toMatchObject({ edition: FORMAT, names: ['pay'] });
  expect(await listed()).toMatchObject([{ state: 3, waitingFor: undefined }]);
});

test('the retry of a run that has ended keeps its rules, and no handled failure is reopened', { timeout: 120_000 }, async () => {
  const { client, attempt } = await open();
  const { key } = await client.enqueue('order', {}, { onExhausted: 'fail' });
  const first = await attempt();
  const race = { names: ['race'], decides: true };
  const loser = { name: 'limit', occurrence: 1, edition: FORMAT, race, sleep: { durationMs: 3_600_000n } };
  await first.write({ entries: [loser, { ...step('debit', 0), race }, step('credit', 2, true), step('refund', 3)] });
  await first.write({ marks: { failed: [{ name: 'credit', occurrence: 1 }] } });
  await first.fail();
  await expect(client.runs.retry(key)).rejects.toThrow('fromStep');
  const retried = await client.runs.retry(key, { fromStep: 'credit' });
  const second = await attempt();
  expect(second).toMatchObject({ edition: FORMAT, names: ['debit', 'limit'] });
  await second.write({ entries: [step('credit', 2)] });
  await client.completeJob({ jobKey: String(second.job.key) });
  await client.runs.retry(retried.key, { fromStep: 'credit' });
  expect(await attempt()).toMatchObject({ edition: FORMAT, names: ['debit', 'limit'] });
});

test('the retry of a caller that has ended continues its failed children, and repeats no others', { timeout: 120_000 }, async () => {
  const { client, attempt } = await open();
  const { key } = await client.enqueue('order', {}, { onExhausted: 'fail' });
  const call = { newerJobType: 'pay', failWhenExhausted: true };
  const entries = [{ name: 'all', occurrence: 1, callAll: { call, total: 2, inputs: ['{}', '{}'] } }];
  await (await attempt()).write({ entries, park: true });
  await client.completeJob({ jobKey: String((await attempt('pay')).job.key) });
  const child = await attempt('pay');
  await child.write({ entries: [step('charge', 0)] });
  await child.fail();
  await (await attempt()).fail();
  const failures = async () => [
    (await client.runs.count({ job: 'pay' })).failed,
    (await Array.fromAsync(client.runs.list({ job: 'pay', state: 'failed' }))).length,
  ];
  await expect.poll(failures, { timeout: 20_000 }).toEqual([1, 1]);
  await client.runs.retry(key);
  await expect.poll(failures, { timeout: 20_000 }).toEqual([0, 0]);
  await (await attempt()).write({ entries, park: true });
  const again = await attempt('pay');
  expect(again).toMatchObject({ id: child.id, names: ['charge'], edition: FORMAT });
  await client.completeJob({ jobKey: String(again.job.key) });
  expect((await attempt()).names).toEqual(['all']);
});

test('a run that has ended as failed shows its unread messages beside its history', { timeout: 120_000 }, async () => {
  const { client, attempt } = await open();
  const { key } = await client.enqueue('order', {}, { onExhausted: 'fail' });
  await client.runs.send(key, 'add');
  await (await attempt()).fail();
  expect(await client.runs.get(key)).toMatchObject({ state: 'failed', unreadMessages: 1 });
});
