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
  /** Ids of the sequence flows that were taken, by process instance. */
  #flows = new Map<number, string[]>();

  /** A called instance inherits its root, business id and tags from its caller. */
  called(key: number, caller: number): void {
    this.#called.push({ key, caller });
  }

  /** An element instance was completed, and its start time is only in the database. */
  completed(key: number, place: ElementPlace, atMs: number): void {
    this.#completed.push({ key, place, atMs });
  }

  /** An element instance was migrated, and its former element is only in the database. */
  migrated(key: number, to: ElementPlace): void {
    this.#migrated.push({ key, to });
  }

  /** An instance that is in the database took a sequence flow. */
  flowTaken(key: number, flowId: string): void {
    const taken = this.#flows.get(key);
    if (taken === undefined) this.#flows.set(key, [flowId]);
    else taken.push(flowId);
  }

  clear(): void {
    this.#flows = new Map();
    this.#called = [];
    this.#completed = [];
    this.#migrated = [];
  }

  /** Reads the rows, and completes the changes of the transaction. */
  *resolve(tables: Tables, dialect: Dialect): Statements<void> {
    yield* this.inherit(tables, dialect);
    yield* this.#addFlows(tables, dialect);
    const { counts } = tables;
    const known = yield* rowsByKey(dialect, 'element', 'started', keysOf(this.#completed));
    for (const { key, place, atMs } of this.#completed) {
      const startedMs = known.get(key)?.['started'] ?? atMs;
      counts.of(place).completedMs += atMs - Number(startedMs);
    }
    const migrated = yield* rowsByKey(dialect, 'element', 'definition, element', keysOf(this.#migrated));
    for (const { key, to } of this.#migrated) {
      const from = migrated.get(key);
      if (from !== undefined) counts.migrated({ definition: Number(from['definition']), element: String(from['element']) }, to);
    }
    this.clear();
  }

  *#addFlows({ instances }: Tables, dialect: Dialect): Statements<void> {
    for (const [key, row] of yield* rowsByKey(dialect, 'instance', 'flows', [...this.#flows.keys()])) {
      const flows = (this.#flows.get(key) ?? []).reduce(withFlow, String(row['flows']));
      if (flows !== row['flows']) instances.change(key, { flows });
    }
  }

  /** Fills in what called instances inherit. It must run before their rows are written. Callers precede their callees in the list. */
  *inherit(tables: Tables, dialect: Dialect): Statements<void> {
    const { instances } = tables;
    const unknown = this.#called.filter(({ caller }) => instances.created(caller) === undefined).map(({ caller }) => caller);
    const callers = yield* rowsByKey(dialect, 'instance', 'root, business, tags', unknown);
    for (const { key, caller } of this.#called.splice(0)) {
      const found = instances.created(caller) ?? (callers.get(caller) as InstanceRow | undefined);
      const own = instances.created(key);
      instances.change(key, {
        root: found?.root ?? caller,
        business: own?.business ?? found?.business ?? null,
        tags: own?.tags ?? found?.tags ?? null,
      });
      if (found?.tags) tables.tagged(key);
    }
  }
}

/** Adds a sequence flow to the column `flows` of an instance that has not taken it yet. */
export function withFlow(flows: string, flowId: string): string {
  const line = `\n${flowId}`;
  return flows.endsWith(line) || flows.includes(`${line}\n`) ? flows : flows + line;
}

function keysOf(items: readonly { readonly key: number }[]): readonly number[] {
  return items.map(({ key }) => key);
}

/** Returns some columns of the rows that have these keys. */
function* rowsByKey(dialect: Dialect, table: string, columns: string, keys: readonly number[]): Statements<ReadonlyMap<number, SqlRow>> {
  if (keys.length === 0) return new Map();
  const rows = yield query(`SELECT key, ${columns} FROM ${table} WHERE ${isAmong(dialect, 'key')}`, [JSON.stringify(keys)]);
  return new Map(rows.map((row) => [Number(row['key']), row]));
}
