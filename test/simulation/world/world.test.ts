/** An exemption quotes the docs and covers only its span, and the loop lets no failure get lost. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { createSimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import * as exemptions from './exemptions.ts';
import { World } from './world.ts';

function newWorld(): World {
  const random = createSeededRandom(1);
  return new World({ scheduler: createSimScheduler(random), story: [] }, random, { workMs: () => 10, pollMs: 10, waitMsMax: 100 });
}

test.each(Object.values(exemptions))('the exemption $name quotes the docs', ({ sentence }) => {
  expect(readFileSync(new URL('../../../docs/guide/failures.md', import.meta.url), 'utf8').replaceAll(/\s+/g, ' ')).toContain(sentence);
});

test('an exemption covers the calls of its span, and is counted', async () => {
  const world = newWorld();
  const covered = [4, 5, 9, 10].map((atMs) => world.exempts(exemptions.LEASE_LOST, 'a call', atMs, [{ fromMs: 5, untilMs: 9 }]));
  expect(covered).toEqual([false, true, true, false]);
  expect((await world.run({}, async () => undefined)).marks).toEqual({ 'exempt.leaseLost': 2 });
});

test.each<[string, (world: World) => unknown]>([
  ['a wait', (world) => world.until(() => false, 'a wait')],
  ['an answer', (world) => world.settled(new Promise(() => undefined), 'an answer')],
  ['a callback', (world) => world.fail(new Error('a callback'))],
  ['a check', (world) => world.add({ check: () => Promise.reject(new Error('a check')) })],
  ['a FAULT', (world) => world.cluster.story.push('a FAULT')],
])('%s fails the run', async (failure, script) => {
  const world = newWorld();
  expect((await world.run({}, async () => void (await script(world)))).failure).toBe(failure);
});
