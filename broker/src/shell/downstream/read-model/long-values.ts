/**
 * Stores long values of variables once. Calls and mappings copy variables, so from feature level 2 a long value has a row in the table
 * `long_value`, which all its copies share. Each variable keeps the value's beginning, for the index. The shared row never changes, and is
 * deleted with its last variable.
 */
import { change, type Sql, type Statement } from './statements.ts';

/** A shorter value stays in its variable, because the further row costs more than a copy. In UTF-16 units. */
export const LONG_VALUE_MIN = 1_024;
/** Length of the part of a variable's value that is in the index, in characters as SQL counts them. */
export const INDEXED_CHARACTERS = 64;

/** Returns the characters of a value that are in the index. */
export function indexedPart(value: string): readonly string[] {
  return Array.from(value.slice(0, 2 * INDEXED_CHARACTERS)).slice(0, INDEXED_CHARACTERS);
}

/** Returns the SQL of `read` on the whole value of the variable `alias`. */
export function wholeValueSql(alias: string, read = (column: string): string => column): string {
  const shared = `SELECT ${read('l.value')} FROM long_value l WHERE l.key = ${alias}.long_value`;
  return `CASE WHEN ${alias}.long_value IS NULL THEN ${read(`${alias}.value`)} ELSE (${shared}) END`;
}

/** Deletes the values that only the variables of a condition have. It must run before those are deleted or overwritten. */
export function releaseLongValues({ text, parameters }: Sql): Statement {
  // The plus keeps SQLite from reading the whole index of that column.
  return change(
    `WITH leaving AS MATERIALIZED (SELECT key, long_value FROM variable WHERE ${text} AND +long_value IS NOT NULL)
    DELETE FROM long_value WHERE key IN (SELECT long_value FROM leaving) AND
      (SELECT 1 FROM variable v WHERE v.long_value = long_value.key AND v.key NOT IN (SELECT key FROM leaving) LIMIT 1) IS NULL`,
    parameters,
  );
}
