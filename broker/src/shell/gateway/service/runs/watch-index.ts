/**
 * An inverted index of watches (streams of the runs that match a filter), to find those that a changed run may concern. A run has *traits*,
 * such as `queue mail`. A filter has *demands*: lists of traits, of each of which a run must have one.
 */
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, QueryOptions } from '../../../downstream/read-model/queries.ts';

/** The fields by which a filter is ruled out. Those that tell most runs apart come first. */
const FIELDS = ['tags', 'processDefinitionId', 'queue', 'state', 'tenantId'] as const;
/** The trait that every run has. Watches without demands are indexed under it. */
const ANY = '';

/** A matching run has at least one trait of each list. */
export type Demands = readonly (readonly string[])[];

export function traitsOf(run: Pick<Item<'runs'>, (typeof FIELDS)[number]>): readonly string[] {
  return [ANY, ...FIELDS.flatMap((field) => [run[field]].flat().map((value) => `${field} ${value}`))];
}

/** The demands of a filter and of the caller's rules. Only equality, `$in` and tags are used, so a match is a candidate and not certain. */
export function demandsOf(filter: Filter<'runs'>, visible: QueryOptions['visible']): Demands {
  const processes = visible?.every(({ processIds }) => processIds !== undefined)
    ? visible.flatMap(({ processIds = [] }) => processIds)
    : [];
  return FIELDS.flatMap((field) => {
    const condition: unknown = filter[field];
    const lists = [condition ?? []].flat().map((one) => (typeof one === 'string' ? [one] : ((one as { $in?: string[] }).$in ?? [])));
    if (field === 'processDefinitionId') lists.push(processes);
    return lists.filter((some) => some.length > 0).map((some) => some.map((value) => `${field} ${value}`));
  });
}

export class WatchIndex<Watch extends { readonly demands: Demands }> {
  readonly #all = new Set<Watch>();
  /** By each trait of their first demand. */
  readonly #byTrait = new Map<string, Set<Watch>>();

  get all(): ReadonlySet<Watch> {
    return this.#all;
  }

  add(watch: Watch): void {
    this.#all.add(watch);
    for (const trait of watch.demands[0] ?? [ANY]) this.#byTrait.set(trait, (this.#byTrait.get(trait) ?? new Set()).add(watch));
  }

  delete(watch: Watch): void {
    this.#all.delete(watch);
    for (const trait of watch.demands[0] ?? [ANY]) {
      const watches = this.#byTrait.get(trait);
      if (watches?.delete(watch) && watches.size === 0) this.#byTrait.delete(trait);
    }
  }

  *concernedBy(traits: readonly string[]): Generator<Watch> {
    for (const trait of traits)
      for (const watch of this.#byTrait.get(trait) ?? [])
        if (watch.demands.every((some) => some.some((one) => traits.includes(one)))) yield watch;
  }
}
