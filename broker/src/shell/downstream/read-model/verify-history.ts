/** Reads a whole history file without changing it: its tables and indexes, and the checksums of its variables. */
import type { Problem } from '../../../core/protocol/problem.ts';
import { SqlDatabase } from './database.ts';
import { wholeValueSql } from './long-values.ts';
import { remembered } from './meta.ts';
import { asBytes, checkedVariable, hasChecksums } from './variable-checksums.ts';
import { CHECKED_PACKED_VARIABLES } from './variable-packs.ts';

/** A value may have megabytes. */
const ROWS_PER_READ = 64;

export async function verifyHistory(path: string): Promise<{ readonly checkedVariables: number } | Problem> {
  let database: SqlDatabase | undefined;
  try {
    database = new SqlDatabase(path, { isReadOnly: true });
    const finding = String(database.get('PRAGMA integrity_check(1)')?.['integrity_check']);
    if (finding !== 'ok') return { problem: `the history in ${path} is damaged: ${finding.replaceAll('\n', ' ')}` };
    const isEmpty = database.get(database.dialect.version)?.['version'] === 0;
    if (isEmpty || !hasChecksums(database.dialect, await database.read(remembered()))) return { checkedVariables: 0 };
    const single = checkVariables(database, 'variable', 'variable', 'key');
    return { checkedVariables: single + checkVariables(database, 'variable_pack', CHECKED_PACKED_VARIABLES, 'pack') };
  } catch (error) {
    return { problem: `the history in ${path} cannot be read: ${String(error)}` };
  } finally {
    await database?.close();
  }
}

/** Returns how many had a checksum. `place`: the column of `variables` with the key of their row in `table`. */
function checkVariables(database: SqlDatabase, table: string, variables: string, place: string): number {
  const sql = `SELECT x.${place} AS place, x.checksum, ${asBytes('x.name')} AS name, ${asBytes(wholeValueSql('x'))} AS value
    FROM ${variables} x WHERE x.${place} IN (SELECT key FROM ${table} WHERE key > ? ORDER BY key LIMIT ${ROWS_PER_READ})`;
  let checked = 0;
  for (let rows = database.all(sql, [-1]); rows.length > 0; ) {
    checked += rows.map(checkedVariable).filter(({ checksum }) => checksum !== null).length;
    rows = database.all(sql, [Math.max(...rows.map((row) => Number(row['place'])))]);
  }
  return checked;
}
