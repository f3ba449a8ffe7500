/** The binary form in which the rows of a state store are copied to another one, as for a snapshot: keys and values with their lengths. */

/** A row as the store has it. */
export interface CopiedRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const LENGTHS_BYTES = 8;
/** A chunk of a copy ends with the row that reaches this size, in bytes. */
const CHUNK_BYTES = 1024 * 1024;

/** Packs rows into chunks, until `next` has no further one. */
export async function* chunksOf(next: () => Promise<CopiedRow | undefined>): AsyncIterable<Uint8Array> {
  let rows: CopiedRow[] = [];
  let bytes = 0;
  for (let row = await next(); row !== undefined; row = await next()) {
    rows.push(row);
    bytes += copiedBytes(row);
    if (bytes < CHUNK_BYTES) continue;
    yield packRows(rows);
    rows = [];
    bytes = 0;
  }
  if (rows.length > 0) yield packRows(rows);
}

/** Returns the size of a row in a piece, in bytes. */
function copiedBytes({ key, value }: CopiedRow): number {
  return LENGTHS_BYTES + key.length + value.length;
}

/** Packs rows into one piece. */
function packRows(rows: readonly CopiedRow[]): Uint8Array {
  const piece = Buffer.allocUnsafe(rows.reduce((sum, row) => sum + copiedBytes(row), 0));
  let at = 0;
  for (const { key, value } of rows) {
    at = piece.writeUInt32LE(key.length, at);
    at = piece.writeUInt32LE(value.length, at);
    piece.set(key, at);
    piece.set(value, at + key.length);
    at += key.length + value.length;
  }
  return piece;
}

/** Returns the rows of a piece. They are views of it. */
export function unpackRows(piece: Uint8Array): CopiedRow[] {
  const bytes = Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength);
  const rows: CopiedRow[] = [];
  for (let at = 0; at < bytes.length;) {
    const valueAt = at + LENGTHS_BYTES + bytes.readUInt32LE(at);
    const end = valueAt + bytes.readUInt32LE(at + 4);
    rows.push({ key: bytes.subarray(at + LENGTHS_BYTES, valueAt), value: bytes.subarray(valueAt, end) });
    at = end;
  }
  return rows;
}
