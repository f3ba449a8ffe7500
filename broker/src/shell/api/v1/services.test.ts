/** Records, admin and commands of millrace.v1 through real gRPC clients. */

import { type Client, credentials, type ServiceError, status } from '@grpc/grpc-js';
import { AdminClient, type GetStateHashResponse, type GetTopologyResponse } from '@millrace/proto/v1/admin';
import {
  CommandsClient,
  CreateProcessInstanceRequest,
  type CreateProcessInstanceResponse,
  type CreateProcessInstancesResponse,
} from '@millrace/proto/v1/commands';
import { type FollowResponse, RecordsClient } from '@millrace/proto/v1/records';
import { afterEach, expect, test, vi } from 'vitest';
import { until } from '../../../../../test/features/cluster/until.ts';
import { wireKey } from '../../../core/protocol/key.ts';
import type { AnyCommand, AnyRecord } from '../../../core/protocol/record.ts';
import { job } from '../../../core/protocol/values/job.ts';
import { event, FakePartition, recordOf, rejection } from '../../gateway/service/testing/fake-partition.ts';
import { SilentLeader } from '../../partition/replica/silent-leader.ts';
import { systemClock } from '../../platform/clock.ts';
import { createControlledClock } from '../../platform/controlled-clock.ts';
import { turn } from '../../platform/event-loop.ts';
import { type FakeGateway, openFakeGateway } from '../testing/fake-gateway.ts';

const open: { close(): unknown }[] = [];
afterEach(async () => {
  for (const held of open.splice(0)) await held.close();
});
async function start(...parameters: Parameters<typeof openFakeGateway>): Promise<FakeGateway> {
  const fake = await openFakeGateway(...parameters);
  open.push(fake);
  return fake;
}
function connect<C extends Client>(
  fake: FakeGateway,
  make: new (address: string, how: ReturnType<typeof credentials.createInsecure>) => C,
): C {
  const client = new make(fake.gateway.address, credentials.createInsecure());
  open.unshift(client);
  return client;
}
/** Makes a unary call of any service. Fields that the request leaves out have their default. */
function call<Response>(client: Client, method: string, request: object): Promise<Response> {
  return new Promise((resolve, reject) => {
    const run = Reflect.get(client, method) as (request: object, respond: (error: ServiceError | null, response: Response) => void) => void;
    run.call(client, request, (error, response) => (error === null ? resolve(response) : reject(error)));
  });
}

const complete: AnyCommand = { valueType: 'JOB', intent: 'COMPLETE', key: 5, value: { ...job.codec.initial, processInstanceKey: 9 } };
const record = (position: number, recordType: AnyRecord['recordType'] = 'EVENT'): AnyRecord => ({
  ...recordOf(complete, recordType, 'COMPLETED', 5, {}),
  position,
});

interface Followed {
  readonly answers: FollowResponse[];
  readonly ended: Promise<number>;
  cancel(): void;
}
function follow(client: RecordsClient, request: object): Followed {
  const stream = client.follow({
    partitionIds: [],
    after: [],
    follow: false,
    recordTypes: [],
    valueTypes: [],
    processInstanceKey: 0n,
    includeJson: false,
    batchMax: 0,
    ...request,
  });
  const answers: FollowResponse[] = [];
  stream.on('data', (answer: FollowResponse) => answers.push(answer));
  stream.on('error', () => undefined);
  const ended = new Promise<number>((resolve) => stream.on('status', ({ code }) => resolve(code)));
  return { answers, ended, cancel: () => stream.cancel() };
}
const positions = ({ answers }: Followed): number[] => answers.flatMap(({ records }) => records.map(({ position }) => Number(position)));

test('records are read from a position, filtered, and say how far they go', async () => {
  const fake = await start();
  const client = connect(fake, RecordsClient);
  fake.partition.append(record(4), record(5, 'COMMAND'), record(6));
  const all = follow(client, {});
  expect(await all.ended).toBe(status.OK);
  expect(positions(all)).toEqual([4, 5, 6]);
  expect(all.answers[0]).toMatchObject({ partitionId: 1, position: 3n, firstPosition: 4n, endPosition: 6n, records: [] });
  expect(all.answers.at(-1)).toMatchObject({ position: 6n });
  expect(all.answers[1]?.records[0]).toMatchObject({ key: wireKey(1, 5), valueType: 'JOB', intent: 'COMPLETED', json: '' });
  const after = follow(client, { after: [{ partitionId: 1, position: 5n }], includeJson: true });
  await after.ended;
  expect(positions(after)).toEqual([6]);
  expect(after.answers.at(-1)?.records[0]?.json).toContain('"position":6');
  const commands = follow(client, { recordTypes: [1] });
  await commands.ended;
  expect(positions(commands)).toEqual([5]);
  const instance = follow(client, { processInstanceKey: wireKey(1, 8) });
  await instance.ended;
  expect(positions(instance)).toEqual([]);
});

