/**
 * Finds marks of unfinished work, paths that exist on one machine only, and names that say nothing.
 */
import ts from 'typescript';
import { type Finding, isTypeScript, lineOf, parse, type SourceFile } from './source-file.ts';

/** Marks of unfinished work. They are put together here so that this file does not find itself. */
const leftovers = new RegExp(`\\b(${['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X', 'HA' + 'CK'].join('|')})\\b`);
const machinePath = new RegExp(['/wo' + 'rk/', '/ho' + 'me/[a-z]', '/Use' + 'rs/[A-Za-z]', 'C:\\\\Use' + 'rs'].join('|'));

/** Finds marks of unfinished work. */
export function findLeftovers(files: readonly SourceFile[]): Finding[] {
  return files.flatMap((file) => findLines(file, leftovers, (found) => `"${found}" is left over: do it, or open an issue`));
}

/** Finds absolute paths that exist on one machine only. */
export function findMachinePaths(files: readonly SourceFile[]): Finding[] {
  const ours = files.filter(({ path }) => /\.(ts|mjs|js|json|md|proto|yaml)$/.test(path) && !path.startsWith('examples/'));
  return ours.flatMap((file) => findLines(file, machinePath, (found) => `"${found}..." is a path of one machine`));
}

const emptyName = /(Manager|Helper|Helpers|Util|Utils|Data|(?<!^[Bb]roker)Info)$/; // BrokerInfo is the contract's word.
const emptyFileName = /(^|[-/])(utils?|helpers?|common|misc|manager)(\.test)?\.(ts|mjs)$/;

/**
 * Finds names that say nothing: files called util, exports ending in Manager, Helper, Data, Info.
 */
export function findEmptyNames(files: readonly SourceFile[]): Finding[] {
  const sources = files.filter(isTypeScript);
  const ofFiles = sources
    .filter(({ path }) => emptyFileName.test(path))
    .map(({ path }) => ({ path, message: 'the name says nothing: call it after its one noun or verb' }));
  return [...ofFiles, ...sources.flatMap(emptyExportsOf)];
}

function emptyExportsOf(file: SourceFile): Finding[] {
  const tree = parse(file);
  return tree.statements.flatMap((statement) => {
    const name =
      ts.isFunctionDeclaration(statement) || ts.isClassDeclaration(statement) || ts.isInterfaceDeclaration(statement)
        ? statement.name?.text
        : undefined;
    return name !== undefined && emptyName.test(name)
      ? [{ path: file.path, line: lineOf(tree, statement), message: `${name}: the last word says nothing` }]
      : [];
  });
}

function findLines(file: SourceFile, pattern: RegExp, say: (found: string) => string): Finding[] {
  return file.text.split('\n').flatMap((text, index) => {
    const found = pattern.exec(text);
    return found ? [{ path: file.path, line: index + 1, message: say(found[0]) }] : [];
  });
}
