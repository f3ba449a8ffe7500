/** Builds other commits of this repository, for benchmarks and for tests of upgrades. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withLock } from '../support/file-lock.mjs';
import { root, runStep, sharedCache } from '../support/run.mjs';

/**
 * Returns the full id of a commit; undefined if the repository has none of that name.
 * @param {string} commit
 * @returns {string | undefined}
 */
export function commitId(commit) {
  try {
    const flags = ['rev-parse', '--verify', '--end-of-options', `${commit}^{commit}`];
    return execFileSync('git', flags, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();
  } catch {
    return undefined;
  }
}

/**
 * Builds a commit in the cache that all clones share, and resolves with its folder. A second call finds it.
 * @param {string} id see {@link commitId}
 * @returns {Promise<string>}
 */
export function buildCommit(id) {
  return buildOnce(join(sharedCache, 'builds', id.slice(0, 12)), async (folder) => {
    await step(`copying commit ${id.slice(0, 12)}`, ['git', 'clone', '--quiet', '--no-checkout', root, folder], root);
    await step('checking it out', ['git', 'checkout', '--quiet', id], folder);
    // Older lock files may lack packages of other platforms, which `npm ci` refuses.
    await step('installing its packages', ['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund'], folder);
    await step('compiling it', ['npm', 'run', 'build'], folder);
  });
}

/**
 * Resolves with `folder`, which appears only when its build is complete. Concurrent callers wait for one build.
 * @param {string} folder
 * @param {(draft: string) => Promise<void>} build fills an empty folder, which is then renamed
 * @returns {Promise<string>}
 */
export async function buildOnce(folder, build) {
  if (existsSync(programIn(folder))) return folder;
  await withLock(`${folder}.lock`, async () => {
    if (existsSync(programIn(folder))) return;
    const drafts = `${folder}.drafts`;
    for (const left of [folder, drafts]) rmSync(left, { recursive: true, force: true, maxRetries: 5 });
    mkdirSync(drafts);
    // A new name each time, because the compiler of a killed script may still write to the last one.
    const draft = mkdtempSync(join(drafts, 'build-'));
    await build(draft);
    renameSync(draft, folder);
    rmSync(drafts, { recursive: true, force: true });
  });
  return folder;
}

/**
 * Returns the program of the broker in a built folder.
 * @param {string} folder
 * @returns {string}
 */
export function programIn(folder) {
  return join(folder, 'broker', 'dist', 'main.js');
}

/**
 * @param {string} what
 * @param {string[]} command
 * @param {string} cwd
 */
async function step(what, command, cwd) {
  if (!(await runStep(what, command, { cwd }))) process.exit(1);
}
