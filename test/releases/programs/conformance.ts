/** The worker programs of a release have no handlers for later conformance scenarios. So "all scenarios" means those of the release. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../../../tools/scripts/run.mjs';
import { pathIn } from './checkout.ts';

const COMMAND = 'conformance/bin/millrace-conformance.js';

/** Gives the tree this build's conformance command, with the release's scenarios as the default choice. */
export function limitToReleasedScenarios(tree: string): void {
  const list = ['--import', './tools/scripts/typescript.mjs', join(tree, pathIn(tree, 'conformance/src/main.ts')), 'list'];
  const names = execFileSync(process.execPath, list, { cwd: root, encoding: 'utf8' }).match(/^\S+/gm) ?? [];
  const flags = names.flatMap((name) => ['--scenario', name]);
  const file = join(tree, pathIn(tree, COMMAND));
  // The folder is a link to that of this build.
  unlinkSync(dirname(file));
  mkdirSync(dirname(file));
  writeFileSync(
    file,
    `if (!process.argv.includes('--scenario')) process.argv.push(...${JSON.stringify(flags)});
await import(${JSON.stringify(pathToFileURL(join(root, pathIn(root, COMMAND))).href)});`,
  );
}
