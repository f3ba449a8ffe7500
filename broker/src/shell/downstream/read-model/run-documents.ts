/**
 * Stores the input and the result of a simple run (an enqueued job) as documents: one row of JSON each in `run_document`, which is cheaper
 * than a row for each variable. Only SQLite does so, from feature level 4. A document's key is that of its first variable. Queries take
 * documents apart in SQL. An input becomes ordinary variables when one of them changes.
 */
import { crc32 } from 'node:zlib';
import { RESULT_VARIABLE } from '../../../core/protocol/job-definition.ts';
import { HAS_RUN_DOCUMENTS } from './meta.ts';
import { damageError } from './sqlite-texts.ts';
import { query, type SqlRow, type Statements } from './statements.ts';

/** A document may have megabytes. */
export const DOCUMENTS_PER_READ = 16;

/** Whether the document `p` is an input, and not a result. The variables of an input have the keys right after that of their instance. */
export const IS_INPUT = 'p.key = p.instance + 1';

/**
 * The variables in documents, as a subquery that stands in for the table `variable`. `pack` is the document's key, and `slot` the member's
 * index. The operator `->` keeps digits and escapes. `plains` lists the canonical texts of the members, and is null if all are canonical
 * already. Without the one-row join `u`, SQLite 3.45 does not use the order of the documents, and sorts all variables for each page.
 */
export const DOCUMENT_VARIABLES = `(SELECT p.key AS pack, s.rowid AS slot, p.key + s.rowid AS key, p.instance, p.instance AS scope,
  s.key AS name, CASE WHEN ${IS_INPUT} THEN p.document -> s.fullkey ELSE p.document END AS value, p.plains ->> s.rowid AS plain,
  NULL AS digest, NULL AS long_value, NULL AS former, NULL AS checksum, p.document, p.plains
  FROM run_document p CROSS JOIN variable_slot u
  CROSS JOIN json_each(CASE WHEN ${IS_INPUT} THEN p.document ELSE '{"${RESULT_VARIABLE}":0}' END) s WHERE u.slot < 1)`;

/** Selects a row if damage keeps SQLite from taking a document apart. */
export const MALFORMED_DOCUMENT = `SELECT 1 FROM run_document p
  WHERE (${IS_INPUT} AND NOT json_valid(p.document)) OR NOT json_valid(coalesce(p.plains, '[]')) LIMIT 1`;

/** Whether a database can have documents. `marks`: the names in its table `meta`, which tell its schema upgrades. */
export function hasDocuments(dialect: { readonly packsVariables: boolean }, marks: Pick<ReadonlySet<string>, 'has'>): boolean {
  return dialect.packsVariables && marks.has(HAS_RUN_DOCUMENTS);
}

/** It covers the distance of the keys, which tells an input from a result. Signed, so that SQLite stores it in four bytes. */
export function documentChecksum(key: number, instance: number, document: string): number {
  return crc32(document, (key - instance) >>> 0) | 0;
}

/** Throws SQLITE_CORRUPT if a row does not match its checksum. */
export function checkDocument({ key, instance, document, checksum }: SqlRow): void {
  if (checksum !== documentChecksum(Number(key), Number(instance), String(document)))
    throw damageError('a variable does not match its checksum');
}

/** Reads and checks documents. Pass at most {@link DOCUMENTS_PER_READ} keys. */
export function* readDocuments(keys: readonly number[]): Statements<readonly SqlRow[]> {
  const text = 'SELECT key, instance, checksum, document FROM run_document WHERE key IN (SELECT value FROM json_each(?))';
  const rows = yield query(text, [JSON.stringify(keys)]);
  for (const row of rows) checkDocument(row);
  return rows;
}
