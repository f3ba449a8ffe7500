/** Iterates over the pages or the stream of a generated call. */
import { MillraceError } from '../errors/errors.ts';
import type { Members } from './shapes.ts';

/** Yields the items in the member `name` of each page. */
export async function* itemsOf<Item>(
  name: string,
  request: object | undefined,
  fetchPage: (request: object | undefined) => Promise<Members>,
): AsyncGenerator<Item> {
  for (let page = await fetchPage(request); ;) {
    yield* page[name] as Item[];
    const { nextPageToken: pageToken } = page;
    if (pageToken === '') return;
    page = await fetchPage({ ...request, pageToken });
    if (page['nextPageToken'] === pageToken)
      throw new MillraceError('MALFORMED_ANSWER', 'Expected the next page, but got the same token again');
  }
}

/** Yields the items in the member `name` of each response. */
export async function* streamedItems<Item>(name: string, responses: AsyncIterable<Members>): AsyncGenerator<Item> {
  for await (const response of responses) yield* response[name] as Item[];
}
