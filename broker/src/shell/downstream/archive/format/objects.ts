/**
 * The two forms of objects in an archive: compressed bytes, and documents in JSON. The checksum of each covers its key,
 * so an object that was copied to the place of another one counts as damaged.
 */
import { promisify } from 'node:util';
import { brotliCompress, brotliDecompress, brotliDecompressSync, constants, crc32 } from 'node:zlib';
import { ArchiveError, type ArchiveStore } from '../stores/archive-store.ts';

/** It increases when older versions could misread an archive. */
const ARCHIVE_FORMAT = 1;

/** The header: this magic number, the checksum of all that follows, the format, and the size of the content. 32 bits each. */
const MARK = Buffer.from('MRAR', 'latin1');
export const HEADER_BYTES = 16;
/** Brotli is the fastest compression that all supported versions of Node have. */
const QUALITY = 1;
/** Size of the buffers that the thread pool fills. Each of them costs a turn of the main thread. */
const OUTPUT_BYTES_MAX = 1024 * 1024;
/** Smaller contents are decompressed at once, in some milliseconds at most. */
const SYNC_BYTES_MAX = 1024 * 1024;

/** Compresses with Brotli. Simulations pass a synchronous one, because they cannot wait for a thread. */
export type Compress = (content: Uint8Array) => Promise<Uint8Array>;

/** Compresses in Node's thread pool. */
export const compressInPool: Compress = (content) =>
  promisify(brotliCompress)(content, {
    chunkSize: Math.min(OUTPUT_BYTES_MAX, content.length + constants.Z_MIN_CHUNK),
    params: { [constants.BROTLI_PARAM_QUALITY]: QUALITY, [constants.BROTLI_PARAM_SIZE_HINT]: content.length },
  });

/** The size and checksum of a compressed object. The manifest of a backup lists them for each of its parts. */
export interface ObjectSum {
  readonly bytes: number;
  readonly checksum: number;
}

/** An object is not what was written. */
export class DamagedObject extends ArchiveError {
  readonly key: string;

  constructor(key: string, message: string) {
    super(message);
    this.key = key;
  }
}

export function damaged(store: ArchiveStore, key: string, how: string): DamagedObject {
  return new DamagedObject(
    key,
    `${key} in the archive ${store.location} ${how}: put it back from a copy of the archive, or restore a point that does not need it`,
  );
}

/** For `catch`: a damaged object counts as missing, and other errors pass. */
export function ignoreDamage(error: unknown): undefined {
  if (!(error instanceof DamagedObject)) throw error;
}

export async function putCompressed(store: ArchiveStore, key: string, content: Uint8Array, compress: Compress): Promise<ObjectSum> {
  const object = Buffer.concat([MARK, Buffer.alloc(HEADER_BYTES - MARK.length), await compress(content)]);
  object.writeUInt32LE(ARCHIVE_FORMAT, 8);
  object.writeUInt32LE(content.length, 12);
  const checksum = checksumOf(key, object.subarray(8));
  object.writeUInt32LE(checksum, 4);
  await store.put(key, object);
  return { bytes: object.length, checksum };
}

/** Reads a compressed object as it is stored. Rejects if it is missing or damaged, or is not the expected one. */
export async function getChecked(store: ArchiveStore, key: string, expected?: ObjectSum): Promise<Buffer> {
  const found = await store.get(key);
  if (found === undefined) throw damaged(store, key, 'is missing');
  const object = Buffer.from(found.buffer, found.byteOffset, found.length);
  if (object.length < HEADER_BYTES || !MARK.equals(object.subarray(0, MARK.length))) throw damaged(store, key, 'is damaged (no header)');
  const checksum = object.readUInt32LE(4);
  if (checksum !== checksumOf(key, object.subarray(8))) throw damaged(store, key, 'is damaged (wrong checksum)');
  if (expected !== undefined && expected.checksum !== checksum) throw damaged(store, key, 'is not the object that its manifest names');
  checkFormat(store, key, object.readUInt32LE(8));
  return object;
}

/** Reads the content of such an object. */
export async function getCompressed(store: ArchiveStore, key: string, expected?: ObjectSum): Promise<Buffer> {
  const object = await getChecked(store, key, expected);
  const bytes = object.readUInt32LE(12) + constants.Z_MIN_CHUNK;
  const decompress = bytes <= SYNC_BYTES_MAX ? brotliDecompressSync : promisify(brotliDecompress);
  return decompress(object.subarray(HEADER_BYTES), { chunkSize: bytes, maxOutputLength: bytes });
}

export function putDocument(store: ArchiveStore, key: string, content: object): Promise<void> {
  return store.put(key, documentBytes(key, content));
}

/** Writes a document unless there is one. Resolves with the one that the store has afterwards. */
export async function createDocument<Content extends object>(store: ArchiveStore, key: string, content: Content): Promise<Content> {
  await store.create(key, documentBytes(key, content));
  const found = await getDocument<Content>(store, key);
  if (found === undefined)
    throw new ArchiveError(`the archive ${store.location} lacks ${key} after its write: use a store that shows a write at once`);
  return found;
}

function documentBytes(key: string, content: object): Buffer {
  const document = { format: ARCHIVE_FORMAT, ...content };
  return Buffer.from(`${JSON.stringify({ ...document, checksum: checksumOf(key, JSON.stringify(document)) })}\n`);
}

/** Resolves with undefined if there is none. Rejects if it is damaged. */
export async function getDocument<Content>(store: ArchiveStore, key: string): Promise<Content | undefined> {
  const found = await store.get(key);
  if (found === undefined) return undefined;
  const { checksum, ...document } = parse(found);
  if (checksum !== checksumOf(key, JSON.stringify(document))) throw damaged(store, key, 'is damaged (wrong checksum)');
  const { format, ...content } = document;
  checkFormat(store, key, Number(format));
  return content as Content;
}

function parse(bytes: Uint8Array): Record<string, unknown> {
  try {
    return { ...JSON.parse(new TextDecoder().decode(bytes)) };
  } catch {
    return {};
  }
}

function checksumOf(key: string, content: Uint8Array | string): number {
  return crc32(content, crc32(key));
}

function checkFormat(store: ArchiveStore, key: string, format: number): void {
  if (format <= ARCHIVE_FORMAT) return;
  throw new ArchiveError(
    `${key} in the archive ${store.location} has format ${format}, and this version reads formats up to ${ARCHIVE_FORMAT}: use a newer version of Millrace`,
  );
}
