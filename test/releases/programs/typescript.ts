/** Runs the TypeScript tests, examples and template of a release with the compiled packages of this build. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { JsonTestResults } from 'vitest/node';
import { root, run } from '../../../tools/scripts/run.mjs';
import { needsOwnProcess } from '../../tiers.ts';
import { filesIn, pathIn } from './checkout.ts';
import { publicEntries } from './public-entries.ts';
import { PublicOnly } from './public-only.ts';
import { RUN_MS_MAX, type Runner, type TestResult, withExit } from './results.ts';

const PACKAGES = ['clients/typescript', 'workers', 'agent', 'bpmn', 'codec', 'http-tasks', 'outbox', 'webhook'];
const FOLDERS = [
  ...PACKAGES,
  'examples',
  'templates',
  ...['builder', 'codec', 'http-tasks', 'nestjs', 'outbox', 'webhook'].map((name) => `test/${name}`),
];
/** The tests of a release cannot be mended, and some of them fail when the machine is busy. */
const RETRIES = 2;
const SLOW = /(\.long|\/(agent|day|faults|layout|meeting|model-call|restraints|stored-context|test-broker))\.test\.ts$/;

export const runTypeScript: Runner = async (tree, isQuick) => {
  const entries = publicEntries(tree);
  const publicOnly = new PublicOnly(entries);
  const leftOut: TestResult[] = [];
  const files = new Set<string>();
  for (const file of FOLDERS.flatMap((folder) => filesIn(join(tree, pathIn(tree, folder)), /\.test\.ts$/)))
    for (const { title, need } of publicOnly.rewrite(file).tests) {
      const name = `${relative(tree, file)} > ${title}`;
      if (need !== undefined) leftOut.push({ name, state: 'private', detail: need });
      else if (isQuick && SLOW.test(file)) leftOut.push({ name, state: 'slow' });
      else files.add(relative(tree, file));
    }
  // No test can pass by running the release's own code.
  for (const source of entries.keys()) rmSync(source);
  return [...leftOut, ...(await runVitest(tree, [...files]))];
};

async function runVitest(tree: string, files: readonly string[]): Promise<readonly TestResult[]> {
  const projects = [true, false].map((isolate) => {
    const include = files.filter((file) => needsOwnProcess(join(tree, file)) === isolate);
    return { extends: true, test: { name: isolate ? 'alone' : 'together', include, isolate } };
  });
  // A `describe` may have lost all its tests.
  const settings = { projects, passWithNoTests: true, retry: RETRIES, testTimeout: 60_000, hookTimeout: 60_000, maxWorkers: 2 };
  // Node loads the packages itself, as it does for a user.
  const config = `export default { test: { ...${JSON.stringify(settings)}, server: { deps: { external: [/\\/dist\\//] } } } };`;
  writeFileSync(join(tree, 'vitest.config.ts'), config);
  const report = join(tree, 'vitest.json');
  const command = [
    'node',
    join(root, 'node_modules/vitest/vitest.mjs'),
    'run',
    '--reporter=dot',
    '--reporter=json',
    `--outputFile=${report}`,
  ];
  const exit = await run(command, { cwd: tree, env: { NO_COLOR: '1' }, limitMs: RUN_MS_MAX, isKilled: true });
  const { testResults = [] }: Partial<JsonTestResults> = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : {};
  const results = testResults.flatMap(({ name, status, message, assertionResults }): TestResult[] => {
    const file = relative(tree, name);
    const tests = assertionResults.map(
      (test): TestResult => ({
        name: `${file} > ${test.fullName}`,
        state: test.status === 'passed' || test.status === 'failed' ? test.status : 'skipped',
        detail: test.failureMessages?.[0],
      }),
    );
    const isFileBroken = status === 'failed' && (message !== '' || tests.every(({ state }) => state !== 'failed'));
    return isFileBroken ? [...tests, { name: file, state: 'failed', detail: message }] : tests;
  });
  return withExit(withUnhandledErrors(results, exit.output), 'Vitest', exit);
}

/** The report lacks them. Each one fails the test that Vitest names, or else counts by itself. */
function withUnhandledErrors(reported: readonly TestResult[], output: string): readonly TestResult[] {
  const results = [...reported];
  for (const detail of output.split(/⎯ (?:Unhandled|Uncaught) (?!Errors)\w+ ⎯+/).slice(1)) {
    const [, file, title] = /originated in "(.*)" test file.*\n.* caused the error is "(.*)"/.exec(detail) ?? [];
    const test = results.find(({ name }) => name.startsWith(`${file} >`) && name.endsWith(` ${title}`));
    if (test === undefined) results.push({ name: 'an error outside of tests', state: 'failed', detail });
    else results[results.indexOf(test)] = { ...test, state: 'failed', detail };
  }
  return results;
}
