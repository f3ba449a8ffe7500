/**
 * Runs the queries of REST requests against the read model (the history): reads filter, sorting and page, and writes pages of items. An
 * instance that moves to another partition or cluster gets new keys, and by default a query with an old key follows it.
 */

import { withoutCredentials } from '@millrace/proto/redaction';
import { RESULT_VARIABLE } from '../../../../core/protocol/job-definition.ts';
import { withRedactedFailures } from '../../../../core/protocol/packed-failures.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { plainResult } from '../../../../core/protocol/run-result.ts';
import { type CollectionName, collections, type Item } from '../../../downstream/read-model/collections.ts';
import type { ItemField } from '../../../downstream/read-model/field.ts';
import type { Filter, Freshness, Page, QueryOptions, QueryProblem, ReadModel, Search } from '../../../downstream/read-model/queries.ts';
import { allItems, both } from '../../../downstream/read-model/whole-searches.ts';
import { NO_HISTORY, refusalOfQuery } from '../../../gateway/service/dispatch/queries.ts';
import { invalidRequest, RequestError, refusedRequest } from '../../http/problem-document.ts';
import { positionsFrom } from '../connection-writes.ts';
import { type Described, type HistoryContext, type Operation, queryOptionsOf, type RestRequest, writeJson } from '../operation.ts';
import type { Schema } from '../shape.ts';
import { csvPage } from './csv.ts';
import { MovedReadModel } from './moved-read-model.ts';
import { newerMembers, withNewerMembers } from './newer-members.ts';

/** Header of a query: it waits until the answer has everything up to these positions. */
export const AFTER_HEADER = 'millrace-after';
/** Header of a query to a proxy: with `true`, it is answered without the clusters that cannot be asked. */
const PARTIAL_HEADER = 'millrace-partial';
/** Header of a query: with `false`, its keys are taken literally, and are not followed to where their items have moved. */
const FOLLOW_HEADER = 'millrace-follow-moves';
const CSV = 'text/csv';
/** Items of a CSV answer if the request has no limit. */
const CSV_LIMIT = 10_000;

/** The members of a JSON object. */
export type Members = Readonly<Record<string, unknown>>;

/** A search of the API: a collection of the read model, and what is different from it. */
export interface SearchOperation<C extends CollectionName> extends Described {
  readonly collection: C;
  /** Fields of the collection that the API does not have. */
  readonly without?: readonly string[];
  /** Conditions that follow from the path, added to the filter of the request. */
  condition?(path: Readonly<Record<string, string>>, ask: Asker): Promise<Filter<C>> | Filter<C>;
}

/** The read model with the options of one request. Throws a RequestError when there is no answer. */
export interface Asker {
  search<S extends CollectionName>(collection: S, search: Search<S>): Promise<Page<S>>;
  /** Returns all items that match, or the first ones if there are more than `max`. */
  all<S extends CollectionName>(collection: S, search: Pick<Search<S>, 'filter' | 'fullValues'>, max: number): Promise<readonly Item<S>[]>;
  /** Throws NOT_FOUND when there is no item with this key. */
  get<S extends CollectionName>(collection: S, key: string): Promise<Item<S>>;
}

/** What a key from before a move selects: what its item has become, only what has that very key, or both. */
export type OldKeys = 'followed' | 'literal' | 'both';

/**
 * Longest wait for the earlier commands of the same connection, ms. After it, the query is answered anyway: the client did not ask to wait.
 */
const OWN_WRITES_WAIT_MS = 1_000;

/** Asks the read model like {@link read}. The reply says how old the answer is. */
export async function ask<T extends Freshness>(
  request: RestRequest,
  context: HistoryContext,
  query: (readModel: ReadModel, options: QueryOptions) => Promise<T | QueryProblem>,
  oldKeys?: OldKeys,
): Promise<T> {
  const answer = await read(request, context, query, oldKeys);
  request.answeredWith(answer);
  return answer;
}

/**
 * Reads from the read model, and throws a RequestError if there is no answer. It first waits until the read model has the log positions
 * that the request names, or else the earlier commands of the same connection.
 */
