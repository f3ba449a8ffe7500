/**
 * A read model (the queryable history) for one request, which follows instances that have moved to another partition or cluster. A move
 * gives an instance and its items new keys, and ends them in the source's history, which a program could take for a cancellation. So each
 * query runs as given first. If a key in it has moved, it is repeated with the key's trail: the keys that the item has had since.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { CollectionName } from '../../../downstream/read-model/collections.ts';
import { isObject, type LooseFilter } from '../../../downstream/read-model/queries/conditions.ts';
import { mergeStatistics } from '../../../downstream/read-model/queries/merge.ts';
import type {
  DeployedFile,
  Filter,
  Found,
  Freshness,
  Page,
  QueryOptions,
  QueryProblem,
  ReadModel,
  Search,
  Statistics,
} from '../../../downstream/read-model/queries.ts';
import type { HistoryContext } from '../operation.ts';
import { keysIn, type Movable, type NamedKey, OWN_KEYS, withLaterKeys } from './moved-filters.ts';
import { MovedHistories } from './moved-histories.ts';
import { LostTrail, MovedTrails, mayHaveLeft } from './moved-trails.ts';

/** Most times that a query is repeated because its instances have moved on meanwhile. */
const REPEATS_MAX = 10;

/** The collection whose filter a statistic takes. */
const FILTERED: { readonly [S in keyof Statistics]?: CollectionName } = {
  elements: 'processInstances',
  errors: 'incidents',
  messageSubscriptions: 'messageSubscriptions',
  jobEvents: 'jobs',
};

type Counts<S extends keyof Statistics> = Freshness & { readonly items: readonly Statistics[S]['item'][] };

/** What a repeated query works with: the histories to read, the trails found so far, and the keys that the filter names. */
interface Followed {
  readonly histories: MovedHistories;
  readonly trails: MovedTrails;
  readonly named: readonly NamedKey[];
  readonly options: QueryOptions;
}

export class MovedReadModel implements ReadModel {
  readonly #plain: ReadModel;
  readonly #context: HistoryContext;
  readonly #keepsEnded: boolean;

  /** `keepsEnded`: searches also find the items that a move has ended at its source. */
  constructor(plain: ReadModel, context: HistoryContext, keepsEnded: boolean) {
    this.#plain = plain;
    this.#context = context;
    this.#keepsEnded = keepsEnded;
  }

