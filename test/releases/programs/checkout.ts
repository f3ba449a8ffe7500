/** Writes the files of a release into a folder, where its programs find this build in place of their own. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commitId } from '../../../tools/scripts/built-commit.mjs';
import { root } from '../../../tools/scripts/run.mjs';

/** `tree` must lie in the clone, so that imports of packages find its node_modules. */
export function checkOut(commit: string, tree: string): void {
  if (commitId(commit) === undefined)
    throw new Error(`Expected the release ${commit} in git: fetch the history with 'git fetch --unshallow'`);
  rmSync(tree, { recursive: true, force: true });
  mkdirSync(tree, { recursive: true });
  const archive = join(tree, 'source.tar');
  execFileSync('git', ['archive', '--output', archive, commit], { cwd: root });
  // With the times of the commit, Cargo would take the files for those that it has compiled before.
  execFileSync('tar', ['-xmf', archive, '-C', tree]);
  rmSync(archive);
  for (const folder of packagesIn(tree)) for (const name of ['dist', 'bin']) linkToBuild(tree, join(folder, name));
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  for (const file of filesIn(join(tree, pathIn(tree, 'templates')), /(?<!package\.json)\.tmpl$/))
    writeFileSync(
      file.replace(/\.tmpl$/, ''),
      readFileSync(file, 'utf8').replaceAll('{{name}}', 'shop').replaceAll('{{version}}', version),
    );
}

/** Replaces a file or folder of the release with a link to that of this build, if it has one. */
export function linkToBuild(tree: string, path: string): void {
  rmSync(join(tree, path), { recursive: true, force: true });
  const built = join(root, pathIn(root, path));
  if (existsSync(built)) symlinkSync(built, join(tree, path));
}

/** Adds `packages/` to a path if the tree has it there. Up to 323d9dbb, those folders were at the top. */
export function pathIn(tree: string, path: string): string {
  return existsSync(join(tree, 'packages', path.replace(/\/.*/, ''))) ? `packages/${path}` : path;
}

/** Gives a folder what a template finds after `millrace init` and its installation: the processes, and the command of this build. */
export function completeProject(tree: string, folder: string): void {
  if (!existsSync(join(tree, pathIn(tree, 'templates')))) return;
  const shared = join(tree, pathIn(tree, 'templates/shared/processes'));
  if (existsSync(shared)) cpSync(shared, join(tree, folder, 'processes'), { recursive: true });
  // Up to 4f4a237c, the templates had the process of an example.
  else cpSync(join(tree, 'examples/first-worker/order.bpmn'), join(tree, folder, 'processes/order.bpmn'));
  const commands = join(tree, folder, 'node_modules/.bin');
  mkdirSync(commands, { recursive: true });
  symlinkSync(join(root, 'broker/bin/millrace.js'), join(commands, 'millrace'));
}

/** The folders of its npm packages, relative to the tree. */
export function packagesIn(tree: string): readonly string[] {
  const { workspaces } = JSON.parse(readFileSync(join(tree, 'package.json'), 'utf8')) as { workspaces: string[] };
  return workspaces.filter((folder) => existsSync(join(tree, folder, 'src')));
}

/** The paths of the files below a folder whose name matches. Links are not followed, so no file of this build is among them. */
export function filesIn(folder: string, pattern: RegExp): readonly string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return filesIn(path, pattern);
    return entry.isFile() && pattern.test(entry.name) ? [path] : [];
  });
}
