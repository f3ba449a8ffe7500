/**
 * Writes records into files, one JSON object a line. Options: `folder` (default: a folder in the data
 * folder, for a single broker only) and `size`, at which the next file begins (default 100MB).
 */
import {
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { FILE_MODE, FOLDER_MODE } from '../../../platform/private-modes.ts';
import { knownRecordIn } from '../exported-records.ts';
import type { ExportBatch, ExportedRecord, Exporter, ExporterContext, KnownRecord } from '../exporter.ts';
import { readBytes } from '../exporter-spec.ts';

const FILE_BYTES_DEFAULT = 100 * 1024 ** 2;
/** Records are collected for this time, in milliseconds, because each batch needs a sync. */
const DELAY_MS = 500;
/** Bytes that are read at once to find the last line of a file. */
const PIECE_BYTES = 64 * 1024;
/** Lines are written as soon as they have so many characters. The lines of a whole batch would outlive garbage collections. */
const WRITE_CHARACTERS = 64 * 1024;
/** Digits of the position in a file name, so that names have the order of the records. */
const POSITION_DIGITS = 16;

export function createExporter({ folder: own, options }: ExporterContext): Exporter {
  const folder = options['folder'] ?? join(own, 'records');
  const size = options['size'] === undefined ? FILE_BYTES_DEFAULT : readBytes(options['size']);
  if (size === undefined) throw new Error(`option 'size' is '${options['size']}': use a size such as 100MB`);
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const partitions = new Map<number, LineFiles>();
  return {
    batch: { delayMs: DELAY_MS },
    open({ partitionId }) {
      partitions.get(partitionId)?.close();
      const files = new LineFiles(folder, partitionId, size);
      partitions.set(partitionId, files);
      return Promise.resolve({ position: undefined, knownRecord: files.foundRecord });
    },
    export(batch) {
      partitions.get(batch.partition.partitionId)?.write(batch);
      return Promise.resolve();
    },
    close() {
      for (const files of partitions.values()) files.close();
      return Promise.resolve();
    },
  };
}

/**
 * The files of one partition. Each name has the position of its first record. A former leader may still write a batch when the new leader
 * has begun. So lines are written at the offset after this writer's last line, and not appended: both leaders then write the same bytes at
 * the same offset.
 */
class LineFiles {
  readonly #prefix: string;
  readonly #folder: string;
  readonly #size: number;
  /** The last line when the files were opened; undefined without one. */
  readonly foundRecord: KnownRecord | undefined;
  /** Position of the last line. After a crash the broker may send records again. */
  #lastPosition = 0;
  #file: number | undefined;
  /** Where the last line ends in the file, in bytes. */
  #end = 0;
  #snapshot: { readonly file: number; readonly path: string } | undefined;

  constructor(folder: string, partitionId: number, size: number) {
    this.#folder = folder;
    this.#prefix = `partition-${partitionId}-`;
    this.#size = size;
    const names = readdirSync(folder)
      .filter((name) => name.startsWith(this.#prefix))
      .sort();
    for (const name of names.filter((one) => /^partition-\d+-\d+\.jsonl\.part$/.test(one))) rmSync(join(folder, name));
    const last = names.findLast((name) => name.endsWith('.jsonl'));
    if (last === undefined) return;
    const path = join(folder, last);
    ({ record: this.foundRecord, end: this.#end } = lastLineIn(path));
    this.#lastPosition = this.foundRecord?.position ?? 0;
    this.#file = openSync(path, 'r+');
  }

  write(batch: ExportBatch): void {
    if (batch.snapshot !== 'no') return this.#writeSnapshot(batch);
    const [first] = recordsBehind(this.#lastPosition, batch);
    if (first === undefined) return;
    if (this.#file !== undefined && (this.#end >= this.#size || isDeleted(this.#file))) this.#closeFile();
    this.#file ??= this.#create(first.position);
    const written = writeLines(this.#file, recordsBehind(this.#lastPosition, batch), this.#end);
    // Updated only after a successful write, because the same records come again after an error.
    this.#end = written.end;
    this.#lastPosition = written.lastPosition;
  }

  close(): void {
    this.#closeFile();
    if (this.#snapshot !== undefined) closeSync(this.#snapshot.file);
    this.#snapshot = undefined;
  }

  #closeFile(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  /** A snapshot gets a file of its own, which has its name only when it is complete. */
  #writeSnapshot(batch: ExportBatch): void {
    const path = this.#path(batch.lastPosition);
    this.#snapshot ??= { path, file: openSync(`${path}.part`, 'w', FILE_MODE) };
    writeLines(this.#snapshot.file, batch.records(), Number.POSITIVE_INFINITY);
    if (batch.snapshot === 'part') return;
    renameSync(`${this.#snapshot.path}.part`, this.#snapshot.path);
    this.#lastPosition = batch.lastPosition;
    this.close();
  }

  /** Creates the next file. The folder is created again, because a consumer may have deleted it along with the files that it has read. */
  #create(position: number): number {
    mkdirSync(this.#folder, { recursive: true, mode: FOLDER_MODE });
    this.#end = 0;
    return openSync(this.#path(position), constants.O_CREAT | constants.O_WRONLY, FILE_MODE);
  }

  #path(position: number): string {
    return join(this.#folder, `${this.#prefix}${String(position).padStart(POSITION_DIGITS, '0')}.jsonl`);
  }
}

function* recordsBehind(position: number, batch: ExportBatch): Generator<ExportedRecord> {
  for (const record of batch.records()) if (record.position > position) yield record;
}

function isDeleted(file: number): boolean {
  return fstatSync(file).nlink === 0;
}

/**
 * Writes records at the offset `place`, or at the end of a shorter file. Returns where they end, and the position of the last one. If the
 * write fails, for example because the disk is full, the file is cut back to its former size.
 */
function writeLines(
  file: number,
  records: Iterable<ExportedRecord>,
  place: number,
): { readonly end: number; readonly lastPosition: number } {
  const { size } = fstatSync(file);
  let end = Math.min(place, size);
  let lastPosition = 0;
  let lines = '';
  try {
    for (const { json, position } of records) {
      lines += `${json}\n`;
      lastPosition = position;
      if (lines.length < WRITE_CHARACTERS) continue;
      end = writeText(file, lines, end);
      lines = '';
    }
    end = writeText(file, lines, end);
    fsyncSync(file);
    return { end, lastPosition };
  } catch (error) {
    ftruncateSync(file, size);
    throw error;
  }
}

/** Returns where the text ends in the file. */
function writeText(file: number, text: string, start: number): number {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length;) at += writeSync(file, bytes, at, bytes.length - at, start + at);
  return start + bytes.length;
}

/** Returns the record in the last line, and where that ends. Removes an incomplete line that a crash has left. */
function lastLineIn(path: string): { readonly record: KnownRecord | undefined; readonly end: number } {
  const file = openSync(path, 'r');
  try {
    let tail = Buffer.alloc(0);
    let start = fstatSync(file).size;
    const lineFeeds = (): number[] => [tail.lastIndexOf('\n'), tail.lastIndexOf('\n', tail.lastIndexOf('\n') - 1)];
    while (start > 0 && (lineFeeds()[1] ?? -1) < 0) {
      const piece = Buffer.alloc(Math.min(PIECE_BYTES, start));
      start -= piece.length;
      readSync(file, piece, 0, piece.length, start);
      tail = Buffer.concat([piece, tail]);
    }
    const end = tail.lastIndexOf('\n') + 1;
    if (end < tail.length) truncateSync(path, start + end);
    const line = tail.subarray(tail.lastIndexOf('\n', end - 2) + 1, end).toString();
    return { record: knownRecordIn(line), end: start + end };
  } finally {
    closeSync(file);
  }
}
