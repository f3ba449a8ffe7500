/** Runs the Python tests and the template of a release with the package of this build. */
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { completeProject, linkToBuild, pathIn } from './checkout.ts';
import { type Runner, type TestResult, withExit } from './results.ts';
import { runWithTools } from './tool-chain.ts';

/** Each of them starts brokers or other programs of its own. */
const SLOW_FILES = [
  'codec',
  'conformance',
  'control',
  'drain',
  'health',
  'hosts',
  'opentelemetry',
  'outbox',
  'readme',
  'restarts',
  'step_edges',
];
const QUICK = ["-m 'not slow'", ...SLOW_FILES.map((name) => `--deselect tests/test_${name}.py`)].join(' ');

export const runPython: Runner = async (tree, isQuick) => {
  linkToBuild(tree, 'clients/python/src');
  completeProject(tree, pathIn(tree, 'templates/python'));
  const results: TestResult[] = [];
  for (const name of ['clients/python', pathIn(tree, 'templates/python')].filter((one) => existsSync(join(tree, one)))) {
    const folder = join(tree, name);
    copyFileSync(new URL('public_only.py', import.meta.url), join(folder, 'public_only.py'));
    const line = `PYTHONPATH="$top/clients/python/src" "$venv/bin/python" -m pytest -p public_only --quiet --tb=short ${isQuick ? QUICK : ''}`;
    const exit = await runWithTools('python', folder, line);
    const report = join(folder, 'results.json');
    results.push(...withExit(existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : [], `pytest in ${name}`, exit));
  }
  return results;
};
