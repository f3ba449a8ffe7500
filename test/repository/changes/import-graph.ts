/** Which modules of the repository import which files, or name them by a relative URL, read from their sources. */
import { posix } from 'node:path';
import ts from 'typescript';

const MODULE = /\.(tsx?|[cm]?js)$/;
const OF_TESTS = /(^|\/)test\/|^(tools|examples)\/|\.(test|suite)\.\w+$/;
const RELATIVE_URL = /new URL\(\s*'([^']+)',\s*import\.meta\.url/g;

export class ImportGraph {
  /** Modules that may also use files without importing them: they start programs, know their own path, or are test code that reads. */
  readonly readers: string[] = [];
  readonly #importers = new Map<string, string[]>();

  /** `paths`: all files, from the top of the repository. */
  constructor(paths: readonly string[], read: (path: string) => string) {
    const entries = new Map(paths.filter((path) => path.endsWith('/package.json')).flatMap((path) => entriesOf(path, read(path))));
    for (const path of paths.filter((one) => MODULE.test(one))) {
      const text = read(path);
      const names = ts.preProcessFile(text, true, true).importedFiles.map(({ fileName }) => fileName);
      const urls = [...text.matchAll(RELATIVE_URL)].map(([, url]) => `./${url}`);
      for (const name of [...names, ...urls]) {
        const target = name.startsWith('.') ? posix.join(posix.dirname(path), name) : entries.get(name);
        if (target !== undefined) this.#importers.set(target, [...(this.#importers.get(target) ?? []), path]);
      }
      const hidden = OF_TESTS.test(path) ? /^node:(child_process|fs)|^\..*\/dist\// : /^node:child_process/;
      if (/import\.meta|toMatchFileSnapshot/.test(text) || names.some((name) => hidden.test(name))) this.readers.push(path);
    }
  }

  /** These files, and all modules that import one of them, directly or not. */
  withImporters(paths: readonly string[]): ReadonlySet<string> {
    const found = new Set(paths);
    for (const path of found) for (const importer of this.#importers.get(path) ?? []) found.add(importer);
    return found;
  }
}

/** The source files of a package by the names that import them. */
function entriesOf(manifest: string, text: string): (readonly [string, string])[] {
  const { name, exports = {} }: { name: string; exports?: Record<string, { source?: string }> } = JSON.parse(text);
  return Object.entries(exports).flatMap(([subpath, { source }]) =>
    source === undefined ? [] : [[name + subpath.slice(1), posix.join(posix.dirname(manifest), source)] as const],
  );
}
