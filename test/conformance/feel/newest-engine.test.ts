/**
 * Compares our results of FEEL expressions with recorded results of the newest FEEL engine.
 * FEEL_ENGINE=compare or FEEL_ENGINE=record runs that engine (README.md).
 */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import recorded from './newest-answers.json' with { type: 'json' };
import { answerNewest, answerOurs } from './newest-engine.ts';
import { drawQuery, type Query } from './random-expression.ts';
import { writtenQueries } from './written-queries.ts';

/** Drawn queries whose answers are recorded. */
const recordedSeeds = 1_500;
/** Time for asking the engine itself, in milliseconds. */
const liveTimeoutMs = 3_600_000;

const { FEEL_ENGINE, FROM = '1', SEEDS = '1000' } = process.env;
const drawn = (from: number, count: number): readonly Query[] => Array.from({ length: count }, (_, i) => drawQuery(from + i));
const sample = [...writtenQueries, ...drawn(1, recordedSeeds)];

interface Difference {
  readonly query: Query;
  readonly newest: string;
  readonly ours: string;
}

/** Where the newest engine refuses an expression or breaks off, ours may have an answer. */
function differences(queries: readonly Query[], answers: readonly string[]): readonly Difference[] {
  return queries
    .map((query, i) => ({ query, newest: answers[i] ?? 'no answer', ours: answerOurs(query) }))
    .filter(({ newest, ours }) => newest !== ours && newest !== 'not accepted' && newest !== 'not evaluated');
}

test.runIf(FEEL_ENGINE === 'record')('record the answers anew', { timeout: liveTimeoutMs }, async () => {
  const answers = await answerNewest(sample);
  expect(answers).toHaveLength(sample.length);
  const lines = sample.map(({ of }, i) => `    ${JSON.stringify([of, answers[i]])}`);
  writeFileSync(
    new URL('./newest-answers.json', import.meta.url),
    `{\n  "recordedWith": "org.camunda.feel:feel-engine 1.22.1",\n  "answers": [\n${lines.join(',\n')}\n  ]\n}\n`,
  );
});

test.runIf(FEEL_ENGINE === 'compare')('ours answers new queries as the engine does', { timeout: liveTimeoutMs }, async () => {
  const queries = drawn(Number(FROM), Number(SEEDS));
  expect(differences(queries, await answerNewest(queries))).toEqual([]);
});

test.runIf(FEEL_ENGINE === undefined)('the recorded answers are those of these queries', () => {
  expect(recorded.answers.map(([of]) => of)).toEqual(sample.map(({ of }) => of));
});

test.runIf(FEEL_ENGINE === undefined)('ours answers them in the same way', () => {
  const answers = recorded.answers.map(([, answer]) => answer ?? '');
  expect(differences(sample, answers)).toEqual([]);
});
