/** Reads a report of API Extractor as TypeScript declarations. */
import ts from 'typescript';

/**
 * @typedef {object} Declaration All that a report says of one name
 * @property {string} local the name in the report, which may have a number: `Job_2`
 * @property {string} text
 * @property {boolean} isExported
 * @property {import('typescript').Node[]} nodes overloads, or a type and a value of the same name
 */

/**
 * @param {string} report
 * @returns {{ packageName: string, code: string, declarations: Map<string, Declaration> }} declarations: by exported name, if any
 */
export function readReport(report) {
  const packageName = /^## API Report File for "(.+)"/.exec(report)?.[1] ?? '';
  const code = withStrictMethods(/^```ts\r?\n([^]*)^```/m.exec(report)?.[1] ?? '');
  const { statements } = parse(code);
  const exportedAs = new Map(
    statements
      .filter(ts.isExportDeclaration)
      .flatMap(({ exportClause }) => exportClause?.elements ?? [])
      .map(({ propertyName, name }) => [(propertyName ?? name).text, name.text]),
  );
  const declarations = new Map();
  for (const { local, node, text } of statements.flatMap(declaredBy)) {
    const name = exportedAs.get(local) ?? local;
    const before = declarations.get(name) ?? { text: '', nodes: [] };
    const isExported = exportedAs.has(local) || text.startsWith('export ');
    declarations.set(name, { local, isExported, text: `${before.text}${text}\n`, nodes: [...before.nodes, node] });
  }
  return { packageName, code, declarations };
}

function parse(code) {
  return ts.createSourceFile('report.d.ts', code, ts.ScriptTarget.Latest, true);
}

function declaredBy(statement) {
  if (ts.isImportDeclaration(statement)) {
    const { name, namedBindings } = statement.importClause ?? {};
    const from = statement.moduleSpecifier.getText();
    if (name !== undefined) return [{ local: name.text, node: statement, text: statement.getText() }];
    if (namedBindings?.name !== undefined) return [{ local: namedBindings.name.text, node: statement, text: statement.getText() }];
    return (namedBindings?.elements ?? []).map((node) => ({
      local: node.name.text,
      node,
      text: `import { ${node.getText()} } from ${from};`,
    }));
  }
  const node = ts.isVariableStatement(statement) ? statement.declarationList.declarations[0] : statement;
  return node.name === undefined ? [] : [{ local: node.name.text, node, text: statement.getText() }];
}

/**
 * TypeScript lets a method or a constructor stand in for one that accepts more. It compares call signatures strictly, so this
 * writes each as a property with call signatures.
 */
function withStrictMethods(code) {
  const isMethod = (node) => ts.isMethodSignature(node) || ts.isMethodDeclaration(node) || ts.isConstructorDeclaration(node);
  const headOf = (node) =>
    node.name === undefined ? "static 'constructor()'" : code.slice(node.getStart(), (node.questionToken ?? node.name).end);
  const signatureOf = (node) => {
    const parts = (nodes) => nodes.map((part) => write(part).trim()).join(', ');
    const typeParameters = node.typeParameters === undefined ? '' : `<${parts(node.typeParameters)}>`;
    return `${typeParameters}(${parts(node.parameters)}): ${node.type === undefined ? 'void' : write(node.type)};`;
  };
  const write = (node) => {
    if (isMethod(node)) {
      const overloads = node.parent.members.filter((member) => isMethod(member) && headOf(member) === headOf(node));
      return overloads[0] === node ? `${headOf(node)}: { ${overloads.map(signatureOf).join(' ')} };` : '';
    }
    let [text, at] = ['', node.getStart()];
    node.forEachChild((child) => {
      text += code.slice(at, child.getStart()) + write(child);
      at = child.end;
    });
    return text + code.slice(at, node.end);
  };
  return write(parse(code));
}
