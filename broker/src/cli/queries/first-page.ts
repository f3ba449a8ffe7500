/** Commands print one page at most, because nobody reads more. */
import { MillraceError, type SearchPage, type SearchResult } from '@millrace/client';

/** Returns the first page of a search. There is always one, and it can be empty. */
export async function firstPage<T>(result: SearchResult<T>): Promise<SearchPage<T>> {
  return (await result.pages().next()).value as SearchPage<T>;
}

/** Returns the items of an answer that only Millrace gives. Other gateways do not know the query, and there are none. */
export async function ownItems<T>(answer: Promise<{ readonly items: readonly T[] }>): Promise<readonly T[]> {
  try {
    return (await answer).items;
  } catch (error) {
    if (MillraceError.is(error) && error.code === 'NOT_FOUND') return [];
    throw error;
  }
}
