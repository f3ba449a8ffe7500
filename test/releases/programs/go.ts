/** Runs the external Go tests and the template of a release, and compiles its example, as a module that requires that of this build. */
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../tools/scripts/run.mjs';
import { completeProject, filesIn, pathIn } from './checkout.ts';
import { type Runner, type TestResult, withExit } from './results.ts';
import { innerTests, runWithTools } from './tool-chain.ts';

const FOLDERS = ['clients/go', 'templates/go', 'examples/five-languages'];
const STATES: Readonly<Record<string, TestResult['state']>> = { pass: 'passed', fail: 'failed', skip: 'skipped' };

/** See `go doc test2json`. */
interface TestEvent {
  readonly Action: string;
  readonly Package?: string;
  readonly ImportPath?: string;
  readonly FailedBuild?: string;
  readonly Test?: string;
  readonly Output?: string;
}

export const runGo: Runner = async (tree, isQuick) => {
  const [old, current] = [join(tree, 'clients/go'), join(root, 'clients/go')];
  const folders = FOLDERS.map((folder) => pathIn(tree, folder));
  const inner = filesIn(old, /\.go$/).filter((file) => !/^package \w+_test$/m.test(readFileSync(file, 'utf8')));
  const leftOut = innerTests(old, inner, /^func (Test\w+)\(t /gm);
  for (const file of [...inner, ...folders.map((folder) => join(tree, folder, 'go.mod'))]) rmSync(file, { force: true });
  const header = `module release\nrequire $1 v0.0.0\nreplace $1 => "${current}"`;
  writeFileSync(join(tree, 'go.mod'), readFileSync(join(current, 'go.mod'), 'utf8').replace(/^module (.*)$/m, header));
  copyFileSync(join(current, 'go.sum'), join(tree, 'go.sum'));
  completeProject(tree, pathIn(tree, 'templates/go'));
  const packages = folders.filter((folder) => existsSync(join(tree, folder))).map((folder) => `./${folder}/...`);
  const exit = await runWithTools('go', tree, `go test -json -count=1 -vet=off -short=${isQuick} ${packages.join(' ')}`);
  return [...leftOut, ...withExit(resultsIn(exit.output), 'go test', exit)];
};

function resultsIn(output: string): readonly TestResult[] {
  const results: TestResult[] = [];
  const printed = new Map<string, string>();
  for (const line of output.split('\n').filter((one) => one.startsWith('{'))) {
    const event: TestEvent = JSON.parse(line);
    const name = event.ImportPath ?? `${event.Package} > ${event.Test ?? ''}`;
    printed.set(name, (printed.get(name) ?? '') + (event.Output ?? ''));
    const state = STATES[event.Action];
    const isPackageBroken = state === 'failed' && !results.some((one) => one.state === 'failed' && one.name.startsWith(name));
    if (state !== undefined && (event.Test !== undefined || isPackageBroken))
      results.push({ name, state, detail: printed.get(event.FailedBuild ?? name) });
  }
  return results;
}
