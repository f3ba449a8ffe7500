/** An exemption quotes the docs and covers only its span, and the loop lets no failure get lost. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { emptyWorld } from './empty-world.ts';
import * as exemptions from './exemptions.ts';
import type { World } from './world.ts';

test.each(Object.values(exemptions).flat())('the exemption $name quotes the docs', ({ sentence }) => {
  expect(readFileSync(new URL('../../../docs/reference/failure-modes.md', import.meta.url), 'utf8').replaceAll(/\s+/g, ' ')).toContain(
    sentence,
  );
});

test('an exemption covers the calls of its span, and is counted', async () => {
  const world = emptyWorld();
  const covered = [4, 5, 9, 10].map((atMs) => world.exempts(exemptions.LEASE_LOST, 'a call', atMs, [{ fromMs: 5, untilMs: 9 }]));
  expect(covered).toEqual([false, true, true, false]);
  expect((await world.run({}, async () => undefined)).marks).toEqual({ 'exempt.leaseLost': 2 });
});

test('a call that is excused at several looks counts once, and again after a recount', async () => {
  const world = emptyWorld();
  const excuse = (call: string): boolean =>
    world.exempts(exemptions.LEASE_LOST, call, [{ fromMs: 1, untilMs: 20 }], [{ fromMs: 5, untilMs: 9 }]);
  for (const call of ['late', 'lost']) excuse(call);
  world.recount(exemptions.LEASE_LOST);
  expect(['lost', 'lost'].map(excuse)).toEqual([true, true]);
  expect((await world.run({}, async () => undefined)).marks).toEqual({ 'exempt.leaseLost': 1 });
});

test.each<[string, (world: World) => unknown]>([
  ['a wait', (world) => world.until(() => false, 'a wait')],
  ['an answer', (world) => world.settled(new Promise(() => undefined), 'an answer')],
  ['an attempt', (world) => world.retry(() => 'an attempt')],
  ['no answer: the first attempt does not end', (world) => world.retry(() => new Promise(() => undefined))],
  ['a callback', (world) => world.fail(new Error('a callback'))],
  ['a check', (world) => world.add({ check: () => Promise.reject(new Error('a check')) })],
  ['a FAULT', (world) => world.cluster.story.push('a FAULT')],
])('%s fails the run', async (failure, script) => {
  const world = emptyWorld();
  expect((await world.run({}, async () => void (await script(world)))).failure).toBe(failure);
});
