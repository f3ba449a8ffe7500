/** Checks the form of a query that comes from another program. The partitions check its fields and values. */
import { collections } from '../collections.ts';
import type { QueryProblem, VisiblePart } from '../queries.ts';
import { isObject, type LooseFilter } from './conditions.ts';
import { oversizedFilter } from './limits.ts';
import { mergings } from './merge.ts';
import { ITEMS_MAX } from './partition-queries.ts';
import type { Query } from './thread-messages.ts';
import { invalid } from './values.ts';

/** A query as a proxy sends it. */
export interface SentQuery {
  /** The query. Proxies and clusters of all releases know it by this name. */
  readonly question: Query;
  /** What the rules of the proxy let the caller see. */
  readonly visible?: readonly VisiblePart[] | undefined;
  /** The only partitions to ask, by the numbers in the upper bits of keys. Default: all. */
  readonly partitions?: readonly number[] | undefined;
}

/** Reads the JSON of a {@link SentQuery}. */
export function readQuery(json: string): SentQuery | QueryProblem {
  const sent = parsed(json);
  if (!isObject(sent) || !isObject(sent['question'])) return invalid("the request is not a JSON object with a 'question'");
  const { question: query, visible = [], partitions = [] } = sent;
  if (!isListOf(visible, isVisiblePart)) return invalid("'visible' is not a list of tenants and processes");
  if (!isListOf(partitions, Number.isSafeInteger)) return invalid("'partitions' is not a list of numbers");
  return problemOf(query) ?? (sent as unknown as SentQuery);
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}

function problemOf({ kind, collection, key, keys, search, name, about }: LooseFilter): QueryProblem | undefined {
  if (kind === 'statistics') {
    if (!isNameIn(name, mergings)) return unknown('statistic', name);
    return isObject(about) ? oversizedFilter(about) : invalid("'about' is not a JSON object");
  }
  if (kind !== 'file' && kind !== 'get' && kind !== 'items' && kind !== 'search') return unknown('kind of query', kind);
  if (kind !== 'file' && !isNameIn(collection, collections)) return unknown('collection', collection);
  if (kind === 'search') return isSearch(search) ? oversizedFilter(search['filter']) : invalid("'search' has a wrong 'sort' or 'page'");
  if (kind !== 'items') return isText(key) ? undefined : invalid("'key' is not a string");
  const areKeys = isListOf(keys, Number.isSafeInteger) && keys.length <= ITEMS_MAX;
  return areKeys ? undefined : invalid(`'keys' is not a list of at most ${ITEMS_MAX} numbers`);
}

function unknown(what: string, name: unknown): QueryProblem {
  return invalid(`this cluster knows no ${what} ${JSON.stringify(name)}: upgrade it to the release of the proxy`);
}

function isSearch(search: unknown): search is LooseFilter {
  if (!isObject(search)) return false;
  const { sort = [], page = {} } = search;
  const isSort = (entry: unknown): boolean => isObject(entry) && isText(entry['order'] ?? '');
  return isListOf(sort, isSort) && isObject(page) && isText(page['after'] ?? '') && isText(page['before'] ?? '');
}

function isVisiblePart(part: unknown): boolean {
  return isObject(part) && isListOf(part['tenantIds'] ?? [], isText) && isListOf(part['processIds'] ?? [], isText);
}

function isNameIn(name: unknown, known: object): boolean {
  return typeof name === 'string' && Object.hasOwn(known, name);
}

function isText(value: unknown): boolean {
  return typeof value === 'string';
}

function isListOf(value: unknown, isItem: (item: unknown) => boolean): value is readonly unknown[] {
  return Array.isArray(value) && value.every((item) => isItem(item));
}
