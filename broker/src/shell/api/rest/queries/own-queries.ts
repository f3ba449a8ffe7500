/**
 * The queries below /millrace/v1. They expose the read model (the history) directly, with the fields that Camunda's API does not have. The
 * web page and the CLI use them.
 */

import { type CollectionName, collections } from '../../../downstream/read-model/collections.ts';
import { mergings, PAGE_BYTES_MAX } from '../../../downstream/read-model/queries/merge.ts';
import type { Statistics } from '../../../downstream/read-model/queries.ts';
import { clusterState } from '../../../gateway/service/admin/cluster-state.ts';
import { invalidRequest, RequestError } from '../../http/problem-document.ts';
import { type Operation, type RestContext, type RestRequest, writeJson } from '../operation.ts';
import { ask, asker, type Members, membersOf, readJson, searchOf } from './ask.ts';
import { instanceRecords } from './instance-records.ts';

function knownName<T extends string>(name: string | undefined, known: Readonly<Record<T, unknown>>): T {
  if (name !== undefined && Object.hasOwn(known, name)) return name as T;
  throw new RequestError(404, 'NOT_FOUND', `there is no '${name}': use ${Object.keys(known).join(', ')}`);
}

/** Most queries of one request. */
const QUERIES_MAX = 50;

function searchFor(collection: string | undefined, about: Members, request: RestRequest, context: RestContext): Promise<object> {
  const name: CollectionName = knownName(collection, collections);
  const search = { ...searchOf(about), fullValues: request.query.get('truncateValues') === 'false' };
  return asker(request, context).search(name, search);
}

function statisticsFor(statistic: string | undefined, about: Members, request: RestRequest, context: RestContext): Promise<object> {
  const name = knownName(statistic, mergings);
  return ask(request, context, (readModel, options) => readModel.statistics(name, about as Statistics[typeof name]['about'], options));
}

/** What answers a kind of query. */
const ANSWERS = { search: searchFor, statistics: statisticsFor };

/** Returns the answer to one of several queries, or why there is none. */
async function answerOf(query: unknown, request: RestRequest, context: RestContext): Promise<object> {
  try {
    const { kind, name, about } = membersOf(query, "an entry of 'questions'");
    return await ANSWERS[knownName(String(kind), ANSWERS)](String(name), membersOf(about, "'about'"), request, context);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return { problem: { status: error.httpStatus, detail: error.message } };
  }
}

/** Queries of one request that are asked at the same time. Each answer can be a whole page. */
const AT_ONCE = 5;

/** Returns the JSON of all answers. Together they have the limit of one page. */
async function allAnswers(queries: readonly unknown[], request: RestRequest, context: RestContext): Promise<string> {
  const texts: string[] = [];
  let length = 0;
  for (let from = 0; from < queries.length; from += AT_ONCE) {
    const answers = await Promise.all(queries.slice(from, from + AT_ONCE).map((query) => answerOf(query, request, context)));
    for (const answer of answers) {
      if (length > PAGE_BYTES_MAX) throw invalidRequest(`the answers have more than ${PAGE_BYTES_MAX} bytes: send fewer queries at once`);
      const text = writeJson(answer);
      texts.push(text);
      length += Buffer.byteLength(text);
    }
  }
  return `{"answers":[${texts.join(',')}]}`;
}

export const ownQueries: readonly Operation[] = [
  instanceRecords,
  {
    id: 'cluster',
    method: 'GET',
    path: '/cluster',
    summary: 'Returns the brokers with their replicas and log positions.',
    answer: { type: 'object' },
    run: async (_request, _body, { gateway }) => ({ body: writeJson(await clusterState(gateway.cluster)) }),
  },
  {
    id: 'search',
    method: 'POST',
    path: '/search/{collection}',
    summary: 'Searches a collection of the read model.',
    body: { type: 'object' },
    answer: { type: 'object' },
    run: async (request, body, context) => ({
      body: writeJson(await searchFor(request.path['collection'], readJson(body), request, context)),
    }),
  },
  {
    id: 'statistics',
    method: 'POST',
    path: '/statistics/{name}',
    summary: 'Returns counts that are grouped.',
    body: { type: 'object' },
    answer: { type: 'object' },
    run: async (request, body, context) => ({
      body: writeJson(await statisticsFor(request.path['name'], readJson(body), request, context)),
    }),
  },
  {
    id: 'questions',
    method: 'POST',
    path: '/questions',
    summary: 'Answers several queries: { questions: [{ kind, name, about }] }. The kind is search or statistics.',
    body: { type: 'object' },
    answer: { type: 'object' },
    run: async (request, body, context) => {
      // The published path and body call queries `questions`.
      const { questions: queries } = readJson(body);
      if (!Array.isArray(queries) || queries.length > QUERIES_MAX)
        throw invalidRequest(`'questions' is not a list with at most ${QUERIES_MAX} entries`);
      return { body: await allAnswers(queries, request, context) };
    },
  },
];
