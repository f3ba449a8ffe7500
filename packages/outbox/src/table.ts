/** The table and its statements. The Python SDK has the same ones, apart from sequences. docs/guide/outbox.md describes the table. */
import { checkNames, MillraceError } from '@millrace/client';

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
  /** For how long an earlier try may have taken effect; null if none has. */
  readonly unsure_ms: number | null;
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
  return `CREATE TABLE IF NOT EXISTS ${table} (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  kind text NOT NULL CHECK (kind IN ('job', 'instance', 'message')),
  name text NOT NULL,
  variables json NOT NULL DEFAULT '{}',
  options json NOT NULL DEFAULT '{}',
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  due_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  tries integer NOT NULL DEFAULT 0,
  unsure_since timestamptz,
  error text,
  failed_at timestamptz
);
CREATE INDEX IF NOT EXISTS ${table.replace(/^.*\./, '').replace(/"$/, '_due"')} ON ${table} (due_at) WHERE failed_at IS NULL;
`;
}

export function insertSql(table: string): string {
  return `INSERT INTO ${table} (id, kind, name, variables, options) SELECT $1::text::uuid, $2::text, $3::text, $4::text::json, $5::text::json`;
}

/** These read the options as text: the JSON operators fail for a row with an escaped NUL, which would stop all others. */
const MAY_HAVE_SEQUENCE = `options::text LIKE '%"sequence"%'`;
const WITHOUT_ESCAPED_QUOTES = String.raw`replace(replace(options::text, '\\', '\x5c'), '\"', '\x22')`;
const SEQUENCE = String.raw`split_part(substring(${WITHOUT_ESCAPED_QUOTES} FROM '"sequence"\s*:\s*"[^"]*'), '"', 4) COLLATE "C"`;

/** Only the oldest row of a sequence may be sent. PostgreSQL reads the table for this once, and only if such a row is due. */
function hasTurn(table: string): string {
  return `(NOT ${MAY_HAVE_SEQUENCE} OR ${SEQUENCE} IS NULL OR id IN (
    SELECT DISTINCT ON (${SEQUENCE}) id FROM ${table} WHERE failed_at IS NULL AND ${MAY_HAVE_SEQUENCE} ORDER BY ${SEQUENCE}, created_at, id))`;
}

/** Takes rows for a lease. It commits before they are sent, so the next relay knows that they may have taken effect. */
export async function claim(pool: Queryable, table: string, rowsMax: number, leaseMs: number): Promise<readonly Row[]> {
  const text = `WITH due AS MATERIALIZED (
      SELECT id, unsure_since FROM ${table} WHERE failed_at IS NULL AND due_at <= now() AND ${hasTurn(table)}
      ORDER BY due_at LIMIT ${rowsMax} FOR UPDATE SKIP LOCKED
    ), claimed AS (
      UPDATE ${table} AS t
      SET tries = t.tries + 1, due_at = now() + ${leaseMs} * interval '1 ms', unsure_since = coalesce(t.unsure_since, now())
      FROM due WHERE t.id = due.id RETURNING t.*, due.unsure_since AS earlier
    )
    SELECT id::text, kind, name, variables::text, options::text, tries,
      (extract(epoch FROM now() - created_at) * 1000)::float8 AS age,
      (extract(epoch FROM now() - earlier) * 1000)::float8 AS unsure
    FROM claimed ORDER BY created_at`;
  // Drivers can be set to rename columns that have an underscore.
  const rows = (await pool.query(text, [])).rows as readonly (Omit<Row, `${string}_ms`> & { age: number; unsure: number | null })[];
  return rows.map(({ age, unsure, ...row }) => ({ ...row, age_ms: age, unsure_ms: unsure }));
}

/** Deletes the rows that have taken effect, and notes the failures. `tries` tells whether another relay has claimed a row since. */
export async function settle(pool: Queryable, table: string, done: readonly string[], failures: readonly Failure[]): Promise<void> {
  const text = `WITH done AS (DELETE FROM ${table} WHERE id = ANY ($1::text::uuid[]))
    UPDATE ${table} AS t SET error = f.error, due_at = now() + f.wait_ms * interval '1 ms',
      failed_at = CASE WHEN f.is_final THEN now() END, unsure_since = CASE WHEN NOT f.is_unwritten THEN t.unsure_since END
    FROM json_to_recordset($2::text::json) AS f (id uuid, tries integer, error text, is_final boolean, is_unwritten boolean, wait_ms float8)
    WHERE t.id = f.id AND t.tries = f.tries`;
  await pool.query(text, [`{${done.join(',')}}`, JSON.stringify(failures)]);
}
