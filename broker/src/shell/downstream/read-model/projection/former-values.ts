/**
 * An erasure of personal data finds instances by the ids (numbers and strings) in their variables. When a variable is overwritten, its old
 * value leaves the history, as the writer expects. So that the erasure still finds the instance, this keeps fingerprints (hashes) of the
 * ids that the variable has lost.
 */
import { type Dialect, isAmong, type RowChange } from '../dialect.ts';
import { fingerprintOf, idsIn, type JsonId, PATH_DIGITS } from '../json-ids.ts';
import { wholeValueSql } from '../long-values.ts';
import { query, type Statements } from '../statements.ts';

/** Longer values are not read, in UTF-16 units. Neither are lists, which loops overwrite with each item. */
const VALUE_LENGTH_MAX = 4_096;
/** A variable keeps its first fingerprints: so many in all, and so many of one path. */
const FINGERPRINTS_MAX = 64;
const OF_PATH_MAX = 8;

const STORED_VALUE = wholeValueSql('x', (column) => `substr(${column}, 1, ${VALUE_LENGTH_MAX + 1})`);

function isRead(json: string): boolean {
  return json.length <= VALUE_LENGTH_MAX && !json.startsWith('[');
}

function joined(kept: readonly string[], more: readonly string[]): readonly string[] {
  const all = [...kept];
  for (const fingerprint of more) {
    if (all.length >= FINGERPRINTS_MAX) break;
    const ofPath = all.filter((one) => one.startsWith(fingerprint.slice(0, PATH_DIGITS)));
    if (ofPath.length < OF_PATH_MAX && !ofPath.includes(fingerprint)) all.push(fingerprint);
  }
  return all;
}

/** Adds the fingerprints of the ids that are in `before`, and not in `after`. */
export function withLostIds(kept: readonly string[], before: string, after: string): readonly string[] {
  if (before === after || !isRead(before) || kept.length >= FINGERPRINTS_MAX) return kept;
  const nameOf = ({ path, text }: JsonId): string => `${path}\n${text}`;
  const left = new Set(isRead(after) ? Array.from(idsIn(after), nameOf) : []);
  return joined(kept, [...idsIn(before)].filter((id) => !left.has(nameOf(id))).map(fingerprintOf));
}

/** The lost ids of one transaction. */
export class FormerValues {
  /** For each overwritten variable that is already in the database: its first new value in this transaction. */
  readonly #firstValues = new Map<number, string>();
  readonly #lost = new Map<number, readonly string[]>();

  /** `before`: undefined if only the database has it. */
  overwritten(key: number, before: string | undefined, after: string): void {
    if (before === undefined) return void this.#firstValues.set(key, after);
    const lost = withLostIds(this.#lost.get(key) ?? [], before, after);
    if (lost.length > 0) this.#lost.set(key, lost);
  }

  /** Whether a variable of this transaction has lost ids. */
  has(key: number): boolean {
    return this.#lost.has(key);
  }

  /** Reads the stored values and compares them. Call it before the transaction overwrites them. */
  *read(dialect: Dialect): Statements<void> {
    if (this.#firstValues.size === 0) return;
    const text = `SELECT key, former, CASE WHEN substr(x.value, 1, 1) = '[' THEN '[]' ELSE ${STORED_VALUE} END AS stored_value
      FROM variable x WHERE ${isAmong(dialect, 'key')}`;
    for (const row of yield query(text, [JSON.stringify([...this.#firstValues.keys()])])) {
      const key = Number(row['key']);
      const kept = typeof row['former'] === 'string' ? row['former'].split(' ') : [];
      const all = joined(withLostIds(kept, String(row['stored_value']), this.#firstValues.get(key) ?? ''), this.#lost.get(key) ?? []);
      if (all.length > kept.length) this.#lost.set(key, all);
      else this.#lost.delete(key);
    }
  }

  /** Call it when the database has the new variables. */
  *write(dialect: Dialect): Statements<void> {
    if (this.#lost.size === 0) return;
    const changes = Array.from(this.#lost, ([key, all]): RowChange => [key, { former: all.join(' ') }]);
    yield* dialect.update('variable', changes);
  }

  clear(): void {
    this.#firstValues.clear();
    this.#lost.clear();
  }
}
