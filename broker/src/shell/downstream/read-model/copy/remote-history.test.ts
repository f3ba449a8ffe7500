/** When a broker may give its replica away without a loss of history. */
import { expect, test } from 'vitest';
import { isCopied } from './remote-history.ts';

const own = { position: 500, completeSinceMs: 0, isKept: true };
const copying = { position: 0, completeSinceMs: 0, isKept: true };
const withoutReadModel = { position: 0, completeSinceMs: 0, isKept: false };
const problem = { problem: 'the read model is starting' };

test.each([
  ['another broker has all of it', own, [copying, own], true],
  ['the copy is under way', own, [copying], false],
  ['another broker began later', own, [{ ...own, completeSinceMs: 1_000 }], false],
  ['the others run without a read model', own, [withoutReadModel], true],
  ['one of the others does not answer', own, [withoutReadModel, problem], false],
  ['nobody else is known', own, [], false],
  ['this broker does not know its own yet', problem, [own], false],
  ['this broker has none', withoutReadModel, [copying], true],
] as const)('%s', (_, mine, others, expected) => {
  expect(isCopied(mine, others)).toBe(expected);
});
