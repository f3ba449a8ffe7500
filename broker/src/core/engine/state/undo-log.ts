/** The undo log: makes each step of the engine a transaction on the state. */
import type { Payload } from './row-payloads.ts';

/** What can take back its changes. */
export interface Restorable {
  /** Puts a row back as it was; undefined removes it. */
  restore(key: number | string, row: object | undefined): void;
}

/** What the undo log needs of a table. */
export interface Undoable extends Restorable {
  /** Number in the store. */
  readonly id: number;
}

/** After a step with more changes, which is rare, the lists are replaced so that their memory is freed. */
const KEPT_CHANGES_MAX = 1_000;
/** A payload that refers to an external object of a payload codec is at least this long, so shorter ones need no look. */
const REFERENCE_LENGTH_MIN = 128;

/**
 * The changes of the current step. Rows are immutable, so the row before a change is all that is
 * needed to undo it.
 */
export class UndoLog {
  /** Every table of the state, by its number. */
  readonly tables = new Map<number, Undoable>();
  /** The user data that the step has overwritten or deleted. The engine searches it for references to external objects that have ended. */
  readonly dropped: Payload[] = [];
  /**
   * Of each change, at one index: which table, which key, which row before. Three lists cost less
   * than an object a change, and all steps use the same ones.
   */
  #changed: Restorable[] = [];
  #keys: (number | string)[] = [];
  #before: (object | undefined)[] = [];
  /** Number of changes in the lists. */
  #count = 0;
  #recording = false;

  /** Makes a table known; two of one number are a bug. */
  register(table: Undoable): void {
    if (this.tables.has(table.id)) throw new Error(`Expected table numbers to be unique, but ${table.id} is taken`);
    this.tables.set(table.id, table);
  }

  /** Starts a step: changes are recorded from now on. */
  begin(): void {
    this.#recording = true;
  }

  record(table: Restorable, key: number | string, before: object | undefined): void {
    if (!this.#recording) return;
    const index = this.#count++;
    this.#changed[index] = table;
    this.#keys[index] = key;
    this.#before[index] = before;
  }

  drop(before: Payload, after: Payload): void {
    if (this.#recording && before.length >= REFERENCE_LENGTH_MIN && before !== after) this.dropped.push(before);
  }

  /** Ends a step and keeps its changes. */
  commit(): void {
    this.#recording = false;
    this.#clear();
  }

  /** Undoes everything since {@link begin}, last change first. */
  rollback(): void {
    this.#recording = false;
    for (let index = this.#count - 1; index >= 0; index--) {
      const key = this.#keys[index];
      if (key !== undefined) this.#changed[index]?.restore(key, this.#before[index]);
    }
    this.#clear();
  }

  #clear(): void {
    if (this.dropped.length > 0) this.dropped.length = 0;
    if (this.#count > KEPT_CHANGES_MAX) {
      this.#changed = [];
      this.#keys = [];
      this.#before = [];
    }
    // The rows must not stay in memory. `fill` would take longer for so few.
    else for (let index = 0; index < this.#count; index++) this.#before[index] = undefined;
    this.#count = 0;
  }
}
