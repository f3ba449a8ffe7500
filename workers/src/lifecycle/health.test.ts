/** A worker is ready only while it can get jobs. */
import { expect, test } from 'vitest';
import { GatewayError } from '../connection/gateway.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { healthOf } from './health.ts';
import type { ClusterStatus, WorkerStatus } from './status.ts';

test('it is ready from the first answer of the broker to the drain, also while paused', async () => {
  const { timing, declare } = setUpWorker();
  const running = declare()
    .task('mail', () => ({}))
    .run();
  expect(running.health()).toEqual({ ready: false, problem: 'cluster default has not served the worker yet' });
  await timing.advance(31_000);
  expect(running.health()).toEqual({ ready: true });
  running.pause();
  await timing.advance(1_000);
  expect(running.health()).toEqual({ ready: true });
  const drained = running.drain();
  expect(running.health()).toEqual({ ready: false, problem: 'the worker is draining' });
  await closed(drained, timing);
});

test.each([0, 1_000])('paused %i ms after its start, it is ready whenever the broker returns, and takes no job', async (pauseAtMs) => {
  const { timing, gateway, declare } = setUpWorker({ jobStream: true });
  const running = declare()
    .task('mail', () => ({}))
    .run();
  if (pauseAtMs > 0) await timing.advance(pauseAtMs);
  running.pause();
  await timing.advance(1_000);
  expect(running.health()).toEqual({ ready: true });
  gateway.add('mail');
  gateway.fault('job-stream', 'UNAVAILABLE');
  gateway.endStreams(new GatewayError('UNAVAILABLE', 'gone'));
  await timing.advance(5_000);
  expect(running.health().ready).toBe(false);
  gateway.fault('job-stream', undefined);
  await timing.advance(15_000);
  expect(running.health()).toEqual({ ready: true });
  expect(gateway.heldMax).toBe(0);
  running.resume();
  await timing.advance(1_000);
  expect(gateway.commands).toMatchObject([{ command: { kind: 'complete' } }]);
  await closed(running.drain(), timing);
});

const cluster = (id: string, health: ClusterStatus['health'], ...states: readonly string[]): ClusterStatus =>
  ({ id, health, problem: 'no route', sources: states.map((state, at) => ({ type: `t${at}`, mode: 'job-stream', state })) }) as never;

test.each([
  [[cluster('a', 'down', 'open')], 'cluster a is down: no route'],
  [[cluster('a', 'up', 'open', 'refused')], "the source of 't1' in cluster a is refused"],
  [[cluster('a', 'down', 'lost'), cluster('b', 'up', 'lost')], "cluster a is down: no route; the source of 't0' in cluster b is lost"],
  [[cluster('a', 'down', 'lost'), cluster('b', 'up', 'open')], undefined],
])('one cluster must serve all job types: case %#', (clusters, problem) => {
  expect(healthOf({ state: 'running', clusters } as unknown as WorkerStatus)).toEqual({ ready: problem === undefined, problem });
});
