/** Variables, and the outputs of loops that are to become variables. */
import { GroupIndex } from './group-index.ts';
import { PagedMap } from './paged-map.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export interface VariableRow {
  readonly key: number;
  readonly scopeKey: number;
  readonly name: string;
  /** JSON text. */
  readonly value: string;
  /** The variable was copied from the calling instance and not written since, so it is not returned to the caller. */
  readonly isInherited?: true;
}

/** A row has `isInherited` only if that is true, as the rows of earlier releases. */
export function variableRowOf(
  key: number,
  { scopeKey, name, value, isInherited }: Omit<VariableRow, 'key' | 'isInherited'> & { readonly isInherited: boolean },
): VariableRow {
  return isInherited ? { key, scopeKey, name, value, isInherited } : { key, scopeKey, name, value };
}

const NONE: ReadonlyMap<string, VariableRow> = new Map();

/** The variables of one scope by name. */
class ScopeVariables extends Map<string, VariableRow> {
  /** The highest key that was ever added. */
  lastKey = -1;
  /** False after a step was undone that had removed some of them: they are back, but behind the others. */
  isSorted = true;
  /** See {@link Variables.bytesOf}. */
  bytes = 0;

  sort(): void {
    const rows = [...this.values()].sort((a, b) => a.key - b.key);
    this.clear();
    for (const row of rows) this.set(row.name, row);
    this.isSorted = true;
  }
}

/** Variables: JSON text by scope and name. */
export class Variables {
  readonly table: Table<number, VariableRow>;
  readonly #requireScope: (scopeKey: number) => void;
  readonly #scopes = new PagedMap<number, ScopeVariables>();
  #bytesChanged: (scopeKey: number, by: number) => void = () => {};

  /** `requireScope` stops the step if the variables of a scope are not in memory. */
  constructor(undoLog: UndoLog, requireScope: (scopeKey: number) => void) {
    this.table = new Table('variables', undoLog);
    this.#requireScope = requireScope;
    this.table.watch((_key, before, after) => {
      if (before !== undefined && (after === undefined || after.scopeKey !== before.scopeKey || after.name !== before.name))
        this.#remove(before);
      if (after !== undefined) this.#add(after);
    });
  }

  /** The variables of one scope by name, in order of creation. */
  of(scopeKey: number): ReadonlyMap<string, VariableRow> {
    this.#requireScope(scopeKey);
    const scope = this.#scopes.get(scopeKey);
    if (scope?.isSorted === false) scope.sort();
    return scope ?? NONE;
  }

  get(scopeKey: number, name: string): VariableRow | undefined {
    this.#requireScope(scopeKey);
    return this.#scopes.get(scopeKey)?.get(name);
  }

  /** The size of the variables of a scope that are in memory: UTF-16 units of their names and values. */
  bytesOf(scopeKey: number): number {
    return this.#scopes.get(scopeKey)?.bytes ?? 0;
  }

  /** Sets the one function that is told each change of {@link bytesOf}. */
  watchBytes(changed: (scopeKey: number, by: number) => void): void {
    this.#bytesChanged = changed;
  }

  put(row: VariableRow): void {
    this.#requireScope(row.scopeKey);
    this.table.put(row.key, row);
  }

  remove(scopeKey: number, name: string): void {
    const row = this.get(scopeKey, name);
    if (row !== undefined) this.table.delete(row.key);
  }

  /** The scope has ended: its variables go with it. */
  removeScope(scopeKey: number): void {
    this.#requireScope(scopeKey);
    // The index goes as a whole: row by row, its map would shrink again and again. A rollback of the step adds the rows to a new one.
    const scope = this.#scopes.delete(scopeKey);
    if (scope === undefined) return;
    this.#bytesChanged(scopeKey, -scope.bytes);
    for (const row of scope.values()) this.table.delete(row.key);
  }

  #add(row: VariableRow): void {
    let scope = this.#scopes.get(row.scopeKey);
    if (scope === undefined) {
      scope = new ScopeVariables();
      this.#scopes.set(row.scopeKey, scope);
    }
    const replaced = scope.get(row.name);
    if (row.key > scope.lastKey) scope.lastKey = row.key;
    else if (replaced === undefined) scope.isSorted = false;
    scope.set(row.name, row);
    this.#resize(scope, row.scopeKey, row.value.length - (replaced?.value.length ?? -row.name.length));
  }

  #resize(scope: ScopeVariables, scopeKey: number, by: number): void {
    scope.bytes += by;
    this.#bytesChanged(scopeKey, by);
  }

  #remove(row: VariableRow): void {
    const scope = this.#scopes.get(row.scopeKey);
    if (scope === undefined || scope.get(row.name)?.key !== row.key) return;
    scope.delete(row.name);
    this.#resize(scope, row.scopeKey, -row.name.length - row.value.length);
    if (scope.size === 0) this.#scopes.delete(row.scopeKey);
  }
}

/** The output of one child. */
export interface LoopOutputRow {
  readonly bodyKey: number;
  /** 1 for the first child. */
  readonly loopCounter: number;
  /** JSON text. */
  readonly output: string;
}

/**
 * Outputs of a wide loop's children that its output collection does not hold yet: by the loop's
 * body.
 */
export class LoopOutputs {
  /** By the key of the child. */
  readonly table: Table<number, LoopOutputRow>;
  readonly #ofBody = new GroupIndex<number, number>();
  readonly #lengths = new Map<number, number>();

  constructor(undoLog: UndoLog) {
    this.table = new Table('loop-outputs', undoLog);
    this.table.watch((key, before, after) => {
      if (before !== undefined) this.#ofBody.remove(before.bodyKey, key);
      if (after !== undefined) this.#ofBody.add(after.bodyKey, key);
      if (before !== undefined) this.#lengthen(before.bodyKey, -before.output.length);
      if (after !== undefined) this.#lengthen(after.bodyKey, after.output.length);
    });
  }

  /** Whether outputs of a body's children wait. */
  isWaiting(bodyKey: number): boolean {
    return this.table.size > 0 && this.#ofBody.has(bodyKey);
  }

  /** Characters of all that waits for a body's collection. */
  lengthOf(bodyKey: number): number {
    return this.#lengths.get(bodyKey) ?? 0;
  }

  /** Keys of the children whose outputs wait. */
  keysOf(bodyKey: number): readonly number[] {
    return this.#ofBody.keys(bodyKey);
  }

  /** The outputs that wait, in the order of completion. */
  of(bodyKey: number): readonly LoopOutputRow[] {
    return this.#ofBody
      .keys(bodyKey)
      .map((key) => this.table.get(key))
      .filter((row) => row !== undefined);
  }

  /** The body has ended, or its collection holds them all. */
  removeBody(bodyKey: number): void {
    if (this.isWaiting(bodyKey)) for (const key of this.#ofBody.keys(bodyKey)) this.table.delete(key);
  }

  #lengthen(bodyKey: number, by: number): void {
    const length = this.lengthOf(bodyKey) + by;
    if (length === 0) this.#lengths.delete(bodyKey);
    else this.#lengths.set(bodyKey, length);
  }
}
