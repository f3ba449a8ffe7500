/** SQLite does not notice a changed bit in a text. So from feature level 4, each variable has a CRC-32 of its name and its whole value. */
import { crc32 } from 'node:zlib';
import { HAS_CHECKSUMS } from './meta.ts';
import { damageError } from './sqlite-texts.ts';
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

/** Throws SQLITE_CORRUPT if the `name` and `value` of a row do not fit its `checksum`. A cut value is not checked. */
export function checkVariable({ name, value, checksum, isTruncated }: SqlRow): void {
  if (checksum !== null && isTruncated !== 1 && checksum !== checksumOf(String(name ?? ''), String(value ?? '')))
    throw damageError('a variable does not match its checksum');
}
