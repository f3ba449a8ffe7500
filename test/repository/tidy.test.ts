/**
 * Runs the checks of this folder on the repository. The checks themselves are tested in
 * checkers.test.ts.
 *
 * @isolated because the syntax trees of all files would stay in a shared heap, and slow each later garbage collection.
 */
import { describe, expect, it, vi } from 'vitest';
import { findImpurity, findRepeatedNames, findSilentFiles } from './comments.ts';
import { findDeadLinks, findHomelessRpcs, findUndocumentedCodes, findUnprovenElements } from './completeness.ts';
import { findAvoidedWords, findUnusedTerms } from './glossary.ts';
import { findDeadTests, findImportsAcrossPackages, findRxjsInternals } from './imports.ts';
import { findUnkeptNames, findUnlistedPages } from './promised-names.ts';
import { findLongFiles, findLongFunctions } from './size.ts';
import { type Finding, inOneLine, isTypeScript, readRepository, type SourceFile } from './source-file.ts';
import { findBrokenTables } from './tables.ts';
import { findEmptyNames, findLeftovers, findMachinePaths } from './words.ts';

// Long, because the first check parses every file, and the machine may be busy.
vi.setConfig({ testTimeout: 120_000 });

const files = readRepository();
const sources = files.filter(isTypeScript);

const checks: Readonly<Record<string, readonly [(files: readonly SourceFile[]) => Finding[], readonly SourceFile[]]>> = {
  'files are short': [findLongFiles, sources],
  'functions are short': [findLongFunctions, sources],
  'no word to avoid is used': [findAvoidedWords, files],
  'every term of the glossary is used': [findUnusedTerms, files],
  'names have a meaning': [findEmptyNames, files],
  'no unfinished work is marked': [findLeftovers, files],
  'no path of one machine': [findMachinePaths, files],
  'every file opens with a sentence': [findSilentFiles, files],
  'comments say more than names': [findRepeatedNames, files],
  'core reads no clock and makes no promise': [findImpurity, files],
  'packages are imported by their name': [findImportsAcrossPackages, files],
  'nothing private of RxJS is imported': [findRxjsInternals, files],
  'every test runs and can fail': [findDeadTests, files],
  'every element has a scenario and a row': [findUnprovenElements, files],
  'every RPC has its file and a row': [findHomelessRpcs, files],
  'every error code is explained': [findUndocumentedCodes, files],
  'every link of the docs leads somewhere': [findDeadLinks, files],
  'every table has a head': [findBrokenTables, files],
  'what pages tell to type is there': [findUnkeptNames, files],
  'every management page is listed': [findUnlistedPages, files],
};

describe('the repository', () => {
  it('is seen at all', () => {
    expect(sources.length).toBeGreaterThan(50);
  });

  it('shows the worker of the tutorial as it runs', () => {
    const textOf = (path: string): string => files.find((file) => file.path === path)?.text ?? '';
    const program = textOf('examples/first-worker/worker.mjs').slice(textOf('examples/first-worker/worker.mjs').indexOf('import ')).trim();
    expect(textOf('docs/guide/first-process.md')).toContain(program);
  });

  it.each(Object.entries(checks))('%s', (_, [check, subject]) => {
    expect(check(subject).map(inOneLine)).toEqual([]);
  });
});
