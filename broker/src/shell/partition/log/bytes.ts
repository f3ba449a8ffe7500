/** Reads and writes integers above 32 bits as little-endian bytes. */

const UINT32_RANGE = 2 ** 32;

/** Writes an integer from 0 to 2^53 - 1 as 8 bytes, little-endian. */
export function writeUint53(target: Buffer, value: number, offset: number): void {
  target.writeUInt32LE(value >>> 0, offset);
  target.writeUInt32LE(Math.floor(value / UINT32_RANGE), offset + 4);
}

/**
 * Reads 8 bytes of {@link writeUint53}. Values above 2^53 come from damaged bytes and lose digits;
 * a checksum must detect them.
 */
export function readUint53(source: Buffer, offset: number): number {
  return source.readUInt32LE(offset) + source.readUInt32LE(offset + 4) * UINT32_RANGE;
}
