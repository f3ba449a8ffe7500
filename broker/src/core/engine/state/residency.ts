/**
 * Lets the synchronous engine have more state than memory. It tracks which rows may be only in the store on disk, and collects those that
 * an engine step (the processing of one record) has lacked, so that they can be loaded before the step is repeated.
 */
import { PagedMap } from './paged-map.ts';

/** Rows of one table. */
export interface TableKeys {
  readonly table: number;
  readonly keys: readonly (number | string)[];
}

/** What a step needs and is not in memory. Load it, and process the record again. */
export interface MissingRows {
  /** Keys of element instances and jobs. They may not exist at all. */
  readonly keys: readonly number[];
  /** Names of queues whose next jobs are not known. */
  readonly queues: readonly string[];
  /** Rows that are loaded one by one, such as timers and messages, and not with the page of their process instance. */
  readonly rows: readonly TableKeys[];
}

/** Stops a step that needs rows which are not in memory. The engine undoes it. */
export class RowsMissing extends Error {}

/** Limit of the keys that are remembered as known. */
const KNOWN_MAX = 200_000;

/**
 * Tells "there is no such row" from "the row is not in memory". Process instances that wait are paged
 * out: then only the store has their rows.
 */
export class Residency {
  /** The highest key that was ever paged out. Nothing above it can be missing. */
  #highestKey = -1;
  /** Keys up to {@link #highestKey} that are in memory or do not exist. */
  #known = new PagedMap<number, true>();
  #keys: number[] = [];
  #queues: string[] = [];
  #rows: TableKeys[] = [];

  /** Whether anything was ever paged out. */
  get isUsed(): boolean {
    return this.#highestKey >= 0;
  }

  /** Whether a row that is not in memory may be in the store. */
  isUnknown(key: number): boolean {
    return key <= this.#highestKey && key >= 0 && this.#known.get(key) === undefined;
  }

  /** Must be called when a row was looked for and is not in memory. Stops the step if the store may have it. */
  require(key: number): void {
    if (this.isUnknown(key)) this.stop([key]);
  }

  /** Stops the step, because rows of these keys are needed. */
  stop(keys: readonly number[]): never {
    for (const key of keys) this.#keys.push(key);
    throw new RowsMissing(`Expected the rows of ${keys.join(', ')} in memory, but they are in the store`);
  }

  /** Stops the step, because the next jobs of these queues are needed. */
  stopForQueue(...names: readonly string[]): never {
    for (const name of names) this.#queues.push(name);
    throw new RowsMissing(`Expected the next jobs of ${names.join(', ')} in memory, but they are in the store`);
  }

  /** Stops the step, because these rows of a table are needed. */
  stopForRows(table: number, keys: TableKeys['keys']): never {
    this.#rows.push({ table, keys });
    throw new RowsMissing(`Expected row ${keys[0]} of table ${table} in memory, but it is in the store`);
  }

  /** Stops a step that went on although something was missing. */
  check(): void {
    if (this.#isAnyMissing) throw new RowsMissing('Expected all rows in memory, but some are in the store');
  }

  /** Returns what the last step lacked; undefined if it had everything. */
  takeMissing(): MissingRows | undefined {
    if (!this.#isAnyMissing) return undefined;
    const missing = { keys: this.#keys, queues: this.#queues, rows: this.#rows };
    this.#rows = [];
    this.#keys = [];
    this.#queues = [];
    return missing;
  }

  /** The rows of this key are in memory, or do not exist. */
  know(key: number): void {
    if (key > this.#highestKey) return;
    if (this.#known.size >= KNOWN_MAX) this.#known = new PagedMap();
    this.#known.set(key, true);
  }

  /** The rows of this key are no longer in memory. */
  pagedOut(key: number): void {
    this.#known.delete(key);
    if (key > this.#highestKey) this.#highestKey = key;
  }

  get #isAnyMissing(): boolean {
    return this.#keys.length + this.#queues.length + this.#rows.length > 0;
  }
}
