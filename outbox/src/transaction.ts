/**
 * Asks PostgreSQL whether a row is written in a transaction: only there do two statements get the same transaction id. Unlike a
 * savepoint, that raises no error and begins no subtransaction.
 */
import { invalid, type Queryable } from './table.ts';

const TRANSACTION_ID = 'pg_current_xact_id()::text AS xid';
const CURE = 'Pass the object on which your transaction has begun, or set requireTransaction: false if the row should commit at once';

let hasWarned = false;

/** Runs an INSERT. `isRequired`: see `OutboxOptions.requireTransaction`. */
export async function insertChecked(transaction: Queryable, sql: string, values: string[], isRequired: boolean | undefined): Promise<void> {
  const currentId = async (): Promise<string | undefined> => idOf(await transaction.query(`SELECT ${TRANSACTION_ID}`, []));
  if (isRequired === true) {
    const id = await currentId();
    if (id === undefined) throw invalid('Expected query to resolve with { rows }, which requireTransaction needs');
    if (id !== (await currentId())) throw invalid(`Expected a transaction, but PostgreSQL is in none. ${CURE}`);
  }
  if (isRequired !== undefined || hasWarned) return void (await transaction.query(sql, values));
  // The row comes first, so that it precedes the COMMIT of a caller who does not wait.
  const id = idOf(await transaction.query(`${sql} RETURNING ${TRANSACTION_ID}`, values));
  // The row is written, so a failed check must not make the caller write it again.
  if (id === undefined || id === (await currentId().catch(() => id))) return;
  hasWarned = true;
  process.emitWarning(`An outbox row was written outside of a transaction, so no rollback removes it. ${CURE}`, {
    code: 'MILLRACE_OUTBOX_NO_TRANSACTION',
  });
}

/** ORMs resolve with the rows themselves, or with a list that begins with them. */
function idOf(result: unknown): string | undefined {
  const rows = Array.isArray(result) ? result.flat() : (result as { readonly rows?: readonly unknown[] } | undefined)?.rows;
  return (rows?.[0] as { readonly xid?: string } | undefined)?.xid;
}
