/** The messages between the broker and the thread that answers queries. */
import type { CollectionName } from '../collections.ts';
import type { QueryOptions, QueryProblem, Search, Statistics } from '../queries.ts';
import type { PartialPage, PlacedItem } from './partition-queries.ts';
import type { PartitionNumbers } from './values.ts';

/** What to ask each partition. */
export type Query =
  | {
      readonly kind: 'search';
      readonly collection: CollectionName;
      readonly search: Search<CollectionName>;
      /** Whether large items may be left out. The query `items` fetches them once they are known to be on the merged page. */
      readonly defersLarge?: boolean;
    }
  | { readonly kind: 'items'; readonly collection: CollectionName; readonly keys: readonly number[]; readonly fullValues: boolean }
  | { readonly kind: 'get'; readonly collection: CollectionName; readonly key: string }
  | { readonly kind: 'file'; readonly key: string }
  | { readonly kind: 'statistics'; readonly name: keyof Statistics; readonly about: Statistics[keyof Statistics]['about'] };

/** What one partition answers, by the kind of the query. */
export interface Answers {
  readonly search: PartialPage;
  readonly items: readonly PlacedItem[];
  readonly get: PlacedItem['item'];
  readonly file: { readonly resourceName: string; readonly content: Uint8Array } | undefined;
  readonly statistics: readonly Readonly<Record<string, unknown>>[];
}

/** Where the databases are. */
export interface QuerySettings {
  /** The folder of the files of SQLite. */
  readonly folder: string;
  /** The address of PostgreSQL, if the history is there. */
  readonly url: string | undefined;
}

/** A query on its way to the thread. */
export interface Asked {
  readonly id: number;
  readonly partitions: readonly PartitionNumbers[];
  readonly query: Query;
  readonly visible: QueryOptions['visible'];
}

/** The answers of all partitions, in the order in which they were asked; or the first problem. */
export interface Answered {
  readonly id: number;
  readonly answers: readonly Answers[keyof Answers][] | QueryProblem;
  readonly completeSinceMs: number | undefined;
  /** The id of a partition whose file has proven to be damaged. */
  readonly damaged?: number | undefined;
}
