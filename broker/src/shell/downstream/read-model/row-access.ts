/**
 * Generates the functions that read the rows of one table for an insert. They are compiled once from source text, because a loop over
 * column names costs several times as much. The names come from our code, never from users. "Own" columns differ in most rows, and "common"
 * ones are equal in many.
 */
import type { Columns } from './dialect.ts';
import type { SqlRow, SqlValue } from './statements.ts';

/** Own columns of a table: each is a bit of a small integer. */
const OWN_COLUMNS_MAX = 30;

/** A set of own columns is a number, with a bit for each. The first column is the lowest bit. */
export interface RowAccess {
  /** Whether two rows are equal in the common columns. */
  readonly areAlike: (left: SqlRow, right: SqlRow) => boolean;
  /** Returns the own columns that are null. */
  readonly nullsOf: (row: SqlRow) => number;
  /** Returns the own columns that have the value of the one before them. */
  readonly repeatsOf: (row: SqlRow) => number;
  /** Adds the values of the own columns to a list, except those in the set `without`. */
  readonly addOwn: (values: SqlValue[], row: SqlRow, without: number) => void;
}

export function compileRowAccess({ own, common }: Columns): RowAccess {
  if (own.length > OWN_COLUMNS_MAX) throw new Error(`Expected at most ${OWN_COLUMNS_MAX} own columns, but there are ${own.length}`);
  const setOf = (condition: (column: string, index: number) => string): string =>
    own.map((column, index) => `(${condition(column, index)} ? ${1 << index} : 0)`).join(' | ');
  const source = `return {
    areAlike: (left, right) => ${common.map((column) => `left.${column} === right.${column}`).join(' && ') || 'true'},
    nullsOf: (row) => ${setOf((column) => `row.${column} === null`)},
    repeatsOf: (row) => ${setOf((column, index) => (index === 0 ? 'false' : `row.${column} === row.${own[index - 1]}`))},
    addOwn(values, row, without) {
      ${own.map((column, index) => `if ((without & ${1 << index}) === 0) values.push(row.${column});`).join('\n')}
    },
  };`;
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function(source)() as RowAccess;
}
