/**
 * Fills the read model of a stopped broker with copies of the instances that it has. Creating a million
 * instances would take most of an hour.
 */
import { join } from 'node:path';
import { databasePath } from '../../../broker/src/shell/downstream/read-model/copy/database-files.ts';
import { SqlDatabase } from '../../../broker/src/shell/downstream/read-model/database.ts';
import { HAS_TIME_SUMS, readNumber } from '../../../broker/src/shell/downstream/read-model/meta.ts';
import { query, type Statements } from '../../../broker/src/shell/downstream/read-model/statements.ts';
import { addStored, partsOfKey, SumRows, sumKey } from '../../../broker/src/shell/downstream/read-model/time-sums/sum-rows.ts';
import { TimeSums } from '../../../broker/src/shell/downstream/read-model/time-sums/time-sums.ts';

/** Tables of an instance, with their columns that are keys. All others are copied as they are. */
const KEYS: Readonly<Record<string, readonly string[]>> = {
  instance: ['key', 'parent', 'parent_element', 'root'],
  element: ['key', 'instance', 'scope', 'incident'],
  variable: ['key', 'instance', 'scope'],
  variable_pack: ['key', 'instance', 'written'],
  packed_value: ['written'],
  job: ['key', 'instance', 'element_instance'],
  incident: ['key', 'instance', 'element_instance', 'job'],
};
/** Time between two copies, ms. The copies are older than the originals. */
const AGE_MS = 60_000;
const TIMES: ReadonlySet<string> = new Set(['started', 'ended', 'created', 'updated', 'resolved', 'deadline']);

/** Gives the copies their sums over time, rolled up as the broker would have done. An older build has none. */
function* copySums({ dialect }: SqlDatabase, times: number): Statements<void> {
  if ((yield* readNumber(HAS_TIME_SUMS)) === undefined) return;
  const copies = new SumRows();
  for (const { key, sums } of yield query('SELECT key, sums FROM time_sum')) {
    const { step, atMs, series } = partsOfKey(Number(key));
    for (let copy = 1; copy <= times; copy++) addStored(copies.of(sumKey(step, atMs - copy * AGE_MS, series)), sums);
  }
  yield* copies.write(dialect);
  for (let hasMore = true; hasMore;) hasMore = yield* new TimeSums().rollUp(dialect, Date.now());
}

/** Copies everything so many times. The originals have keys below `distance`. */
export async function copyInstances(dataFolder: string, times: number): Promise<void> {
  const database = new SqlDatabase(databasePath(join(dataFolder, 'exporters', 'read-model'), 1));
  const distance = Number(database.get('SELECT max(key) AS last FROM element')?.['last']) + 1_000;
  // Indexes are built faster when all rows are there, and nobody needs the journal of copies.
  const indexes = database.all("SELECT name, sql FROM sqlite_schema WHERE type = 'index' AND sql IS NOT NULL");
  database.exec('PRAGMA journal_mode = OFF; PRAGMA cache_size = -500000');
  for (const { name } of indexes) database.exec(`DROP INDEX ${String(name)}`);
  for (const [table, keys] of Object.entries(KEYS)) {
    const columns = database.all(`PRAGMA table_info(${table})`).map(({ name }) => String(name));
    // An older build lacks some tables.
    if (columns.length === 0) continue;
    const values = columns.map((column) => {
      if (keys.includes(column)) return `o.${column} + n.value * ${distance}`;
      if (column === 'instances') return `(SELECT json_group_array(m.value + n.value * ${distance}) FROM json_each(o.instances) m)`;
      if (TIMES.has(column)) return `o.${column} - n.value * ${AGE_MS}`;
      return column === 'business' ? `o.business || '-' || n.value` : `o.${column}`;
    });
    // The cross join keeps the copies in the order of their keys, so that each goes to the end of the table.
    const copies = `WITH RECURSIVE n (value) AS (SELECT 1 UNION ALL SELECT value + 1 FROM n WHERE value < ${times})`;
    database.exec(`INSERT INTO ${table} (${columns.join(', ')}) ${copies} SELECT ${values.join(', ')} FROM n CROSS JOIN ${table} o`);
  }
  for (const { sql } of indexes) database.exec(String(sql));
  database.exec('PRAGMA journal_mode = WAL');
  await database.transaction(copySums(database, times));
  await database.close();
}
