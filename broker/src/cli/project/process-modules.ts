/** Loads the processes that modules define in code. */
import { fork } from 'node:child_process';
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** How long the modules of a folder may take to load. */
const LOAD_TIMEOUT_MS = 60_000;

export interface Resource {
  readonly name: string;
  readonly content: string | Uint8Array;
}

/** Runs the modules in a process of their own: Node never loads a changed module again, and a module may throw or exit. */
export async function loadModules(modules: readonly string[], signal?: AbortSignal): Promise<Resource[]> {
  if (modules.length === 0) return [];
  const program = fileURLToPath(new URL('../../../dist/cli/project/module-worker.js', import.meta.url));
  const child = fork(program, modules, {
    execArgv: typeScriptLoader(modules),
    // What a module prints must not mix with the output of `--json`.
    stdio: ['ignore', 2, 'inherit', 'ipc'],
    timeout: LOAD_TIMEOUT_MS,
    killSignal: 'SIGKILL',
    signal,
  });
  return await new Promise((resolve, reject) => {
    child.on('message', (answer: { resources?: Resource[]; problem?: string }) => {
      if (answer.resources) resolve(answer.resources);
      else if (answer.problem) reject(new Error(answer.problem));
    });
    child.on('error', reject);
    child.on('close', () =>
      reject(new Error(`Expected the process modules to load within ${LOAD_TIMEOUT_MS / 1_000} s, but they exited or hung`)),
    );
  });
}

/** Node strips types itself. A project with `tsx` may use more than that allows, such as enums and imports without a suffix. */
function typeScriptLoader(modules: readonly string[]): string[] {
  const first = modules.find((path) => path.endsWith('ts'));
  if (first === undefined) return [];
  try {
    return ['--import', pathToFileURL(createRequire(first).resolve('tsx')).href];
  } catch {
    return [];
  }
}
