/** When a client sends its commands on a stream, and what becomes of them when that fails. */
import { Metadata, type ServerDuplexStream } from '@grpc/grpc-js';
import { PublishMessageRequest, PublishMessageResponse } from '@millrace/proto/gateway';
import { type StreamCommandsRequest, type StreamCommandsResponse, StreamedAnswer } from '@millrace/proto/v1/command_stream';
import { afterEach, expect, test, vi } from 'vitest';
import { fault, type StubGateway, startStubGateway } from '../../test/stub-gateway.ts';
import { type Client, createClient } from '../client.ts';
import type { CallOptions } from '../options.ts';

type Call = ServerDuplexStream<StreamCommandsRequest, StreamCommandsResponse>;
const open: { client?: Client; stub?: StubGateway } = {};
const [BY_CALL, BY_STREAM] = ['1', '2'];
const POLLING = { timeout: 20_000, interval: 1 };

afterEach(async () => {
  await open.client?.close({ grace: 0 });
  open.stub?.stop();
});

/** The key of a message tells how it has come. `special` is called for a streamed message with the name 'special'. */
async function start(special: (call: Call, id: number) => void = () => {}, { isMillrace = true, streamsMax = Infinity } = {}) {
  const streams: Call[] = [];
  const ended: Call[] = [];
  const bytes = new Map<Call, number>();
  const response = Buffer.from(PublishMessageResponse.encode({ key: BigInt(BY_STREAM), tenantId: '' }).finish());
  const streamCommands = (call: Call): void => {
    streams.push(call);
    call.on('error', () => {});
    if (streams.length > streamsMax) return void call.emit('error', fault('UNIMPLEMENTED'));
    call.write({ answers: [], closing: false });
    call.on('end', () => ended.push(call));
    call.on('data', ({ commands }: StreamCommandsRequest) => {
      for (const { id, request } of commands) {
        bytes.set(call, (bytes.get(call) ?? 0) + request.length);
        const answer = StreamedAnswer.create({ id, response, trailerName: 'millrace-position', trailerValue: '1=8' });
        if (PublishMessageRequest.decode(request).name === 'special') special(call, id);
        else call.write({ answers: [answer], closing: false });
      }
    });
  };
  const trailer = Metadata.fromHttp2Headers(isMillrace ? { 'millrace-position': '1=7' } : {});
  open.stub = await startStubGateway({
    unary: { publishMessage: () => ({ key: BigInt(BY_CALL), tenantId: '' }) },
    trailer,
    streamCommands,
  });
  const client = createClient({ address: open.stub.address, env: {}, retry: false, headers: { team: 'a' } });
  open.client = client;
  const publish = (name = 'usual', options?: CallOptions) => client.publishMessage({ name, timeToLive: 0 }, options);
  const burst = () => Promise.all(Array.from({ length: 20 }, () => publish()));
  /** A stream may end at any time, so a command is repeated until it has not gone by a call. */
  const streamed = (name: string, options?: () => CallOptions): Promise<unknown> =>
    vi.waitFor(async () => {
      await burst();
      const result = await publish(name, options?.()).catch((error: unknown) => error);
      expect(result).not.toMatchObject({ messageKey: BY_CALL });
      return result;
    }, POLLING);
  return { publish, burst, streamed, streams, ended, bytes };
}

test('frequent commands go on a stream with their metadata, which ends by itself', async () => {
  const { streamed, streams, ended } = await start();
  expect(await streamed('usual')).toMatchObject({ messageKey: BY_STREAM, positions: [{ partitionId: 1, position: '8' }] });
  expect(streams[0]?.metadata.get('team')).toEqual(['a']);
  await vi.waitFor(() => expect(ended).not.toEqual([]), POLLING);
});

test('a burst after a pause waits for the next stream', async () => {
  const { streamed, burst, streams, ended } = await start();
  await streamed('usual');
  await vi.waitFor(() => expect(ended).toHaveLength(streams.length), POLLING);
  expect((await burst()).filter(({ messageKey }) => messageKey === BY_STREAM).length).toBeGreaterThan(10);
});

test('commands that wait for a stream become calls if the gateway refuses it', async () => {
  const { burst, streams } = await start(undefined, { streamsMax: 1 });
  await vi.waitFor(() => burst().then(() => expect(streams).not.toEqual([])), POLLING);
  // The first stream ends by its age. A lost command would reject its burst.
  while (streams.length < 2) expect(await burst()).toHaveLength(20);
  expect(new Set((await burst()).map(({ messageKey }) => messageKey))).toEqual(new Set([BY_CALL]));
});

test('a command with other metadata or a short deadline has a call of its own', async () => {
  const { streamed, publish } = await start();
  await streamed('usual');
  const results = await Promise.allSettled([publish('usual', { headers: { team: 'b' } }), publish('usual', { deadline: 900 })]);
  expect(results).not.toContainEqual({ status: 'fulfilled', value: expect.objectContaining({ messageKey: BY_STREAM }) });
});

test('a stream carries less than the 1 MiB that nginx allows a call', async () => {
  const { streamed, publish, bytes } = await start();
  await streamed('usual');
  await Promise.all(Array.from({ length: 12 }, () => publish('x'.repeat(200_000))));
  expect(Math.max(...bytes.values())).toBeGreaterThan(200_000);
  expect(Math.max(...bytes.values())).toBeLessThan(1024 * 1024);
});

test.each([
  ['of another product is never asked for a stream', { isMillrace: false }, 0],
  ['without streams is asked once', { streamsMax: 0 }, 1],
])('a gateway %s, and loses no command', async (_name, kind, asked) => {
  const { burst, streams } = await start(undefined, kind);
  for (let round = 0; round < 4 || streams.length < asked; round++)
    expect(new Set((await burst()).map(({ messageKey }) => messageKey))).toEqual(new Set([BY_CALL]));
  expect(streams).toHaveLength(asked);
});

test('a refusal on the stream is the error of its command', async () => {
  const { streamed } = await start((call, id) =>
    call.write({ answers: [StreamedAnswer.create({ id, code: 6, message: 'published before' })], closing: false }),
  );
  expect(await streamed('special')).toMatchObject({ code: 'ALREADY_EXISTS', details: { reason: 'published before' } });
});

test('a command that the stream does not carry becomes a call', async () => {
  let refusals = 0;
  const { burst, publish } = await start((call, id) => {
    refusals++;
    call.write({ answers: [StreamedAnswer.create({ id, code: 12 })], closing: false });
  });
  while (refusals === 0) expect(await burst().then(() => publish('special'))).toMatchObject({ messageKey: BY_CALL });
});

test('the outcome of a command is unknown when its stream ends, whatever the status', async () => {
  const { streamed } = await start((call) => call.emit('error', fault('RESOURCE_EXHAUSTED')));
  expect(await streamed('special')).toMatchObject({ code: 'UNAVAILABLE', retryable: false });
});

test('a command without an answer ends by its signal and by its deadline', async () => {
  let abort = new AbortController();
  const { streamed } = await start(() => abort.abort());
  expect(await streamed('special', () => ({ signal: (abort = new AbortController()).signal }))).toMatchObject({ code: 'CANCELLED' });
  expect(await streamed('special', () => ({ deadline: 1_050 }))).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
});

test('a stream whose gateway is closing takes no more commands', async () => {
  const { streamed, publish } = await start((call, id) => call.write({ answers: [StreamedAnswer.create({ id })], closing: true }));
  await streamed('special');
  expect(await publish()).toMatchObject({ messageKey: BY_CALL });
});
