/**
 * The order of a search: in SQL, in cursors, and between the answers of several partitions. Items
 * with equal values are ordered by partition and key, which is the order of their keys, too.
 */
import { type CollectionName, collections } from '../collections.ts';
import type { Dialect } from '../dialect.ts';
import type { QueryProblem, Sort } from '../queries.ts';
import type { Sql, SqlValue } from '../statements.ts';
import { columnOf, DEFINITION_KEYS, FILTER_COLUMNS, REMOTE_KEYS, sources } from './columns.ts';
import { joined } from './conditions.ts';
import { ABOVE_ALL, invalid, type NamedField, namedField, paddedKey } from './values.ts';

/** Fields that a search is sorted by. */
const SORT_FIELDS_MAX = 32;
/** Texts are sorted by so many characters: a cursor contains them. */
const SORTED_CHARACTERS_MAX = 1_024;
/** These are sorted whole, so that their indexes can give the order. */
const INDEXED_TEXTS: readonly string[] = ['x.process', 'x.business', 'x.type'];

/** What a search is sorted by. */
export interface Order {
  readonly columns: readonly OrderColumn[];
  /** The direction of partition and key. */
  readonly isDescending: boolean;
}

interface OrderColumn {
  readonly field: string;
  readonly sql: string;
  readonly isNullable: boolean;
  /** Whether the value is the counter of a key, whose upper bits are the partition of the item. */
  readonly isLocalKey: boolean;
  readonly isDescending: boolean;
}

/** Where an item is in the order: the values that it is sorted by, then its partition and key. A cursor encodes this. */
export interface Place {
  /** The stored values of the columns. */
  readonly values: readonly SqlValue[];
  readonly partition: number;
  readonly key: number;
}

/** Returns the order of a search. */
export function orderOf<C extends CollectionName>(collection: C, sort: readonly Sort<C>[] = []): Order | QueryProblem {
  if (sort.length > SORT_FIELDS_MAX) return invalid(`sort has ${sort.length} fields: use at most ${SORT_FIELDS_MAX}`);
  const keyField = Object.keys(collections[collection])[0];
  const columns: OrderColumn[] = [];
  for (const { field, order } of sort) {
    const named = typeof field === 'string' ? namedField(collection, field) : undefined;
    const sql = named && sortColumnOf(collection, field);
    if (named === undefined || sql === undefined) return unsortable(collection, field);
    const direction = order?.toUpperCase() ?? 'ASC';
    const isDescending = direction === 'DESC';
    if (!isDescending && direction !== 'ASC') return invalid(`the order of '${field}' is '${order}': use ASC or DESC`);
    if (field === keyField && sql === sources[collection].key) return { columns, isDescending };
    const { kind, isNullable } = named.field;
    const isLocalKey = kind === 'key' && !DEFINITION_KEYS.has(field) && !REMOTE_KEYS.has(named.name);
    // An empty list or map is stored as null.
    columns.push({
      field,
      sql: sortedSql(named, sql),
      isNullable: isNullable || kind === 'list' || kind === 'map',
      isLocalKey,
      isDescending,
    });
  }
  return { columns, isDescending: columns[0]?.isDescending ?? false };
}

function sortColumnOf(collection: CollectionName, field: string): string | undefined {
  if (collection === 'runs' && field === 'startDate') return sources.runs.time;
  return columnOf(collection, field) ?? FILTER_COLUMNS[collection]?.[field];
}

function unsortable(collection: CollectionName, field: unknown): QueryProblem {
  const fields = Object.keys(collections[collection]).filter((name) => sortColumnOf(collection, name) !== undefined);
  return invalid(`${collection} cannot be sorted by ${typeof field === 'string' ? `'${field}'` : 'this'}: use one of ${fields.join(', ')}`);
}

function sortedSql({ name, field }: NamedField, sql: string): string {
  if (REMOTE_KEYS.has(name)) return paddedKey(sql);
  const isText = ['text', 'json', 'list', 'map'].includes(field.kind);
  return isText && !INDEXED_TEXTS.includes(sql) ? `substr(${sql}, 1, ${SORTED_CHARACTERS_MAX})` : `(${sql})`;
}

/**
 * Returns the text behind ORDER BY. `isBackward`: from the end to the beginning. `hasKeys`: the condition names the
 * keys, so that the rows need no other index. `keys`: columns that give the order of the keys.
 */
export function orderSql(
  { nullOrder }: Dialect,
  collection: CollectionName,
  { columns, isDescending }: Order,
  isBackward: boolean,
  hasKeys: boolean,
  keys: readonly string[] = [sources[collection].key],
): string {
  const { time } = sources[collection];
  const parts = columns.map(({ sql, isNullable, isDescending: isDown }) => {
    const direction = directionOf(isDown, isBackward);
    return `${sql} ${direction}${isNullable ? nullOrder(direction) : ''}`;
  });
  // Indexes have the time, and keys have the same order.
  if (time !== undefined && columns.length === 0 && !hasKeys) parts.push(`${time} ${directionOf(isDescending, isBackward)}`);
  return [...parts, ...keys.map((key) => `${key} ${directionOf(isDescending, isBackward)}`)].join(', ');
}

/** The ORDER BY for rows that were selected already, with their sort values in `order0`, `order1`, ... and their key in `place`. */
export function selectedOrderSql({ columns, isDescending }: Order, isBackward: boolean): string {
  const parts = columns.map((column, index) => `order${index} ${directionOf(column.isDescending, isBackward)}`);
  return [...parts, `place ${directionOf(isDescending, isBackward)}`].join(', ');
}

