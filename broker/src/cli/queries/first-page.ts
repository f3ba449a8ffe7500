/** Helpers for the searches of CLI commands, which read only the first page of a result. */
import { MillraceError, type SearchPage, type SearchResult } from '@millrace/client';

/** Returns the first page of a search. There is always one, and it can be empty. */
export async function firstPage<T>(result: SearchResult<T>): Promise<SearchPage<T>> {
  return (await result.pages().next()).value as SearchPage<T>;
}

/** Returns the items of a query that only Millrace supports. Other gateways answer NOT_FOUND, which gives an empty list. */
export async function ownItems<T>(answer: Promise<{ readonly items: readonly T[] }>): Promise<readonly T[]> {
  try {
    return (await answer).items;
  } catch (error) {
    if (MillraceError.is(error) && error.code === 'NOT_FOUND') return [];
    throw error;
  }
}
