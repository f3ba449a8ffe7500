/** SQLite does not notice a changed bit in a text. So from feature level 4, each variable has a CRC-32 of its name and its whole value. */
import { crc32 } from 'node:zlib';
import { HAS_CHECKSUMS } from './meta.ts';
import { damageError } from './sqlite-texts.ts';
import { readableText, type SqlRow } from './statements.ts';

const KNOWN_NAMES_MAX = 1_000;
const KNOWN_NAME_LENGTH_MAX = 256;

const nameChecksums = new Map<string, number>();

/** Whether a database has checksums. `marks`: the names in its table `meta`. Rows from before the upgrade have a null checksum. */
export function hasChecksums(dialect: { readonly needsChecksums: boolean }, marks: Pick<ReadonlySet<string>, 'has'>): boolean {
  return dialect.needsChecksums && marks.has(HAS_CHECKSUMS);
}

/** Signed, so that SQLite stores it in four bytes. */
export function checksumOf(name: string, value: string): number {
  return crc32(readableText(value), nameChecksum(name)) | 0;
}

/** A call of zlib costs more than a look-up, and names repeat. */
function nameChecksum(name: string): number {
  let checksum = nameChecksums.get(name);
  if (checksum !== undefined) return checksum;
  checksum = crc32(readableText(name));
  if (nameChecksums.size >= KNOWN_NAMES_MAX) nameChecksums.clear();
  if (name.length <= KNOWN_NAME_LENGTH_MAX) nameChecksums.set(name, checksum);
  return checksum;
}

/** Throws SQLITE_CORRUPT if the `name` and `value` of a row do not fit its `checksum`. A cut value is not checked. */
export function checkVariable({ name, value, checksum, isTruncated }: SqlRow): void {
  if (checksum !== null && isTruncated !== 1 && checksum !== checksumOf(String(name ?? ''), String(value ?? '')))
    throw damageError('a variable does not match its checksum');
}
