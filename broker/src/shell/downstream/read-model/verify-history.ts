/** Reads a whole history file without changing it: its tables and indexes, its texts, and its checksums. */
import type { Problem } from '../../../core/protocol/problem.ts';
import { SqlDatabase } from './database.ts';
import { wholeValueSql } from './long-values.ts';
import { remembered } from './meta.ts';
import { checkOutcomes } from './outcome-check.ts';
import { checkDocument, DOCUMENT_VARIABLES, hasDocuments } from './run-documents.ts';
import { checkRunTags } from './run-tags.ts';
import { CHECKED_COLUMNS, checkText } from './text-checksums.ts';
import { checkVariable, hasChecksums } from './variable-checksums.ts';
import { CHECKED_PACKED_VARIABLES } from './variable-packs.ts';

/** A value may have megabytes. */
const ROWS_PER_READ = 64;

/** `mayBeEmpty`: the broker may have been killed before it made the tables. */
export async function verifyHistory(path: string, mayBeEmpty = false): Promise<{ readonly checkedVariables: number } | Problem> {
  let database: SqlDatabase | undefined;
  try {
    database = new SqlDatabase(path, { isReadOnly: true });
    const finding = String(database.get('PRAGMA integrity_check(1)')?.['integrity_check']);
    if (finding !== 'ok') return { problem: `the history in ${path} is damaged: ${finding.replaceAll('\n', ' ')}` };
    for (const { name } of database.all("SELECT name FROM sqlite_schema WHERE type = 'table'")) checkTable(database, String(name));
    const isEmpty = database.get(database.dialect.version)?.['version'] === 0;
    if (isEmpty && !mayBeEmpty) return { problem: `the history in ${path} is damaged: the file has no tables` };
    if (isEmpty || !hasChecksums(database.dialect, await database.read(remembered()))) return { checkedVariables: 0 };
    const withDocuments = hasDocuments(database.dialect, await database.read(remembered()));
    await database.read(checkOutcomes({ text: 'TRUE', parameters: [] }, withDocuments));
    await database.read(checkRunTags(database.dialect));
    const single = checkVariables(database, 'variable', 'variable', 'key');
    const inDocuments = withDocuments ? Number(database.get(`SELECT count(*) AS count FROM ${DOCUMENT_VARIABLES}`)?.['count']) : 0;
    return { checkedVariables: single + inDocuments + checkVariables(database, 'variable_pack', CHECKED_PACKED_VARIABLES, 'pack') };
  } catch (error) {
    return { problem: `the history in ${path} cannot be read: ${String(error)}` };
  } finally {
    await database?.close();
  }
}

function checkTable(database: SqlDatabase, table: string): void {
  const keys = database.all('SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk', [table]).map(({ name }) => String(name));
  // Every table of the history has a key.
  if (keys.length === 0) return;
  const order = `ORDER BY ${keys.join()} LIMIT ${ROWS_PER_READ}`;
  const next = `SELECT * FROM "${table}" WHERE (${keys.join()}) > (${keys.map(() => '?').join()}) ${order}`;
  for (let rows = database.all(`SELECT * FROM "${table}" ${order}`); rows.length > 0;) {
    for (const row of rows) for (const column of CHECKED_COLUMNS[table] ?? []) checkText(row, column);
    if (table === 'run_document') for (const row of rows) checkDocument(row);
    const last = keys.map((key) => rows.at(-1)?.[key] ?? null);
    rows = rows.length < ROWS_PER_READ ? [] : database.all(next, last);
  }
}

/** Returns how many had a checksum. `place`: the column of `variables` with the key of their row in `table`. */
function checkVariables(database: SqlDatabase, table: string, variables: string, place: string): number {
  const sql = `SELECT x.${place} AS place, x.checksum, x.name, ${wholeValueSql('x')} AS value
    FROM ${variables} x WHERE x.${place} IN (SELECT key FROM ${table} WHERE key > ? ORDER BY key LIMIT ${ROWS_PER_READ})`;
  let checked = 0;
  for (let rows = database.all(sql, [-1]); rows.length > 0;) {
    for (const row of rows) checkVariable(row);
    checked += rows.filter(({ checksum }) => checksum !== null).length;
    rows = database.all(sql, [Math.max(...rows.map((row) => Number(row['place'])))]);
  }
  return checked;
}
