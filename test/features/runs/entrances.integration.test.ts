/** What REST, the command and gRPC without an SDK get by default. */
import type { Client } from '@millrace/client';
import { type DeepPartial, EnqueueJobRequest, IfExists, JobsService, ResultState } from '@millrace/proto/v1/jobs';
import { RunsService, SendToRunRequest } from '@millrace/proto/v1/runs';
import { SchedulesService, SetScheduleRequest } from '@millrace/proto/v1/schedules';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Broker } from '../../../broker/src/app/broker.ts';
import { millraceAt } from '../../../broker/src/cli/clusters/printed.suite.ts';
import { type Cluster, startCluster } from '../cluster/cluster.ts';
import { connect } from '../cluster/connect.ts';
import { inProcess } from '../cluster/in-process.ts';
import { type Call, grpcCalls } from '../contract/wire-calls.ts';
import { offered } from './calls.ts';

vi.setConfig({ testTimeout: 120_000 });

let cluster: Cluster<Broker>;
let call: Call;
beforeAll(async () => {
  cluster = await startCluster(inProcess(), { flags: { partitions: 1 } });
  call = grpcCalls(cluster.broker(0).gatewayAddress);
}, 120_000);
afterAll(() => cluster.stop());

const open = (): Client => connect(cluster.broker(0), { deadline: '1m' });
const millrace = (...argv: string[]): Promise<string> => millraceAt(cluster.broker(0).gatewayAddress, ...argv);
const enqueue = async (request: DeepPartial<EnqueueJobRequest>): Promise<bigint> =>
  (await call(JobsService.enqueueJob, EnqueueJobRequest.fromPartial(request))).processInstanceKey;

async function rest(method: string, path: string, body?: object): Promise<string> {
  const url = `http://${cluster.broker(0).restAddress}${path.startsWith('/v2') ? '' : '/millrace/v1'}${path}`;
  const response = await fetch(url, { method, body: body ? JSON.stringify(body) : null });
  const text = await response.text();
  expect(response.status, text).toBe(200);
  return text;
}

/** Fails the last attempt of the only job of a type, and tells how its run ends. */
async function endOf(client: Client, type: string): Promise<'fail' | 'incident'> {
  const [job] = await offered(client, type);
  await client.failJob({ jobKey: job!.key, leaseToken: job!.leaseToken, retries: 0 });
  const run = await client.runs.get(job!.processInstanceKey);
  expect(run?.state).toBe('failed');
  return run?.hasIncident ? 'incident' : 'fail';
}

type Entrance = (type: string, onExhausted: 'incident' | undefined) => Promise<unknown>;
const flagOf = (onExhausted: string | undefined): string[] => (onExhausted ? ['--on-exhausted', onExhausted] : []);
const optionsOf = (onExhausted: string | undefined) => onExhausted && { options: { failWhenExhausted: false } };

test.each<[string, Entrance]>([
  ['REST', (type, onExhausted) => rest('POST', '/enqueued-jobs', { type, onExhausted })],
  ['a batch of REST', (type, onExhausted) => rest('POST', '/enqueued-jobs/batch', { items: [{ type, onExhausted }] })],
  ['a message of REST', (type, onExhausted) => rest('POST', '/runs/messages', { type, id: 'a', name: 'go', orEnqueue: { onExhausted } })],
  [
    'a schedule of REST that is read and set again',
    async (id, onExhausted) => {
      await rest('PUT', '/schedules', { id, jobType: id, cron: '0 0 1 1 *', onExhausted });
      const read = JSON.parse(await rest('GET', `/schedules/item?id=${encodeURIComponent(id)}`)) as { readonly onExhausted: string };
      await rest('PUT', '/schedules', { id, jobType: id, cron: '0 0 1 1 *', onExhausted: read.onExhausted });
      return open().schedules.run(id);
    },
  ],
  ['the command', (type, onExhausted) => millrace('enqueue', type, ...flagOf(onExhausted))],
  ['a generated call', (type, onExhausted) => open().api.enqueueJob({ type, ...optionsOf(onExhausted) })],
])('a run from %s fails after its last attempt, unless it asks for an incident', async (name, start) => {
  for (const onExhausted of [undefined, 'incident'] as const) {
    const type = `${name} ${onExhausted}`.replaceAll(' ', '-');
    await start(type, onExhausted);
    expect(await endOf(open(), type)).toBe(onExhausted ?? 'fail');
  }
});

