/**
 * The searches of the history that one step of an erasure makes. Each reads all pages or throws, because a partial result would leave data
 * behind.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { BATCH_ITEMS_MAX } from '../../../../core/protocol/values/batch-operation.ts';
import type { CollectionName, Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, QueryOptions, QueryProblem, ReadModel } from '../../../downstream/read-model/queries.ts';
import { allItems } from '../../../downstream/read-model/whole-searches.ts';
import { inPieces } from '../batch-operations/items.ts';

/** Ends a search that the history has not answered. */
export class Unanswered extends Error {
  readonly problem: QueryProblem;

  constructor(problem: QueryProblem) {
    super(problem.problem);
    this.problem = problem;
  }
}

export class HistorySearch {
  /** The part of a filter that keeps it to the tenant of the erasure. */
  readonly ofTenant: { readonly tenantId?: string };
  readonly #readModel: ReadModel;
  readonly #options: QueryOptions;

  constructor(readModel: ReadModel, tenantId: string | undefined, options: QueryOptions) {
    this.ofTenant = tenantId === undefined ? {} : { tenantId };
    this.#readModel = readModel;
    this.#options = options;
  }

  /** Returns the wanted items of all filters. */
  async all<C extends CollectionName>(
    collection: C,
    filters: readonly Filter<C>[],
    isWanted: (item: Item<C>) => boolean = () => true,
  ): Promise<readonly Item<C>[]> {
    let found: readonly Item<C>[] = [];
    for (const filter of filters) {
      const some = await allItems(this.#readModel, collection, { filter, fullValues: true, isWanted }, BATCH_ITEMS_MAX + 1, this.#options);
      if (isProblem<QueryProblem>(some)) throw new Unanswered(some);
      found = found.concat(some);
      if (found.length > BATCH_ITEMS_MAX)
        throw tooMany(collection === 'processInstances' ? 'instances' : 'variables, messages or other items');
    }
    return found;
  }

  /** Visits the items of all filters, and keeps none. */
  async each<C extends CollectionName>(collection: C, filters: readonly Filter<C>[], visit: (item: Item<C>) => void): Promise<void> {
    await this.all(collection, filters, (item) => {
      visit(item);
      return false;
    });
  }

  /**
   * Visits the JSON values of the journal entries that fit a pattern. The history cuts long values and keeps an *outline* of their ids, so
   * such a value is visited twice: as its beginning, and as its outline.
   */
  async eachStep(
    places: readonly Pick<Filter<'cutEntries'>, 'tenantId' | 'processInstanceKey'>[],
    $like: string,
    visit: (json: string, instanceKey: string) => void,
  ): Promise<void> {
    for (const place of places) {
      await this.each('journalEntries', [{ ...place, value: { $like } }], ({ value, isValueCut, processInstanceKey }) =>
        visit(isValueCut ? wholeTokensOf(value ?? '') : (value ?? ''), processInstanceKey),
      );
      await this.each('cutEntries', [{ ...place, outline: { $like } }], (one) => visit(one.outline ?? '', one.processInstanceKey));
    }
  }

  /** Whether the tenant has an item that fits. */
  async has<C extends CollectionName>(collection: C, filter: Filter<C>): Promise<boolean> {
    const some = await allItems(this.#readModel, collection, { filter: { ...this.ofTenant, ...filter } }, 1, this.#options);
    if (isProblem<QueryProblem>(some)) throw new Unanswered(some);
    return some.length > 0;
  }
}

/** Drops the string or number in which a JSON text is cut: `17` may be the beginning of `170`. */
function wholeTokensOf(beginning: string): string {
  return (/^(?:[^"]|"(?:[^"\\]|\\.)*")*/.exec(beginning)?.[0] ?? '').replace(/[\d.eE+-]+$/, '');
}

export function keysOf(items: readonly { readonly processInstanceKey: string }[]): readonly string[] {
  return [...new Set(items.map(({ processInstanceKey }) => processInstanceKey))];
}

/** Filters for what belongs to some instances and also fits `more`. */
export function ofInstances<const F extends object>(
  keys: readonly string[],
  more: F,
): readonly (F & { readonly processInstanceKey: { readonly $in: readonly string[] } })[] {
  return inPieces(keys).map(($in) => ({ ...more, processInstanceKey: { $in } }));
}

export function isRunning({ state }: Pick<Item<'processInstances'>, 'state'>): boolean {
  return state === 'ACTIVE' || state === 'SUSPENDED';
}

export function tooMany(what: string): Unanswered {
  const problem = `the value leads to more than ${BATCH_ITEMS_MAX} ${what}: if it is one customer's, first delete some with a batch operation`;
  return new Unanswered({ kind: 'invalid', problem });
}
