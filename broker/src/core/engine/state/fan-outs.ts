/**
 * An in-memory index of one job's fan-outs. A fan-out is one entry in the journal of the job's handler that calls a child job for each of
 * many inputs. Its inputs and children have rows of their own, from which this index is derived, in whatever order they come and go.
 *
 * An idle process instance is written to the store as one page. The inputs and outcomes of large fan-outs are paged out of memory row by
 * row instead.
 */
import type { Value } from '../../protocol/value-types.ts';

type Entry = Value<'JOURNAL_ENTRY'>;

/** Most bytes of inputs and outcomes in the page of an instance, because the whole page is written again whenever a child ends. */
const PAGE_BYTES_MAX = 1024 * 1024;

/** Whether a row holds inputs or an outcome of a fan-out. Such a row never changes. */
export function isFanOutPayload({ form, order }: Entry): boolean {
  return form === 'INPUTS' || (form === 'CHILD' && order < 0);
}

interface Rows {
  /** The key of its entry in the journal. */
  key: number;
  /** Inputs in the rows of `inputs`. */
  inputCount: number;
  /** Keys by the index of their first input. */
  readonly inputs: Map<number, number>;
  /** Keys by the index of their input. Children start in that order, so the size is the next index. */
  readonly children: Map<number, number>;
  /** The instances of the children that have not ended. */
  readonly running: Set<number>;
  /** How many children have ended with a result. */
  completed: number;
}

export type FanOutRows = Readonly<Rows>;

export class FanOuts {
  readonly #byNumber = new Map<number, Rows>();
  readonly #sums = { rows: 0, children: 0, childrenWithUndo: 0, concurrency: 0, inputBytes: 0, outcomeBytes: 0 };
  /** Of the rows with inputs or outcomes: the heap bytes of those in memory, and the number of those that are paged out. */
  #residentBytes = 0;
  #pagedOut = 0;

  /** Totals. `rows`: input and child rows. `children`: including those that have not started. `concurrency`: of the open fan-outs. */
  get sums(): Readonly<Record<'rows' | 'children' | 'childrenWithUndo' | 'concurrency' | 'inputBytes' | 'outcomeBytes', number>> {
    return this.#sums;
  }

  /** Whether inputs and outcomes are paged out row by row, so that the instance has no page. No engine result may depend on this. */
  get isPagedByRow(): boolean {
    return this.#pagedOut > 0 || this.#sums.inputBytes + this.#sums.outcomeBytes > PAGE_BYTES_MAX;
  }

  /** The heap of the rows that could be paged out by themselves. */
  get pageableBytes(): number {
    return this.isPagedByRow ? this.#residentBytes : 0;
  }

  /** A row with data has come into memory, or with negative `bytes` has left it. `isMoving`: it is paged in or out. */
  weigh(bytes: number, isMoving: boolean): void {
    this.#residentBytes += bytes;
    if (isMoving) this.#pagedOut -= Math.sign(bytes);
  }

  get(number: number): FanOutRows | undefined {
    return this.#byNumber.get(number);
  }

  /** The keys of the inputs and children of one fan-out, or of all. */
  keys(number?: number): number[] {
    const all = number === undefined ? [...this.#byNumber.values()] : [this.#byNumber.get(number)];
    return all.flatMap((rows) => (rows === undefined ? [] : [...rows.inputs.values(), ...rows.children.values()]));
  }

  /** Whether an entry is a fan-out that still waits for some of its inputs, which a worker sends in parts. */
  lacksInputs({ form, fanOutNumber, fanOut }: Entry): boolean {
    const rows = form === 'FAN_OUT' ? this.get(fanOutNumber) : undefined;
    return rows !== undefined && rows.children.size === 0 && rows.inputCount < fanOut.total;
  }

  /** `sign` is 1 for a row that comes, and -1 for one that goes. */
  count(key: number, entry: Entry, bytes: number, sign: 1 | -1): void {
    const { fanOutNumber, fanOut } = entry;
    const rows: Rows = this.#byNumber.get(fanOutNumber) ?? {
      key: -1,
      inputCount: 0,
      inputs: new Map(),
      children: new Map(),
      running: new Set(),
      completed: 0,
    };
    if (entry.form === 'FAN_OUT') {
      rows.key = sign > 0 ? key : -1;
      this.#sums.children += sign * fanOut.total;
      if (entry.hasUndo) this.#sums.childrenWithUndo += sign * fanOut.total;
      if (entry.order === 0) this.#sums.concurrency += sign * Math.min(fanOut.concurrency, fanOut.total);
    } else this.#countPart(rows, key, entry, bytes, sign);
    if (rows.key < 0 && rows.inputs.size + rows.children.size === 0) this.#byNumber.delete(fanOutNumber);
    else this.#byNumber.set(fanOutNumber, rows);
  }

  #countPart(rows: Rows, key: number, row: Entry, bytes: number, sign: 1 | -1): void {
    const { form, occurrence, fanOut, calledInstanceKey } = row;
    if (form === 'CHILD' && row.order < 0 && !row.isFailed) rows.completed += sign;
    const keys = form === 'INPUTS' ? rows.inputs : rows.children;
    if (sign > 0) keys.set(occurrence, key);
    else keys.delete(occurrence);
    if (calledInstanceKey >= 0) rows.running[sign > 0 ? 'add' : 'delete'](calledInstanceKey);
    rows.inputCount += sign * fanOut.total;
    this.#sums.rows += sign;
    this.#sums[form === 'INPUTS' ? 'inputBytes' : 'outcomeBytes'] += sign * bytes;
  }
}
