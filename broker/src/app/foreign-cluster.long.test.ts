/** A cluster that speaks only Zeebe's protocol stands behind a proxy. It is a broker of this build behind a relay for that service. */

import {
  credentials,
  Client as GrpcClient,
  Server,
  ServerCredentials,
  type ServerWritableStream,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { type Client, createClient, type Job } from '@millrace/client';
import { GatewayService } from '@millrace/proto/gateway';
import { FleetClient } from '@millrace/proto/v1/fleet';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Fleet } from '../../../test/features/cluster/fleet.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import { after, between, file, message, referring, serviceTask, tag } from '../core/model/testing/bpmn-xml.ts';
import { unary } from '../shell/api/testing/fake-gateway.ts';
import { clusterOfKey } from '../shell/gateway/proxy/foreign/foreign-keys.ts';
import type { Broker } from './broker.ts';

const FOREIGN = 5;
const WAIT = { timeout: 10_000 };
const asIs = (bytes: Buffer): Buffer => bytes;
/** The methods that the foreign cluster was called with, without the probes. */
const calls: string[] = [];
let fleet: Fleet<Broker>;
let relay: Server;
let upstream: GrpcClient;
let admin: FleetClient;
let direct: Client;
let client: Client;

function openRelay(address: string): Promise<string> {
  upstream = new GrpcClient(address, credentials.createInsecure());
  const handlers: UntypedServiceImplementation = {};
  for (const [name, { path }] of Object.entries(GatewayService))
    handlers[name] = (call: ServerWritableStream<Buffer, Buffer>) => {
      if (name !== 'topology') calls.push(name);
      const passed = upstream.makeServerStreamRequest(path, asIs, asIs, call.request);
      passed.on('data', (bytes: Buffer) => call.write(bytes));
      passed.on('error', (error) => call.emit('error', error));
      passed.on('status', ({ code }) => code === 0 && passed.on('end', () => call.end()));
      call.on('cancelled', () => passed.cancel());
    };
  const raw = { responseStream: true, requestDeserialize: asIs, responseSerialize: asIs };
  relay.addService(Object.fromEntries(Object.entries(GatewayService).map(([name, method]) => [name, { ...method, ...raw }])), handlers);
  return new Promise((resolve) =>
    relay.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, port) => resolve(`127.0.0.1:${port}`)),
  );
}

/** A process that begins with `first`, and has a job whose type is its id. */
function model(id: string, first: readonly string[] = [], ...beside: readonly string[]) {
  const content =
    first.length === 0
      ? between(id, serviceTask(id))
      : [...first, serviceTask(id), tag('bpmn:sequenceFlow', { id: 'on', sourceRef: 'event', targetRef: id })];
  return { name: `${id}.bpmn`, content: file(content, ...beside).replace('id="process"', `id="${id}-process"`) };
}

async function jobsOf(type: string): Promise<Job[]> {
  const jobs: Job[] = [];
  for await (const job of client.activateJobs({ type, lease: '1h', max: 10, requestTimeout: '-1ms' })) jobs.push(job);
  return jobs;
}

const origin = (key: string): number => clusterOfKey(BigInt(key));
const create = (id: string) => client.createInstance({ processId: `${id}-process` });

// Each test has a fleet of its own, because some drain or lose the foreign cluster.
beforeEach(async () => {
  [fleet, relay] = [new Fleet(inProcess()), new Server()];
  calls.length = 0;
  // Both have the id 0, so the keys of the foreign one must be translated.
  const [own, old] = await Promise.all([fleet.addCluster({ readModel: 'off' }), fleet.addCluster({ readModel: 'off', clusterId: '0' })]);
  direct = createClient({ address: old.gatewayAddress, env: {}, retry: false });
  const proxy = await fleet.addProxy({ clusters: [own.gatewayAddress] });
  client = createClient({ address: proxy.gatewayAddress, env: {}, retry: false });
  await direct.deploy(model('old'));
  admin = new FleetClient(proxy.gatewayAddress, credentials.createInsecure());
  const cluster = { addresses: [await openRelay(old.gatewayAddress)], site: '', foreign: false };
  await expect(unary(admin, admin.addCluster, { cluster })).rejects.toThrow(/stay valid/);
  await unary(admin, admin.addCluster, { cluster: { ...cluster, foreignId: FOREIGN } });
  await vi.waitFor(() => create('old'), WAIT);
});

afterEach(async () => {
  await Promise.all([client?.close(), direct?.close()]);
  await fleet.stop();
  relay.forceShutdown();
  upstream?.close();
  admin?.close();
});

