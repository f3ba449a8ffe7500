/** The command stream, through a real gRPC client. */
import { on, once } from 'node:events';
import { credentials, status } from '@grpc/grpc-js';
import { CompleteJobRequest, CreateProcessInstanceRequest } from '@millrace/proto/gateway';
import { CommandStreamClient, type StreamCommandsResponse, type StreamedCommand, StreamedMethod } from '@millrace/proto/v1/command_stream';
import { expect, onTestFinished, test } from 'vitest';
import { wireKey } from '../../../core/protocol/key.ts';
import { event, rejection } from '../../gateway/service/testing/fake-partition.ts';
import { openFakeGateway } from '../testing/fake-gateway.ts';

const complete = (id: number): StreamedCommand => ({
  id,
  method: StreamedMethod.STREAMED_METHOD_COMPLETE_JOB,
  request: Buffer.from(CompleteJobRequest.encode(CompleteJobRequest.create({ jobKey: wireKey(1, id) })).finish()),
});

async function start() {
  const fake = await openFakeGateway();
  const client = new CommandStreamClient(fake.gateway.address, credentials.createInsecure());
  const stream = client.streamCommands();
  stream.on('error', () => undefined);
  onTestFinished(async () => {
    stream.cancel();
    client.close();
    await fake.close();
  });
  const messages = on(stream, 'data');
  const next = async (): Promise<StreamCommandsResponse> => ((await messages.next()).value as [StreamCommandsResponse])[0];
  expect(await next()).toEqual({ answers: [], closing: false });
  const run = async (commands: StreamedCommand[]) => {
    stream.write({ commands });
    const answers = [];
    while (answers.length < commands.length) answers.push(...(await next()).answers);
    return answers.sort((left, right) => left.id - right.id);
  };
  return { fake, stream, next, run };
}

test('each command gets the answer that its call would get, and a bad one harms no other', async () => {
  const { fake, run } = await start();
  fake.partition.script = (command) =>
    command.key === 2 ? rejection(command, 'NOT_FOUND', 'no such job') : event(command, 'COMPLETED', 1);
  const unknown = { ...complete(3), method: StreamedMethod.STREAMED_METHOD_UNSPECIFIED };
  expect(await run([complete(1), complete(2), unknown, { ...complete(4), request: Buffer.from([0x12, 0x7f]) }])).toMatchObject([
    { code: status.OK, trailerName: 'millrace-position', trailerValue: '1=1' },
    { code: status.NOT_FOUND, message: expect.stringContaining('no such job') },
    { code: status.UNIMPLEMENTED },
    { code: status.INVALID_ARGUMENT },
  ]);
  expect(fake.partition.commands.map(({ key }) => key)).toEqual([1, 2]);
});

test('a full gateway refuses creations', async () => {
  const { fake, run } = await start();
  fake.partition.isFull = true;
  const request = Buffer.from(CreateProcessInstanceRequest.encode(CreateProcessInstanceRequest.create({ bpmnProcessId: 'p' })).finish());
  const answers = await run([{ id: 1, method: StreamedMethod.STREAMED_METHOD_CREATE_PROCESS_INSTANCE, request }]);
  expect(answers).toMatchObject([{ code: status.RESOURCE_EXHAUSTED }]);
  expect(fake.partition.commands).toEqual([]);
});

test('the stream goes on after the largest message, and ends at a larger one', async () => {
  const { stream, run } = await start();
  const many = (count: number): StreamedCommand[] => Array.from({ length: count }, (_, index) => complete(index + 1));
  expect(await run(many(1000))).toHaveLength(1000);
  stream.write({ commands: many(1001) });
  expect(await once(stream, 'error')).toMatchObject([{ code: status.INVALID_ARGUMENT, details: expect.stringContaining('limit 1000') }]);
});

test('a gateway that shuts down says so, and answers the commands that are on their way', async () => {
  const { fake, stream, next, run } = await start();
  const closed = fake.gateway.close();
  expect(await next()).toEqual({ answers: [], closing: true });
  expect(await run([complete(1)])).toMatchObject([{ code: status.OK }]);
  stream.end();
  expect(await once(stream, 'status')).toMatchObject([{ code: status.OK }]);
  await closed;
});
