/** For callers inside the broker that add to the filter of a client, or need more than a page. */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { CollectionName, Item } from './collections.ts';
import type { Filter, QuestionOptions, QuestionProblem, ReadModel, Search } from './questions.ts';

/** Items that are read with one question. */
const PAGE = 5_000;

/** Returns the filter of items that match two filters, also where both name the same field. */
export function both<C extends CollectionName>(given: Filter<C> | undefined, fixed: Filter<C>): Filter<C> {
  const isShared = given !== undefined && Object.keys(fixed).some((name) => Object.hasOwn(given, name));
  return isShared ? ({ $and: [given, fixed] } as unknown as Filter<C>) : { ...given, ...fixed };
}

/** `isWanted` tests what no filter can. */
type WholeSearch<C extends CollectionName> = Pick<Search<C>, 'filter' | 'sort' | 'fullValues'> & {
  readonly isWanted?: (item: Item<C>) => boolean;
};

/** Returns the items of all pages of a search, at most `max`. */
export function allItems<C extends CollectionName>(
  readModel: ReadModel,
  collection: C,
  search: WholeSearch<C>,
  max: number,
  options: QuestionOptions,
): Promise<readonly Item<C>[] | QuestionProblem> {
  return pickFromAll(readModel, collection, { ...search, pick: (item) => item }, max, options);
}

/** The same, but it keeps only what `pick` returns for each item. */
export async function pickFromAll<C extends CollectionName, T>(
  readModel: ReadModel,
  collection: C,
  { isWanted, pick, ...search }: WholeSearch<C> & { readonly pick: (item: Item<C>) => T },
  max: number,
  options: QuestionOptions,
): Promise<readonly T[] | QuestionProblem> {
  const found: T[] = [];
  for (let after: string | undefined; ; ) {
    const limit = Math.min(PAGE, max - found.length);
    const page = await readModel.search(collection, { ...search, page: { limit, after }, mayShorten: true }, options);
    if (isProblem<QuestionProblem>(page)) return page;
    found.push(...(isWanted === undefined ? page.items : page.items.filter(isWanted)).map(pick));
    if (found.length >= max || page.endCursor === null || (page.items.length < limit && !page.isShortened)) return found;
    after = page.endCursor;
  }
}
