/** Which files of a release are its TypeScript packages, and where their public names are exported. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { filesIn, packagesIn } from './checkout.ts';

/** For the path of each source file of a package: the entry points of that package, by the names that they export. */
export type PublicEntries = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** Tests, and their set-up that lies among the sources. */
const OF_TESTS = /(\.test|\.suite|\/testing\/(fast-timing|worker-setup|worker-world))\.ts$/;

interface Manifest {
  readonly name: string;
  readonly exports?: Readonly<Record<string, { readonly source?: string }>>;
}

export function publicEntries(tree: string): PublicEntries {
  return new Map(
    packagesIn(tree).flatMap((folder) => {
      const { name, exports = {} }: Manifest = JSON.parse(readFileSync(join(tree, folder, 'package.json'), 'utf8'));
      const entries = new Map<string, string>();
      for (const [subpath, { source }] of Object.entries(exports))
        for (const exported of source === undefined ? [] : exportsOf(join(tree, folder, source)))
          if (!entries.has(exported)) entries.set(exported, name + subpath.slice(1));
      const sources = filesIn(join(tree, folder, 'src'), /\.ts$/).filter((file) => !OF_TESTS.test(file));
      return sources.map((file) => [file, entries] as const);
    }),
  );
}

export function parse(file: string): ts.SourceFile {
  return ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
}

/** The names of the values that a statement declares. */
export function declaredBy(node: ts.Node): readonly string[] {
  if (ts.isIdentifier(node)) return [node.text];
  if (ts.isVariableStatement(node)) return node.declarationList.declarations.flatMap(({ name }) => declaredBy(name));
  if (ts.isObjectBindingPattern(node) || ts.isArrayBindingPattern(node)) return [...node.elements].flatMap(declaredBy);
  const isNamed = ts.isBindingElement(node) || ts.isFunctionDeclaration(node) || ts.isClassDeclaration(node);
  return isNamed && node.name !== undefined ? declaredBy(node.name) : [];
}

function exportsOf(file: string): readonly string[] {
  // Generated code is not in git.
  if (!existsSync(file)) return [];
  return parse(file).statements.flatMap((statement) => {
    if (!ts.isExportDeclaration(statement)) return statement.getText().startsWith('export ') ? declaredBy(statement) : [];
    const { isTypeOnly, exportClause, moduleSpecifier } = statement;
    if (isTypeOnly) return [];
    if (exportClause === undefined) return exportsOf(join(dirname(file), (moduleSpecifier as ts.StringLiteral).text));
    if (ts.isNamespaceExport(exportClause)) return [exportClause.name.text];
    return exportClause.elements.filter((element) => !element.isTypeOnly).map(({ name }) => name.text);
  });
}
