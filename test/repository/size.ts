/** Checks that files and functions are short enough to read. Comments and empty lines do not count. */
import ts from 'typescript';
import { type Finding, isTest, lineOf, parse, type SourceFile } from './source-file.ts';

/** Most lines of a file that people write. */
export const fileLinesMax = 500;
/** Most lines of a function outside tests, with the functions inside it: one screen. */
export const functionLinesMax = 70;

/** Finds files above {@link fileLinesMax}. */
export function findLongFiles(files: readonly SourceFile[]): Finding[] {
  return files.flatMap((file) => {
    const { path } = file;
    const tree = parse(file);
    const lines = linesAbove(fileLinesMax, tree, tree);
    return lines === undefined ? [] : [{ path, message: `${lines} lines of code, at most ${fileLinesMax} are allowed: split it` }];
  });
}

/** Finds functions above {@link functionLinesMax}; the callbacks of tests are exempt. */
export function findLongFunctions(files: readonly SourceFile[]): Finding[] {
  return files.filter((file) => !isTest(file)).flatMap(longFunctionsOf);
}

function longFunctionsOf(file: SourceFile): Finding[] {
  const tree = parse(file);
  const findings: Finding[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isFunctionLike(node) && 'body' in node && node.body) {
      const lines = linesAbove(functionLinesMax, tree, node);
      const message = `${nameOf(node)} has ${lines} lines of code, at most ${functionLinesMax} are allowed: split it, or make it a class`;
      if (lines !== undefined) findings.push({ path: file.path, line: lineOf(tree, node), message });
    }
    ts.forEachChild(node, visit);
  };
  visit(tree);
  return findings;
}

/** The number of lines on which a node has code, if it exceeds the limit. */
function linesAbove(linesMax: number, tree: ts.SourceFile, whole: ts.Node): number | undefined {
  if (lineAt(tree, whole.getEnd()) - lineAt(tree, whole.getStart(tree)) < linesMax) return undefined;
  const lines = new Set<number>();
  const visit = (node: ts.Node): void => {
    if (ts.isJSDoc(node) || node.getWidth(tree) <= 0) return;
    if (!ts.isToken(node)) for (const child of node.getChildren(tree)) visit(child);
    else for (let line = lineAt(tree, node.getStart(tree)); line <= lineAt(tree, node.getEnd()); line += 1) lines.add(line);
  };
  visit(whole);
  return lines.size > linesMax ? lines.size : undefined;
}

function lineAt(tree: ts.SourceFile, position: number): number {
  return tree.getLineAndCharacterOfPosition(position).line;
}

function nameOf(node: ts.SignatureDeclaration): string {
  if (node.name) return node.name.getText();
  return ts.isVariableDeclaration(node.parent) || ts.isPropertyAssignment(node.parent) ? node.parent.name.getText() : 'a function';
}