export async function read<T extends object>(
  request: RestRequest,
  context: HistoryContext,
  query: (readModel: ReadModel, options: QueryOptions) => Promise<T | QueryProblem>,
  oldKeys: OldKeys = request.header(FOLLOW_HEADER) === 'false' ? 'literal' : 'followed',
): Promise<T> {
  const { readModel: literal } = context;
  if (literal === undefined) throw refusedRequest(NO_HISTORY);
  const readModel = oldKeys === 'literal' ? literal : new MovedReadModel(literal, context, oldKeys === 'both');
  const isPartial = request.header(PARTIAL_HEADER) === 'true';
  const onMissing: QueryOptions['onMissing'] = (missingClusters) =>
    request.answeredWith({ behindMs: 0, completeSince: null, missingClusters });
  const common = { ...queryOptionsOf(request), isPartial, onMissing };
  if (common.visible?.every(({ tenantIds, processIds }) => (tenantIds ?? processIds) !== undefined) === true)
    request.answeredWith({ behindMs: 0, completeSince: null, isNarrowed: true });
  const header = request.header(AFTER_HEADER);
  if (header !== undefined) {
    const after = positionsFrom(header);
    if (after === undefined) throw invalidRequest(`the header ${AFTER_HEADER} is '${header}': use partition=position`);
    return answered(await query(readModel, { ...common, after }));
  }
  const answer = await query(readModel, { ...common, after: request.written, timeoutMs: OWN_WRITES_WAIT_MS });
  if (!isProblem<QueryProblem>(answer)) return answer;
  // A remembered position may have outlived its partition. The client has not sent it, so it must not fail the query.
  const mayBeStale = answer.kind === 'invalid' && request.written.length > 0;
  const plain = answered(mayBeStale || answer.kind === 'timeout' ? await query(readModel, common) : answer);
  if (mayBeStale) request.forgetWritten?.();
  return plain;
}

function answered<T extends object>(answer: T | QueryProblem): T {
  if (isProblem<QueryProblem>(answer)) throw refusedRequest(refusalOfQuery(answer));
  return answer;
}

/** Returns the read model for one request. */
export function asker(request: RestRequest, context: HistoryContext, oldKeys?: OldKeys): Asker {
  return {
    search: async (collection, search) => {
      const page = await ask(request, context, (readModel, options) => readModel.search(collection, search, options), oldKeys);
      return collection === 'journalEntries' ? { ...page, items: page.items.map(withRedactedFailure) } : page;
    },
    all: (collection, search, max) =>
      read(request, context, (readModel, options) => allItems(readModel, collection, search, max, options), oldKeys),
    get: async (collection, key) => {
      const { item } = await ask(request, context, (readModel, options) => readModel.get(collection, key, options), oldKeys);
      return item ?? notFound(collection, key);
    },
  };
}

/** Masks credentials in a journal entry. The history keeps a step's failure unmasked, because a retry passes it to the handler again. */
function withRedactedFailure<Entry extends object>(entry: Entry): Entry {
  const { failureMessage, value } = entry as Pick<Item<'journalEntries'>, 'failureMessage' | 'value'>;
  return {
    ...entry,
    failureMessage: failureMessage && withoutCredentials(failureMessage),
    value: value && withRedactedFailures(value, withoutCredentials),
  };
}

/** Throws the answer for a key that no item has. */
export function notFound(collection: CollectionName, key: string): never {
  throw new RequestError(404, 'NOT_FOUND', `there is no ${singular(collection)} with key ${key}`);
}

