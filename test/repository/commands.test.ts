/** The npm scripts explain themselves, and each one that a page, a workflow, a comment or a message names exists. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { gates } from '../../tools/check/gates.mjs';
import { choose } from '../../tools/commands/choice.mjs';
import { commands } from '../../tools/commands/table.mjs';
import { TIERS, testFiles } from '../support/tiers.ts';
import { top } from './source-file.ts';

const { scripts }: { scripts: Record<string, string> } = JSON.parse(readFileSync(join(top, 'package.json'), 'utf8'));
const testPaths = testFiles(top).map(({ path }) => path);

/** A script, and its first argument if that is a name or a path rather than a flag or a placeholder. */
const MENTION = /\bnpm (?:run (?:--silent )?([a-z][\w:-]*)|test\b)(?: -- '?([a-z][\w./-]*\w))?/g;
/** They name the scripts of other projects, or wrong ones on purpose. */
const OTHER_SCRIPTS = [':!packages/templates/*/*', ':!test/repository/commands.test.ts'];

function isKnown(script: string, word: string | undefined): boolean {
  if (!Object.hasOwn(scripts, script)) return false;
  if (word === undefined || !Object.hasOwn(commands, script) || choose(script, [word]).name !== undefined) return true;
  const matched = script === 'test' ? testPaths : script === 'check' ? Object.keys(gates) : [];
  return matched.some((one) => one.includes(word));
}

const unknownIn = (text: string): string[] =>
  [...text.matchAll(MENTION)].filter(([, script = 'test', word]) => !isKnown(script, word)).map(([mention]) => mention);

const start = (...args: string[]) => spawnSync(process.execPath, ['tools/commands/main.mjs', ...args], { cwd: top, encoding: 'utf8' });

test('each command that the repository names exists', () => {
  const found = execFileSync('git', ['grep', '-nIE', 'npm (run|test)', '--', '.', ...OTHER_SCRIPTS], { cwd: top, encoding: 'utf8' });
  const lines = found.split('\n');
  expect(lines.length).toBeGreaterThan(100);
  expect(lines.flatMap((line) => unknownIn(line).map((mention) => `${line.split(':', 2).join(':')}  ${mention}`))).toEqual([]);
});

test.each([
  'npm run soap',
  'npm run docs:print',
  'npm test -- no-such-suite',
  'npm run --silent try -- cobol',
  'npm run check -- spelling',
])('%s is found to be unknown', (mention) =>
  expect(unknownIn(`Run \`${mention}\`, \`npm test -- faults --row 1\` or \`npm run build\`.`)).toEqual([mention]),
);

test('each row belongs to a script and starts a file of the repository, and each tier has a row', () => {
  for (const [script, { named, otherwise }] of Object.entries(commands)) {
    expect(scripts[script]).toBe(`node tools/commands/main.mjs ${script}`);
    const programs = [...Object.values(named), ...(otherwise ? [otherwise] : [])].flatMap(({ node, before = [] }) => [node, ...before]);
    const files = programs.map((args) => args.find((arg) => !arg.startsWith('--')) ?? 'no file');
    expect(files.filter((file) => !file.includes('node_modules') && !existsSync(join(top, file)))).toEqual([]);
  }
  expect(TIERS.map((tier) => choose('test', [tier]).row?.node.at(-1))).toEqual(TIERS.map((tier) => `--project=${tier}*`));
});

test.each([
  [['try'], 'npm run try -- ruby'],
  [['try', 'constructor'], 'npm run try -- ruby'],
  [['release', '--dry-run'], 'npm run release -- publish [--dry-run]'],
  [['docs', 'sreve'], 'npm run docs -- serve'],
  [['check', 'spelling'], '- dead code'],
  [['check', 'accept-api', 'now'], 'npm run check -- accept-api'],
])('%j is refused with the valid commands', (args, valid) => {
  expect(start(...args)).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining(valid) });
});

test('--help describes all rows of a script, or the named one', () => {
  expect(start('test', '--help')).toMatchObject({ status: 0, stdout: expect.stringMatching(/-- unit .*-- soak /s) });
  expect(start('test', 'soak', '--help').stdout).toMatch(/^npm test -- soak .*\n {4}Runs workers .*\n$/);
});
