/** A proxy keeps one stream of notices open to each of our clusters that is up. */
import { expect, test } from 'vitest';
import { type Status, status } from '../../../core/protocol/status.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../platform/simulated/sim-timers.ts';
import type { StreamListener } from '../fleet/channel.ts';
import type { ProxiedCluster } from './clusters.ts';
import { fleetCancelFeed, REOPEN_MS, REOPEN_REFUSED_MS } from './fleet-cancel-feed.ts';

function fakeCluster(foreignJobs?: object) {
  const open = new Set<StreamListener<unknown>>();
  const stream = (_method: unknown, listener: StreamListener<unknown>) => {
    open.add(listener);
    return { write: () => undefined, end: () => undefined, cancel: () => open.delete(listener) };
  };
  const end = (code: Status): void => {
    for (const listener of open) listener.ended({ code, problem: '', isAnswer: true, isUnwritten: false });
    open.clear();
  };
  return { health: 'up', foreignJobs, channel: { stream }, open, end };
}

test('follows health, opens a stream again, and leaves a cluster of an older build alone for a while', async () => {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const [own, foreign] = [fakeCluster(), fakeCluster({})];
  let changed = (): void => undefined;
  const onChange = (listener: () => void) => {
    changed = listener;
    return () => undefined;
  };
  const clusters = { all: [own, foreign] as unknown as ProxiedCluster[], onChange };
  const stop = fleetCancelFeed(clusters, createSimTimers(scheduler))(undefined, () => undefined);
  const openAfter = async (ms: number): Promise<number> => {
    await scheduler.runFor(ms);
    return own.open.size;
  };
  expect([own.open.size, foreign.open.size]).toEqual([1, 0]);
  own.end(status.UNAVAILABLE);
  expect(await openAfter(2 * REOPEN_MS)).toBe(1);
  own.end(status.UNIMPLEMENTED);
  expect([await openAfter(REOPEN_REFUSED_MS / 2), await openAfter(REOPEN_REFUSED_MS)]).toEqual([0, 1]);
  own.health = 'down';
  changed();
  expect(await openAfter(REOPEN_REFUSED_MS)).toBe(0);
  own.health = 'up';
  changed();
  expect(own.open.size).toBe(1);
  own.end(status.UNAVAILABLE);
  stop();
  expect(await openAfter(REOPEN_REFUSED_MS)).toBe(0);
});