function directionOf(isDescending: boolean, isBackward: boolean): 'ASC' | 'DESC' {
  return isDescending === isBackward ? 'ASC' : 'DESC';
}

/** Returns the condition for items of a partition behind a place, or before it. */
export function beyondSql(collection: CollectionName, order: Order, place: Place, isBackward: boolean, partition: number): Sql {
  const { time, key } = sources[collection];
  const alternatives: Sql[] = [];
  const equal: Sql[] = [];
  const values = order.columns.map(({ isLocalKey }, index) => {
    const value = place.values[index] ?? null;
    if (value === null || !isLocalKey || place.partition === partition) return value;
    return place.partition < partition ? -1 : ABOVE_ALL;
  });
  for (const [index, { sql, isDescending }] of order.columns.entries()) {
    const value = values[index] ?? null;
    alternatives.push(all([...equal, beyondValue(sql, value, isDescending !== isBackward)]));
    equal.push({ text: `${sql} IS NOT DISTINCT FROM ?`, parameters: [value] });
  }
  const isDown = order.isDescending !== isBackward;
  const isSamePartition = place.partition === partition;
  alternatives.push(
    all([...equal, isSamePartition ? beyondValue(key, place.key, isDown) : constant(isDown === partition < place.partition)]),
  );
  const [first] = order.columns;
  const bounds =
    first !== undefined ? firstBound(first, values[0] ?? null, isBackward) : isSamePartition ? timeBound(time, place, isDown) : [];
  return all([...bounds, joined('OR', alternatives)]);
}

function all(conditions: readonly Sql[]): Sql {
  return joined('AND', conditions);
}

function constant(isTrue: boolean): Sql {
  return { text: isTrue ? 'TRUE' : 'FALSE', parameters: [] };
}

/** A condition that an index can use. The others are alternatives, which no index can. */
function firstBound({ sql, isNullable, isDescending }: OrderColumn, value: SqlValue, isBackward: boolean): readonly Sql[] {
  if (value === null) return [];
  if (isDescending === isBackward) return [{ text: `${sql} >= ?`, parameters: [value] }];
  return [{ text: isNullable ? `(${sql} <= ? OR ${sql} IS NULL)` : `${sql} <= ?`, parameters: [value] }];
}

function timeBound(time: string | undefined, { key }: Place, isDown: boolean): readonly Sql[] {
  if (time === undefined) return [];
  const text = isDown
    ? `${time} <= (SELECT started FROM instance WHERE key <= ? ORDER BY key DESC LIMIT 1)`
    : `${time} >= (SELECT started FROM instance WHERE key >= ? ORDER BY key LIMIT 1)`;
  return [{ text, parameters: [key] }];
}

/** Null is the smallest value. */
function beyondValue(sql: string, value: SqlValue, isDown: boolean): Sql {
  if (value === null) return isDown ? constant(false) : { text: `${sql} IS NOT NULL`, parameters: [] };
  return { text: isDown ? `(${sql} < ? OR ${sql} IS NULL)` : `${sql} > ?`, parameters: [value] };
}

/** Compares places, for the answers of several partitions. */
export function comparePlaces({ columns, isDescending }: Order, left: Place, right: Place): number {
  for (const [index, column] of columns.entries()) {
    const [one = null, other = null] = [left.values[index], right.values[index]];
    const arePartitionsFirst = column.isLocalKey && one !== null && other !== null;
    const difference = (arePartitionsFirst ? left.partition - right.partition : 0) || compareValues(one, other);
    if (difference !== 0) return column.isDescending ? -difference : difference;
  }
  const difference = left.partition - right.partition || left.key - right.key;
  return isDescending ? -difference : difference;
}

function compareValues(left: SqlValue, right: SqlValue): number {
  if (left === right) return 0;
  if (left === null || right === null) return left === null ? -1 : 1;
  if (typeof left === 'number' && typeof right === 'number') return left - right;
  return Buffer.compare(Buffer.from(String(left)), Buffer.from(String(right)));
}

/** Returns the cursor of a place. */
export function cursorOf(order: Order, { values, partition, key }: Place): string {
  return Buffer.from(JSON.stringify([signatureOf(order), partition, key, ...values])).toString('base64');
}

/** Reads a cursor. It is valid only for the order that it was made with. */
export function readCursor(order: Order, cursor: string): Place | QueryProblem {
  try {
    const parsed: unknown = JSON.parse(Buffer.from(cursor, 'base64').toString());
    if (Array.isArray(parsed)) {
      const [signature, partition, key, ...values] = parsed as unknown[];
      const isPlace = Number.isSafeInteger(partition) && Number.isSafeInteger(key) && values.length === order.columns.length;
      const areValues = values.every((value) => value === null || typeof value === 'string' || Number.isFinite(value));
      if (isPlace && areValues && signature === signatureOf(order))
        return { partition: partition as number, key: key as number, values: values as SqlValue[] };
    }
  } catch {
    // Falls through to the problem.
  }
  return invalid('the cursor is not valid for this search: use it with the same collection and the same sorting');
}

function signatureOf({ columns, isDescending }: Order): string {
  return [...columns.map((column) => column.field + (column.isDescending ? '-' : '+')), isDescending ? '-' : '+'].join('');
}
