/**
 * Collects the changes of one table during a transaction. A row that is created and changed in the
 * same transaction is written once, which is most of the work for instances that end quickly.
 */
import type { Columns, Dialect, RowChange } from '../dialect.ts';
import { change, type SqlRow, type SqlValue, type Statement, type Statements } from '../statements.ts';

/** Columns that are members of `R`. */
type ColumnsOf<R> = { readonly [C in keyof Columns]: readonly (keyof R & string)[] };

/** Returns the selected rows in their order, and a new map of the others. */
export function splitRows<R>(rows: ReadonlyMap<number, R>, isTaken: (row: R) => boolean): { taken: R[]; left: Map<number, R> } {
  const taken: R[] = [];
  const left = new Map<number, R>();
  rows.forEach((row, key) => {
    if (isTaken(row)) taken.push(row);
    else left.set(key, row);
  });
  return { taken, left };
}

/** The rows of one table, by key. `R` has the columns as members. */
export class RowBuffer<R extends { readonly [C in keyof R]: SqlValue }> {
  readonly #table: string;
  readonly #columns: Columns;
  #created = new Map<number, R>();
  #changed = new Map<number, Partial<R>>();
  #increased = new Map<string, { readonly key: number; readonly column: string; by: number }>();
  #deleted = new Set<number>();
  /** Of the created rows, those that the database may have already. */
  #replaced = new Set<number>();

  constructor(table: string, columns: ColumnsOf<R>) {
    this.#table = table;
    this.#columns = columns;
  }

  /** Number of rows that the next {@link write} touches. */
  get size(): number {
    return this.#created.size + this.#changed.size + this.#deleted.size;
  }

  /** Keys of the rows that were created in this transaction. */
  createdKeys(): Iterable<number> {
    return this.#created.keys();
  }

  createdRows(): Iterable<Readonly<R>> {
    return this.#created.values();
  }

  create(key: number, row: R): void {
    this.#created.set(key, row);
  }

  /** Like {@link create}, for a key that may have a row, or whose row this transaction has deleted. */
  replace(key: number, row: R): void {
    this.#deleted.delete(key);
    this.#replaced.add(key);
    this.create(key, row);
  }

  /** The row, if it is new and not written yet. Frequent events change it in place, which costs less than {@link change}. */
  created(key: number): { -readonly [C in keyof R]: R[C] } | undefined {
    return this.#created.get(key);
  }

  /** What this transaction has written of a row so far. */
  written(key: number): Readonly<Partial<R>> | undefined {
    return this.#created.get(key) ?? this.#changed.get(key);
  }

  change(key: number, members: Partial<R>): void {
    const row = this.#created.get(key) ?? this.#changed.get(key);
    if (row === undefined) this.#changed.set(key, members);
    else Object.assign(row, members);
  }

  /** Adds a number to a column. */
  increase(key: number, column: keyof R & string, by: number): void {
    const row = this.#created.get(key) as Record<string, SqlValue> | undefined;
    if (row !== undefined) {
      row[column] = Number(row[column]) + by;
      return;
    }
    const name = `${column} ${key}`;
    const known = this.#increased.get(name);
    if (known === undefined) this.#increased.set(name, { key, column, by });
    else known.by += by;
  }

  delete(key: number): void {
    this.#changed.delete(key);
    if (!this.#created.delete(key) || this.#replaced.has(key)) this.#deleted.add(key);
  }

  /** Writes only the new rows that `isFinal` selects. If one changes after all, it is updated like a row of an earlier transaction. */
  writeFinal(dialect: Dialect, isFinal: (row: R) => boolean): Iterable<Statement> {
    const { taken, left } = splitRows(this.#created, isFinal);
    this.#created = left;
    return dialect.insert(this.#table, this.#columns, taken);
  }

  /** Writes everything into the current transaction of the database. */
  *write(dialect: Dialect): Statements<void> {
    yield* dialect.insert(this.#table, this.#columns, [...this.#created.values()]);
    for (const changes of this.#changes()) yield* dialect.update(this.#table, changes);
    for (const { key, column, by } of this.#increased.values())
      if (by !== 0) yield change(`UPDATE ${this.#table} SET ${column} = ${column} + ? WHERE key = ?`, [by, key]);
    for (const key of this.#deleted) yield change(`DELETE FROM ${this.#table} WHERE key = ?`, [key]);
    this.clear();
  }

  clear(): void {
    this.#created = new Map();
    this.#changed = new Map();
    this.#increased = new Map();
    this.#deleted = new Set();
    this.#replaced = new Set();
  }

  /** Returns the changes of the same columns together. */
  #changes(): Iterable<readonly RowChange[]> {
    const groups = new Map<string, RowChange[]>();
    for (const [key, members] of this.#changed) {
      const name = Object.keys(members).join(',');
      const group = groups.get(name);
      const row: RowChange = [key, members as SqlRow];
      if (group === undefined) groups.set(name, [row]);
      else group.push(row);
    }
    return groups.values();
  }
}
