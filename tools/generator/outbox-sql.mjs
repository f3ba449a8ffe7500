/** Makes a function of each statement in packages/outbox/outbox.sql, in each language that needs it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/run.mjs';

const SOURCE = 'packages/outbox/outbox.sql';
const MARK = `Code generated from ${SOURCE}. DO NOT EDIT.`;
const PLACEHOLDER = /\{(\w+)\}/g;

/** @typedef {{ name: string, sql: string, parameters: string[] }} Statement */

/** @type {Readonly<Record<string, (statements: Statement[]) => string[]>>} the parts of each file */
const COPIES = {
  'packages/outbox/src/gen/sql.ts': (statements) => [
    `// ${MARK}`,
    ...statements.map(
      ({ name, sql, parameters }) =>
        `export const ${name}Sql = (${parameters.map((one) => `${one}: string`).join(', ')}): string =>\n  String.raw\`${sql.replace(PLACEHOLDER, '$$$&')}\`;`,
    ),
  ],
  'clients/python/src/millrace/_outbox/sql.py': (statements) => [
    `# ${MARK}\n# ruff: noqa\n# fmt: off`,
    ...statements.map(({ name, sql, parameters }) => {
      const text = sql.replaceAll('{}', '{{}}').replace(PLACEHOLDER, snake);
      return `def ${name}_sql(${parameters.map((one) => `${snake(one)}: str`).join(', ')}) -> str:\n    return rf"""${text}"""`;
    }),
  ],
  'clients/go/outbox/sql.gen.go': (statements) => [
    `// ${MARK}`,
    'package outbox',
    ...named(statements, 'insert').map(
      ({ name, sql, parameters }) => `func ${name}SQL(${parameters.join(', ')} string) string {\n\treturn ${concatenated(sql, ' + ')}\n}`,
    ),
  ],
  'clients/java/client/src/main/java/dev/millrace/OutboxSql.java': (statements) => [
    `// ${MARK}\npackage dev.millrace;`,
    'final class OutboxSql {\n  private OutboxSql() {}',
    ...named(statements, 'schema', 'insert').map(({ name, sql, parameters }) => {
      const text = concatenated(sql.replace(/\$\d/g, '?'), '\n        + ');
      return `  static String ${name}(${parameters.map((one) => `String ${one}`).join(', ')}) {\n    return ${text};\n  }`;
    }),
    '}',
  ],
};

/** @returns {import('./generated-copies.mjs').Copy[]} */
export function sqlCopies() {
  const statements = readFileSync(join(root, SOURCE), 'utf8').replaceAll('\r\n', '\n').split('\n-- name: ').slice(1).map(statementOf);
  return Object.entries(COPIES).map(([path, partsOf]) => ({ source: SOURCE, path, content: `${partsOf(statements).join('\n\n')}\n` }));
}

/**
 * @param {string} section its name, and then its lines
 * @returns {Statement}
 */
function statementOf(section) {
  const [name = '', ...lines] = section.split('\n').filter((line) => !/^\s*(--|$)/.test(line));
  // A script ends with a line break, so that a migration can go on behind it.
  const sql = lines.join('\n').replace(/;$/, ';\n');
  return { name, sql, parameters: [...new Set(Array.from(sql.matchAll(PLACEHOLDER), ([, word = '']) => word))] };
}

/**
 * @param {Statement[]} statements
 * @param {...string} names
 */
function named(statements, ...names) {
  return statements.filter(({ name }) => names.includes(name));
}

/**
 * @param {string} sql
 * @param {string} plus
 */
function concatenated(sql, plus) {
  const operandsOf = (/** @type {string} */ line) =>
    line.split(PLACEHOLDER).map((part, at) => (at % 2 === 1 ? part : JSON.stringify(part)));
  return sql
    .split(/(?<=\n)/)
    .flatMap(operandsOf)
    .join(plus);
}

/** @param {string} name */
function snake(name) {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
