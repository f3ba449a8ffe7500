/** SQLite does not notice a changed bit in a text. So from feature level 4, each variable has a CRC-32 of its name and its whole value. */
import { crc32 } from 'node:zlib';
import { HAS_CHECKSUMS } from './meta.ts';
import { readableText, type SqlRow } from './statements.ts';

export const CHECKSUMS_LEVEL = 4;

/** Whether a database with these marks has checksums. Rows from before the upgrade have null. */
export function hasChecksums(dialect: { readonly needsChecksums: boolean }, marks: Pick<ReadonlySet<string>, 'has'>): boolean {
  return dialect.needsChecksums && marks.has(HAS_CHECKSUMS);
}

/** Signed, so that SQLite stores it in four bytes. */
export function checksumOf(name: string, value: string): number {
  return crc32(readableText(value), crc32(readableText(name))) | 0;
}

/** Selects a text for {@link checkedVariable}. libsql ends the process when it reads a text that is not UTF-8. */
export function asBytes(sql: string): string {
  return `CAST(${sql} AS BLOB)`;
}

/** Decodes the `name` and `value` of a row. Throws SQLITE_CORRUPT if they do not fit its `checksum`. A cut value is not checked. */
export function checkedVariable(row: SqlRow): SqlRow {
  // libsql returns blobs as ArrayBuffer.
  const textOf = (column: string): string => Buffer.from((row[column] ?? new ArrayBuffer(0)) as unknown as ArrayBuffer).toString();
  const [name, value] = [textOf('name'), textOf('value')];
  if (row['checksum'] === null || row['isTruncated'] === 1 || row['checksum'] === checksumOf(name, value)) return { ...row, name, value };
  throw Object.assign(new Error('a variable does not match its checksum'), { code: 'SQLITE_CORRUPT' });
}
