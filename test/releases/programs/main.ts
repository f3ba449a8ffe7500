/** `npm run test:releases` runs the tests, templates and examples of releases against this build. See ../README.md. */
import { existsSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { withLock } from '../../../tools/scripts/file-lock.mjs';
import { root } from '../../../tools/scripts/run.mjs';
import { releases } from '../releases.ts';
import { checkOut } from './checkout.ts';
import { limitToReleasedScenarios } from './conformance.ts';
import { exemptions } from './exemptions.ts';
import { runGo } from './go.ts';
import { runJava } from './java.ts';
import { runPython } from './python.ts';
import { judge, type Runner } from './results.ts';
import { runRust } from './rust.ts';
import { runTypeScript } from './typescript.ts';

const runners: Readonly<Record<string, Runner>> = { typescript: runTypeScript, python: runPython, go: runGo, java: runJava, rust: runRust };
/** Those of `--last`, unless others are named. They need no compiler. */
const QUICK_LANGUAGES = ['typescript', 'python'];

const given = process.argv.slice(2);
const isQuick = given.includes('--last');
const allCommits = releases.slice(isQuick ? -1 : 0).map(({ commit }) => commit.slice(0, 8));
const allLanguages = Object.keys(runners);
const known = ['--last', ...allCommits, ...allLanguages];
const unknown = given.filter((word) => !known.includes(word));
if (unknown.length > 0) {
  console.error(`Expected any of ${known.join(', ')}, but got ${unknown.join(', ')}`);
  process.exit(2);
}
const languages = chosen(allLanguages) ?? (isQuick ? QUICK_LANGUAGES : allLanguages);

// Tests must reach only the brokers that they start.
for (const name of Object.keys(process.env)) if (/^(MILLRACE_(?!CACHE$)|ZEEBE_|CAMUNDA_)/.test(name)) delete process.env[name];

const folder = join(root, '.cache', 'releases');
await withLock(`${folder}.lock`, async () => {
  for (const commit of chosen(allCommits) ?? allCommits) await testRelease(commit);
});
console.log(`${relative(root, folder)}/*.json list each test, and why it was left out.`);

function chosen(words: readonly string[]): readonly string[] | undefined {
  const named = words.filter((word) => given.includes(word));
  return named.length > 0 ? named : undefined;
}

async function testRelease(commit: string): Promise<void> {
  // One place for all releases, so that compilers find this build's code in their caches.
  const tree = join(folder, 'tree');
  checkOut(commit, tree);
  if (!isQuick && existsSync(join(tree, 'clients/python'))) limitToReleasedScenarios(tree);
  const exempted = exemptions.filter(({ until }) => allCommits.indexOf(until) >= allCommits.indexOf(commit));
  for (const [language, runTests] of Object.entries(runners).filter(([name]) => languages.includes(name))) {
    if (!existsSync(join(tree, 'clients', language))) {
      console.log(`none   ${commit} ${language}: the release has no such SDK`);
      continue;
    }
    const results = await runTests(tree, isQuick);
    writeFileSync(join(folder, `${commit}-${language}.json`), JSON.stringify(results, undefined, 2));
    const { isSound, report } = judge(results, exempted);
    console.log(`${isSound ? 'ok    ' : 'FAILED'} ${commit} ${language}: ${report}`);
    if (!isSound) process.exitCode = 1;
  }
}
