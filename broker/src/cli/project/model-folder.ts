/** The models of a folder, for `millrace dev` and `millrace deploy`: files, and modules that define processes in code. */
import { type Dirent, existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { UsageError } from '../exit.ts';
import type { Resource } from './process-modules.ts';

/** Hidden files, and what npm, Python and archivers keep. */
const FOREIGN = /^(\..*|node_modules|__pycache__|__MACOSX)$/;
/** Folders of build output, which are skipped because they hold copies of the models. */
const BUILD_OUTPUT = new Set(['target', 'build', 'dist']);
/** A folder with one of these names may also be a team's own. It is skipped as dependencies only if it has one of the listed files. */
const DEPENDENCY_MARKS = new Map([
  ['vendor', ['modules.txt', 'autoload.php', 'bundle', '../Cargo.toml']],
  ['venv', ['pyvenv.cfg']],
]);
const MODEL = /\.(bpmn|dmn|form|rpa)$/i;
const PROCESS_MODULE = /\.process\.[cm]?[jt]s$/;
export const CODE = /\.[cm]?[jt]s$/;
const TEST_CODE = /\.(test|spec|d)\.[cm]?[jt]s$/;
/** Names that look like a model or a process module, but are none. */
const NEAR_MISS = /\.(bpmn|dmn)\d*\.xml$|\.form\.json$|\.process\.[cm]?[jt]sx?$/i;
const DEFINED_ID = /\bdefineProcess\s*(?:<[^(]{0,500}>)?\(\s*['"`]([^'"`$]+)['"`]/g;
/** Most files that are named as left out. */
const NAMED_MAX = 10;

/** What a folder holds at one moment. */
export interface FolderState {
  readonly models: readonly string[];
  readonly modules: readonly string[];
  /** All other files. */
  readonly others: readonly string[];
  /** Folders of build output, which were not read. */
  readonly built: readonly string[];
  /** One sentence for each folder that cannot be read. */
  readonly problems: readonly string[];
}

/** Looks at a folder, without `dataDir`, and follows links. Throws UsageError when it has more than `entriesMax` files and folders. */
export function lookAt(folder: string, entriesMax: number, dataDir?: string): FolderState {
  const files: string[] = [];
  const built: string[] = [];
  const problems: string[] = [];
  const folders = [folder];
  const seen = new Set<string>();
  let entries = 0;
  for (const current of folders) {
    for (const entry of entriesOf(current, seen, problems)) {
      entries += 1;
      if (entries > entriesMax)
        throw new UsageError(`Expected at most ${entriesMax} files below ${folder}, but there are more. Name the folder of the models`);
      const path = join(current, entry.name);
      if (FOREIGN.test(entry.name) || path === dataDir) continue;
      if (!entry.isDirectory() && !(entry.isSymbolicLink() && isFolder(path))) files.push(path);
      else if (BUILD_OUTPUT.has(entry.name)) built.push(path);
      else if (!holdsDependencies(path)) folders.push(path);
    }
  }
  files.sort();
  return {
    models: files.filter((path) => MODEL.test(path)),
    modules: files.filter((path) => PROCESS_MODULE.test(path)),
    others: files.filter((path) => !MODEL.test(path) && !PROCESS_MODULE.test(path)),
    built,
    problems,
  };
}

function holdsDependencies(folder: string): boolean {
  const name = basename(folder);
  // `millrace init` copies our packages to `sdk`. Their version need not be this one.
  if (name === 'sdk') return entriesOf(folder, new Set(), []).some((entry) => /^millrace-broker-.*\.tgz$/.test(entry.name));
  return DEPENDENCY_MARKS.get(name)?.some((mark) => existsSync(join(folder, mark))) ?? false;
}

/** Whether a path is a folder, or a link to one. */
export function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

/** Links may lead to a folder twice, and a folder may vanish while it is read. */
function entriesOf(folder: string, seen: Set<string>, problems: string[]): readonly Dirent[] {
  try {
    const real = realpathSync.native(folder);
    if (seen.has(real)) return [];
    seen.add(real);
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') problems.push(`${folder} cannot be read: ${(error as Error).message}`);
    return [];
  }
}

/** A fingerprint of the folder, which differs after each change that can affect a deployment. */
export function stampOf({ models, modules, others }: FolderState): string {
  // A module may import any other.
  const stamps = [...models, ...modules, ...others.filter((path) => CODE.test(path) || NEAR_MISS.test(path))].map((path) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    return `${path} ${stats?.size} ${stats?.ctimeMs}`;
  });
  return stamps.join('\n');
}

/** One sentence for each file that somebody may expect among the `deployed`, but that is not. */
export function leftOut({ others, built }: FolderState, deployed: readonly Resource[], modules: readonly string[]): readonly string[] {
  const stemOf = (path: string): string => basename(path).replace(CODE, '');
  const known = new Set([...deployed.map(({ name }) => name), ...modules].map(stemOf));
  const notes = others.flatMap((path) => {
    if (NEAR_MISS.test(path)) return `${path} is left out. Rename it to end in .bpmn, .dmn, .form, .process.ts or .process.js`;
    if (!CODE.test(path) || TEST_CODE.test(path) || !existsSync(path)) return [];
    const ids = [...readFileSync(path, 'utf8').matchAll(DEFINED_ID)].map(([, id]) => id).filter((id) => !known.has(`${id}.bpmn`));
    return ids.map((id) => `the process '${id}' of ${path} is left out. Export it from a module that ends in .process.ts or .process.js`);
  });
  for (const folder of built)
    for (const path of modelsOfBuild(folder))
      if (!known.has(stemOf(path)))
        notes.push(`${path} is left out, because ${basename(folder)} is taken for build output. Name it to deploy it`);
  return notes.length > NAMED_MAX ? [...notes.slice(0, NAMED_MAX), `${notes.length - NAMED_MAX} more are left out`] : notes;
}

/** Most files and folders of build output that are looked at. That of Rust has many more. */
const BUILT_ENTRIES_MAX = 5_000;

function modelsOfBuild(folder: string): readonly string[] {
  try {
    const { models, modules } = lookAt(folder, BUILT_ENTRIES_MAX);
    return [...models, ...modules];
  } catch {
    return [folder];
  }
}
