/** `millrace deploy`: deploys the files and folders that `millrace dev` watches, or checks them against the running instances. */
import { basename, resolve } from 'node:path';
import type { Client } from '@millrace/client';
import { fileBytes } from '../arguments.ts';
import { warnOfFiles } from '../clusters/foreign-models.ts';
import { UsageError } from '../exit.ts';
import { printError } from '../output.ts';
import type { CommandOptions } from '../rpc-command.ts';
import { CODE, isFolder, leftOut, lookAt } from './model-folder.ts';
import { loadModules } from './process-modules.ts';

/** Files and folders below one folder that are looked at. */
const ENTRIES_MAX = 1_000_000;

interface DeployedFile {
  readonly name: string;
  readonly content: Uint8Array;
}

/** Resolves with what is to be printed. With `--check`, it rejects if running instances need something that the files lack. */
export async function deploy(client: Client, paths: readonly string[], options: CommandOptions): Promise<unknown> {
  const isCheck = options.isSet('check');
  if (!isCheck && options.list('retired').length > 0) throw new UsageError('--retired is an option of --check: add that, or leave it out');
  const files = await readFiles(paths);
  if (isCheck) return await (await import('./deploy-check.ts')).checkDeployment(client, files, options);
  const deployed = await client.deploy(files, { onlyChanged: !options.isSet('all'), strict: !options.isSet('allowMistakes') });
  await warnOfFiles(
    client,
    files.map(({ content }) => content),
  );
  return deployed;
}

async function readFiles(paths: readonly string[]): Promise<readonly DeployedFile[]> {
  const folders = new Map(paths.filter(isFolder).map((path) => [path, lookAt(path, ENTRIES_MAX)]));
  const [problem] = [...folders.values()].flatMap(({ problems }) => problems);
  if (problem !== undefined) throw new UsageError(problem);
  const found = paths.flatMap((path) => {
    const state = folders.get(path);
    return state === undefined ? path : [...state.models, ...state.modules];
  });
  // A file may be named, and also lie in a folder that is named.
  const distinct = [...new Map(found.map((path) => [resolve(path), path])).values()];
  const modules = distinct.filter((path) => CODE.test(path)).map((path) => resolve(path));
  const files = [
    ...distinct.filter((path) => !CODE.test(path)).map((path) => ({ name: basename(path), content: fileBytes(path) })),
    ...(await loadModules(modules)).map(({ name, content }) => ({ name, content: Buffer.from(content) })),
  ];
  for (const [path, state] of folders) {
    for (const note of leftOut(state, files, modules)) printError(`Warning: ${note.replace(/\p{Cc}/gu, ' ')}`);
    if (state.models.length + state.modules.length === 0)
      throw new UsageError(`the folder ${path} has no files that end in .bpmn, .dmn or .form, and no *.process.ts or *.process.js module`);
  }
  return files;
}
