/** Operations that return one item, or the file that it was deployed with. */

import type { CollectionName } from '../../../downstream/read-model/collections.ts';
import { RequestError } from '../../http/problem-document.ts';
import { type Described, type HistoryContext, type Operation, type RestRequest, writeJson } from '../operation.ts';
import { ask, asker, fieldNames, itemSchema, projected } from './ask.ts';
import { withNewerMembers } from './newer-members.ts';

/** A query for one item. The path has one placeholder: its key. */
export interface GetOperation extends Described {
  readonly collection: CollectionName;
  /** Fields of the collection that the API does not have. */
  readonly without?: readonly string[];
}

/** Returns an operation that answers with one item, or with 404. */
export function get({ id, path, summary, collection, without = [] }: GetOperation): Operation {
  const names = fieldNames(collection, without);
  return {
    id,
    method: 'GET',
    path,
    summary,
    answer: itemSchema(collection, names),
    run: async (request, _body, context) => {
      const key = Object.values(request.path)[0] ?? '';
      const item = await asker(request, context).get(collection, key);
      const [complete = item] = await withNewerMembers(collection, [item], asker(request, context, 'literal'));
      return { body: writeJson(projected(complete, names)) };
    },
  };
}

/** Returns an operation that answers with a deployed file. */
export function getFile({ id, path, summary, contentType }: Described & { readonly contentType: string }): Operation {
  return {
    id,
    method: 'GET',
    path,
    summary,
    answer: { type: 'string' },
    answerTypes: [contentType],
    run: async (request, _body, context) => ({
      contentType: `${contentType}; charset=utf-8`,
      body: (await deployedFile(Object.values(request.path)[0] ?? '', request, context)).content,
    }),
  };
}

/** Returns the deployed file with this key. Throws NOT_FOUND when there is none. */
export async function deployedFile(
  key: string,
  request: RestRequest,
  context: HistoryContext,
): Promise<{ readonly resourceName: string; readonly content: Uint8Array }> {
  const { resourceName, content } = await ask(request, context, (readModel, options) => readModel.deployedFile(key, options));
  if (content === undefined) throw new RequestError(404, 'NOT_FOUND', `nothing is deployed with key ${key}`);
  return { resourceName, content };
}
