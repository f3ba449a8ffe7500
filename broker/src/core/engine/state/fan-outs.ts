/** The fan-outs of one job. They are derived from their rows, in whatever order those come and go. */
import type { Value } from '../../protocol/value-types.ts';

type Entry = Value<'JOURNAL_ENTRY'>;

/** Inputs and outcomes in the largest page of an instance, in bytes. It is written anew while children end. */
const PAGE_BYTES_MAX = 1024 * 1024;

/** Whether a row has inputs or an outcome of a fan-out. It never changes. */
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
  /** Of the rows with data: the heap of those in memory, and the number of the others. */
  #residentBytes = 0;
  #pagedOut = 0;

  /** `rows`: those beside the journal. `children`: with those that have not started. `concurrency`: of the open fan-outs. */
  get sums(): Readonly<Record<'rows' | 'children' | 'childrenWithUndo' | 'concurrency' | 'inputBytes' | 'outcomeBytes', number>> {
    return this.#sums;
  }

  /** Whether their data is paged out row by row. Then their instance has no page. No step may depend on this. */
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

  /** Whether an entry is a fan-out whose last part has not come. */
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