test('on the wire, a run without options has an incident, also as the retry of a canceled one', async () => {
  const client = open();
  const key = await enqueue({ type: 'bare' });
  expect(await endOf(client, 'bare')).toBe('incident');
  await client.runs.cancel(key);
  await client.runs.retry(key, { ifState: 'canceled' });
  expect(await endOf(client, 'bare')).toBe('incident');
});

test('on the wire, the latest call with a debounce or AFTER takes over the pending run', async () => {
  const client = open();
  const key = await enqueue({ type: 'latest', id: 'a', delayMs: 3_600_000n });
  expect(await enqueue({ type: 'latest', id: 'a', debounceMs: 3_600_000n })).toBe(key);
  const after = EnqueueJobRequest.fromPartial({ type: 'latest', id: 'a', variables: '{"n":3}', ifExists: IfExists.IF_EXISTS_AFTER });
  expect((await call(JobsService.enqueueJobs, { items: [after] })).results).toMatchObject([{ run: { processInstanceKey: key } }]);
  expect(await client.runs.get(key)).toMatchObject({ state: 'waiting', input: { n: 3 } });
});

test('on the wire, a failed run takes a message, and has a state unless the caller declines that', async () => {
  const processInstanceKey = await enqueue({ type: 'mailed', id: 'a', options: { failWhenExhausted: true } });
  expect(await endOf(open(), 'mailed')).toBe('fail');
  const message = SendToRunRequest.fromPartial({ ref: { type: 'mailed', id: 'a' }, name: 'go', orEnqueue: {} });
  expect(await call(RunsService.sendToRun, message)).toEqual({ key: processInstanceKey, enqueued: false });
  const asked = { processInstanceKey, waitMs: 0n };
  expect(await call(JobsService.getResult, asked)).toMatchObject({ state: ResultState.RESULT_STATE_FAILED });
  await expect(call(JobsService.getResult, { ...asked, acceptsFailed: false })).rejects.toThrow('but it has failed');
});

test('on the wire, an input has a limit', async () => {
  await expect(enqueue({ type: 'large', variables: JSON.stringify({ text: '€'.repeat(1_366_000) }) })).rejects.toThrow('at most 4096000');
});

test.each([
  [undefined, true],
  [false, false],
])('on the wire, a schedule with wait_when_suspended %s has %s', async (waitWhenSuspended, stored) => {
  const settings = { jobType: 'yearly', cron: '0 0 1 1 *', waitWhenSuspended };
  const { schedule } = await call(SchedulesService.setSchedule, SetScheduleRequest.fromPartial({ id: 'yearly', settings }));
  expect(schedule?.settings).toMatchObject({ waitWhenSuspended: stored, jobOptions: { failWhenExhausted: false, edition: undefined } });
});

test.each([
  ['nothing', {}, '{}'],
  ['value', { value: 5 }, '5'],
])('REST and the command do not show the kind of a result: %s', async (kind, plain, printed) => {
  const client = open();
  const { key } = await client.enqueue(kind);
  const [job] = await offered(client, kind);
  await client.completeJob({ jobKey: job!.key, leaseToken: job!.leaseToken, variables: { 'millrace:kind': kind, ...plain } });
  expect(JSON.parse(await rest('GET', `/process-instances/${key}/result?waitMs=50000`))).toHaveProperty('result', plain);
  expect(JSON.parse(await rest('GET', `/runs/item?key=${key}`))).toHaveProperty('result', plain);
  const variables = () => rest('POST', '/v2/variables/search', { filter: { processInstanceKey: key } }).then(JSON.parse);
  await expect.poll(variables, { timeout: 60_000 }).toMatchObject({ items: [{ value: JSON.stringify(plain) }] });
  expect((await millrace('result', key)).trim()).toBe(`0 ${printed}`);
  for (const argv of [['show'], ['runs', 'get']]) expect(await millrace(...argv, key)).toMatch(/^0 (?!.*millrace:kind)/s);
});
