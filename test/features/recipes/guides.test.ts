/** The guides show the examples as they run, and the installation of `npm test -- recipes` is locked to their versions. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const OPENING_COMMENT = /^(\/\*\*.*?\*\/|""".*?""")\s+/s;

test.each([
  ['frameworks', 10],
  ['tracing', 2],
])('each program of the guide on %s is the file that its link names', (guide, count) => {
  const shown = [...read(`docs/guide/${guide}.md`).matchAll(/\(\.\.\/\.\.\/(examples\/[^)]+)\):\n\n```\w+\n(.*?)```/gs)];
  expect(shown).toHaveLength(count);
  for (const [, path = '', code] of shown) expect(code, path).toBe(read(path).replace(OPENING_COMMENT, ''));
});

test('the lock file has the versions of the examples, and names no registry', () => {
  const lock = read('test/features/recipes/project/package-lock.json');
  expect(lock).not.toMatch(/"resolved": "http/);
  for (const name of ['nestjs', 'nextjs', 'tracing']) {
    const { dependencies } = JSON.parse(read(`examples/${name}/package.json`));
    expect(JSON.parse(lock).packages[name].dependencies).toEqual(dependencies);
  }
});
