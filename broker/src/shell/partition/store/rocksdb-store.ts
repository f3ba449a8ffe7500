/**
 * The state store on RocksDB: the copy of a partition's state on disk, written in atomic batches that each carry their log position. A meta
 * table holds that position, the format, and the "forms": the lists of member names that encoded rows omit.
 */

import type RocksDB from 'rocksdb-native';
import type { WriteBatch } from 'rocksdb-native';
import { FIRST_LEVEL, LEVELS } from '../../../core/protocol/levels.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { turn } from '../../platform/event-loop.ts';
import { explainRocksDbFailure } from '../../platform/system-requirements.ts';
import { BatchMemory } from './batch-memory.ts';
import { chunksOf, unpackRows } from './copied-rows.ts';
import { packValues, unpackValues } from './packed-values.ts';
import { openProblemKind } from './rocksdb-errors.ts';
import { RocksFiles, writeBufferBytes } from './rocksdb-files.ts';
import { decodeRow, encodeRow, RowCodec, type RowForm } from './row-codec.ts';
import { decodeRowKey, encodeRowKey, META_TABLE } from './row-key.ts';
import type { Snapshot } from './snapshot.ts';
import {
  closedProblem,
  type KeyedRow,
  type OpenedStore,
  type Row,
  type RowAddress,
  type RowRange,
  type RowVisitor,
  refuseBatch,
  type StateBatch,
  type StateStore,
  type StoreProblem,
  TABLE_MAX,
  type TableScan,
} from './state-store.ts';

/**
 * Rows encoded before other work gets a turn: about 10 ms. The partition's own time slices are half as long, so the store keeps up with the
 * rows that it creates. The batch stays atomic.
 */
const ROWS_PER_TURN = 2_048;
/**
 * Rows that an iterator reads with one call. With the default of 8 a scan takes four times as long.
 */
const ROWS_PER_READ = 1000;
/** The same where a row may have megabytes. */
const LARGE_ROWS_PER_READ = 64;
/**
 * Format of keys and rows. A store with a higher format is refused. Since format 2, rows may omit the names of their members. Since format
 * 3, all rows of a waiting process instance are stored as one. Format 4 has further tables, and format 5 packed values. A new format is
 * appended with its first feature level, and is written only from then on.
 */
export const STORE_FORMATS: readonly StoreFormat[] = [
  { level: FIRST_LEVEL, format: 4 },
  { level: 4, format: 5 },
];

interface StoreFormat {
  readonly level: number;
  readonly format: number;
}

/** `bottommostLevelCompaction.FORCE` of the package: the files of the last level are rewritten, too. */
const ALL_LEVELS = 2;
/** A compaction holds a thread of Node's pool, which the logs need for their syncs. So a process runs one at a time. */
let compactions: Promise<unknown> = Promise.resolve();

export const POSITION_NAME = ' position';
const FORMAT_NAME = ' format';
const FORMS_NAME = ' forms';

/** An open database, and what its meta table holds. */
interface OpenDatabase {
  readonly database: RocksDB;
  readonly meta: ReadonlyMap<string, Buffer>;
}

/** Rows as they were at one moment. */
interface RowReader {
  get(key: Buffer): Promise<Buffer | null>;
  /** Returns undefined after the last row. Rejects when the reader was closed. */
  next(): Promise<{ readonly key: Buffer; readonly value: Buffer } | undefined>;
  close(): Promise<void>;
}

/**
 * Opens the store in a folder, or creates it. Everything found is durable when this resolves.
 * Problems: `locked` when another process has the store open, `unsupported` when the package has no
 * binary for this platform (musl), `version`, `disk-full`, `corrupt`, and `io` for every other reason.
 */
export async function openRocksStore(directory: string, formats = STORE_FORMATS): Promise<OpenedStore> {
  const opened = await openDatabase(directory, formats);
  if (isProblem(opened)) return opened;
  const store = new RocksStore(directory, opened, formats);
  await store.files.measure(opened.database);
  return { store };
}

