/**
 * What each database does in its own way. All other statements of the read model are the same for all
 * databases.
 */
import type { Sql, SqlRow, Statement } from './statements.ts';

/** The columns of a table. */
export interface Columns {
  /**
   * Columns that differ in most rows, including the key. List one that often equals another right after it: the value is then sent once.
   */
  readonly own: readonly string[];
  /** Columns that many rows of a transaction have in common. */
  readonly common: readonly string[];
  /** Columns that stay as they are when a snapshot has a row that is there already. */
  readonly kept?: readonly string[];
}

/** New values for some columns of a row. */
export type RowChange = readonly [key: number, members: Readonly<SqlRow>];

/** The SQL of one kind of database. */
export interface Dialect {
  /** Returns the version of the tables as `version`. 0 or null: there are none. */
  readonly version: string;
  setVersion(version: number): string;
  /** Translates the definition of a table or an index from the SQL of SQLite. */
  definition(text: string): string;
  /** What makes a table private to its connection. Empty: the next connection must see it, too. */
  readonly temporary: string;
  /** Returns the size of all rows and their indexes as `bytes`, and how many partitions are in the database as `partitions`. */
  readonly usedBytes: string;
  /** What a row without long texts takes of that at most, with its indexes. */
  readonly rowBytes: number;
  /** Behind a SELECT: other transactions that do the same wait for this one. */
  readonly locking: string;
  /** Whether a search needs to know how many rows have a value, because the database does not estimate it. */
  readonly needsFrequentValues: boolean;
  /** Whether several variables may share one row (`variable-packs.ts`, `run-documents.ts`). That saves CPU only with SQLite. */
  readonly packsVariables: boolean;
  /** Whether values get checksums, to notice a damaged file. PostgreSQL can check its own pages. */
  readonly needsChecksums: boolean;
  /** Name of the function that returns where a text contains another one, or 0. */
  readonly indexOf: string;
  /** Returns a table `m` whose column `value` has the items of a JSON list. */
  items(list: string): string;
  /** Returns a table `f` with the lines of a text in `value`, and their numbers in `key`. */
  lines(text: string): string;
  /** Returns a text that is compared by its bytes, whatever the language of the database is. */
  bytewise(text: string): string;
  /** Returns the condition that a text has a pattern with `*`, `?` and backslashes. */
  like(text: string, pattern: string): Sql;
  /** Behind a column of ORDER BY that can be null: null is the smallest value. */
  nullOrder(direction: 'ASC' | 'DESC'): string;
  /** Cuts rows into those of one statement with a list of values. Few sizes occur, so there are few different statements. */
  pieces<T>(rows: readonly T[]): readonly (readonly T[])[];
  /** Writes rows. One with the key of a row that is there already replaces it. */
  insert(table: string, columns: Columns, rows: readonly SqlRow[]): Iterable<Statement>;
  /** Changes rows. All changes have the same members. */
  update(table: string, changes: readonly RowChange[]): Iterable<Statement>;
}

/** Returns the condition that a column has one of some numbers. The parameter is a JSON list. */
export function isAmong({ items }: Dialect, column: string): string {
  return `${column} IN (SELECT CAST(m.value AS BIGINT) FROM ${items('?')})`;
}
