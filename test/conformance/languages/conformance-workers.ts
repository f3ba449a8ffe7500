/** How the conformance worker of each SDK is started. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** With the options for short runs that clients/java/environment.sh explains. */
const JAVA = 'java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC';
const ROOT = join(import.meta.dirname, '../../..');

/** For each SDK, a file that `npm test -- clients` builds, and the command line that uses it. */
const programs: Readonly<Record<string, readonly [built: string, command: (built: string, root: string) => string]>> = {
  typescript: ['packages/conformance/clients/millrace-worker.mjs', (built) => `node "${built}"`],
  go: ['.cache/clients/go/worker', (built) => `"${built}"`],
  java: [
    'clients/java/client/target',
    (built) => `${JAVA} -cp "${built}/classes:${built}/test-classes:$(cat "${built}/classpath")" dev.millrace.ConformanceWorker`,
  ],
  python: [
    '.cache/clients/python/test/bin/python',
    (built, root) => `"${built}" "${root}/packages/conformance/clients/millrace_worker.py"`,
  ],
  rust: ['.cache/clients/rust/worker', (built) => `"${built}"`],
};

export const LANGUAGES = Object.keys(programs);

/** A line for a shell, with the worker of the checkout `root`. `complain` gets the problem if there is no such worker. */
export function commandOf(language: string, complain: (problem: string) => never, root = ROOT): string {
  const [path, command] = programs[language] ?? complain(`Expected one of ${LANGUAGES.join(', ')}, but got '${language}'`);
  const built = join(root, path);
  if (!existsSync(built)) complain(`Expected ${built}, but it is not built: run npm test -- clients ${language}`);
  return command(built, root);
}
