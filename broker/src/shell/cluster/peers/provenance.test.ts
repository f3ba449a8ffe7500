/** Tests which data folders are taken for those of another cluster. */
import { expect, test } from 'vitest';
import { foreignProblem } from './provenance.ts';

test('logs that differ stay apart, also after both have got the same identity', () => {
  const own = { name: 'member 1', identity: 'a-upgraded', samples: { '2 4 1': 17 } };
  expect(foreignProblem(own, { ...own, name: 'member 2', samples: { '2 4 1': 18 } })).toContain('have different entries');
  expect(foreignProblem(own, { ...own, name: 'member 2', samples: { '2 4 1': 17, '2 8 1': 3 } })).toBeUndefined();
});

test('a folder without an identity whose log differs from several others is refused by all', () => {
  const own = { name: 'member 1', samples: { '2 4 1': 17 } };
  const unrelated = { name: 'member 2', samples: { '1 4 2': 5 } };
  const outvoted = { ...own, isOutvoted: true };
  expect(foreignProblem(own, unrelated)).toBeUndefined();
  expect(foreignProblem(unrelated, outvoted)).toContain('the log of member 1 differs');
  expect(foreignProblem({ ...outvoted, identity: 'a-upgraded' }, unrelated)).toBeUndefined();
});
