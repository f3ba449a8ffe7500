/**
 * The interface of a state store: it keeps the rows of a partition's state on disk, in atomic
 * batches with a log position.
 */
import type { RowChange } from '../../../core/engine/state/table.ts';
import type { Problem } from '../../../core/protocol/problem.ts';
import type { Snapshot } from './snapshot.ts';

/**
 * A row: an immutable plain object. Its members are numbers, bigints, strings, booleans, null,
 * arrays, plain objects and Uint8Arrays.
 */
export type Row = object;

/** Key of a row in its table: an integer from 0 to 2^53 - 1, or a string. A table may hold both. */
export type RowKey = number | string;

/** Highest table number. The lowest is 0. */
export const TABLE_MAX = 0xfffe;

/** Changes that a crash keeps completely or not at all. */
export interface StateBatch {
  /**
   * The rows contain the effects of all commands up to this log position. A restart replays the log
   * after it. It never decreases.
   */
  readonly position: number;
  /**
   * Each row at most once, ideally a few thousand. The rows must not change: they are encoded while
   * other work goes on. The database then blocks the thread for about 1 us a row.
   */
  readonly changes: readonly RowChange[];
  /** The feature level of the state. The store writes the format of that level, or of the lowest one of this build. */
  readonly level?: number;
}

/**
 * Why a store cannot be opened or has refused a call. Every kind but `refused` and `repeat` is
 * final for this open store.
 */
export interface StoreProblem extends Problem {
  /**
   * `repeat`: the disk refused a write, usually because it is full. Repeat the same call later,
   * before any other. `disk-full`: there is no space to open the store. `corrupt`: files are damaged or missing.
   */
  readonly kind: 'io' | 'disk-full' | 'corrupt' | 'locked' | 'version' | 'unsupported' | 'closed' | 'refused' | 'repeat';
}

/** Names one row. */
export interface RowAddress {
  readonly table: number;
  readonly key: RowKey;
}

/** A part of a table with text as keys: between `after` and `before`, both excluded, at most `max` rows. */
export interface RowRange {
  readonly table: number;
  readonly after: string;
  readonly before: string;
  readonly max: number;
}

export type KeyedRow = readonly [key: RowKey, row: Row];

/** The rows of one table as they were at one moment. They must be closed. */
export interface TableScan extends AsyncIterable<KeyedRow> {
  close(): Promise<void>;
}

/** Receives a loaded row, and owns it from then on. */
export type RowVisitor = (table: number, key: RowKey, row: Row) => void;

/** The space that a store takes on its disk. */
export interface StoreFiles {
  /** Bytes of its tables after the last flush, with deleted rows that are still in them. */
  readonly tableBytes: number;
  /** Measures the bytes of its write-ahead logs, and of the tables that are being written. */
  temporaryBytes(): number;
}

/** An open store. It has one writer. */
export interface StateStore {
  /** Undefined for a store in memory. */
  readonly files?: StoreFiles;
  /** Position of the newest committed batch; 0 when there is none. */
  readonly committedPosition: number;
  /**
   * The position that survives a power failure. Only {@link flush} moves it. The log may be deleted
   * up to here and no further, because a store that lost its newest batches needs the log after
   * this position.
   */
  readonly durablePosition: number;
  /** Why the store accepts nothing more until a restart; undefined while it works. */
  readonly failure: StoreProblem | undefined;
  /** The first error of any call that has proven a file to be damaged. */
  readonly damage?: string | undefined;
  /**
   * Writes a batch. Batches are written in the order of the calls. A restart finds the state after
   * one whole batch: the newest one after a kill of the process, the newest flushed one or a later
   * one after a power failure.
   */
  commit(batch: StateBatch): Promise<StoreProblem | undefined>;
  /**
   * Makes all commits durable and moves `durablePosition`. Takes about 0.1 s per 200 MB since the
   * last flush.
   */
  flush(): Promise<StoreProblem | undefined>;
  /**
   * Flushes, and rewrites all files, so that none has a row that was deleted or replaced before. The store goes on meanwhile.
   * `repeat` if a scan or a copy is open, which still reads such rows, or if the disk refuses.
   */
  purge(): Promise<StoreProblem | undefined>;
  /**
   * Visits the committed rows of some tables by table and key: first integers by value, then strings
   * by their UTF-8 bytes. Default: all tables. Takes 3 to 7 us of CPU a row.
   */
  load(visit: RowVisitor, firstTable?: number, lastTable?: number): Promise<StoreProblem | undefined>;
  /**
   * Reads rows by their keys; undefined where there is none. It does not wait for the writes that are
   * under way, and may see them or not.
   */
  read(rows: readonly RowAddress[]): Promise<readonly (Row | undefined)[] | StoreProblem>;
  /** Reads the first rows of a range, in the order of {@link load}. See {@link read} for writes. */
  readRange(range: RowRange): Promise<readonly KeyedRow[] | StoreProblem>;
  /** Reads a whole table as it is at the time of the call, while the store goes on. */
  scan(table: number): TableScan;
  /**
   * Copies all rows as they are at the time of the call, while the store goes on. The position is that of
   * their {@link StateBatch}. Rejects when the store cannot be read.
   */
  copy(): Promise<Snapshot<Uint8Array>>;
  /**
   * Adds a piece of the copy of another store. The store must be new. Close it after the last piece:
   * the next one that opens the folder has the state.
   */
  paste(piece: Uint8Array): Promise<StoreProblem | undefined>;
  /** Flushes and closes. It does not wait for scans and copies: they may reject from then on. */
  close(): Promise<StoreProblem | undefined>;
}

/** An open store, or why there is none. */
export type OpenedStore = { readonly store: StateStore } | StoreProblem;

/**
 * Refuses a batch with a lower position than the one before: the store would then claim less than
 * it holds.
 */
export function refuseBatch(batch: StateBatch, committedPosition: number): StoreProblem | undefined {
  if (batch.position >= committedPosition) return undefined;
  return { kind: 'refused', problem: `the batch is for position ${batch.position}, but the store is at ${committedPosition} already` };
}

/** The answer of every call after `close`. */
export const closedProblem: StoreProblem = { kind: 'closed', problem: 'the state store is closed' };
