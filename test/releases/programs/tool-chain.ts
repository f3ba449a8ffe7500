/** Runs test programs with the tools and caches of `npm run test:clients`. */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ClientChecks } from '../../../tools/scripts/client-checks.mjs';
import { withLock } from '../../../tools/scripts/file-lock.mjs';
import { root, run } from '../../../tools/scripts/run.mjs';
import { RUN_MS_MAX, type TestResult } from './results.ts';

/** Runs a line of the shell in `folder`, after the `environment.sh` of the language. */
export function runWithTools(language: string, folder: string, line: string): ReturnType<typeof run> {
  const command = ['sh', '-c', `set -e; . ./environment.sh; cd "$1"; ${line}`, 'sh', folder];
  const TOOLS = new ClientChecks({}).toolsOf(language);
  const options = { cwd: join(root, 'clients', language), env: { TOOLS }, limitMs: RUN_MS_MAX, isKilled: true };
  return withLock(`${TOOLS}.lock`, () => run(command, options));
}

/** Lists the tests of files that are compiled as a part of the SDK. The first group of `declaration` is the name of a test. */
export function innerTests(sdk: string, files: readonly string[], declaration: RegExp): readonly TestResult[] {
  return files.flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(declaration)].map(
      ([, name]): TestResult => ({ name: `${relative(sdk, file)} > ${name}`, state: 'private', detail: 'inside the package' }),
    ),
  );
}
