/**
 * Orders search results so that exact matches of a business id come first. A search also matches by prefix, and those matches could
 * otherwise fill the page.
 */
import type { Query } from './address.ts';
import { type Page, search } from './api.ts';
import { instanceFilter } from './instances.ts';

/** Puts the items of `exact` first, without repeats. The result has as many items as `found`. */
export function withExactFirst<Found extends { readonly items: readonly { readonly processInstanceKey: string }[] }>(
  found: Found,
  exact: Found | undefined,
): Found {
  const byKey = new Map([...(exact?.items ?? []), ...found.items].map((item) => [item.processInstanceKey, item]));
  return { ...found, items: [...byKey.values()].slice(0, found.items.length) };
}

/** Lists instances: first those whose business id is exactly the search text, then the other matches, the newest first. */
export async function listInstances(query: Query, limit: number): Promise<Page<'processInstances'>> {
  const { find, ...others } = query;
  const about = { sort: [{ field: 'startDate', order: 'DESC' }], page: { limit } } as const;
  const [found, exact] = await Promise.all([
    search('processInstances', { filter: instanceFilter(query), ...about }),
    find === undefined ? undefined : search('processInstances', { filter: { ...instanceFilter(others), businessId: find }, ...about }),
  ]);
  return withExactFirst(found, exact);
}
