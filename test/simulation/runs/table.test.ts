/** Every cell of the table holds on a broker, and the page on jobs shows the table. `-u` rewrites that part of the page. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { code, table } from '../../../tools/docs/markdown.ts';
import {
  CELLS,
  callsFor,
  EFFECTS,
  type Effect,
  ENQUEUES,
  effectOf,
  isIdle,
  nameOf,
  REPAIRS,
  RUN_CALLS,
  SENDS,
  SEQUENCES,
  STATES,
  type State,
} from './table.ts';
import type { WalkPlan } from './walk.ts';
import { calmWalks } from './walk-stages.ts';

const PAGE = new URL('../../../docs/reference/jobs.md', import.meta.url).pathname;
const BEGIN = '<!-- Generated from test/simulation/runs/table.ts: npx vitest run test/simulation/runs/table.test.ts -u -->';
const END = '<!-- End of the generated tables -->';

/** What the page calls the effects whose names do not speak for themselves. */
const LABELS: Partial<Record<Effect, string>> = {
  refuses: 'ALREADY_EXISTS',
  misses: 'NOT_FOUND',
  declines: 'FAILED_PRECONDITION',
  follows: 'starts next',
  joins: 'appends',
  recalls: 'same response',
  ignores: 'no effect',
  offers: 'runs now',
  repeats: 'starts over',
};

/** The page leaves out the rules of format 0, and the second field for the name of a message. */
const HIDDEN_CALLS = ['after', 'debounce', 'send + alias', 'orEnqueue + alias'];
const HIDDEN_EFFECT: Effect = 'updates';
const HEADINGS: Readonly<Record<string, string>> = { 'after + latest': 'after', 'after + debounce': 'debounce' };

const labelOf = (effect: Effect): string => LABELS[effect] ?? effect;

function markdownOf(head: string, { calls, rows }: { calls: readonly string[]; rows: Record<State, readonly Effect[]> }): string {
  const isShown = (_: unknown, column: number): boolean => !HIDDEN_CALLS.includes(calls[column] ?? '');
  return table(
    [head, ...calls.filter(isShown).map((call) => code([HEADINGS[call] ?? call]))],
    Object.entries(STATES).map(([state, title]) => [title, ...rows[state as State].filter(isShown).map(labelOf)]),
  );
}

/** Calls that change nothing share a walk with one that does. */
function plansFor(state: State, isSequence: boolean): WalkPlan[] {
  const calls = callsFor(isSequence).filter((call) => !isSequence || !callsFor(false).includes(call));
  const idleCalls = calls.filter((call) => isIdle(effectOf({ call, state })));
  return calls
    .filter((call) => !idleCalls.includes(call))
    .map((call, index) => ({ first: { call, state }, isSequence, before: index === 0 ? idleCalls : [], randomSteps: 0, pauseMsMax: 0 }));
}

test('the walks of a fixed seed draw every cell, and each holds', { timeout: 600_000 }, async () => {
  const plans = (Object.keys(STATES) as State[]).flatMap((state) => [...plansFor(state, false), ...plansFor(state, true)]);
  const { failure, cells } = await calmWalks(createSeededRandom(1), plans);
  expect(failure).toBe('');
  expect(CELLS.map(nameOf).filter((name) => !cells.has(name))).toEqual([]);
});

test.each(['retry', 'retryAll'] as const)('%s brings the messages that a failed run has taken', { timeout: 600_000 }, async (call) => {
  const plan: WalkPlan = {
    before: ['send + alias', 'orEnqueue + alias'],
    first: { call, state: 'failed' },
    randomSteps: 0,
    pauseMsMax: 0,
  };
  expect(await calmWalks(createSeededRandom(1), [plan])).toMatchObject({ failure: '', marks: { walks: 1 } });
});

test('a retry leaves a failed run whose work a later one has done', { timeout: 600_000 }, async () => {
  const plan: WalkPlan = { earlier: 'failed', first: { call: 'retry', state: 'completed' }, randomSteps: 0, pauseMsMax: 0 };
  expect(await calmWalks(createSeededRandom(1), [plan])).toMatchObject({ failure: '', marks: { walks: 1 } });
});

test('a failed run takes messages after a retry that was refused', { timeout: 600_000 }, async () => {
  const first = { call: 'retry + input', state: 'waiting' } as const;
  const plan: WalkPlan = { earlier: 'failed', first, after: ['send + alias'], randomSteps: 0, pauseMsMax: 0 };
  expect(await calmWalks(createSeededRandom(1), [plan])).toMatchObject({ failure: '', marks: { walks: 1 } });
});

test.each(['brief', 'default'] as const)('runs that have ended in any way stay for their %s keep', { timeout: 600_000 }, async (keep) => {
  const plans = (['sleeping', 'failed', 'completed'] as const).map((state) => ({
    first: { call: 'replace', state } as const,
    keep,
    randomSteps: 0,
    pauseMsMax: 0,
  }));
  expect(await calmWalks(createSeededRandom(1), plans)).toMatchObject({ failure: '', marks: { walks: plans.length } });
});

test('the page on jobs shows the table', async () => {
  const page = readFileSync(PAGE, 'utf8');
  const tables = [
    markdownOf('`enqueue`, by existing run', ENQUEUES),
    markdownOf('`enqueue` in a sequence, by existing run', SEQUENCES),
    markdownOf('`client.runs`, by state', RUN_CALLS),
    markdownOf('`runs.send`, by state', SENDS),
    markdownOf('`client.runs`, by state', REPAIRS),
    table(
      ['Effect', 'Meaning'],
      Object.entries(EFFECTS).flatMap(([effect, meaning]) => (effect === HIDDEN_EFFECT ? [] : [[labelOf(effect as Effect), meaning]])),
    ),
  ];
  await expect([page.slice(0, page.indexOf(BEGIN)) + BEGIN, ...tables, page.slice(page.indexOf(END))].join('\n\n')).toMatchFileSnapshot(
    PAGE,
  );
});
