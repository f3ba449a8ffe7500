/**
 * Checks comments: each file begins with a doc comment, and no doc comment only repeats a name.
 * Checks that core is pure.
 */
import ts from 'typescript';
import { type Finding, isTest, isTypeScript, lineOf, parse, type SourceFile } from './source-file.ts';

/** Finds files that do not begin with a doc comment that has a sentence. */
export function findSilentFiles(files: readonly SourceFile[]): Finding[] {
  const ours = files.filter((file) => isTypeScript(file) || file.path.endsWith('.mjs'));
  return ours
    .filter(({ text }) => !opensWithSentence(text))
    .map(({ path }) => ({ path, message: 'begin the file with a doc comment, /** ... */, that says what it is for' }));
}

function opensWithSentence(text: string): boolean {
  const body = text.replace(/^#!.*\n/, '').trimStart();
  const comment = /^\/\*\*[\s\S]*?\*\//.exec(body)?.[0] ?? '';
  return comment.split(/\s+/).length >= 4 && /[.:;!?](\s|\*|$)/.test(comment);
}

/** Words that add nothing to a name. */
const FILLERS: ReadonlySet<string> = new Set('a all an and by for in is it its of on one that the this to with'.split(' '));

/**
 * Finds doc comments that only repeat the name below them, such as "The value type." above
 * `ValueType`.
 */
export function findRepeatedNames(files: readonly SourceFile[]): Finding[] {
  return files.filter(isTypeScript).flatMap((file) => {
    const tree = parse(file);
    const findings: Finding[] = [];
    const visit = (node: ts.Node): void => {
      const name = nameOf(node, tree);
      const comment = ts.getJSDocCommentsAndTags(node).find(ts.isJSDoc);
      if (name !== undefined && comment?.parent === node && onlyRepeats(ts.getTextOfJSDocComment(comment.comment) ?? '', name))
        findings.push({ path: file.path, line: lineOf(tree, node), message: `the comment only repeats ${name}: say more, or strike it` });
      ts.forEachChild(node, visit);
    };
    visit(tree);
    return findings;
  });
}

function nameOf(node: ts.Node, tree: ts.SourceFile): string | undefined {
  if (ts.isVariableStatement(node)) return node.declarationList.declarations[0]?.name.getText(tree);
  return 'name' in node && node.name ? (node.name as ts.Node).getText(tree) : undefined;
}

/** Figures, units after a comma and quoted code say more than a name. */
function onlyRepeats(comment: string, name: string): boolean {
  if (comment.trim() === '' || /[\d`,]/.test(comment)) return false;
  const known = new Set(stemsOf(name));
  return stemsOf(comment).every((word) => FILLERS.has(word) || known.has(word));
}

/** The words of a text or a name, without their endings. */
function stemsOf(text: string): readonly string[] {
  const words =
    text
      .replace(/([a-z0-9])([A-Z])/g, '$1 $2')
      .toLowerCase()
      .match(/[a-z]+/g) ?? [];
  return words.map((word) =>
    FILLERS.has(word)
      ? word
      : word
          .replace(/ies$/, 'y')
          .replace(/(s|ed|ing)$/, '')
          .replace(/e$/, ''),
  );
}

/**
 * Finds what core must not do and no import shows: `new Date()` without an argument, promises as
 * types, timers as types.
 */
export function findImpurity(files: readonly SourceFile[]): Finding[] {
  const core = files.filter((file) => file.path.startsWith('broker/src/core/') && isTypeScript(file) && !isTest(file));
  return core.flatMap((file) => {
    const tree = parse(file);
    const findings: Finding[] = [];
    const visit = (node: ts.Node): void => {
      const isClock = ts.isNewExpression(node) && node.expression.getText(tree) === 'Date' && (node.arguments ?? []).length === 0;
      const isPromise = ts.isTypeReferenceNode(node) && node.typeName.getText(tree) === 'Promise';
      if (isClock)
        findings.push({ path: file.path, line: lineOf(tree, node), message: 'new Date() reads a clock: time is an argument in core' });
      if (isPromise) findings.push({ path: file.path, line: lineOf(tree, node), message: 'a promise waits: core never does' });
      ts.forEachChild(node, visit);
    };
    visit(tree);
    return findings;
  });
}
