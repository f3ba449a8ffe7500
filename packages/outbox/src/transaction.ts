/**
 * Asks PostgreSQL whether a row is written in a transaction: only there do two statements get the same transaction id. Unlike a
 * savepoint, that raises no error and begins no subtransaction.
 */
import { invalid, type Queryable } from './table.ts';

const TRANSACTION_ID = 'pg_current_xact_id()::text AS xid';
const REMEDY = 'Pass the object on which your transaction has begun, or set requireTransaction: false if the row should commit at once';

/** Throws INVALID_ARGUMENT for a pool, whose statements take any connection. */
export function checkIsNoPool(transaction: object, requiresTransaction: boolean): void {
  if (typeof (transaction as Partial<Queryable>).query !== 'function') return;
  if ('totalCount' in transaction)
    throw invalid('Expected the client on which your transaction has begun. A pool would write outside of it: use pool.connect()');
  const { connection } = transaction as { readonly connection?: { readonly manager?: unknown } };
  if (requiresTransaction && ('createQueryRunner' in transaction || connection?.manager === transaction))
    throw invalid(`Expected the manager of your transaction, but got TypeORM's DataSource or its manager, which is a pool. ${REMEDY}`);
}

/** Runs an INSERT. Outside of a transaction it writes nothing, and throws INVALID_ARGUMENT. */
export async function insertInTransaction(transaction: Queryable, sql: string, values: string[]): Promise<void> {
  const id = idOf(await transaction.query(`SELECT ${TRANSACTION_ID}`, []));
  if (id === undefined) throw invalid('Expected query to resolve with { rows }, which requireTransaction needs');
  // The statement itself checks, since a caller who does not wait can end the transaction before it.
  const guarded = `${sql} WHERE pg_current_xact_id()::text = $${values.length + 1} RETURNING ${TRANSACTION_ID}`;
  if (idOf(await transaction.query(guarded, [...values, id])) !== id)
    throw invalid(`Expected a transaction, but PostgreSQL is in none. ${REMEDY}`);
}

function idOf({ rows }: { readonly rows: readonly unknown[] }): string | undefined {
  return (rows[0] as { readonly xid?: string } | undefined)?.xid;
}
