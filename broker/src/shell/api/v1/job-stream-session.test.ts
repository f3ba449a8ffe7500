/** When a session submits outcomes. The call is a stand-in, so that each test decides what arrives in one round of the event loop. */
import { WorkRequest } from '@millrace/proto/v1/job_stream';
import { expect, onTestFinished, test } from 'vitest';
import { wireKey } from '../../../core/protocol/key.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import { openFakeGateway } from '../testing/fake-gateway.ts';
import type { Credentials } from '../wire/calls.ts';
import { StreamingCall } from '../wire/streaming-call.ts';
import { JobStreamSession } from './job-stream-session.ts';

const nothing = (): void => {};

async function openSession() {
  const fake = await openFakeGateway(1);
  const output = { credentials: {} as Credentials, sendHeaders: nothing, sendMessage: () => true, finish: nothing, setPaused: nothing };
  const call = new StreamingCall(output, undefined);
  new JobStreamSession(call as never, fake.gateway.context, 0).start();
  onTestFinished(() => {
    call.emit('cancelled');
    return fake.close();
  });
  const complete = (...keys: number[]): void => {
    const outcomes = keys.map((key) => ({ jobKey: wireKey(1, key), complete: {} }));
    call.emit('data', WorkRequest.fromPartial({ outcomes: { outcomes } }));
  };
  return { call, complete, submitted: () => fake.partition.commands.map(({ key }) => key) };
}

test('a lone outcome waits for the end of the round', async () => {
  const { complete, submitted } = await openSession();
  complete(1);
  expect(submitted()).toEqual([]);
  await new Promise<void>(atEndOfRound);
  expect(submitted()).toEqual([1]);
});

test('several outcomes do not wait, and do not overtake it', async () => {
  const { complete, submitted } = await openSession();
  complete(1);
  complete(2, 3);
  complete(4);
  expect(submitted()).toEqual([1, 2, 3, 4]);
});

test.each(['cancelled', 'end'])('it is submitted at once after %s, before any job goes back', async (event) => {
  const { call, complete, submitted } = await openSession();
  complete(1);
  call.emit(event);
  expect(submitted()).toEqual([1]);
  await new Promise<void>(atEndOfRound);
  expect(submitted()).toEqual([1]);
});
