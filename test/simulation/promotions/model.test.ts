/** Moves and promotions together: the design holds in every state of the model, and each shortcut fails. */
import { expect, test } from 'vitest';
import { explore, type Shortcut } from './model.ts';

const BREAKS: Readonly<Record<Shortcut, string>> = {
  'the source sends before it has archived': 'runs twice',
  'the target answers before it has archived': 'runs twice',
  'a subscription is readdressed before the arrival is archived': 'messages go astray',
  'the barrier does not look for the fence': 'runs twice',
  'the standby reads the archive before it writes the fence': 'runs twice',
  'the standby is promoted as it is': 'runs twice',
  'the source thaws when the target is promoted': 'runs twice',
  'a planned promotion does not stop the intake': 'planned loss',
};

test('with an output commit and a fence, exactly one copy of a moving instance runs after any promotions', () => {
  expect(explore()).toEqual({ failure: '', states: 19_021 });
});

test.each(Object.entries(BREAKS))('refuted: %s', (shortcut, breaks) => {
  expect(explore(shortcut as Shortcut).failure).toMatch(`${breaks} after`);
});
