/** Helpers for searches of the history inside the broker: combining a client's filter with another, and reading all pages of a search. */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { CollectionName, Item } from './collections.ts';
import type { Filter, QueryOptions, QueryProblem, ReadModel, Search } from './queries.ts';

/** Items that are read with one query. */
const PAGE = 5_000;

/** Returns the filter of items that match two filters, also where both name the same field. */
export function both<C extends CollectionName>(given: Filter<C> | undefined, fixed: Filter<C>): Filter<C> {
  const isShared = given !== undefined && Object.keys(fixed).some((name) => Object.hasOwn(given, name));
  return isShared ? ({ $and: [given, fixed] } as unknown as Filter<C>) : { ...given, ...fixed };
}

/** `isWanted` tests what no filter can. */
type WholeSearch<C extends CollectionName> = Pick<Search<C>, 'filter' | 'sort' | 'fullValues' | 'skipsTotal'> & {
  readonly isWanted?: (item: Item<C>) => boolean;
};

/** Returns the items of all pages of a search, at most `max`. */
export async function allItems<C extends CollectionName>(
  readModel: ReadModel,
  collection: C,
  search: WholeSearch<C>,
  max: number,
  options: QueryOptions,
): Promise<readonly Item<C>[] | QueryProblem> {
  const found: Item<C>[] = [];
  return (await visitAll(readModel, collection, { ...search, visit: (item) => found.push(item) }, max, options)) ?? found;
}

/** The same, but it gives each item to `visit`, and keeps none. */
export async function visitAll<C extends CollectionName>(
  readModel: ReadModel,
  collection: C,
  { isWanted, visit, ...search }: WholeSearch<C> & { readonly visit: (item: Item<C>) => void },
  max: number,
  options: QueryOptions,
): Promise<QueryProblem | undefined> {
  let count = 0;
  for (let after: string | undefined; ;) {
    const limit = Math.min(PAGE, max - count);
    const page = await readModel.search(collection, { ...search, page: { limit, after }, mayShorten: true }, options);
    if (isProblem<QueryProblem>(page)) return page;
    const items = isWanted === undefined ? page.items : page.items.filter(isWanted);
    for (const item of items) visit(item);
    count += items.length;
    if (count >= max || page.endCursor === null || (page.items.length < limit && !page.isShortened)) return undefined;
    after = page.endCursor;
  }
}
