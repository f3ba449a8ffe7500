/**
 * An erasure removes a person's data from the history, and the deleted bytes must leave the disk too.
 *
 * Gives the tables of a partition in PostgreSQL new files after an erasure. `VACUUM FULL` would copy the deleted rows as long as any
 * transaction of the server is older than their deletion. TRUNCATE replaces the files of a table, its indexes and its TOAST in any case.
 */
import { forget, NEEDS_REWRITE } from '../meta.ts';
import { change, type Database, query, type Statements } from '../statements.ts';
import type { HistoryPlace } from './history-file.ts';

/** Longest wait for the lock of a table, in milliseconds. Queries queue behind that wait. */
const LOCK_MS_MAX = 10_000;

/** Resolves with the reason why files still have erased bytes; undefined if none has. The next erasure or leader tries again. */
export async function rewriteTables(database: Database, { partitionId, log }: HistoryPlace): Promise<string | undefined> {
  try {
    // One transaction for each table, so only one is locked at a time.
    for (const table of await database.transaction(tableNames())) {
      await database.transaction(rewrite(table));
      await database.transaction(analyze(table));
    }
    await database.transaction(forget(NEEDS_REWRITE));
    return undefined;
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    const problem = `its tables cannot be rewritten (${cause}): end dumps and open transactions that read them, or run VACUUM (FULL, ANALYZE)`;
    log.warn(`the history of partition ${partitionId} still has erased data, because ${problem}`);
    return problem;
  }
}

function* tableNames(): Statements<readonly string[]> {
  const rows = yield query(
    "SELECT quote_ident(tablename) AS name FROM pg_tables WHERE schemaname = current_schema() AND tablename NOT IN ('meta', 'version')",
  );
  return rows.map(({ name }) => String(name));
}

function* rewrite(table: string): Statements<void> {
  yield change(`SET LOCAL lock_timeout TO ${LOCK_MS_MAX}`);
  yield change(`LOCK TABLE ${table}`);
  yield change(`CREATE UNLOGGED TABLE rewritten AS SELECT * FROM ${table}`);
  yield change(`TRUNCATE ${table}`);
  yield change(`INSERT INTO ${table} SELECT * FROM rewritten`);
  yield change('DROP TABLE rewritten');
}

/** Renews the planner's statistics, which hold samples of values and so may hold erased ones. */
function* analyze(table: string): Statements<void> {
  yield change(`SET LOCAL lock_timeout TO ${LOCK_MS_MAX}`);
  yield change(`ANALYZE ${table}`);
}