/** "process instance" for `processInstances`. */
function singular(collection: CollectionName): string {
  return collection
    .replace(/ies$/, 'y')
    .replace(/(?<=[^s])s$/, '')
    .replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

/** Returns a search operation. */
export function search<C extends CollectionName>(described: SearchOperation<C>): Operation {
  const { id, path, summary, collection, without = [], condition } = described;
  const names = fieldNames(collection, without);
  return {
    id,
    method: 'POST',
    path,
    summary,
    query: { truncateValues: { type: 'boolean', description: 'Whether long values of variables are cut. Default: true.' } },
    body: searchSchema(collection),
    answer: pageSchema(collection, names),
    answerTypes: ['application/json', CSV],
    run: async (request, bytes, context) => {
      const asking = asker(request, context);
      const asksCsv = request.header('accept')?.includes(CSV) === true;
      const given = searchOf<C>(readJson(bytes), asksCsv);
      const fixed = await condition?.(request.path, asking);
      const filter = fixed === undefined ? given.filter : both(given.filter, fixed);
      const page = await asking.search(collection, { ...given, filter, fullValues: request.query.get('truncateValues') === 'false' });
      const items = (await withNewerMembers(collection, page.items, asker(request, context, 'literal'))).map((item) =>
        projected(item, names),
      );
      return asksCsv
        ? csvPage(
            page,
            items,
            names.filter((name) => !OPTIONAL.has(name)),
          )
        : { body: writePage(page, items) };
    },
  };
}

function writePage<C extends CollectionName>(
  { totalItems, hasMoreTotalItems, startCursor, endCursor }: Page<C>,
  items: readonly Members[],
): string {
  return writeJson({ items, page: { totalItems, hasMoreTotalItems, startCursor, endCursor } });
}

/** Members that Millrace adds to Camunda's answers. They are left out while they are null or false. */
const OPTIONAL: ReadonlySet<string> = new Set(['movedToKey', 'movedFromKey', 'isSuspended']);

/** Leaves only the named members. */
export function projected(item: object, names: readonly string[]): Members {
  const members = withPlainResult(item as Members);
  return Object.fromEntries(names.filter((name) => !OPTIONAL.has(name) || members[name]).map((name) => [name, members[name] ?? null]));
}

/** Removes the SDKs' type marker from an enqueued job's result, which is in a variable and in the journal entry of the calling job. */
function withPlainResult(item: Members): Members {
  const { name, kind, value } = item;
  return typeof value === 'string' && (name === RESULT_VARIABLE || kind === 'CALL') ? { ...item, value: plainResult(value) } : item;
}

/** Returns the names of the fields that items have, without some of them. */
export function fieldNames(collection: CollectionName, without: readonly string[]): readonly string[] {
  const fields: Readonly<Record<string, ItemField<unknown>>> = collections[collection];
  const own = Object.keys(fields).filter((name) => fields[name]?.isFilterOnly !== true && !without.includes(name));
  return [...own, ...Object.keys(newerMembers[collection] ?? {})];
}

const decoder = new TextDecoder();

/** Reads the body of a search. The read model checks names and values of the fields. */
export function searchOf<C extends CollectionName>(body: Members, asksCsv = false): Search<C> {
  for (const name of Object.keys(body))
    if (!['filter', 'sort', 'page'].includes(name)) throw invalidRequest(`'${name}' is unknown: use filter, sort and page`);
  const page = membersOf(body['page'], "'page'");
  const wrong = ['after', 'before'].find((name) => typeof (page[name] ?? '') !== 'string');
  if (wrong !== undefined) throw invalidRequest(`page.${wrong} is not a string: use a cursor of an earlier page`);
  if (['limit', 'from'].some((name) => typeof (page[name] ?? 0) === 'object'))
    throw invalidRequest('page.limit or page.from is not a number');
  const limit = page['limit'] ?? (asksCsv ? CSV_LIMIT : undefined);
  const sort = body['sort'] ?? [];
  if (!Array.isArray(sort)) throw invalidRequest("'sort' is not a list");
  return {
    filter: withoutEmpty(membersOf(body['filter'], "'filter'")),
    sort: sort.map((entry) => {
      const { field, order } = membersOf(entry, "an entry of 'sort'");
      if (typeof (order ?? '') !== 'string') throw invalidRequest("the 'order' of a sort is not a string: use ASC or DESC");
      return { field, order: order ?? undefined };
    }),
    page: { from: page['from'] ?? undefined, after: page['after'] ?? undefined, before: page['before'] ?? undefined, limit },
    // A page may be cut short only if the client has set no limit. With a limit, it would take a short page for the last one.
    mayShorten: limit === undefined && (page['from'] ?? 0) === 0,
  } as unknown as Search<C>;
}

/** A string, or a number. */
const SCALARS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** Matches numbers that a double may not hold exactly: 16 digits or more, or an exponent of three digits. */
const INEXACT = /[\d.]{16}|\d[eE][+-]?\d{3}/;

/** Reads a JSON object. An absent body is an empty one. Long numbers, such as keys, become texts to keep their digits. */
export function readJson(bytes: Uint8Array): Members {
  const text = decoder.decode(bytes);
  if (text.trim() === '') return {};
  try {
    const body = membersOf(JSON.parse(text), 'the body');
    if (!INEXACT.test(text)) return body;
    return JSON.parse(text.replace(SCALARS, (found) => (found.startsWith('"') || !INEXACT.test(found) ? found : `"${found}"`))) as Members;
  } catch (error) {
    if (error instanceof RequestError) throw error;
    throw invalidRequest(`the body is not valid JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Returns an object that was read from JSON. An absent one is empty. */
export function membersOf(value: unknown, what: string): Members {
  if (value === undefined || value === null) return {};
  if (typeof value !== 'object' || Array.isArray(value)) throw invalidRequest(`${what} is not a JSON object`);
  return value as Members;
}

/** Leaves out what clients send for "not asked": null, and an empty list of alternatives. */
function withoutEmpty(members: Members): Members {
  return Object.fromEntries(
    Object.entries(members).filter(([name, value]) => value !== null && !(name === '$or' && Array.isArray(value) && value.length === 0)),
  );
}

const SCHEMAS: Readonly<Record<ItemField<unknown>['kind'], Schema>> = {
  key: { type: 'string', pattern: '^-?[0-9]+$' },
  text: { type: 'string' },
  integer: { type: 'integer', format: 'int64' },
  date: { type: 'string', format: 'date-time' },
  flag: { type: 'boolean' },
  enum: { type: 'string' },
  list: { type: 'array', items: { type: 'string' } },
  map: { type: 'object', additionalProperties: { type: 'string' } },
  json: { type: 'string', description: 'JSON text' },
};

function fieldSchema({ kind, enumValues, isNullable }: ItemField<unknown>): Schema {
  const schema = enumValues.length > 0 ? { ...SCHEMAS[kind], enum: isNullable ? [...enumValues, null] : enumValues } : SCHEMAS[kind];
  return isNullable ? { ...schema, type: [schema['type'], 'null'] } : schema;
}

/** Describes an item with these fields for the OpenAPI document. */
export function itemSchema(collection: CollectionName, names: readonly string[]): Schema {
  const fields: Readonly<Record<string, ItemField<unknown>>> = collections[collection];
  const known = Object.entries(fields).flatMap(([name, field]) => (names.includes(name) ? [[name, fieldSchema(field)]] : []));
  const properties = { ...Object.fromEntries(known), ...newerMembers[collection] };
  return { type: 'object', properties, required: names.filter((name) => !OPTIONAL.has(name)) };
}

function pageSchema(collection: CollectionName, names: readonly string[]): Schema {
  return {
    type: 'object',
    properties: { items: { type: 'array', items: itemSchema(collection, names) }, page: { $ref: '#/components/schemas/Page' } },
    required: ['items', 'page'],
  };
}

function searchSchema(collection: CollectionName): Schema {
  const fields: Readonly<Record<string, ItemField<unknown>>> = collections[collection];
  const conditions = Object.entries(fields).map(([name, field]) => [
    name,
    { anyOf: [fieldSchema({ ...field, isNullable: false }), { $ref: '#/components/schemas/Condition' }] },
  ]);
  return {
    type: 'object',
    properties: {
      filter: { type: 'object', properties: Object.fromEntries(conditions) },
      sort: { $ref: '#/components/schemas/Sort' },
      page: { $ref: '#/components/schemas/PageRequest' },
    },
  };
}
