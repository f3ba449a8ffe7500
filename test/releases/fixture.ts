/** A data folder of a release in one compressed file, with what a test must know about the instances in it. */
import { mkdirSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';

/** A process instance that waits in the fixture. */
export interface Waiting {
  /** See `stories.ts`. */
  readonly story: string;
  /** Its variable `orderId`. */
  readonly orderId: string;
  readonly key: string;
}

export interface Contents {
  readonly waiting: readonly Waiting[];
  /** Keys of the finished instances that are in its history. None if the release keeps no history. */
  readonly finished: readonly string[];
}

/** Segments of the log are allocated in advance, so the zeros at the end of a file are only counted. */
type Files = Readonly<Record<string, { readonly size: number; readonly base64: string }>>;

interface Packed {
  readonly files: Files;
  readonly folders?: readonly string[];
}

/** Locks, and the text logs of RocksDB, which name the machine. */
const LEFT_OUT = /(^|\/)(lock|LOCK|LOG[^/]*)$|-shm$/;

export function packFixture(dataDir: string, contents: object, file: URL): void {
  const paths = readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).sort();
  const files = paths
    .filter((path) => !LEFT_OUT.test(path) && statSync(join(dataDir, path)).isFile())
    .map((path) => {
      const bytes = readFileSync(join(dataDir, path));
      let end = bytes.length;
      while (end > 0 && bytes[end - 1] === 0) end--;
      return [path, { size: bytes.length, base64: bytes.toString('base64', 0, end) }];
    });
  // An empty folder can be data, too: the mark of a cluster in a store of the codec.
  const folders = paths.filter((path) => statSync(join(dataDir, path)).isDirectory());
  writeFileSync(file, brotliCompressSync(JSON.stringify({ ...contents, folders, files: Object.fromEntries(files) })));
}

export function unpackFixture<T = Contents>(file: URL, dataDir: string): T {
  const { files, folders = [], ...contents } = JSON.parse(brotliDecompressSync(readFileSync(file)).toString()) as Packed;
  for (const name of folders) mkdirSync(join(dataDir, name), { recursive: true });
  for (const [name, { size, base64 }] of Object.entries(files)) {
    const path = join(dataDir, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, Buffer.from(base64, 'base64'));
    truncateSync(path, size);
  }
  return contents as T;
}