async function openDatabase(directory: string, formats: readonly StoreFormat[]): Promise<OpenDatabase | StoreProblem> {
  let database: RocksDB;
  try {
    const { default: Database } = await import('rocksdb-native');
    database = new Database(directory, { writeBufferSize: writeBufferBytes(directory), maxBackgroundJobs: 2 });
  } catch (error) {
    const { cause } = error as { readonly cause?: unknown };
    return { kind: 'unsupported', problem: `RocksDB cannot be loaded: ${explainRocksDbFailure(String(cause ?? error))}` };
  }
  try {
    await database.ready();
    const meta = new Map<string, Buffer>();
    for await (const { key, value } of database.iterator({ gte: tableStart(META_TABLE), lt: tableStart(META_TABLE + 1) })) {
      meta.set(String(decodeRowKey(key).key), value);
    }
    const format = meta.get(FORMAT_NAME)?.readUInt32BE(0) ?? 0;
    if (formats.every((known) => format > known.format)) {
      await database.close();
      return { kind: 'version', problem: `a newer version of the broker wrote the state store in ${directory} (format ${format})` };
    }
    // The writes of a killed process may be in the write-ahead log only. From now on they count as
    // durable.
    await database.flush();
    return { database, meta };
  } catch (error) {
    // Otherwise it keeps its lock.
    await database.close().catch(() => undefined);
    const text = String(error);
    return { kind: openProblemKind(text.replaceAll(directory, '')), problem: `the state store in ${directory} cannot be opened: ${text}` };
  }
}

class RocksStore implements StateStore {
  readonly files: RocksFiles;
  damage: string | undefined;
  readonly #directory: string;
  readonly #codec: RowCodec;
  readonly #formats: readonly StoreFormat[];
  /** Has the rows of the batch that is written. */
  readonly #memory = new BatchMemory();
  readonly #allocate = (bytes: number): Buffer => this.#memory.take(bytes);
  /** The scans and copies that are open. */
  readonly #readers = new Set<RowReader>();
  #database: RocksDB;
  #committedPosition: number;
  #durablePosition: number;
  #failure: StoreProblem | undefined;
  /**
   * After a failed write RocksDB refuses all writes, even when the disk has space again. It must be
   * opened anew.
   */
  #mustReopen = false;
  /** The forms of rows that the database holds. */
  #storedForms: readonly RowForm[];
  /** Commits, flushes, loads and closing run one after the other. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(directory: string, { database, meta }: OpenDatabase, formats: readonly StoreFormat[]) {
    this.#formats = formats;
    this.#directory = directory;
    this.files = new RocksFiles(directory);
    this.#database = database;
    this.#codec = new RowCodec(formsOf(meta.get(FORMS_NAME)));
    this.#storedForms = this.#codec.forms;
    this.#committedPosition = positionOf(meta);
    this.#durablePosition = this.#committedPosition;
  }

  get committedPosition(): number {
    return this.#committedPosition;
  }

  get durablePosition(): number {
    return this.#durablePosition;
  }

  get failure(): StoreProblem | undefined {
    return this.#failure;
  }

  commit(batch: StateBatch): Promise<StoreProblem | undefined> {
    return this.#writeInTurn('written', async () => {
      const problem = refuseBatch(batch, this.#committedPosition);
      if (problem !== undefined) return problem;
      const write = this.#database.write({ capacity: capacityFor(batch.changes.length), autoDestroy: true });
      await this.#addChanges(write, batch).catch((error: unknown) => {
        // The database would not close while the batch is open.
        write.destroy();
        throw error;
      });
      const { forms } = this.#codec;
      if (forms !== this.#storedForms) write.tryPut(encodeRowKey(META_TABLE, FORMS_NAME), encodeRow({ forms }));
      write.tryPut(encodeRowKey(META_TABLE, POSITION_NAME), uint64(batch.position));
      const { format = 0 } = this.#formats.findLast(({ level }) => level <= Math.max(batch.level ?? 0, LEVELS.min)) ?? {};
      write.tryPut(encodeRowKey(META_TABLE, FORMAT_NAME), uint32(format));
      // The database takes about 1 us for each row before its own thread begins.
      if (batch.changes.length > ROWS_PER_TURN) await turn();
      await write.flush();
      this.#storedForms = forms;
      this.#committedPosition = batch.position;
      return undefined;
    });
  }

  flush(): Promise<StoreProblem | undefined> {
    return this.#writeInTurn('flushed', async () => {
      await this.#database.flush();
      await this.files.measure(this.#database);
      this.#durablePosition = this.#committedPosition;
      return undefined;
    });
  }

  purge(): Promise<StoreProblem | undefined> {
    const purged = compactions.then(async () => {
      if (this.#readers.size > 0) return repeatProblem('an exporter, a backup or another replica still reads an earlier state');
      return (await this.flush()) ?? (await this.#compact());
    });
    compactions = purged;
    return purged;
  }

  load(visit: RowVisitor, firstTable = 0, lastTable = TABLE_MAX): Promise<StoreProblem | undefined> {
    return this.#inTurn('loaded', async () => {
      const range = { gte: tableStart(firstTable), lt: tableStart(lastTable + 1) };
      for await (const { key, value } of this.#database.iterator(range, { capacity: LARGE_ROWS_PER_READ })) {
        const decoded = decodeRowKey(key);
        visit(decoded.table, decoded.key, this.#decode(decoded.table, value));
      }
      return undefined;
    });
  }

  read(rows: readonly RowAddress[]): Promise<readonly (Row | undefined)[] | StoreProblem> {
    return this.#reading(async () => {
      const batch = this.#database.read({ capacity: capacityFor(rows.length), autoDestroy: true });
      const reading = Promise.all(rows.map(({ table, key }) => batch.get(encodeRowKey(table, key))));
      batch.tryFlush();
      return (await reading).map((bytes, at) => (bytes === null ? undefined : this.#decode((rows[at] as RowAddress).table, bytes)));
    });
  }

  readRange({ table, after, before, max }: RowRange): Promise<readonly KeyedRow[] | StoreProblem> {
    return this.#reading(async () => {
      // The smallest key above `after` is `after` plus a NUL character.
      const range = { gte: encodeRowKey(table, `${after}\0`), lt: encodeRowKey(table, before) };
      const found: KeyedRow[] = [];
      for await (const { key, value } of this.#database.iterator(range, { capacity: Math.min(max, ROWS_PER_READ), limit: max }))
        found.push([decodeRowKey(key).key, this.#decode(table, value)]);
      return found;
    });
  }

  scan(table: number): TableScan {
    const decode = (bytes: Buffer): Row => this.#decode(table, bytes);
    const rows = this.#rowsNow(table, table);
    return {
      async *[Symbol.asyncIterator]() {
        for (let row = await rows.next(); row !== undefined; row = await rows.next())
          yield [decodeRowKey(row.key).key, decode(row.value)] as const;
      },
      close: () => rows.close(),
    };
  }

  async copy(): Promise<Snapshot<Uint8Array>> {
    const rows = this.#rowsNow(0, META_TABLE);
    try {
      // `committedPosition` lags while a batch is written.
      const position = await rows.get(encodeRowKey(META_TABLE, POSITION_NAME));
      return { position: Number(position?.readBigUInt64BE() ?? 0), chunks: chunksOf(rows.next), close: rows.close };
    } catch (error) {
      await rows.close();
      throw error;
    }
  }

  paste(piece: Uint8Array): Promise<StoreProblem | undefined> {
    return this.#writeInTurn('written', async () => {
      const rows = unpackRows(piece);
      const write = this.#database.write({ capacity: capacityFor(rows.length), autoDestroy: true });
      for (const { key, value } of rows) write.tryPut(key, value);
      await write.flush();
      return undefined;
    });
  }

  async close(): Promise<StoreProblem | undefined> {
    const problem = await this.flush();
    if (problem?.kind === 'closed') return undefined;
    this.#failure = closedProblem;
    await this.#closeDatabase();
    return problem;
  }

  #decode(table: number, bytes: Buffer): Row {
    return unpackValues(table, this.#codec.decode(bytes));
  }

  /** The compaction bypasses the queue of operations, so commits go on meanwhile. */
  async #compact(): Promise<StoreProblem | undefined> {
    try {
      await this.#database.compact({ bottommostLevelCompaction: ALL_LEVELS });
      await this.files.measure(this.#database);
      return undefined;
    } catch (error) {
      this.#noteDamage(error);
      return this.#failure ?? repeatProblem(`the state store cannot be compacted (${String(error)}): check the disk`);
    }
  }

