/**
 * Checks that code, comments and pages use the terms of docs/internals/glossary.md, and none of its words to
 * avoid.
 */
import type { Finding, SourceFile } from './source-file.ts';

const GLOSSARY = 'docs/internals/glossary.md';
const PEERS = /^test\/bench\/peers\/|^docs\/guide\/coming-from-/;
/** Files that keep or list deprecated names. */
const KEPT_NAMES = /(^|\/)deprecated(\.test)?\.ts$|^workers\/src\/index\.ts$|^tools\/api\/|^CHANGELOG\.md$/;
const AVOIDED_HEADING = '## Words to avoid';

/** Files with text of ours, without the one that tests this check, and those that speak with other engines in their words. */
const isText = ({ path }: SourceFile): boolean =>
  /\.(ts|mjs|md|proto|scenario)$/.test(path) &&
  ![GLOSSARY, 'test/repository/checkers.test.ts'].includes(path) &&
  !PEERS.test(path) &&
  !KEPT_NAMES.test(path);

/** Files in which the things of the glossary have their names. */
const isProduct = ({ path }: SourceFile): boolean =>
  /\.(ts|proto)$/.test(path) && !/\.(test|suite)\.ts$/.test(path) && !/^(test|examples)\//.test(path);

/** Finds words to avoid, also as a part of a name. */
export function findAvoidedWords(files: readonly SourceFile[]): Finding[] {
  const rows = tableRows(sectionsOf(files)[1]);
  if (rows.length === 0) return [{ path: GLOSSARY, message: `there is no table below "${AVOIDED_HEADING}"` }];
  const words = rows.flatMap(([avoided = '', use = '']) => avoided.split(', ').map((word) => ({ pattern: patternOf(word), word, use })));
  return files.filter(isText).flatMap(({ path, text }) =>
    text.split('\n').flatMap((line, index) => {
      const plain = inWords(line);
      return words
        .filter(({ pattern }) => pattern.test(plain))
        .map(({ word, use }) => ({ path, line: index + 1, message: `"${word}" is a word to avoid: use ${use}` }));
    }),
  );
}

/** Finds terms of the glossary that no code uses. */
export function findUnusedTerms(files: readonly SourceFile[]): Finding[] {
  const terms = tableRows(sectionsOf(files)[0]).flatMap(([term = '']) => term.replace(' ...', '').split(', '));
  if (terms.length === 0) return [{ path: GLOSSARY, message: 'there is no term' }];
  const code = inWords(
    files
      .filter(isProduct)
      .map(({ text }) => text)
      .join('\n'),
  );
  return terms
    .filter((term) => !patternOf(term).test(code))
    .map((term) => ({ path: GLOSSARY, message: `no code uses "${term}": strike it, or use it` }));
}

/** The glossary before and after the heading of the words to avoid. */
function sectionsOf(files: readonly SourceFile[]): readonly [terms: string, avoided: string] {
  const text = files.find(({ path }) => path === GLOSSARY)?.text ?? '';
  const [terms = '', avoided = ''] = text.split(AVOIDED_HEADING);
  return [terms, avoided];
}

/** The cells of each row, without the heads of the tables. */
function tableRows(text: string): readonly (readonly string[])[] {
  const lines = text.split('\n');
  return lines
    .filter((line, index) => line.startsWith('| ') && !lines[index + 1]?.startsWith('|---'))
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
}

/** Takes names apart: `jobType` and `JOBS_MAX` become separate words. */
function inWords(text: string): string {
  return text.replace(/([a-z0-9])([A-Z])/g, '$1 $2').replaceAll('_', ' ');
}

/** A word or words in singular or plural, in capitals or not. */
function patternOf(words: string): RegExp {
  return new RegExp(`\\b${words.replace(/[- ]/g, '[- ]')}s?\\b`, 'i');
}
