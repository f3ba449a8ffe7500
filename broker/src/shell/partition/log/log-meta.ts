/** The meta record of a log: how far it was synced, where it begins, and its last truncation. */
import { readUint53, writeUint53 } from './bytes.ts';

/** Name of the file with the meta record. It has two copies ("slots"), so that a torn write leaves one intact. */
export const META_NAME = 'meta';

const META_BYTES = 40;
const META_FORMAT = 1;

/** Facts that the log keeps beside its segments. */
export interface LogMeta {
  /** At least everything up to here was synced. Damage below is never an unfinished write. */
  readonly flushedPosition: number;
  /** The log begins here, or a little before after an unfinished deletion. */
  readonly firstPosition: number;
  /** Number of truncations so far. */
  readonly epoch: number;
  /**
   * Where the last truncation has cut the log. Batches after this position that were written in an earlier epoch are void, even if a file
   * still has them.
   */
  readonly cutPosition: number;
}

/** Encodes a meta record. */
export function encodeLogMeta(meta: LogMeta): Buffer {
  const bytes = Buffer.allocUnsafe(META_BYTES);
  bytes.writeUInt32LE(META_FORMAT, 0);
  bytes.writeUInt32LE(meta.epoch, 4);
  writeUint53(bytes, meta.flushedPosition, 8);
  writeUint53(bytes, meta.firstPosition, 16);
  writeUint53(bytes, meta.cutPosition, 24);
  writeUint53(bytes, 0, 32);
  return bytes;
}

/** Decodes a meta record; undefined when a newer version of the broker wrote it. */
export function decodeLogMeta(bytes: Buffer): LogMeta | undefined {
  if (bytes.length < META_BYTES || bytes.readUInt32LE(0) > META_FORMAT) return undefined;
  return {
    epoch: bytes.readUInt32LE(4),
    flushedPosition: readUint53(bytes, 8),
    firstPosition: readUint53(bytes, 16),
    cutPosition: readUint53(bytes, 24),
  };
}
