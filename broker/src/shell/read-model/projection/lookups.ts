/**
 * What some events mean depends on rows that only the database has, such as when an element instance began.
 * These rows are read together when the transaction is written: a database on another machine would need a
 * round trip for each.
 */
import { type Dialect, isAmong } from '../dialect.ts';
import { query, type SqlRow, type Statements } from '../statements.ts';
import type { ElementPlace } from './element-counts.ts';
import type { InstanceRow, Tables } from './tables.ts';

/** The events of one transaction that need a row. */
export class Lookups {
  /** Instances that others called, in the order in which they began. */
  #called: { readonly key: number; readonly caller: number }[] = [];
  #completed: { readonly key: number; readonly place: ElementPlace; readonly atMs: number }[] = [];
  #migrated: { readonly key: number; readonly to: ElementPlace }[] = [];

  /** An instance inherits from the one that called it. */
  called(key: number, caller: number): void {
    this.#called.push({ key, caller });
  }

  /** An element instance was completed, and nobody remembers when it began. */
  completed(key: number, place: ElementPlace, atMs: number): void {
    this.#completed.push({ key, place, atMs });
  }

  /** An element instance belongs to another element now, and nobody remembers to which before. */
  migrated(key: number, to: ElementPlace): void {
    this.#migrated.push({ key, to });
  }

  clear(): void {
    this.#called = [];
    this.#completed = [];
    this.#migrated = [];
  }

  /** Reads the rows, and completes the changes of the transaction. */
  *resolve(tables: Tables, dialect: Dialect): Statements<void> {
    yield* this.#inherit(tables, dialect);
    const { counts } = tables;
    const known = yield* rowsByKey(dialect, 'element', this.#completed);
    for (const { key, place, atMs } of this.#completed) {
      const startedMs = known.get(key)?.['started'] ?? atMs;
      counts.of(place).completedMs += atMs - Number(startedMs);
    }
    const migrated = yield* rowsByKey(dialect, 'element', this.#migrated);
    for (const { key, to } of this.#migrated) {
      const from = migrated.get(key);
      if (from !== undefined) counts.migrated({ definition: Number(from['definition']), element: String(from['element']) }, to);
    }
    this.clear();
  }

  /** A caller can be a called instance of the same transaction. It is in the list before. */
  *#inherit({ instances }: Tables, dialect: Dialect): Statements<void> {
    const unknown = this.#called.filter(({ caller }) => instances.created(caller) === undefined).map(({ caller: key }) => ({ key }));
    const callers = yield* rowsByKey(dialect, 'instance', unknown);
    for (const { key, caller } of this.#called) {
      const found = instances.created(caller) ?? (callers.get(caller) as InstanceRow | undefined);
      const own = instances.created(key);
      instances.change(key, {
        root: found?.root ?? caller,
        business: own?.business ?? found?.business ?? null,
        tags: own?.tags ?? found?.tags ?? null,
      });
    }
  }
}

/** Returns the rows of a table that have these keys. */
function* rowsByKey(dialect: Dialect, table: string, wanted: readonly { readonly key: number }[]): Statements<ReadonlyMap<number, SqlRow>> {
  if (wanted.length === 0) return new Map();
  const keys = wanted.map(({ key }) => key);
  const rows = yield query(`SELECT * FROM ${table} WHERE ${isAmong(dialect, 'key')}`, [JSON.stringify(keys)]);
  return new Map(rows.map((row) => [Number(row['key']), row]));
}
