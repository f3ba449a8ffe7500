/** The runner of old programs keeps what is public, and hides no failure. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { publicEntries } from './public-entries.ts';
import { PublicOnly } from './public-only.ts';
import { judge, type TestResult, withExit } from './results.ts';

const FILES = {
  'package.json': '{ "workspaces": ["sdk"] }',
  'sdk/package.json': '{ "name": "sdk", "exports": { "./shop": { "source": "./src/index.ts" } } }',
  'sdk/src/index.ts': "export { open } from './shop.ts';",
  'sdk/src/shop.ts': 'export const open = 1, hidden = 2;',
  'sdk/src/shop.suite.ts':
    "import { hidden, open } from './shop.ts'; export const far = () => near, near = hidden; export const fine = open;",
  'sdk/src/shop.test.ts': `
    import { hidden, open as start } from './shop.ts';
    import { far, fine } from './shop.suite.ts';
    test('public', () => ({ hidden: start }).hidden + (fine as typeof hidden));
    test.each([1])('direct', () => ({ hidden }));
    test('dynamic', () => import('./shop.ts'));
    describe('mixed', () => { it('indirect', () => later()); it('beside', () => start); });
    describe('hooked', () => { it('after a hook', () => start); beforeEach(() => hidden); });
    function later() { return far(); }`,
};

test('public names come from their entry point, and only tests that need a private one are cut out', () => {
  const tree = mkdtempSync(join(tmpdir(), 'millrace-programs-'));
  onTestFinished(() => rmSync(tree, { recursive: true }));
  mkdirSync(join(tree, 'sdk/src'), { recursive: true });
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(tree, name), text);
  const file = join(tree, 'sdk/src/shop.test.ts');
  const { tests } = new PublicOnly(publicEntries(tree)).rewrite(file);
  expect(Object.fromEntries(tests.map(({ title, need }) => [title, need ?? 'runs']))).toEqual({
    public: 'runs',
    direct: 'hidden',
    dynamic: "'./shop.ts'",
    indirect: 'hidden',
    beside: 'runs',
    'after a hook': 'hidden',
  });
  const code = readFileSync(file, 'utf8');
  expect(code).toMatch(/import \{ open as start \} from 'sdk\/shop';.*'public'.*'beside'/s);
  expect(code).not.toMatch(/shop\.ts|direct|later|after a hook/);
});

const passed: TestResult = { name: 'a', state: 'passed' };
const failed: TestResult = { name: 'b', state: 'failed' };
const exemptions = [{ until: 'e6c3c09e', reason: 'It reads the sources.', tests: ['b'] }];

test('an exempted failure is counted, and named with its reason', () => {
  expect(judge([passed, failed, { name: 'c', state: 'private' }], exemptions)).toEqual({
    isSound: true,
    report: expect.stringMatching(/^2 ran \(1 passed, 0 failed, 1 exempted\), 1 left out.*exempted b\s+It reads the sources/s),
  });
});

test.each([
  ['FAILED b', judge([passed, failed], [])],
  ['no test has passed', judge([failed], exemptions)],
  ['go ended with 1', judge(withExit([passed], 'go', { code: 1, output: '' }), [])],
  ['go ended with 124', judge(withExit([passed, failed], 'go', { code: 124, output: '' }), exemptions)],
])('a run of old programs is refused: %s', (problem, verdict) => {
  expect(verdict).toEqual({ isSound: false, report: expect.stringContaining(problem) });
});
