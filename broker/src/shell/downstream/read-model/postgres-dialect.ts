/** The SQL of PostgreSQL. Rows arrive as one JSON list, because each statement costs as much as hundreds of rows. */
import { storableJson } from '../exporters/targets/postgres-json.ts';
import type { Dialect } from './dialect.ts';
import { change, piecesOf, type SqlRow } from './statements.ts';

/** Columns that have an index, and so many characters of them that PostgreSQL accepts the entry: 2,704 bytes. */
const INDEXED = ['process', 'business', 'element', 'name', 'type'] as const;
const INDEXED_CHARACTERS_MAX = 600;

/** Numbers of rows in a list of values. Each statement costs a round trip, so there are many sizes. */
const ROWS_PER_STATEMENT = [64, 32, 16, 8, 4, 2, 1];

/** Types of SQLite, and what PostgreSQL has in their place. Texts are ordered by their bytes, as in SQLite. */
const TYPES: readonly (readonly [RegExp, string])[] = [
  [/\bINTEGER\b/g, 'BIGINT'],
  [/\bTEXT\b/g, 'TEXT COLLATE "C"'],
  [/\bBLOB\b/g, 'BYTEA'],
  [/ WITHOUT ROWID\b/g, ''],
];

/**
 * The size of files does not shrink when rows are deleted. So each table counts with the share of its pages
 * that live rows need. One without statistics does not count, so that nothing is deleted by mistake.
 */
const USED_BYTES = `SELECT coalesce(sum(pg_total_relation_size(t.relid) *
    least(1, t.n_live_tup * (w.bytes + 28) / nullif(pg_relation_size(t.relid), 0))), 0) AS bytes,
    (SELECT count(*) FROM pg_namespace WHERE nspname ~ '^millrace_[0-9]+$') AS partitions
  FROM pg_stat_user_tables t JOIN
    (SELECT tablename, sum(avg_width * (1 - null_frac)) AS bytes FROM pg_stats WHERE schemaname = current_schema() GROUP BY tablename) w
    ON w.tablename = t.relname
  WHERE t.schemaname = current_schema()`;

export const postgresDialect: Dialect = {
  version: 'SELECT version FROM version',
  setVersion: (version) => `UPDATE version SET version = ${version}`,
  definition: (text) => TYPES.reduce((translated, [from, to]) => translated.replace(from, to), text),
  temporary: '',
  usedBytes: USED_BYTES,
  rowBytes: 768,
  locking: ' FOR UPDATE',
  needsFrequentValues: false,
  packsVariables: false,
  needsChecksums: false,
  indexOf: 'strpos',
  items: (list) => `json_array_elements_text(CAST(${list} AS json)) m (value)`,
  lines: (text) => `unnest(string_to_array(${text}, chr(10))) WITH ORDINALITY f (value, key)`,
  bytewise: (text) => `(${text}) COLLATE "C"`,
  like: (text, pattern) => ({ text: `CAST(${text} AS text) LIKE ?`, parameters: [likeOf(pattern)] }),
  nullOrder: (direction) => (direction === 'ASC' ? ' NULLS FIRST' : ' NULLS LAST'),
  pieces: (rows) => piecesOf(rows, ROWS_PER_STATEMENT),
  *insert(table, { own, common, kept = [] }, rows) {
    if (rows.length === 0) return;
    const columns = [...own, ...common];
    const updates = columns
      .filter((column) => column !== 'key' && !kept.includes(column))
      .map((column) => `${column} = excluded.${column}`);
    const text = `INSERT INTO ${table} (${columns.join(', ')}) SELECT ${columns.join(', ')}
      FROM json_populate_recordset(CAST(NULL AS ${table}), CAST(? AS json)) ON CONFLICT (key) DO UPDATE SET ${updates.join(', ')}`;
    yield change(text, [jsonOf(rows.map(fitting))]);
  },
  *update(table, changes) {
    const assignments = Object.keys(changes[0]?.[1] ?? {}).map((column) => `${column} = v.${column}`);
    const text = `UPDATE ${table} SET ${assignments.join(', ')}
      FROM json_populate_recordset(CAST(NULL AS ${table}), CAST(? AS json)) v WHERE ${table}.key = v.key`;
    yield change(text, [jsonOf(changes.map(([key, members]) => fitting({ key, ...members })))]);
  },
};

/** Turns a pattern with `*`, `?` and backslashes into one of LIKE. */
function likeOf(pattern: string): string {
  return pattern.replace(/\\([\s\S])|[*?%_\\]/g, (found, escaped?: string) => {
    if (escaped !== undefined) return /[%_\\]/.test(escaped) ? `\\${escaped}` : escaped;
    return found === '*' ? '%' : found === '?' ? '_' : `\\${found}`;
  });
}

/** Cuts names that are too long for an index, so that one such name does not stop the history. */
function fitting(row: SqlRow): SqlRow {
  let fit = row;
  for (const column of INDEXED) {
    const text = row[column];
    if (typeof text === 'string' && text.length > INDEXED_CHARACTERS_MAX) fit = { ...fit, [column]: text.slice(0, INDEXED_CHARACTERS_MAX) };
  }
  return fit;
}

function jsonOf(rows: readonly SqlRow[]): string {
  return storableJson(JSON.stringify(rows));
}
