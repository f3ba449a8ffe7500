/** A project without `skipLibCheck` compiles every declaration that an entry point reaches, so each import there must resolve. */
// @ts-check
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import ts from 'typescript';
import { manifestOf } from '../build/shipped-files.mjs';
import { root } from '../support/run.mjs';

/** The matchers for Vitest, which only its users import. */
const FOR_VITEST = /\/testing\/vitest\.d\.ts$/;

/**
 * @param {{ folder: string, paths: string[] }} packed
 * @returns {string[]} a problem for each import of a package that the manifest does not name
 */
export function undeclaredTypeProblems({ folder, paths }) {
  const { name, exports, dependencies, peerDependencies } = manifestOf(folder);
  const declared = [name, ...Object.keys({ ...dependencies, ...peerDependencies })];
  const entries = targetsOf(exports).map((target) => posix.normalize(target));
  const reached = new Set(paths.filter((path) => /\.d\.c?ts$/.test(path) && entries.some((entry) => matches(entry, path))));
  const problems = [];
  for (const path of reached)
    for (const { fileName } of ts.preProcessFile(readFileSync(posix.join(root, folder, path), 'utf8')).importedFiles)
      if (fileName.startsWith('.')) reached.add(posix.join(posix.dirname(path), fileName).replace(/\.(c?)[jt]s$/, '.d.$1ts'));
      else if (fileName === 'vitest' && FOR_VITEST.test(path)) continue;
      else if (!isBuiltin(fileName) && !declared.some((one) => `${fileName}/`.startsWith(`${one}/`)))
        problems.push(`${folder}/${path} imports ${fileName}, which users may not have. Keep it out of the public declarations`);
  return problems;
}

/** @type {(exports: string | object) => string[]} */
const targetsOf = (exports) => (typeof exports === 'string' ? [exports] : Object.values(exports).flatMap(targetsOf));

/** @type {(entry: string, path: string) => boolean} */
const matches = (entry, path) => {
  const [start = '', end] = entry.split('*');
  return end === undefined ? path === entry : path.startsWith(start) && path.endsWith(end);
};