  async search<C extends CollectionName>(collection: C, search: Search<C>, options: QueryOptions = {}): Promise<Page<C> | QueryProblem> {
    return await this.#follow(await this.#plain.search(collection, search, options), search.filter, options, (followed) => {
      // A broker that is asked directly goes on listing the instances that have left its cluster.
      const keepsEnded = this.#keepsEnded || (collection === 'processInstances' && followed.histories.isAbroad);
      const { readModel, filter } = rewritten(collection, search.filter, followed, keepsEnded);
      return readModel.search(collection, { ...search, filter: filter as Filter<C> }, followed.options);
    });
  }

  async get<C extends CollectionName>(collection: C, key: string, options: QueryOptions = {}): Promise<Found<C> | QueryProblem> {
    const first = await this.#plain.get(collection, key, options);
    if (isProblem<QueryProblem>(first) || !Object.hasOwn(OWN_KEYS, collection)) return first;
    if (first.item !== undefined && !mayHaveLeft(collection as Movable, first.item)) return first;
    const read = ({ histories, trails, options: later }: Followed): Promise<Found<C> | QueryProblem> =>
      histories.readModel().get(collection, trails.present(key), later);
    // A `get` needs only the present key, so the keys in between are not looked up.
    const found = await this.#follow(first, { [OWN_KEYS[collection as Movable]]: key }, options, read, false);
    if (!isProblem<QueryProblem>(found)) return found.item === undefined ? first : found;
    // If the target cannot be asked, a broker returns the old item, whose `movedToKey` says where the instance has gone.
    const isBroker = this.#context.otherClusters !== undefined;
    return isBroker && collection === 'processInstances' && first.item !== undefined && found.kind !== 'timeout' ? first : found;
  }

  async statistics<S extends keyof Statistics>(
    name: S,
    about: Statistics[S]['about'],
    options: QueryOptions = {},
  ): Promise<Counts<S> | QueryProblem> {
    const first = await this.#plain.statistics(name, about, options);
    const { filter: given, processInstanceKey }: LooseFilter = isObject(about) ? about : {};
    if (typeof processInstanceKey === 'string')
      return await this.#follow(first, { processInstanceKey }, options, async (followed) => {
        if (name === 'elements') return await elementCounts(processInstanceKey, followed);
        const present = { ...about, processInstanceKey: followed.trails.present(processInstanceKey) };
        return await followed.histories.readModel().statistics(name, present, followed.options);
      });
    const collection = FILTERED[name];
    if (collection === undefined) return first;
    return await this.#follow(first, given, options, (followed) => {
      const { readModel, filter } = rewritten(collection, given, followed, false);
      return readModel.statistics(name, { ...about, filter }, followed.options);
    });
  }

  deployedFile(key: string, options?: QueryOptions): Promise<DeployedFile | QueryProblem> {
    return this.#plain.deployedFile(key, options);
  }

  freshness(): Freshness {
    return this.#plain.freshness();
  }

  onChange(listener: () => void): () => void {
    return this.#plain.onChange(listener);
  }

  /**
   * Repeats a query with `again` until no key of its filter has moved since the answer. `first` is the answer to the query as given, which
   * has validated the filter. `withPlaces`: also find the keys that an item had between the first and the present one.
   */
  async #follow<T extends object>(
    first: T | QueryProblem,
    filter: unknown,
    options: QueryOptions,
    again: (followed: Followed) => Promise<T | QueryProblem>,
    withPlaces = true,
  ): Promise<T | QueryProblem> {
    const named = isProblem<QueryProblem>(first) ? [] : keysIn(filter);
    if (named.length === 0) return first;
    const histories = new MovedHistories(this.#plain, this.#context);
    const trails = new MovedTrails(histories, this.#context, options);
    try {
      await histories.includeIssuers(named.flatMap(({ key, isExcluded }) => (isExcluded ? [] : [key])));
      let answer = first;
      const isOutdated = async (repeats: number): Promise<boolean> =>
        (await trails.advance(named, withPlaces)) || (repeats === 0 && histories.isAbroad);
      for (let repeats = 0; !isProblem<QueryProblem>(answer) && (await isOutdated(repeats)); repeats++) {
        if (repeats === REPEATS_MAX) return { kind: 'unavailable', problem: 'the instances of the filter keep moving: ask again' };
        answer = await again({ histories, trails, named, options: histories.awaiting(options) });
      }
      return answer;
    } catch (error) {
      if (error instanceof LostTrail) return error.problem;
      throw error;
    }
  }
}

/** Returns the filter with the later keys, and the read model to ask. A broker takes from other clusters only what the keys lead to. */
function rewritten(collection: CollectionName, given: unknown, { histories, trails, named }: Followed, keepsEnded: boolean) {
  const filter = withLaterKeys(given as LooseFilter, { collection, keepsEnded, trailOf: (key) => trails.of(key) });
  const alternatives = [...new Set(named.map(({ field }) => field))].map((field) => {
    const later = named.flatMap((one) => (one.field === field && !one.isExcluded ? trails.of(one.key).keys : []));
    return { [field]: { $in: [NO_KEY, ...later] } };
  });
  return { filter, readModel: histories.readModel({ $or: alternatives }) };
}

/** A key that no item has. It keeps the list from being empty, which would select everything. */
const NO_KEY = '0';

/** Adds up an instance's element counts under all keys that it has had. An element that has moved counts only at the target. */
async function elementCounts(key: string, { histories, trails, options }: Followed): Promise<Counts<'elements'> | QueryProblem> {
  const lists: Statistics['elements']['item'][][] = [];
  let freshness: Freshness = { behindMs: 0, completeSince: null };
  for (const processInstanceKey of trails.of(key).keys) {
    const found = await histories.readModel().statistics('elements', { processInstanceKey }, options);
    if (isProblem<QueryProblem>(found)) return found;
    const moved = (await trails.movedElements(processInstanceKey)).filter(({ type }) => type !== 'MULTI_INSTANCE_BODY');
    lists.push(
      found.items.map((item) => ({ ...item, canceled: item.canceled - moved.filter((one) => one['elementId'] === item.elementId).length })),
    );
    freshness = found;
  }
  return { ...freshness, items: mergeStatistics('elements', lists) as unknown as Counts<'elements'>['items'] };
}
