/**
 * How the read model speaks to its database. Its functions yield statements and get the rows; they do not
 * know how long that takes. So all databases share them, and one in the same thread needs no promise for
 * each statement.
 *
 * ```ts
 * function* nameOf(key: number): Statements<string> {
 *   const [row] = yield query('SELECT name FROM definition WHERE key = ?', [key]);
 *   return String(row?.['name'] ?? '');
 * }
 * const name = await database.read(nameOf(7));
 * ```
 */
import type { Dialect } from './dialect.ts';

/** A value that the database stores. Integers must be safe. */
export type SqlValue = number | string | Uint8Array | null;
export type SqlRow = Record<string, SqlValue>;

/** A part of a statement with its parameters: `?`, or `?1`, `?2` and so on. */
export interface Sql {
  readonly text: string;
  readonly parameters: readonly SqlValue[];
}

/** What a database is told to do at once. */
export interface Statement extends Sql {
  /** Whether somebody needs its rows. */
  readonly hasRows: boolean;
}

/** Yields statements one after the other, and returns a result. */
export type Statements<T> = Generator<Statement, T, readonly SqlRow[]>;

/** A database of the read model. */
export interface Database {
  readonly dialect: Dialect;
  /** Runs statements as one transaction. If it rejects, nothing has changed. */
  transaction<T>(statements: Statements<T>): Promise<T>;
  /** Runs statements that change nothing. */
  read<T>(statements: Statements<T>): Promise<T>;
  /** Makes all transactions survive a failure of the machine. Resolves with false if that was not possible now. */
  sync(): Promise<boolean>;
  close(): Promise<void>;
}

/** Returns a statement whose rows are needed. */
export function query(text: string, parameters: readonly SqlValue[] = []): Statement {
  return { text, parameters, hasRows: true };
}

/** Returns a statement that changes rows. */
export function change(text: string, parameters: readonly SqlValue[] = []): Statement {
  return { text, parameters, hasRows: false };
}

/** Returns the rows in pieces, the largest first, so that there are few different statements. The last size must be 1. */
export function piecesOf<T>(rows: readonly T[], sizes: readonly number[]): readonly (readonly T[])[] {
  const pieces: (readonly T[])[] = [];
  let at = 0;
  for (const count of sizes) for (; rows.length - at >= count; at += count) pieces.push(rows.slice(at, at + count));
  return pieces;
}

/** Returns the statement that writes a row, or replaces the one with the same values in the columns `keys`. */
export function put(table: string, keys: readonly string[], row: Readonly<SqlRow>): Statement {
  const columns = Object.keys(row);
  const updates = columns.filter((column) => !keys.includes(column)).map((column) => `${column} = excluded.${column}`);
  const text = `INSERT INTO ${table} (${columns.join(',')}) VALUES (${columns.map(() => '?').join(',')})
    ON CONFLICT (${keys.join(',')}) DO UPDATE SET ${updates.join(', ')}`;
  return change(text, Object.values(row));
}

/**
 * Writes the symbol for zero (U+2400) in place of the zero character, which no database takes or returns
 * whole. Filters are changed in the same way, so they find what was written.
 */
export function readable(parameters: readonly SqlValue[]): readonly SqlValue[] {
  if (!parameters.some((value) => typeof value === 'string' && value.includes('\0'))) return parameters;
  return parameters.map((value) => (typeof value === 'string' ? readableText(value) : value));
}

export function readableText(text: string): string {
  return text.includes('\0') ? text.replaceAll('\0', '\u2400') : text;
}
