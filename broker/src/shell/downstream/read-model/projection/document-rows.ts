/**
 * Collects and writes one transaction's rows of the table `run_document`. A document is the whole input or result of a run (an enqueued
 * job), stored as one row of JSON, which is cheaper than a row for each variable. Queries take documents apart in SQL.
 */
import { countedMembers } from '../../../../core/protocol/document.ts';
import { type Columns, type Dialect, isAmong } from '../dialect.ts';
import { plainForm } from '../json-value.ts';
import { DOCUMENTS_PER_READ, documentChecksum, IS_INPUT, readDocuments } from '../run-documents.ts';
import { change, query, type SqlRow, type Statement, type Statements } from '../statements.ts';

const COLUMNS: Columns = { own: ['key', 'instance', 'checksum', 'plains', 'document'], common: [] };

/** New rows are written early once there are so many. Fewer would not fill the multi-row statements. */
const WAITING_ROWS_MAX = 256;
/** A query may read an input once for each of its members. Limit of their number times its UTF-16 units. */
const READ_LENGTH_MAX = 32 * 1024 * 1024;
/** SQLite reads no JSON that is nested 1,000 times. */
const DEPTH_MAX = 900;
/** Matches a member whose number may not be in canonical form, such as -0, 1e3 or 1.50. Filters then need its canonical ("plain") form. */
const ODD_NUMBER = /":(?:-0[,}]|-?\d[\d.]*[eE]|-?\d+\.\d*0[,}]|[-\d][\d.]{99})/;
/** If members are this long on average, in UTF-16 units, splitting the input is no more costly than searching it for such a number. */
const SPLIT_LENGTH_MIN = 1_024;

export class DocumentRows {
  /** Whether the database stores documents. Only SQLite does, from the schema upgrade that adds their table. */
  areKept = false;
  #created: SqlRow[] = [];
  #opened = new Set<number>();

  get size(): number {
    return this.#created.length;
  }

  /** Returns false if the input must be stored as ordinary variables. `count`: of its members. */
  addInput(instance: number, input: string, count: number): boolean {
    if (!this.areKept || count * input.length > READ_LENGTH_MAX || isDeep(input)) return false;
    const isSplit = input.length >= count * SPLIT_LENGTH_MIN || input.includes('\\') || ODD_NUMBER.test(input);
    const members = isSplit ? countedMembers(input, count) : [];
    // SQLite's JSON paths cannot express every escape in a member's name.
    if (members.some(({ name }) => JSON.stringify(name) !== `"${name}"`)) return false;
    const plains = members.map(({ value }) => plainForm(value));
    if (count > 0) this.#add(instance + 1, instance, input, plains);
    return true;
  }

  /** Returns false if the result must be stored as an ordinary variable. */
  addResult(key: number, instance: number, result: string): boolean {
    if (this.areKept) this.#add(key, instance, result, [plainForm(result)]);
    return this.areKept;
  }

  /** Marks an instance's input to be turned into ordinary variables at the next write, so that they can change. */
  open(instance: number): void {
    if (this.areKept) this.#opened.add(instance);
  }

  /** Writes the new rows if they are many. They never change, so they need not stay in memory until the transaction ends. */
  writeMany(dialect: Dialect): Iterable<Statement> {
    return this.size < WAITING_ROWS_MAX ? [] : this.#writeCreated(dialect);
  }

  /** `writeVariables` gets the opened inputs, some at a time. */
  *write(dialect: Dialect, writeVariables: (inputs: readonly SqlRow[]) => Statements<void>): Statements<void> {
    yield* this.#writeCreated(dialect);
    if (this.#opened.size === 0) return;
    const text = `SELECT key FROM run_document p WHERE ${isAmong(dialect, 'instance')} AND ${IS_INPUT}`;
    const found = yield query(text, [JSON.stringify([...this.#opened])]);
    for (let at = 0; at < found.length; at += DOCUMENTS_PER_READ) {
      const keys = found.slice(at, at + DOCUMENTS_PER_READ).map(({ key }) => Number(key));
      yield* writeVariables(yield* readDocuments(keys));
      yield change(`DELETE FROM run_document WHERE ${isAmong(dialect, 'key')}`, [JSON.stringify(keys)]);
    }
    this.clear();
  }

  clear(): void {
    this.#created = [];
    this.#opened = new Set();
  }

  #writeCreated(dialect: Dialect): Iterable<Statement> {
    return dialect.insert('run_document', COLUMNS, this.#created.splice(0));
  }

  #add(key: number, instance: number, document: string, forms: readonly (string | null)[]): void {
    const plains = forms.some((form) => form !== null) ? JSON.stringify(forms) : null;
    this.#created.push({ key, instance, checksum: documentChecksum(key, instance, document), plains, document });
  }
}

function isDeep(json: string): boolean {
  if (json.length < 2 * DEPTH_MAX || countOf('{', json) + countOf('[', json) < DEPTH_MAX) return false;
  let [depth, isInString] = [0, false];
  for (let at = 0; at < json.length && depth < DEPTH_MAX; at++) {
    const character = json[at];
    if (character === '\\') at++;
    else if (character === '"') isInString = !isInString;
    else if (isInString) continue;
    else if (character === '{' || character === '[') depth++;
    else if (character === '}' || character === ']') depth--;
  }
  return depth >= DEPTH_MAX;
}

/** Counts up to {@link DEPTH_MAX}. */
function countOf(bracket: string, json: string): number {
  let count = 0;
  for (let at = json.indexOf(bracket); at >= 0 && count < DEPTH_MAX; at = json.indexOf(bracket, at + 1)) count++;
  return count;
}
