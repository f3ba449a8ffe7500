/** Runs programs with the tools and caches of `npm test -- clients`. */
import { join } from 'node:path';
import { ClientChecks } from '../../../tools/clients/client-checks.mjs';
import { withLock } from '../../../tools/support/file-lock.mjs';
import { root, run } from '../../../tools/support/run.mjs';

/** For one program, with its compiler. */
export const RUN_MS_MAX = 30 * 60_000;

/** Runs a line of the shell in `folder`, after the `environment.sh` of the language. */
export function runWithTools(language: string, folder: string, line: string): ReturnType<typeof run> {
  const command = ['sh', '-c', `set -e; . ./environment.sh; cd "$1"; ${line}`, 'sh', folder];
  const TOOLS = new ClientChecks({}).toolsOf(language);
  const options = { cwd: join(root, 'clients', language), env: { TOOLS }, limitMs: RUN_MS_MAX, isKilled: true };
  return withLock(`${TOOLS}.lock`, () => run(command, options));
}
