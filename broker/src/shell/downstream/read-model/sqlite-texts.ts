/** The driver silently replaces the bytes of a text that are not UTF-8, which would hide damage. So queries return texts as bytes. */
import { isUtf8 } from 'node:buffer';
import type { SqlRow } from './statements.ts';

/** An error that `isDamage` accepts. */
export function damageError(message: string): Error {
  return Object.assign(new Error(message), { code: 'SQLITE_CORRUPT' });
}

export function isSelect(sql: string): boolean {
  return /^\s*(SELECT|WITH)\b/.test(sql);
}

/**
 * Wraps a query with these columns: texts become blobs, and blobs hexadecimal texts. Integers become doubles, because the driver throws
 * for one beyond 2^53, and SQLite stores a large whole double as such an integer. The offset keeps SQLite from flattening the
 * subquery, which would evaluate each column several times (https://sqlite.org/optoverview.html, 11).
 */
export function withTextsAsBytes(sql: string, columns: readonly string[]): string {
  const names = columns.map((_, index) => `c${index}`);
  const selected = columns.map((column, index) => {
    const name = names[index];
    const value = `CASE typeof(${name}) WHEN 'text' THEN CAST(${name} AS BLOB) WHEN 'blob' THEN hex(${name}) ELSE CAST(${name} AS REAL) END`;
    return `${value} AS "${column.replaceAll('"', '""')}"`;
  });
  return `WITH stored (${names.join()}) AS (${sql}) SELECT ${selected.join()} FROM (SELECT * FROM stored LIMIT -1 OFFSET 0)`;
}

/** Undoes {@link withTextsAsBytes} in place. Throws SQLITE_CORRUPT for a text that is not UTF-8. */
export function decodeRow(row: Record<string, unknown>): SqlRow {
  for (const column of Object.keys(row)) {
    const value = row[column];
    if (typeof value === 'string') row[column] = Buffer.from(value, 'hex');
    else if (ArrayBuffer.isView(value)) {
      const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
      const text = bytes.toString();
      if (text.includes('\ufffd') && !isUtf8(bytes)) throw damageError(`a text in '${column}' is not UTF-8`);
      row[column] = text;
    }
  }
  return row as SqlRow;
}
