/** Searches: what they ask for, and the iteration over their pages. */
import type { PositionToken } from '../values/position-token.ts';

/** Conditions on one value. All that are given must be true. */
export interface Comparison<T> {
  readonly $eq?: T;
  readonly $neq?: T;
  /** Whether there is a value. */
  readonly $exists?: boolean;
  readonly $gt?: T;
  readonly $gte?: T;
  readonly $lt?: T;
  readonly $lte?: T;
  readonly $in?: readonly T[];
  readonly $notIn?: readonly T[];
  /** `*` stands for any characters, `?` for one. */
  readonly $like?: string;
}

/** A value alone means `$eq`. A list matches when it contains all given values. */
type Condition<T> = [T] extends [readonly unknown[]] ? T : T | Comparison<T>;

/** Conditions on the fields of an item, by name. */
export type FieldFilter<T> = { readonly [F in keyof T]?: Condition<NonNullable<T[F]>> | undefined };

/** A condition on a variable. `value` is JSON text: the text `a` is `"a"`. */
export interface VariableFilter {
  readonly name: string;
  readonly value: string | Comparison<string>;
}

/** Settings of one query. */
export interface QueryOptions {
  /**
   * Waits until the answer contains these writes; commands return them as `positions`. Other gateways
   * than Millrace ignore it.
   */
  readonly after?: readonly PositionToken[] | undefined;
  /**
   * At a proxy: answers without the clusters that cannot be asked, and names them in `missingClusters` of each page.
   * Default: false, and the search fails with RESOURCE_EXHAUSTED. A `get` needs only the cluster of its key.
   */
  readonly partial?: boolean | undefined;
  /** Ends the query when it is aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** What to search. Everything is optional. */
export interface SearchRequest<T, Filter = FieldFilter<T>> extends QueryOptions {
  readonly filter?: Filter | undefined;
  /** The first entry decides first. Default: by key, the oldest first. */
  readonly sort?: readonly { readonly field: keyof T & string; readonly order?: 'ASC' | 'DESC' }[] | undefined;
  /** Most items of one page, at most 10,000. Default: 100. */
  readonly pageSize?: number | undefined;
}

/** How old an answer is, and how far back it goes. */
export interface Freshness {
  /** Age of the answer, ms. Undefined: the gateway does not say it. */
  readonly behindMs: number | undefined;
  /** Instances that ended before this time may be missing, ISO 8601. Undefined: none is missing. */
  readonly completeSince: string | undefined;
  /** The clusters behind a proxy that the answer does not cover. Absent if there are none. */
  readonly missingClusters?: readonly MissingCluster[];
  /** The access rules limit the caller to some tenants or processes, so more may match. Absent if they do not. */
  readonly isNarrowed?: true;
}

/** A cluster that is not in an answer. */
export interface MissingCluster {
  readonly clusterId: number;
  /**
   * `unavailable`: only in a `partial` answer. Queries never cover a `foreign` cluster (one that speaks only Zeebe's protocol), or one that
   * an operator has declared `lost`.
   */
  readonly cause: 'unavailable' | 'foreign' | 'lost';
}

export interface SearchPage<T> extends Freshness {
  readonly items: readonly T[];
  /** Number of all matches. It stops at 10,000. */
  readonly totalItems: number;
  /** Whether there are more than `totalItems`. */
  readonly hasMoreTotalItems: boolean;
}

/**
 * Items one after another, or page by page. Each page is fetched when the loop needs it.
 *
 * @example
 * const stuck = client.instances.search({ filter: { hasIncident: true } });
 * for await (const { processInstanceKey } of stuck) console.log(processInstanceKey);
 * for await (const { totalItems } of stuck.pages()) console.log(totalItems);
 */
export interface SearchResult<T> extends AsyncIterable<T> {
  pages(): AsyncGenerator<SearchPage<T>, void, void>;
}

/** Iterates over the pages that `fetchPage` returns. It gets the cursor of the page before. */
export function searchResult<T>(
  fetchPage: (after: string | undefined) => Promise<SearchPage<T> & { readonly endCursor: string | null }>,
  pageSize: number,
): SearchResult<T> {
  async function* pages(): AsyncGenerator<SearchPage<T>, void, void> {
    let after: string | undefined;
    do {
      const { endCursor, ...page } = await fetchPage(after);
      yield page;
      after = page.items.length < pageSize ? undefined : (endCursor ?? undefined);
    } while (after !== undefined);
  }
  return {
    pages,
    async *[Symbol.asyncIterator]() {
      for await (const { items } of pages()) yield* items;
    },
  };
}