test('deleted records, partitions and value types that do not exist are refused', async () => {
  const fake = await start();
  const client = connect(fake, RecordsClient);
  fake.partition.append(record(4));
  expect(await follow(client, { after: [{ partitionId: 1, position: 1n }] }).ended).toBe(status.OUT_OF_RANGE);
  expect(await follow(client, { partitionIds: [9] }).ended).toBe(status.INVALID_ARGUMENT);
  expect(await follow(client, { valueTypes: ['NOTHING'] }).ended).toBe(status.INVALID_ARGUMENT);
});

test('a silent leader ends the reading of records with UNAVAILABLE, unless the reader follows', async () => {
  const fake = await start();
  const client = connect(fake, RecordsClient);
  fake.partition.append(record(1));
  for (const partition of fake.gateway.context.router.all)
    vi.spyOn(partition, 'refreshStatus').mockRejectedValue(new SilentLeader(1, 'no answer'));
  expect(await follow(client, {}).ended).toBe(status.UNAVAILABLE);
  const followed = follow(client, { follow: true });
  await expect.poll(() => positions(followed), { timeout: 30_000 }).toEqual([1]);
  followed.cancel();
});

test('following goes on until the reader disconnects or the gateway shuts down', async () => {
  const fake = await start();
  const client = connect(fake, RecordsClient);
  fake.partition.append(record(1));
  const followed = follow(client, { follow: true });
  await until(() => positions(followed).length >= 1);
  fake.partition.append(record(2));
  await until(() => positions(followed).length >= 2);
  // A partition that is added is followed, too.
  const added = new FakePartition(2);
  added.append(record(3));
  fake.gateway.context.router.partitions.add(added);
  await until(() => positions(followed).length >= 3);
  const closed = fake.gateway.close();
  expect(await followed.ended).toBe(status.UNAVAILABLE);
  await closed;
});

test('the topology shows positions, the state hash is that of a position', async () => {
  const fake = await start(2);
  const client = connect(fake, AdminClient);
  fake.partition.append(record(7));
  const topology = await call<GetTopologyResponse>(client, 'getTopology', { after: [] });
  expect(topology).toMatchObject({
    partitionCount: 2,
    brokers: [{ nodeId: 0, alive: true, replicas: [{ partitionId: 1, committedPosition: 7n }, { partitionId: 2 }] }],
  });
  const hash = (position: bigint, partitionId = 1, timeoutMs = 0n): Promise<GetStateHashResponse> =>
    call(client, 'getStateHash', { partitionId, position, timeoutMs });
  expect(await hash(0n)).toMatchObject({ hash: '00', position: { partitionId: 1, position: 7n } });
  await expect(hash(3n)).rejects.toMatchObject({ code: status.OUT_OF_RANGE });
  await expect(hash(9n, 1, 1n)).rejects.toMatchObject({ code: status.DEADLINE_EXCEEDED });
  await expect(hash(0n, 9)).rejects.toMatchObject({ code: status.NOT_FOUND });
  // The position is reached only after the gateway has looked for it.
  for (const seen of fake.gateway.context.router.all) {
    const refresh = seen.refreshStatus.bind(seen);
    vi.spyOn(seen, 'refreshStatus').mockImplementationOnce(async () => {
      await refresh();
      setImmediate(() => fake.partition.append(record(9)));
    });
  }
  expect(await hash(9n)).toMatchObject({ position: { position: 9n } });
});

const instance = {
  processDefinitionKey: 0n,
  bpmnProcessId: 'p',
  version: -1,
  variables: '',
  startInstructions: [],
  tenantId: '',
  runtimeInstructions: [],
  tags: [],
};
const create = (change: object = {}): object => ({
  instance,
  requestId: '',
  awaitResult: false,
  requestTimeoutMs: 0n,
  fetchVariables: [],
  ...change,
});

