/**
 * Collects and writes the variables of one transaction of the history, and computes only from the last value of each. A variable is stored
 * in one of four ways: as a row; as a row that refers to a shared long value; in a pack, one row for several variables of an ended
 * instance; or in a document, one row for the whole input or result of an enqueued job.
 */

import { hash } from 'node:crypto';
import { variablesOfRun } from '../../../../core/protocol/expand-record.ts';
import { type Columns, type Dialect, isAmong } from '../dialect.ts';
import { comparedForms } from '../json-value.ts';
import { indexedPart, LONG_VALUE_MIN, releaseLongValues } from '../long-values.ts';
import { change, query, type SqlRow, type Statement, type Statements } from '../statements.ts';
import { checksumOf } from '../variable-checksums.ts';
import { DocumentRows } from './document-rows.ts';
import { FormerValues } from './former-values.ts';
import { KnownForms } from './known-forms.ts';
import { type PackedVariable, packInsertions } from './pack-rows.ts';
import { splitRows } from './row-buffer.ts';

/** Most long values whose rows are remembered. A copy of an older one gets a row of its own, which the next copies share. */
export const RECENT_VALUES_MAX = 2_000;

const COLUMNS: Columns = { own: ['key', 'instance', 'scope', 'value', 'plain', 'digest', 'long_value'], common: ['name'] };
const CHECKED_COLUMNS: Columns = { ...COLUMNS, own: [...COLUMNS.own, 'checksum'] };
const VALUE_COLUMNS: Columns = { own: ['key', 'value'], common: [] };

type Row = SqlRow & { value: string };
type NewRow = Row & PackedVariable;

interface RecentValue {
  readonly key: number;
  readonly start: string;
  readonly digest: string | null;
  /** Whether the value is in canonical form. If not, its canonical form is as long as the value, and so is not cached. */
  readonly isPlain: boolean;
}

function newRow(key: number, instance: number, scope: number, name: string, value: string): NewRow {
  return { key, instance, scope, name, value, plain: null, digest: null, long_value: null, checksum: null };
}

function rowsOfInput({ instance, document }: SqlRow): readonly NewRow[] {
  const variables = variablesOfRun({ processInstanceKey: Number(instance) }, String(document));
  return variables.map(({ key, scopeKey, name, value }) => newRow(key, scopeKey, scopeKey, name, value));
}

export class VariableRows {
  /** Whether the database stores a checksum with each variable. */
  hasChecksums = false;
  readonly former = new FormerValues();
  readonly documents = new DocumentRows();
  #created = new Map<number, NewRow>();
  #changed = new Map<number, Row>();
  #changedNames = new Map<number, string>();
  #deleted: number[] = [];
  /** By SHA-256, the oldest first. An index of hashes in the database would write a further page for each value. */
  readonly #recent = new Map<string, RecentValue>();
  /** It only grows, so that a remembered key never means another value, even if its row was deleted or rolled back. */
  #lastKey: number | undefined;

  get size(): number {
    return this.#created.size + this.#changed.size + this.#deleted.length + this.documents.size;
  }

  createdKeys(): Iterable<number> {
    return this.#created.keys();
  }

  create(key: number, instance: number, scope: number, name: string, value: string): void {
    this.#created.set(key, newRow(key, instance, scope, name, value));
  }

