/** Completes the compressions of the Kafka package. A topic may keep its messages in any of them, whatever was sent. */
import { compressionsAlgorithms } from './kafka-package.ts';

/** Kafka itself writes Snappy as a stream of snappy-java: this mark, two versions, and blocks with their lengths. */
const STREAM_MARK = Buffer.from('\x82SNAPPY\0', 'latin1');
const STREAM_HEAD_BYTES = 16;
const LENGTH_BYTES = 4;

let completed: Promise<void> | undefined;

export function completeCompressions(): Promise<void> {
  return (completed ??= complete());
}

async function complete(): Promise<void> {
  const { snappy, zstd, none } = compressionsAlgorithms;
  const bytesOf = (data: Buffer): Buffer => none.compressSync(data);
  const block = snappy.decompressSync.bind(snappy);
  Object.assign(snappy, { decompressSync: (data: Buffer) => Buffer.concat(snappyBlocks(bytesOf(data)).map((one) => block(one))) });
  // The package takes Zstandard from Node, which has it since 22.15.
  if (zstd.available) return;
  const codec = await (await import('@hpcc-js/wasm-zstd')).Zstd.load();
  Object.assign(zstd, {
    available: true,
    compressSync: (data: Buffer) => Buffer.from(codec.compress(bytesOf(data))),
    decompressSync: (data: Buffer) => Buffer.from(codec.decompress(bytesOf(data))),
  });
}

/** The package reads only one bare block. */
function snappyBlocks(bytes: Buffer): readonly Buffer[] {
  if (!STREAM_MARK.equals(bytes.subarray(0, STREAM_MARK.length))) return [bytes];
  const blocks: Buffer[] = [];
  for (let at = STREAM_HEAD_BYTES; at < bytes.length;) {
    const end = at + LENGTH_BYTES + bytes.readUInt32BE(at);
    blocks.push(bytes.subarray(at + LENGTH_BYTES, end));
    at = end;
  }
  return blocks;
}