test('a create with a request id goes to the partition of that id, and the answer to a repeat says so', async () => {
  const fake = await start(3);
  const client = connect(fake, CommandsClient);
  for (const partition of fake.partitions) partition.script = (command) => event(command, 'CREATED', 5, { processInstanceKey: 6 });
  const answers: CreateProcessInstanceResponse[] = [];
  for (let count = 0; count < 3; count++) answers.push(await call(client, 'createProcessInstance', create({ requestId: 'r-1' })));
  expect(new Set(answers.map(({ processInstanceKey }) => processInstanceKey)).size).toBe(1);
  expect(answers[0]).toMatchObject({ repeated: false, positions: [{ position: 1n }] });
  const owner = fake.partitions.find(({ commands }) => commands.length > 0);
  expect(owner?.commands.every(({ value }) => 'requestId' in value && value.requestId === 'r-1')).toBe(true);
  const repeat = (command: AnyCommand): ReturnType<typeof event> => {
    const answer = event(command, 'CREATED', 5, { processInstanceKey: 6 });
    return answer.kind === 'record' ? { ...answer, record: { ...answer.record, sourcePosition: -1 } } : answer;
  };
  for (const partition of fake.partitions) partition.script = repeat;
  expect(await call(client, 'createProcessInstance', create({ requestId: 'r-1' }))).toMatchObject({ repeated: true });
  await expect(call(client, 'createProcessInstance', create({ requestId: 'x'.repeat(129) }))).rejects.toMatchObject({
    code: status.INVALID_ARGUMENT,
  });
});

test('a message and a correlation with a request id carry it on, and the answer to a repeat says so', async () => {
  const fake = await start(3);
  const client = connect(fake, CommandsClient);
  for (const partition of fake.partitions) partition.script = (command) => event(command, 'PUBLISHED', 5);
  const published = {
    message: { name: 'm', correlationKey: 'k', timeToLive: 0n, messageId: '', variables: '', tenantId: '' },
    requestId: 'r',
  };
  expect(await call(client, 'publishMessage', published)).toMatchObject({ repeated: false });
  for (const partition of fake.partitions)
    partition.script = (command) => {
      const answer = event(command, 'CORRELATED', 5);
      return answer.kind === 'record' ? { ...answer, record: { ...answer.record, sourcePosition: -1 } } : answer;
    };
  const correlated = { name: 'm', correlationKey: 'k', variables: '', tenantId: '', requestId: 'r' };
  expect(await call(client, 'correlateMessage', correlated)).toMatchObject({ repeated: true });
  const commands = fake.partitions.flatMap((partition) => partition.commands);
  expect(commands.map(({ value }) => 'requestId' in value && value.requestId)).toEqual(['r', 'r']);
  await expect(call(client, 'correlateMessage', { ...correlated, requestId: 'x'.repeat(129) })).rejects.toMatchObject({
    code: status.INVALID_ARGUMENT,
  });
});

test('many creates in one call succeed and fail by themselves', async () => {
  const fake = await start();
  const client = connect(fake, CommandsClient);
  fake.partition.script = (command) =>
    command.valueType === 'PROCESS_INSTANCE_CREATION' && command.value.bpmnProcessId === 'q'
      ? rejection(command, 'NOT_FOUND', 'no such process')
      : event(command, 'CREATED', 5, { processInstanceKey: 6 });
  const items = [
    create(),
    create({ instance: { ...instance, bpmnProcessId: 'q' } }),
    create({ awaitResult: true }),
    create({ instance: { ...instance, variables: '[' } }),
  ];
  const { results, positions: tokens } = await call<CreateProcessInstancesResponse>(client, 'createProcessInstances', { items });
  expect(results.map(({ code }) => code)).toEqual([0, 5, 3, 3]);
  expect(tokens).toEqual([{ partitionId: 1, position: 1n }]);
  await expect(call(client, 'createProcessInstances', { items: [] })).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
  const { byCode } = fake.gateway.metrics.method('v1.CreateProcessInstances');
  expect([byCode[status.OK], byCode[status.INVALID_ARGUMENT]]).toEqual([1, 1]);
});