test('a job comes with translated keys, and keeps the lease that its worker asked for', async () => {
  const [job] = (await jobsOf('old')) as [Job];
  expect([job.key, job.processInstanceKey, job.processDefinitionKey, job.elementInstanceKey].map(origin)).toEqual(Array(4).fill(FOREIGN));
  expect(Number(job.deadline)).toBeGreaterThan(Date.now() + 3_500_000);
  expect(calls).not.toContain('updateJobTimeout');
  await client.setVariables({ elementInstanceKey: job.elementInstanceKey, variables: { seen: true } });
  await client.failJob({ jobKey: job.key, retries: 2 });
  expect(await jobsOf('old')).toMatchObject([{ key: job.key, retries: 2, variables: { seen: true } }]);
  await client.completeJob({ jobKey: job.key });
  await expect(client.completeJob({ jobKey: job.key })).rejects.toMatchObject({ code: 'NOT_FOUND' });
  await expect(client.completeUserTask({ userTaskKey: job.key as never })).rejects.toThrow(/is foreign.*own address/);
  const byKey = await client.createInstance({ processDefinitionKey: job.processDefinitionKey });
  await client.cancelInstance({ processInstanceKey: byKey.processInstanceKey });
});

test('the job stream extends and completes jobs of the foreign cluster', async () => {
  await direct.deploy(model('streamed'));
  const stream = await client.openJobStream();
  const got: Job[] = [];
  await stream.subscribe({ type: 'streamed', lease: '1h', credits: 1, onJobs: (jobs) => void got.push(...jobs) });
  const result = client.createInstance({ processId: 'streamed-process', awaitResult: true });
  await vi.waitFor(() => expect(got).toHaveLength(1), WAIT);
  const [job] = got as [Job];
  await stream.report({ kind: 'extend', jobKey: job.key, lease: '2h' });
  await stream.report({ kind: 'complete', jobKey: job.key, variables: { done: 1 } });
  expect(await result).toMatchObject({ variables: { done: 1 }, processInstanceKey: job.processInstanceKey });
  await stream.end();
});

test('a deployment reaches it with a version number of its own, and it gets only plain creates', async () => {
  await direct.deploy({ ...model('both'), content: `${model('both').content}\n` });
  await client.deploy(model('both'));
  const plain = await Promise.all([1, 2, 3, 4].map(() => create('both')));
  expect(new Set(plain.map(({ processInstanceKey, version }) => `${origin(processInstanceKey)} v${version}`))).toEqual(
    new Set(['0 v1', '5 v2']),
  );
  for (const special of [{ version: 1 }, { tags: ['a'] }, { requestId: 'r' }, { version: 1 }, { tags: ['a'] }])
    expect(origin((await client.createInstance({ processId: 'both-process', ...special })).processInstanceKey)).toBe(0);
});

test('a message or a signal that starts a process starts it once', async () => {
  const start = (kind: 'message' | 'signal') => [tag('bpmn:startEvent', { id: 'event' }, referring(kind, 'ref'))];
  await client.deploy([
    model('m', start('message'), message('ref', 'go')),
    model('s', start('signal'), tag('bpmn:signal', { id: 'ref', name: 'go' })),
  ]);
  await client.publishMessage({ name: 'go', correlationKey: '' });
  await client.broadcastSignal({ signalName: 'go' });
  expect([...(await jobsOf('m')), ...(await jobsOf('s'))].map(({ key }) => origin(key))).toEqual([0, 0]);
});

test('a draining one gets messages and signals, and neither instances nor deployments', async () => {
  const wait = (kind: 'message' | 'signal') => after('event', tag('bpmn:intermediateCatchEvent', { id: 'event' }, referring(kind, 'ref')));
  await direct.deploy([
    model('paid', wait('message'), message('ref', 'paid', '=id')),
    model('rung', wait('signal'), tag('bpmn:signal', { id: 'ref', name: 'ring' })),
  ]);
  for (const id of ['paid', 'rung']) await direct.createInstance({ processId: `${id}-process`, variables: { id: 'a' } });
  await client.deploy(model('both'));
  await unary(admin, admin.drainCluster, { clusterId: FOREIGN });
  calls.length = 0;
  await client.deploy(model('late'));
  await Promise.all([1, 2, 3].map(() => create('both')));
  await client.publishMessage({ name: 'paid', correlationKey: 'a' });
  await client.broadcastSignal({ signalName: 'ring' });
  expect(calls.filter((name) => name !== 'activateJobs')).toEqual(['publishMessage', 'broadcastSignal']);
  expect([...(await jobsOf('paid')), ...(await jobsOf('rung'))].map(({ key }) => origin(key))).toEqual([FOREIGN, FOREIGN]);
});

test('while it is down, messages are refused until it is declared lost, and the jobs of others come', async () => {
  await client.deploy(model('both'));
  await unary(admin, admin.drainCluster, { clusterId: FOREIGN });
  await create('both');
  relay.forceShutdown();
  const publish = () => client.publishMessage({ name: 'paid', correlationKey: 'b' });
  await vi.waitFor(() => expect(publish()).rejects.toThrow(/cannot catch up later.*clusters lost 5/), WAIT);
  expect((await jobsOf('both')).length).toBeGreaterThan(0);
  await unary(admin, admin.declareClusterLost, { clusterId: FOREIGN });
  await publish();
});