  change(key: number, name: string, value: string): void {
    const created = this.#created.get(key);
    if (created === undefined) this.#changedNames.set(key, name);
    this.former.overwritten(key, (created ?? this.#changed.get(key))?.value, value);
    if (created !== undefined) created.value = value;
    else this.#changed.set(key, { value, plain: null, digest: null, long_value: null });
  }

  delete(key: number): void {
    this.#changed.delete(key);
    if (!this.#created.delete(key)) this.#deleted.push(key);
  }

  /** `isSnapshot`: the created rows may replace others. */
  *write(dialect: Dialect, isSnapshot: boolean): Statements<void> {
    if (isSnapshot) for (const { instance } of this.#created.values()) this.documents.open(instance);
    yield* this.documents.write(dialect, (inputs) => this.#writeNew(dialect, inputs.flatMap(rowsOfInput)));
    yield* this.former.read(dialect);
    const replaced = [...this.#changed.keys(), ...this.#deleted, ...(isSnapshot ? this.#created.keys() : [])];
    if (replaced.length > 0) yield releaseLongValues({ text: isAmong(dialect, 'key'), parameters: [JSON.stringify(replaced)] });
    if (this.#deleted.length > 0) yield change(`DELETE FROM variable WHERE ${isAmong(dialect, 'key')}`, [JSON.stringify(this.#deleted)]);
    yield* this.#writeNew(dialect, [...this.#created.values()]);
    if (this.hasChecksums)
      for (const [key, row] of this.#changed) row['checksum'] = checksumOf(this.#changedNames.get(key) ?? '', row.value);
    yield* this.#complete(dialect, [...this.#changed.values()]);
    if (this.#changed.size > 0) yield* dialect.update('variable', [...this.#changed]);
    yield* this.former.write(dialect);
    this.clear();
  }

  /** Writes the new variables of instances that have ended. No event follows for them, so they may go into packs, which cannot change. */
  *writeFinal(dialect: Dialect, ended: ReadonlySet<number>, packs: boolean): Statements<void> {
    const { taken, left } = splitRows(this.#created, (row) => ended.has(row.instance));
    this.#created = left;
    this.#addChecksums(taken);
    yield* this.#complete(dialect, taken);
    const packed: NewRow[] = [];
    const single: NewRow[] = [];
    for (const row of taken) (packs && this.#fitsPack(row) ? packed : single).push(row);
    yield* packInsertions(dialect, packed, this.hasChecksums);
    yield* this.#insert(dialect, single);
  }

  clear(): void {
    this.#created = new Map();
    this.#changed = new Map();
    this.#changedNames = new Map();
    this.#deleted = [];
    this.former.clear();
    this.documents.clear();
  }

  *#writeNew(dialect: Dialect, rows: readonly NewRow[]): Statements<void> {
    this.#addChecksums(rows);
    yield* this.#complete(dialect, rows);
    yield* this.#insert(dialect, rows);
  }

  /** A pack has no columns for a scope, a canonical form, a shared long value or fingerprints of former values. */
  #fitsPack({ key, instance, scope, plain, long_value }: NewRow): boolean {
    return scope === instance && plain === null && long_value === null && !this.former.has(key);
  }

  #insert(dialect: Dialect, rows: readonly Row[]): Iterable<Statement> {
    if (this.hasChecksums) return dialect.insert('variable', CHECKED_COLUMNS, rows);
    return dialect.insert('variable', COLUMNS, rows);
  }

  /** Call it while the rows have their whole values. */
  #addChecksums(rows: readonly Row[]): void {
    if (this.hasChecksums) for (const row of rows) row['checksum'] = checksumOf(String(row['name']), row.value);
  }

  /** Fills in the columns that derive from the value. */
  *#complete(dialect: Dialect, rows: readonly Row[]): Statements<void> {
    const forms = new KnownForms();
    const long: Row[] = [];
    for (const row of rows) {
      if (row.value.length >= LONG_VALUE_MIN) long.push(row);
      else ({ plain: row['plain'], digest: row['digest'] } = forms.of(row.value));
    }
    if (long.length > 0) yield* this.#share(dialect, long);
  }

  /** Stores the values that the database lacks, and makes the rows refer to theirs. */
  *#share(dialect: Dialect, rows: readonly Row[]): Statements<void> {
    this.#lastKey ??= Number((yield query('SELECT max(key) AS key FROM long_value'))[0]?.['key'] ?? 0);
    const values = new Map<number, SqlRow>();
    for (const row of rows) {
      const { value } = row;
      const id = hash('sha256', value, 'base64');
      let known = this.#recent.get(id);
      const { plain, digest } = known?.isPlain === true ? { plain: null, digest: known.digest } : comparedForms(value);
      known ??= { key: ++this.#lastKey, start: indexedPart(value).join(''), digest, isPlain: plain === null };
      this.#recent.set(id, known);
      values.set(known.key, { key: known.key, value });
      Object.assign(row, { value: known.start, plain, digest, long_value: known.key });
    }
    for (const oldest of this.#recent.keys()) {
      if (this.#recent.size <= RECENT_VALUES_MAX) break;
      this.#recent.delete(oldest);
    }
    const stored = yield query(`SELECT key FROM long_value WHERE ${isAmong(dialect, 'key')}`, [JSON.stringify([...values.keys()])]);
    for (const { key } of stored) values.delete(Number(key));
    yield* dialect.insert('long_value', VALUE_COLUMNS, [...values.values()]);
  }
}
