/** Counts what an idle reader is sent. */
import { EventEmitter } from 'node:events';
import { expect, test } from 'vitest';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { ServerStreamingCall } from '../wire/calls.ts';
import { resumedStream } from './resumed-stream.ts';

test('an idle stream gets its cursor at every second step of the keepalive', () => {
  const [due, written] = [[] as (() => void)[], [] as unknown[]];
  const timers = { schedule: (_delayMs: number, run: () => void) => void due.push(run) };
  const context = { timers, cluster: {}, shuttingDown: new AbortController().signal } as unknown as ServiceContext;
  const call = Object.assign(new EventEmitter(), { request: { after: 'c' }, write: (response: unknown) => written.push(response) > 0 });
  const serve = resumedStream(
    () => new Promise(() => undefined),
    (cursor) => ({ cursor }),
  );
  serve(context)(call as unknown as ServerStreamingCall<{ after: string }, { cursor: string }>);
  for (let step = 0; step < 6; step++) due.shift()?.();
  expect(written).toEqual(Array(3).fill({ cursor: 'c' }));
});
