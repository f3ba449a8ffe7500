/**
 * Asks PostgreSQL whether a row is written in a transaction: only there do two statements get the same transaction id. Unlike a
 * savepoint, that raises no error and begins no subtransaction.
 */
import { invalid, type Queryable } from './table.ts';

const TRANSACTION_ID = 'pg_current_xact_id()::text AS xid';
const CURE = 'Pass the object on which your transaction has begun, or set requireTransaction: false if the row should commit at once';

/** Least time between two warnings. Rows are not checked meanwhile. */
const WARNING_PAUSE_MS = 60_000;

let quietUntilMs = 0;

/** The option `requireTransaction` with its default. Throws for a pool. */
export function requirementOf(transaction: object, given: boolean | undefined): boolean | undefined {
  // Earlier releases took only objects with `query`, and their programs may write in autocommit on purpose.
  if (typeof (transaction as Partial<Queryable>).query !== 'function') return given ?? true;
  if ('totalCount' in transaction)
    throw invalid('Expected the client on which your transaction has begun. A pool would write outside of it: use pool.connect()');
  const { connection } = transaction as { readonly connection?: { readonly manager?: unknown } };
  if (given !== false && ('createQueryRunner' in transaction || connection?.manager === transaction))
    throw invalid(`Expected the manager of your transaction, but got TypeORM's DataSource or its manager, which is a pool. ${CURE}`);
  return given;
}

/** Runs an INSERT. `isRequired`: see `OutboxOptions.requireTransaction`. */
export async function insertChecked(transaction: Queryable, sql: string, values: string[], isRequired: boolean | undefined): Promise<void> {
  const currentId = async (): Promise<string | undefined> => idOf(await transaction.query(`SELECT ${TRANSACTION_ID}`, []));
  if (isRequired === true) {
    const id = await currentId();
    if (id === undefined) throw invalid('Expected query to resolve with { rows }, which requireTransaction needs');
    // The statement itself checks, since a caller who does not wait can end the transaction before it.
    const guarded = `${sql} WHERE pg_current_xact_id()::text = $${values.length + 1} RETURNING ${TRANSACTION_ID}`;
    if (idOf(await transaction.query(guarded, [...values, id])) === id) return;
    throw invalid(`Expected a transaction, but PostgreSQL is in none. ${CURE}`);
  }
  if (isRequired === false || Date.now() < quietUntilMs) return void (await transaction.query(sql, values));
  // The row comes first, so that it precedes the COMMIT of a caller who does not wait.
  const id = idOf(await transaction.query(`${sql} RETURNING ${TRANSACTION_ID}`, values));
  // The row is written, so a failed check must not make the caller write it again.
  if (id === undefined || id === (await currentId().catch(() => id))) return;
  quietUntilMs = Date.now() + WARNING_PAUSE_MS;
  process.emitWarning(`An outbox row was written outside of a transaction, so no rollback removes it. ${CURE}`, {
    code: 'MILLRACE_OUTBOX_NO_TRANSACTION',
  });
}

function idOf({ rows }: { readonly rows: readonly unknown[] }): string | undefined {
  return (rows[0] as { readonly xid?: string } | undefined)?.xid;
}
