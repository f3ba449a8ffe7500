/**
 * The PostgreSQL table of the transactional outbox, and the statements of the relay that sends its rows to the broker. The relay claims
 * (leases) rows, tries to send them, and settles them: it deletes each row or records its failure. The SQL is in ../outbox.sql.
 */
import { MillraceError } from '@millrace/client';
import { checkNames } from '@millrace/client/internal';
import { claimSql, schemaSql, settleSql, unmarkSql } from './gen/sql.ts';

/** What runs SQL with `$1` parameters, as the clients and pools of `pg` do. */
export interface Queryable {
  query(text: string, values: string[]): PromiseLike<{ readonly rows: readonly unknown[] }>;
}

export interface TableOptions {
  /** Small letters, digits and `_`, perhaps after a schema and a dot. Default: 'millrace_outbox'. */
  readonly table?: string | undefined;
}

/** A row that a relay has claimed. Numbers are `float8` or `integer`, which `pg` gives as numbers. */
export interface Row {
  readonly id: string;
  readonly kind: string;
  readonly name: string;
  /** JSON, as is `options`. */
  readonly variables: string;
  readonly options: string;
  readonly tries: number;
  readonly age_ms: number;
  /** The time since the first try that may have taken effect without being confirmed; null if there is no such try. */
  readonly unsure_ms: number | null;
  /**
   * 1 for a job that may be sent with a request id, which the broker remembers for 24 hours: every earlier unconfirmed try had it too.
   * `unmark` withdraws this.
   */
  readonly lasting?: number;
}

/** How a try has failed. */
export interface Failure {
  readonly id: string;
  readonly tries: number;
  readonly error: string;
  /** The row is not tried again. */
  readonly is_final: boolean;
  /** No try so far has taken effect. */
  readonly is_unwritten: boolean;
  /** The broker has refused this row, and may well take the next ones. */
  readonly is_own_fault: boolean;
  readonly wait_ms: number;
}

export function invalid(reason: string): MillraceError {
  return new MillraceError('INVALID_ARGUMENT', reason, { details: { reason, notWritten: true } });
}

/** Returns the quoted name. */
export function tableOf({ table = 'millrace_outbox' }: TableOptions): string {
  // PostgreSQL cuts names at 63 bytes, and that of the index has 4 more.
  if (/^([a-z_][a-z\d_]{0,62}\.)?[a-z_][a-z\d_]{0,58}$/.test(table)) return `"${table.replace('.', '"."')}"`;
  throw invalid(`Expected a table such as 'millrace_outbox' or 'app.outbox', in small letters, but got ${JSON.stringify(table)}`);
}

/** Returns the SQL that creates the table if it is missing, for your migrations. It needs PostgreSQL 13. */
export function outboxSchema(options: TableOptions = {}): string {
  checkNames('options of outboxSchema', options, { table: true });
  const table = tableOf(options);
  return schemaSql(table, table.replace(/^.*\./, '').replace(/"$/, '_due"'));
}

export async function claim(pool: Queryable, table: string, rowsMax: number, leaseMs: number): Promise<readonly Row[]> {
  const text = claimSql(table, String(rowsMax), String(leaseMs));
  const rows = (await pool.query(text, [])).rows as readonly (Omit<Row, `${string}_ms`> & { age: number; unsure: number | null })[];
  return rows.map(({ age, unsure, ...row }) => ({ ...row, age_ms: age, unsure_ms: unsure }));
}

export async function unmark(pool: Queryable, table: string, rows: readonly Row[]): Promise<void> {
  await pool.query(unmarkSql(table), [`{${rows.map(({ id }) => id).join(',')}}`]);
}

export async function settle(pool: Queryable, table: string, done: readonly string[], failures: readonly Failure[]): Promise<void> {
  await pool.query(settleSql(table), [`{${done.join(',')}}`, JSON.stringify(failures)]);
}
