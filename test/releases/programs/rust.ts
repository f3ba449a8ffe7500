/** Runs the Rust integration tests and the template of a release, and compiles its example, as a crate that depends on that of this build. */
import { copyFileSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../tools/scripts/run.mjs';
import { completeProject, filesIn, pathIn } from './checkout.ts';
import { type Runner, type TestResult, withExit } from './results.ts';
import { innerTests, runWithTools } from './tool-chain.ts';

/** Their places in the crate. */
const PROGRAMS = { 'templates/rust/src': 'src', 'examples/five-languages/service.rs': 'examples/service.rs' };

export const runRust: Runner = async (tree) => {
  const [old, current] = [join(tree, 'clients/rust'), join(root, 'clients/rust')];
  const leftOut = innerTests(old, filesIn(join(old, 'src'), /\.rs$/), /#\[(?:tokio::)?test\b.*?fn (\w+)/gs);
  for (const folder of ['src', 'examples']) rmSync(join(old, folder), { recursive: true });
  for (const [from, to] of Object.entries(PROGRAMS))
    if (existsSync(join(tree, pathIn(tree, from)))) cpSync(join(tree, pathIn(tree, from)), join(old, to), { recursive: true });
  completeProject(tree, 'clients/rust');
  writeFileSync(join(old, 'Cargo.toml'), manifestFor(current));
  copyFileSync(join(current, 'Cargo.lock'), join(old, 'Cargo.lock'));
  const exit = await runWithTools('rust', old, 'cargo test --all-features --no-fail-fast --color never 2>&1');
  const results = exit.output
    .split(/^ +Running (?:unittests )?/m)
    .slice(1)
    .flatMap(resultsOfProgram);
  return [...leftOut, ...withExit(results, 'cargo test', exit)];
};

/** Integration tests may use the features and the dependencies of their crate, so the new one has the same. */
function manifestFor(sdk: string): string {
  const tables = readFileSync(join(sdk, 'Cargo.toml'), 'utf8').split(/^(?=\[)/m);
  const features = tables.find((table) => table.startsWith('[features]'))?.match(/^[\w-]+(?= =)/gm);
  return [
    '[package]\nname = "release"\nedition = "2024"',
    ...tables.filter((table) => /^\[(features|dependencies|dev-dependencies)\]/.test(table)),
    `[dependencies.millrace]\npath = ${JSON.stringify(sdk)}\nfeatures = ${JSON.stringify(features)}`,
  ].join('\n');
}

function resultsOfProgram(output: string): readonly TestResult[] {
  const [file = ''] = output.split(' ');
  if (!output.includes('\ntest result: ')) return [{ name: file, state: 'failed', detail: output }];
  return [...output.matchAll(/^test (.+) \.\.\. (\w*)/gm)].map(([, name, word]) => ({
    name: `${file} > ${name}`,
    state: word === 'ok' ? 'passed' : word === 'ignored' ? 'skipped' : 'failed',
    detail: output.split(`---- ${name} stdout ----`)[1],
  }));
}
