/**
 * Finds the later keys of instances that have moved to another partition or cluster, and of their parts: elements, jobs, incidents,
 * variables and so on. A move gives them all new keys. A trail is the list of keys that one item has had, a step is one hop in it, and a
 * place is where the instance was between two moves.
 *
 * The source's history names the next key of an instance, but not those of its parts. While the instance runs, its engine knows their
 * present keys, even if the source is gone. After it has ended, parts are matched by their order, which a move preserves.
 */
import { partitionOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { QueryOptions, QueryProblem } from '../../../downstream/read-model/queries.ts';
import { allItems } from '../../../downstream/read-model/whole-searches.ts';
import type { Refusal } from '../../../gateway/service/requests/refusal.ts';
import { followKeys } from '../../../gateway/service/routing/moved-keys.ts';
import type { HistoryContext } from '../operation.ts';
import { ENDED_BY_MOVE, type Movable, type NamedKey, OWN_KEYS, type Trail } from './moved-filters.ts';
import type { MovedHistories } from './moved-histories.ts';

/** Most moves of one key that are followed. */
const MOVES_MAX = 100;
/** Most keys of one query that need a look-up of their own, and how many of those run at a time. */
const LOOKUPS_MAX = 1_000;
const LOOKUPS_AT_ONCE = 20;
/** Keys in one query to the history. */
const KEYS_PER_QUERY = 5_000;
/** Most items that are read for one step. An instance with more open elements does not move. */
const ITEMS_MAX = 20_000;

type Row = Readonly<Record<string, unknown>>;

interface Step {
  readonly key: string;
  readonly movedAt?: string;
  /** Set if an engine has named the key. An engine knows only the present key, so the step may skip several moves. */
  readonly maySkip?: boolean;
}

/** A part of an instance that has left. */
interface Part {
  readonly collection: Movable;
  readonly row: Row;
  readonly instance: Row;
}

/** Says why the later keys are not known. */
export class LostTrail extends Error {
  readonly problem: QueryProblem;

  constructor(problem: QueryProblem) {
    super(problem.problem);
    this.problem = problem;
  }
}

/** The trails of the keys of one request. Its methods throw {@link LostTrail}. */
export class MovedTrails {
  readonly #histories: MovedHistories;
  readonly #context: HistoryContext;
  readonly #options: QueryOptions;
  readonly #steps = new Map<string, Step>();
  /** Keys that no history and no engine knows. */
  readonly #unknown = new Set<string>();
  #lookups = 0;

  constructor(histories: MovedHistories, context: HistoryContext, { after, timeoutMs, signal, visible, asker, isPartial }: QueryOptions) {
    this.#histories = histories;
    this.#context = context;
    this.#options = { after, timeoutMs, signal, visible, asker, isPartial };
  }

  of(key: string): Trail {
    const [keys, movedAt] = [[key], [] as string[]];
    for (let step = this.#steps.get(key); step !== undefined; step = this.#steps.get(step.key)) {
      if (keys.push(step.key) > MOVES_MAX + 1)
        throw new LostTrail({ kind: 'invalid', problem: `the key ${key} is more than ${MOVES_MAX} moves old: use ${step.key}` });
      if (step.movedAt !== undefined) movedAt.push(step.movedAt);
    }
    return { keys, movedAt };
  }

  present(key: string): string {
    return this.of(key).keys.at(-1) ?? key;
  }

  /**
   * Follows keys to where they are now. Resolves with whether any has moved since the last call.
   * `withPlaces`: also finds the keys in between.
   */
  async advance(named: readonly Pick<NamedKey, 'key' | 'owners'>[], withPlaces: boolean): Promise<boolean> {
    const before = this.#steps.size;
    for (const owners of new Set(named.map((one) => one.owners))) {
      let keys = named.filter((one) => one.owners === owners).map(({ key }) => key);
      while (keys.length > 0) {
        const ends = [...new Set(keys.map((key) => this.present(key)))].filter((key) => !this.#unknown.has(key));
        await this.#step(owners, ends);
        const skipping = withPlaces ? ends.filter((key) => this.#steps.get(key)?.maySkip) : [];
        for (const collection of owners) await this.#fillGaps(collection, skipping);
        await this.#include(ends.flatMap((key) => this.#steps.get(key)?.key ?? []));
        const moved = new Set(ends.flatMap((key) => (this.#steps.has(key) ? [this.present(key)] : [])));
        keys = keys.filter((key) => moved.has(this.present(key)));
      }
    }
    return this.#steps.size > before;
  }

  /** The elements that were open when an instance left under this key. */
  async movedElements(processInstanceKey: string): Promise<readonly Row[]> {
    const endDate = this.#steps.get(processInstanceKey)?.movedAt;
    return endDate === undefined ? [] : await this.#all('elementInstances', { processInstanceKey, state: 'TERMINATED', endDate });
  }

  async #step(owners: readonly Movable[], keys: readonly string[]): Promise<void> {
    const missing = new Set(keys);
    for (const collection of owners) {
      const rows = await this.#having(collection, OWN_KEYS[collection], [...missing]);
      for (const row of rows) missing.delete(keyOf(collection, row));
      if (collection === 'processInstances') for (const row of rows.filter(({ movedToKey }) => movedToKey)) this.#noteLeft(row);
      else await this.#stepParts(collection, rows);
    }
    if (missing.size > 0) await this.#stepMissing([...missing], owners.includes('processInstances'));
  }

  #noteLeft({ processInstanceKey, movedToKey, endDate }: Row): void {
    this.#steps.set(String(processInstanceKey), { key: String(movedToKey), movedAt: String(endDate) });
  }

  async #stepParts(collection: Movable, rows: readonly Row[]): Promise<void> {
    const ended = rows.filter((row) => row['processInstanceKey'] !== null && mayHaveLeft(collection, row));
    const instances = await this.#having('processInstances', 'processInstanceKey', [...new Set(ended.map(instanceKeyOf))]);
    const left = new Map(instances.filter(({ movedToKey }) => movedToKey).map((row) => [instanceKeyOf(row), row]));
    const parts = ended.flatMap((row) => {
      const instance = left.get(instanceKeyOf(row));
      return instance !== undefined && mayHaveLeft(collection, row, instance) ? [{ collection, row, instance }] : [];
    });
    await this.#include(parts.map(({ instance }) => String(instance['movedToKey'])));
    await this.#each(parts, async (part) => {
      const key = keyOf(collection, part.row);
      const located = isKnownToEngines(collection) ? await this.#locate(String(part.instance['rootProcessInstanceKey']), key) : undefined;
      const maySkip = typeof located === 'string';
      const next = maySkip ? located : await this.#counterpart(part);
      if (next !== undefined) this.#steps.set(key, { key: next, movedAt: String(part.instance['endDate']), maySkip });
    });
  }

  /** Inserts the places that the steps of these keys skip, from the last one back. Their histories hold the items that ended there. */
  async #fillGaps(collection: Movable, keys: readonly string[]): Promise<void> {
    const steps = keys.map((key) => ({ key, next: this.#steps.get(key)?.key ?? key }));
    const cameFrom = await this.#cameFrom(
      collection,
      steps.map(({ next }) => next),
    );
    const gaps = steps.flatMap(({ key, next }) => {
      const from = cameFrom.get(next);
      return from === undefined || isPlaceOf(BigInt(key), BigInt(from)) ? [] : [{ key, next, from }];
    });
    const skipped = [...new Set(gaps.map(({ from }) => from))];
    await this.#include(skipped);
    const narrowed: string[] = [];
    await inGroups(await this.#having('processInstances', 'processInstanceKey', skipped), async (instance) => {
      const own = gaps.filter(({ from }) => from === instanceKeyOf(instance));
      const formers = await this.#formerKeys(
        collection,
        instance,
        own.map(({ next }) => next),
      );
      for (const [index, { key, next }] of own.entries()) {
        const former = formers[index];
        if (former === undefined || former === key) continue;
        this.#steps.set(former, { key: next, movedAt: String(instance['endDate']) });
        this.#steps.set(key, { ...this.#steps.get(key), key: former });
        narrowed.push(key);
      }
    });
    if (narrowed.length > 0) await this.#fillGaps(collection, narrowed);
  }

  /** By the key of an item: the key that its instance had before it arrived. */
  async #cameFrom(collection: Movable, keys: readonly string[]): Promise<ReadonlyMap<string, string | undefined>> {
    await this.#include(keys);
    const rows = await this.#having(collection, OWN_KEYS[collection], keys);
    const instances = await this.#having('processInstances', 'processInstanceKey', [...new Set(rows.map(instanceKeyOf))]);
    const from = new Map(
      instances.filter(({ movedFromKey }) => movedFromKey).map((row) => [instanceKeyOf(row), String(row['movedFromKey'])]),
    );
    return new Map(rows.map((row) => [keyOf(collection, row), from.get(instanceKeyOf(row))]));
  }

  /** Returns the key that each of these parts had in `instance`, which has moved away: the key there that leads to the same present key. */
  async #formerKeys(collection: Movable, instance: Row, keys: readonly string[]): Promise<readonly (string | undefined)[]> {
    const ended = ENDED_BY_MOVE[collection];
    const uncaught = collection === 'jobs' ? [{ state: 'ERROR_THROWN' }] : [];
    const open = ended && { $or: [{ [ended.time]: instance['endDate'] }, ...uncaught] };
    const left = (await this.#all(collection, { processInstanceKey: instanceKeyOf(instance), ...open })).map((row) =>
      keyOf(collection, row),
    );
    const present = await this.#locateAll(String(instance['rootProcessInstanceKey']), [...left, ...keys]);
    if (isProblem<Refusal>(present)) throw new LostTrail({ kind: 'unavailable', problem: present.problem });
    const formers = new Map(left.map((key, index) => [present[index], key]));
    return present.slice(left.length).map((key) => formers.get(key));
  }

  /** Finds a part's key at the target by its rank: parts that have arrived have the instance's lowest keys, in their former order. */
  async #counterpart({ collection, row, instance }: Part): Promise<string | undefined> {
    const [owner, shared] = SIBLINGS[collection] ?? ['elementInstanceKey'];
    const nextOwner = await this.#nextScope(String(row[owner]), instance);
    if (nextOwner === undefined) return undefined;
    // A migration can change the id of an element, but not its type.
    const name = shared === 'elementId' && (await this.#wasMigratedAtTarget(instance)) ? 'type' : shared;
    const alike = name === undefined ? {} : { [name]: row[name] };
    const ended = ENDED_BY_MOVE[collection];
    // A loop can leave many finished elements behind, so only those that ended at the same time are read.
    const open = collection === 'elementInstances' && ended ? { [ended.time]: row[ended.time] } : {};
    const siblings = await this.#all(collection, { [owner]: row[owner], ...alike, ...open });
    const rank = siblings
      .filter((one) => mayHaveLeft(collection, one, instance))
      .findIndex((one) => keyOf(collection, one) === keyOf(collection, row));
    const arrived = rank < 0 ? undefined : (await this.#all(collection, { [owner]: nextOwner, ...alike }, rank + 1))[rank];
    return arrived && keyOf(collection, arrived);
  }

  async #wasMigratedAtTarget(instance: Row): Promise<boolean> {
    const [next = instance] = await this.#all('processInstances', { processInstanceKey: instance['movedToKey'] });
    return ['processDefinitionId', 'processDefinitionVersion'].some((field) => next[field] !== instance[field]);
  }

  async #nextScope(key: string, instance: Row): Promise<string | undefined> {
    if (key === instanceKeyOf(instance)) return String(instance['movedToKey']);
    const [row] = await this.#all('elementInstances', { elementInstanceKey: key });
    return row && mayHaveLeft('elementInstances', row, instance)
      ? await this.#counterpart({ collection: 'elementInstances', row, instance })
      : undefined;
  }

  /** Follows keys that no history has: the source may have been removed, or have deleted the instance from its history. */
  async #stepMissing(keys: readonly string[], mayBeInstances: boolean): Promise<void> {
    let doubt: string | undefined;
    const partial: QueryOptions = {
      isPartial: true,
      onMissing: (missing) => void (doubt ??= missing.find(({ cause }) => cause === 'unavailable')?.reason),
    };
    for (const row of mayBeInstances ? await this.#having('processInstances', 'movedFromKey', keys, partial) : [])
      this.#steps.set(String(row['movedFromKey']), { key: instanceKeyOf(row) });
    const others = keys.filter((key) => !this.#steps.has(key));
    if (others.length === 0) return;
    // Asking the engines writes a command to each partition, so do it only if some running instance may have arrived by a move.
    const running = { movedFromKey: { $exists: true }, state: { $in: ['ACTIVE', 'SUSPENDED'] } };
    const mayBeAbroad = ((await this.#context.otherClusters?.())?.size ?? 0) > 0;
    const mayHaveMoved = mayBeAbroad || (await this.#all('processInstances', running, 1, partial)).length > 0;
    await this.#each(mayHaveMoved ? others : [], async (key) => {
      const located = await this.#locate(key, key);
      if (typeof located === 'string') this.#steps.set(key, { key: located, maySkip: true });
      else doubt ??= located?.problem;
    });
    const unknown = others.filter((key) => !this.#steps.has(key));
    for (const key of unknown) this.#unknown.add(key);
    if (doubt === undefined || this.#options.isPartial === true) return;
    for (const key of unknown.slice(0, LOOKUPS_AT_ONCE))
      if (await this.#histories.lacksIssuerOf(key))
        throw new LostTrail({ kind: 'unavailable', problem: `the key ${key} may have moved to a place that cannot be asked: ${doubt}` });
  }

  /** Asks the engines for the present key of a part of a running instance. Undefined: they know no other. */
  async #locate(root: string, key: string): Promise<string | Refusal | undefined> {
    const found = await this.#locateAll(root, [key]);
    return isProblem<Refusal>(found) ? found : found.find((present) => present !== key);
  }

  async #locateAll(root: string, keys: readonly string[]): Promise<readonly string[] | Refusal> {
    const { repairs, timers, random } = this.#context.gateway;
    const isOver = (): boolean => this.#options.signal?.aborted === true;
    const parts = keys.map((key) => ({ elementInstanceKey: BigInt(key) }));
    const found = await followKeys({ parts }, BigInt(root), { locate: repairs.locate, timers, random, isOver });
    if (found === undefined || isProblem<Refusal>(found)) return found ?? keys;
    return found.request.parts.map(({ elementInstanceKey }) => String(elementInstanceKey));
  }

  async #include(keys: readonly string[]): Promise<void> {
    const refusal = await this.#histories.include(keys);
    if (refusal !== undefined)
      throw new LostTrail({ kind: 'unavailable', problem: `an instance has moved to a place that cannot be asked: ${refusal.problem}` });
  }

  async #each<T>(all: readonly T[], lookUp: (one: T) => Promise<void>): Promise<void> {
    this.#lookups += all.length;
    if (this.#lookups > LOOKUPS_MAX)
      throw new LostTrail({
        kind: 'invalid',
        problem: `the filter has more than ${LOOKUPS_MAX} keys that may have moved: ask in several parts`,
      });
    await inGroups(all, lookUp);
  }

  async #having(collection: Movable, field: string, keys: readonly string[], more?: QueryOptions): Promise<readonly Row[]> {
    const rows: Row[] = [];
    for (let from = 0; from < keys.length; from += KEYS_PER_QUERY)
      rows.push(...(await this.#all(collection, { [field]: { $in: keys.slice(from, from + KEYS_PER_QUERY) } }, ITEMS_MAX, more)));
    return rows;
  }

  async #all(collection: Movable, filter: Row, max = ITEMS_MAX, more?: QueryOptions): Promise<readonly Row[]> {
    const options = this.#histories.awaiting({ ...this.#options, ...more });
    const found = await allItems(this.#histories.readModel(), collection, { filter }, max, options);
    if (isProblem<QueryProblem>(found)) throw new LostTrail(found);
    return found;
  }
}

/**
 * The siblings among which a part is ranked: the field with their scope, and a field that they share. Default: the items of its element.
 */
const SIBLINGS: { readonly [C in Movable]?: readonly [owner: string, name?: string] } = {
  elementInstances: ['processInstanceKey', 'elementId'],
  variables: ['scopeKey', 'name'],
  // A move to another cluster replaces subscriptions with copies, whose order can differ, so they are matched by name.
  messageSubscriptions: ['elementInstanceKey', 'messageName'],
};

/** Engines remember only the keys that commands can name. A subscription's key would lead to a copy, which no history has. */
function isKnownToEngines(collection: Movable): boolean {
  return collection !== 'variables' && collection !== 'messageSubscriptions';
}

/**
 * Whether a part's key was issued where the instance had this key, and not in an earlier stay: an instance that returns gets higher keys.
 */
function isPlaceOf(part: bigint, instance: bigint): boolean {
  return partitionOfKey(part) === partitionOfKey(instance) && instance <= part;
}

async function inGroups<T>(all: readonly T[], lookUp: (one: T) => Promise<void>): Promise<void> {
  for (let from = 0; from < all.length; from += LOOKUPS_AT_ONCE) await Promise.all(all.slice(from, from + LOOKUPS_AT_ONCE).map(lookUp));
}

/** Whether an item looks like one that a move has ended, or that the move of this instance has. */
export function mayHaveLeft(collection: Movable, row: Row, instance?: Row): boolean {
  if (collection === 'processInstances') return Boolean(row['movedToKey']);
  const ended = ENDED_BY_MOVE[collection];
  // A variable shows no end, and a job with an uncaught error shows one although it waits behind its incident.
  if (ended === undefined || row['state'] === 'ERROR_THROWN') return true;
  if (row[ended.state[0]] !== ended.state[1]) return false;
  if (instance === undefined || row[ended.time] === instance['endDate']) return true;
  // After a change of the fleet, the source closes the subscriptions once more, which gives them a later time.
  return collection === 'messageSubscriptions' && String(row[ended.time]) > String(instance['endDate']);
}

function keyOf(collection: Movable, row: Row): string {
  return String(row[OWN_KEYS[collection]]);
}

function instanceKeyOf(row: Row): string {
  return String(row['processInstanceKey']);
}
