/**
 * Rewrites the TypeScript tests of a release to what a user could have written. A public name is imported from its entry point,
 * and whatever needs a private name is cut out. Names are compared without their scopes, so in doubt a test is left out.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { declaredBy, type PublicEntries, parse } from './public-entries.ts';

/** For each name that cannot be used: the private name that it needs. */
type Needs = Map<string, string>;
/** In {@link Needs}: a hook or another effect is cut out, so nothing beside it can run. */
const EVERYTHING = '*';

export interface Rewritten {
  /** A table of cases counts as one test. `need` is set if the test is cut out. */
  readonly tests: { readonly title: string; readonly need: string | undefined }[];
  readonly needs: Needs;
}

export class PublicOnly {
  readonly #entries: PublicEntries;
  readonly #done = new Map<string, Rewritten>();

  constructor(entries: PublicEntries) {
    this.#entries = entries;
  }

  /** Rewrites a file in place, and the files of the tests that it imports. Lines keep their numbers. */
  rewrite(file: string): Rewritten {
    const known = this.#done.get(file);
    if (known !== undefined) return known;
    const rewritten: Rewritten = { tests: [], needs: new Map() };
    this.#done.set(file, rewritten);
    const source = parse(file);
    const edits = new Map<ts.Node, string>();
    for (const statement of source.statements.filter(ts.isImportDeclaration))
      edits.set(statement, this.#publicImport(statement, rewritten.needs));
    const cuts = this.#cutsIn(
      source.statements.filter((statement) => !ts.isImportDeclaration(statement)),
      rewritten.needs,
    );
    for (const node of cuts.keys()) edits.set(node, '');
    for (const test of testsIn(source)) {
      const cut = ts.findAncestor(test, (node) => cuts.has(node));
      rewritten.tests.push({ title: test.arguments[0]?.getText().slice(1, -1) ?? '', need: cut && cuts.get(cut) });
    }
    let { text } = source;
    for (const [node, code] of [...edits].sort(([left], [right]) => right.pos - left.pos))
      if (code !== node.getText())
        text = text.slice(0, node.getStart()) + code + node.getText().replace(/[^\n]/g, '') + text.slice(node.end);
    writeFileSync(file, text);
    return rewritten;
  }

  /** Returns the imports that replace this one, and notes the names that cannot be imported. */
  #publicImport(statement: ts.ImportDeclaration, needs: Needs): string {
    const { importClause: clause, moduleSpecifier } = statement;
    const target = fileNamedBy(moduleSpecifier);
    if (target === undefined || clause?.phaseModifier === ts.SyntaxKind.TypeKeyword) return statement.getText();
    const entries = this.#entries.get(target);
    const inner: Needs = entries === undefined ? this.rewrite(target).needs : new Map();
    const bindings = clause?.namedBindings;
    if (bindings === undefined || ts.isNamespaceImport(bindings)) {
      if (entries === undefined && inner.size === 0) return statement.getText();
      needs.set((bindings ?? clause)?.name?.text ?? EVERYTHING, moduleSpecifier.getText());
      return '';
    }
    const values = bindings.elements.filter(({ isTypeOnly }) => !isTypeOnly);
    const imports = values.map((element) => {
      const { text: name } = element.propertyName ?? element.name;
      const need = entries?.has(name) === false ? name : (inner.get(name) ?? inner.get(EVERYTHING));
      if (need === undefined)
        return `import { ${element.getText()} } from '${entries?.get(name) ?? (moduleSpecifier as ts.StringLiteral).text}';`;
      needs.set(element.name.text, need);
      return '';
    });
    return imports.join('');
  }

  /** Returns the statements of a file or a `describe` that must go, each with the private name that it needs. */
  #cutsIn(statements: readonly ts.Statement[], needs: Needs): Map<ts.Node, string> {
    const cuts = new Map<ts.Node, string>();
    for (let before = -1; before < cuts.size;) {
      before = cuts.size;
      for (const statement of statements.filter((one) => !cuts.has(one))) {
        const need = needs.get(EVERYTHING) ?? this.#needOf(statement, needs, groupBody(statement));
        if (need === undefined) continue;
        cuts.set(statement, need);
        const names = declaredBy(statement);
        for (const name of names.length + testsIn(statement).length > 0 ? names : [EVERYTHING]) needs.set(name, need);
      }
    }
    for (const body of statements.filter((one) => !cuts.has(one)).map(groupBody))
      for (const [node, need] of body === undefined ? [] : this.#cutsIn(body.statements, new Map(needs))) cuts.set(node, need);
    return cuts;
  }

  #needOf(node: ts.Node, needs: Needs, except: ts.Node | undefined): string | undefined {
    if (node === except || ts.isPartOfTypeNode(node)) return undefined;
    if (ts.isIdentifier(node)) {
      const isUse = (node.parent as ts.NamedDeclaration).name !== node || ts.isShorthandPropertyAssignment(node.parent);
      return isUse ? needs.get(node.text) : undefined;
    }
    // As in `vi.mock` and `import()`.
    if (this.#entries.has(fileNamedBy(node) ?? '')) return node.getText();
    return ts.forEachChild(node, (child) => this.#needOf(child, needs, except));
  }
}

function fileNamedBy(node: ts.Node): string | undefined {
  if (!ts.isStringLiteral(node) || !/^\.\.?\/.*\.ts$/.test(node.text)) return undefined;
  const file = join(dirname(node.getSourceFile().fileName), node.text);
  return existsSync(file) ? file : undefined;
}

function isCallOf(node: ts.Node, callee: RegExp): node is ts.CallExpression {
  return ts.isCallExpression(node) && callee.test(node.getText());
}

function groupBody(statement: ts.Statement): ts.Block | undefined {
  if (!ts.isExpressionStatement(statement) || !isCallOf(statement.expression, /^describe\b/)) return undefined;
  const body = statement.expression.arguments.find(ts.isArrowFunction)?.body;
  return body !== undefined && ts.isBlock(body) ? body : undefined;
}

function testsIn(node: ts.Node): readonly ts.CallExpression[] {
  if (isCallOf(node, /^(test|it)(\(|\.(each|for|skipIf|runIf|concurrent)\b)/)) return [node];
  const tests: ts.CallExpression[] = [];
  ts.forEachChild(node, (child) => void tests.push(...testsIn(child)));
  return tests;
}