test('the rest of many instances is refused at once when all partitions have become full', async () => {
  const fake = await start();
  const { router } = fake.gateway.context;
  const route = router.next.bind(router);
  const routed = vi.spyOn(router, 'next').mockImplementation(() => {
    if (routed.mock.calls.length === 10) for (const partition of router.all) vi.spyOn(partition, 'isFull', 'get').mockReturnValue(true);
    return route();
  });
  const item = CreateProcessInstanceRequest.fromPartial({ instance: { bpmnProcessId: 'order', version: -1 } });
  const items = Array.from({ length: 600 }, () => item);
  const { results } = await call<CreateProcessInstancesResponse>(connect(fake, CommandsClient), 'createProcessInstances', { items });
  expect(fake.partition.commands).toHaveLength(10);
  expect(results.slice(10).map(({ code }) => code)).toEqual(Array(590).fill(status.RESOURCE_EXHAUSTED));
});

test('other work gets turns while many instances are submitted', async () => {
  const fake = await start();
  const { router } = fake.gateway.context;
  const route = router.next.bind(router);
  let submitted: Promise<number> | undefined;
  // The gateway counts, because the partition may be on another member.
  const routed = vi.spyOn(router, 'next').mockImplementation(() => {
    submitted ??= turn().then((): number => routed.mock.calls.length);
    return route();
  });
  const item = CreateProcessInstanceRequest.fromPartial({ instance: { bpmnProcessId: 'order', version: -1 } });
  const items = Array.from({ length: 600 }, () => item);
  await call(connect(fake, CommandsClient), 'createProcessInstances', { items });
  expect([await submitted, fake.partition.commands.length]).toEqual([250, 600]);
});

test('user tasks, jobs and ad-hoc elements are addressed by key', async () => {
  const fake = await start();
  const client = connect(fake, CommandsClient);
  const key = wireKey(1, 7);
  await call(client, 'completeUserTask', { userTaskKey: key, variables: '{"a":1}', action: '' });
  await call(client, 'assignUserTask', { userTaskKey: key, assignee: 'anna', allowOverride: false, action: '' });
  await call(client, 'updateUserTask', { userTaskKey: key, changes: { priority: 7 }, action: '' });
  await call(client, 'updateJob', { jobKey: key, retries: 2 });
  await call(client, 'activateAdHocElements', {
    adHocSubProcessInstanceKey: key,
    elements: [{ elementId: 'a', variables: '' }],
    cancelRemainingInstances: false,
  });
  expect(fake.partition.commands.map(({ valueType, intent, key: counter }) => `${valueType} ${intent} ${counter}`)).toEqual([
    'USER_TASK COMPLETE 7',
    'USER_TASK CLAIM 7',
    'USER_TASK UPDATE 7',
    'JOB UPDATE 7',
    'AD_HOC_SUB_PROCESS_INSTRUCTION ACTIVATE 7',
  ]);
  expect(fake.partition.commands[2]?.value).toMatchObject({ priority: 7, changedAttributes: ['priority'] });
  for (const [method, request] of [
    ['claimUserTask', { userTaskKey: key, assignee: '', action: '' }],
    ['updateUserTask', { userTaskKey: key, action: '' }],
    ['updateJob', { jobKey: key }],
    ['activateAdHocElements', { adHocSubProcessInstanceKey: key, elements: [], cancelRemainingInstances: false }],
    ['correlateMessage', { name: '', correlationKey: '', variables: '', tenantId: '', requestId: '' }],
  ] as const)
    await expect(call(client, method, request)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
});

test('the clock moves only when it is controlled', async () => {
  const plain = connect(await start(), CommandsClient);
  await expect(call(plain, 'pinClock', { timeMs: 1n })).rejects.toMatchObject({ code: status.FAILED_PRECONDITION });
  const clock = createControlledClock(systemClock);
  const fake = await start(1, { clock, clockControl: clock });
  const client = connect(fake, CommandsClient);
  expect(await call(client, 'pinClock', { timeMs: 1000n })).toMatchObject({ timeMs: 1000n, positions: [{ partitionId: 1, position: 1n }] });
  expect(await call(client, 'advanceClock', { durationMs: 500n })).toMatchObject({ timeMs: 1500n });
  await expect(call(client, 'advanceClock', { durationMs: -1n })).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
  await call(client, 'resetClock', {});
  expect(fake.partition.commands.map(({ intent }) => intent)).toEqual(['PIN', 'ADVANCE', 'RESET']);
  expect(fake.partition.commands[1]?.value).toEqual({ time: 1500 });
  expect(clock.nowMs()).toBeGreaterThan(1500);
});
