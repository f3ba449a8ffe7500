/** The places of a key under changes of the list: the design holds in every state of the model, and each shortcut fails. */
import { expect, test } from 'vitest';
import { explore, type Shortcut, type Start } from './places-model.ts';

const [MISSES, WAITS] = ['a message can miss its instance', 'an instance waits beside a message'];

const BREAKS: Readonly<Record<Shortcut, readonly [Start, string]>> = {
  'a new owner is a rival at once': ['the owner drains', MISSES],
  'a draining cluster gets no subscriptions': ['settled', MISSES],
  'a new place takes messages at once': ['settled', MISSES],
  'every cluster takes every message': ['settled', MISSES],
  'strays are not listed': ['earlier release', WAITS],
  'the home does not wait for the copies': ['settled', MISSES],
  'the home does not wait until all have the list': ['settled', MISSES],
  'a forced home trusts its list': ['settled', WAITS],
  'a former place stays one': ['the owner drains', 'too many copies'],
  'new weights do not wait for the copies': ['weighed', MISSES],
  'former weights are forgotten at once': ['weighed', MISSES],
};

test.each<Start>(['settled', 'weighed', 'the owner drains', 'earlier release'])(
  '%s: messages meet their instances, in two places at last',
  (start) => {
    const { failure, states } = explore(start);
    expect(failure).toBe('');
    expect(states).toBeGreaterThan(1_000);
  },
);

test.each(Object.entries(BREAKS))('refuted: %s', (shortcut, [start, breaks]) => {
  expect(explore(start, shortcut as Shortcut).failure).toMatch(`${breaks} after`);
});