  /** Reads tables as they are now, until the reader or the database is closed. */
  #rowsNow(firstTable: number, lastTable: number): RowReader {
    // An iterator without a snapshot would start later, in a background thread, and could see later writes.
    const snapshot = this.#database.snapshot();
    const stream = snapshot.iterator({ gte: tableStart(firstTable), lt: tableStart(lastTable + 1) }, { capacity: LARGE_ROWS_PER_READ });
    const rows = stream[Symbol.asyncIterator]();
    const failed = (error: unknown): never => {
      this.#noteDamage(error);
      throw error;
    };
    const reader: RowReader = {
      get: (key) => snapshot.get(key).catch(failed),
      next: async () => {
        const read = this.#readers.has(reader) ? await rows.next().catch(failed) : undefined;
        // The rows that were read so far must not look like all.
        if (read === undefined || !this.#readers.has(reader)) throw new Error('the state store was closed while it was read');
        return read.done === true ? undefined : read.value;
      },
      close: async () => {
        if (!this.#readers.delete(reader)) return;
        await rows.return?.();
        await snapshot.close();
      },
    };
    this.#readers.add(reader);
    return reader;
  }

  /** Encodes the rows in pieces, so that a large batch does not stop the partition meanwhile. */
  async #addChanges(write: WriteBatch, { changes }: StateBatch): Promise<void> {
    // The batch before is written, or the disk has refused it.
    this.#memory.reset();
    for (let start = 0; start < changes.length; start += ROWS_PER_TURN) {
      if (start > 0) await turn();
      changes.slice(start, start + ROWS_PER_TURN).forEach((change) => this.#addChange(write, change));
    }
  }

  #addChange(write: WriteBatch, { table, key, row }: StateBatch['changes'][number]): void {
    const allocate = this.#allocate;
    const keyBytes = encodeRowKey(table, key, allocate);
    if (row) write.tryPut(keyBytes, this.#codec.encode(packValues(table, row, allocate), allocate));
    else write.tryDelete(keyBytes);
  }

  /** Reads at once. After a refused write the database may be closed for a moment: then it waits its turn. */
  async #reading<R>(read: () => Promise<R>): Promise<R | StoreProblem> {
    if (this.#failure !== undefined) return this.#failure;
    try {
      return await read();
    } catch {
      let found: R | undefined;
      const problem = await this.#inTurn('read', async () => {
        found = await read();
        return undefined;
      });
      return problem ?? (found as R);
    }
  }

  #noteDamage(error: unknown): void {
    if (openProblemKind(String(error).replaceAll(this.#directory, '')) === 'corrupt') this.damage ??= String(error);
  }

  #fail(action: string, error: unknown): StoreProblem {
    this.#noteDamage(error);
    const remedy = 'check the disk, and restore a backup if no other broker has the partition';
    if (this.damage !== undefined) this.#failure ??= { kind: 'corrupt', problem: `the state store is damaged (${this.damage}): ${remedy}` };
    const problem = `the state store cannot be ${action}: ${String(error)}. It accepts nothing more until a restart`;
    this.#failure ??= { kind: 'io', problem };
    return this.#failure;
  }

  /**
   * A failed write changes nothing or everything of a batch, so the caller may write the same batch
   * again.
   */
  #writeInTurn(action: string, write: () => Promise<StoreProblem | undefined>): Promise<StoreProblem | undefined> {
    return this.#inTurn(action, async () => {
      const problem = this.#mustReopen ? await this.#reopen() : undefined;
      if (problem !== undefined) return problem;
      try {
        return await write();
      } catch (error) {
        this.#noteDamage(error);
        this.#mustReopen = true;
        return repeatProblem(`the state store cannot be ${action}, because the disk refused: ${String(error)}`);
      }
    });
  }

  /**
   * Closes the open readers too: the database would wait for them, and that of a paused exporter never ends. Closing a database that cannot
   * write may fail again, but its files are valid nevertheless.
   */
  async #closeDatabase(): Promise<void> {
    await Promise.allSettled([...[...this.#readers].map((reader) => reader.close()), this.#database.close()]);
  }

  async #reopen(): Promise<StoreProblem | undefined> {
    await this.#closeDatabase();
    const opened = await openDatabase(this.#directory, this.#formats);
    if (isProblem(opened)) return repeatProblem(opened.problem);
    const position = positionOf(opened.meta);
    this.#database = opened.database;
    if (position < this.#committedPosition)
      return this.#fail('opened again', `after a refused write it went back from position ${this.#committedPosition} to ${position}`);
    this.#mustReopen = false;
    this.#durablePosition = position;
    return undefined;
  }

  #inTurn(action: string, run: () => Promise<StoreProblem | undefined>): Promise<StoreProblem | undefined> {
    const turn = this.#queue.then(async () => {
      if (this.#failure !== undefined) return this.#failure;
      try {
        return await run();
      } catch (error) {
        return this.#fail(action, error);
      }
    });
    this.#queue = turn;
    return turn;
  }
}

function repeatProblem(problem: string): StoreProblem {
  return { kind: 'repeat', problem };
}

/** Returns the position of the newest batch; 0 when there is none. */
function positionOf(meta: ReadonlyMap<string, Buffer>): number {
  const position = meta.get(POSITION_NAME);
  return position === undefined ? 0 : Number(position.readBigUInt64BE(0));
}

/**
 * Returns a capacity above 16. The package reuses smaller batches, and then one very large commit
 * would keep its memory.
 */
function capacityFor(count: number): number {
  return Math.max(32, count + 8);
}

/** Returns the smallest key of a table. For the number after the last table, it sorts after all keys. */
function tableStart(table: number): Buffer {
  return table > META_TABLE ? Buffer.from([0xff, 0xff, 0xff]) : uint16(table);
}

function uint16(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(2);
  bytes.writeUInt16BE(value, 0);
  return bytes;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value, 0);
  return bytes;
}

function uint64(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64BE(BigInt(value), 0);
  return bytes;
}

function formsOf(bytes: Uint8Array | undefined): readonly RowForm[] {
  return bytes === undefined ? [] : (decodeRow(bytes) as { readonly forms: readonly RowForm[] }).forms;
}
