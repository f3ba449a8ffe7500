/**
 * Builds the rows of packs for one write to SQLite. A pack is one row that holds up to eight variables with consecutive keys of an ended
 * instance, which is cheaper than a row for each. In place of an index, the table `packed_value` lists the instances by name and value.
 */
import type { Columns, Dialect } from '../dialect.ts';
import { INDEXED_CHARACTERS, indexedPart, LONG_VALUE_MIN } from '../long-values.ts';
import { change, type SqlRow, type SqlValue, type Statement } from '../statements.ts';
import { PACK_SIZE_MAX, SLOTS } from '../variable-packs.ts';

/** Most UTF-16 units of the values in a pack. Larger rows would leave much of their pages empty. */
const PACK_LENGTH_MAX = LONG_VALUE_MIN;

const columnsOf = (name: string): readonly string[] => SLOTS.map((slot) => `${name}${slot}`);
const [NAMES, DIGESTS, VALUES] = [columnsOf('name'), columnsOf('digest'), columnsOf('value')];
const COLUMNS: Columns = { own: ['key', 'instance', ...DIGESTS, ...VALUES], common: ['size', ...NAMES, 'written'] };
const CHECKED_COLUMNS: Columns = { ...COLUMNS, own: [...COLUMNS.own, ...columnsOf('checksum')] };
const NONE = { checksum: null, key: null, instance: null, name: null, value: null, digest: null };
const SURROGATE = /[\ud800-\udfff]/;

/** A variable that fits a pack: its scope is its instance, and its JSON value is in canonical form. */
export interface PackedVariable {
  readonly key: number;
  readonly instance: number;
  readonly name: string;
  readonly value: string;
  readonly digest: string | null;
  readonly checksum: number | null;
}

/** `variables`: in the order of their creation. */
export function* packInsertions(dialect: Dialect, variables: readonly PackedVariable[], hasChecksums: boolean): Iterable<Statement> {
  // The first variable's key identifies this write.
  const written = variables[0]?.key;
  if (written === undefined) return;
  const packs = runsOf(variables).map((run) => packOf(run, written));
  yield* dialect.insert('variable_pack', hasChecksums ? CHECKED_COLUMNS : COLUMNS, packs);
  for (const [name, byStart] of instancesByValue(variables))
    for (const piece of dialect.pieces([...byStart])) {
      const parameters: SqlValue[] = [name, written];
      for (const [start, instances] of piece) parameters.push(start, `[${instances}]`);
      yield change(valueInsertion(piece.length), parameters);
    }
}

function runsOf(variables: readonly PackedVariable[]): readonly (readonly PackedVariable[])[] {
  const runs: PackedVariable[][] = [];
  let run: PackedVariable[] = [];
  let length = 0;
  for (const variable of variables) {
    const last = run.at(-1);
    length += variable.value.length;
    const follows = last?.instance === variable.instance && last.key + 1 === variable.key;
    if (follows && run.length < PACK_SIZE_MAX && length <= PACK_LENGTH_MAX) run.push(variable);
    else {
      runs.push((run = [variable]));
      length = variable.value.length;
    }
  }
  return runs;
}

/** Written out, because members that are added by their names cost several times as much. */
function packOf(run: readonly PackedVariable[], written: number): SqlRow {
  const [a = NONE, b = NONE, c = NONE, d = NONE, e = NONE, f = NONE, g = NONE, h = NONE] = run;
  return {
    key: a.key,
    instance: a.instance,
    written,
    size: run.length,
    name0: a.name,
    digest0: a.digest,
    value0: a.value,
    checksum0: a.checksum,
    name1: b.name,
    digest1: b.digest,
    value1: b.value,
    checksum1: b.checksum,
    name2: c.name,
    digest2: c.digest,
    value2: c.value,
    checksum2: c.checksum,
    name3: d.name,
    digest3: d.digest,
    value3: d.value,
    checksum3: d.checksum,
    name4: e.name,
    digest4: e.digest,
    value4: e.value,
    checksum4: e.checksum,
    name5: f.name,
    digest5: f.digest,
    value5: f.value,
    checksum5: f.checksum,
    name6: g.name,
    digest6: g.digest,
    value6: g.value,
    checksum6: g.checksum,
    name7: h.name,
    digest7: h.digest,
    value7: h.value,
    checksum7: h.checksum,
  };
}

/** The keys of the instances, joined with commas, by the variable's name and the start of its value (empty for objects and lists). */
function instancesByValue(variables: readonly PackedVariable[]): ReadonlyMap<string, ReadonlyMap<string, string>> {
  const byName = new Map<string, Map<string, string>>();
  for (const { instance, name, value, digest } of variables) {
    let byStart = byName.get(name);
    if (byStart === undefined) byName.set(name, (byStart = new Map()));
    const start = digest === null ? startOf(value) : '';
    const before = byStart.get(start);
    byStart.set(start, before === undefined ? String(instance) : `${before},${instance}`);
  }
  return byName;
}

function startOf(value: string): string {
  if (value.length <= INDEXED_CHARACTERS) return value;
  const start = value.slice(0, INDEXED_CHARACTERS);
  return SURROGATE.test(start) ? indexedPart(value).join('') : start;
}

/** Two different values can be stored as the same text, because the zero character is replaced. Their lists are then joined. */
const JOIN_LISTS = "ON CONFLICT DO UPDATE SET instances = rtrim(instances, ']') || ',' || ltrim(excluded.instances, '[')";

/** The statements by their number of rows. There are only a few different numbers. */
const valueInsertions = new Map<number, string>();

function valueInsertion(count: number): string {
  let text = valueInsertions.get(count);
  if (text === undefined) {
    const rows = Array.from({ length: count }, (_, index) => `(?1,?2,?${2 * index + 3},?${2 * index + 4})`);
    valueInsertions.set(
      count,
      (text = `INSERT OR FAIL INTO packed_value (name, written, start, instances) VALUES ${rows.join(',')} ${JOIN_LISTS}`),
    );
  }
  return text;
}
