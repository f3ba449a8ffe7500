/**
 * Keeps paging correct when runs (enqueued jobs) move to another partition during a list or a bulk call. A moved run gets a new key and a
 * new row in the history (an *arrival*), and its former row points there by `nextKey`. So the call's pages could miss the run, or have it
 * twice. To prevent that, a run keeps the *place* in the sort order that its former row has. `lastKeys` are the keys of the newest run of
 * each partition when the call began, so arrivals during the call have higher keys.
 */
import { partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, Page, Search } from '../../../downstream/read-model/queries.ts';
import { both } from '../../../downstream/read-model/whole-searches.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { RunHistory } from './run-history.ts';

/** A run that moves more often during one call is left out. */
const MOVES_MAX = 100;

type Arrival = Item<'processInstances'>;
type Run = Item<'runs'>;

interface Arrived {
  readonly runs: readonly Item<'runs'>[];
  /** Where the next page begins. Undefined: there is none. */
  readonly seenKeys: readonly string[] | undefined;
}

export async function hasArrivals(history: RunHistory, filter: Filter<'runs'>, lastKeys: readonly string[]): Promise<boolean | Refusal> {
  const arrivals = lastKeys.length === 0 ? [] : await history.arrivals(filter, beyond(lastKeys), 1);
  return isProblem<Refusal>(arrivals) ? arrivals : arrivals.length > 0;
}

/** A page, and its runs by the keys that they have in it. */
export interface PlacedRuns {
  readonly page: Page<'runs'>;
  readonly runs: ReadonlyMap<string, Run>;
}

export function placedAsFound(page: Page<'runs'>): PlacedRuns {
  return { page, runs: new Map(page.items.map((run) => [run.processInstanceKey, run])) };
}

/** Searches so that a run which has moved meanwhile is in the place that it had before. So all pages together have it once. */
export async function searchInFormerPlaces(
  history: RunHistory,
  search: Search<'runs'> & { readonly filter: Filter<'runs'> },
  lastKeys: readonly string[],
): Promise<PlacedRuns | Refusal> {
  const found = await history.search(search);
  if (isProblem<Refusal>(found)) return found;
  const haveMoved = (lastKeys.length > 1 || history.partitionCount > 1) && (await hasArrivals(history, search.filter, lastKeys));
  if (haveMoved !== true) return haveMoved || placedAsFound(found);
  const { tenantId, processDefinitionId, tags } = search.filter;
  const { $or: _upToLastKeys, ...filter } = search.filter;
  const orFormer = { tenantId, processDefinitionId, tags, $or: [filter, { nextKey: { $exists: true } }] };
  const page = await history.search({ ...search, filter: both<'runs'>(orFormer, upTo(lastKeys)) }, false);
  if (isProblem<Refusal>(page)) return page;
  const runs = await presentRuns(history, orFormer, placedAsFound(page).runs, lastKeys);
  return isProblem<Refusal>(runs) ? runs : { page, runs };
}

/**
 * Replaces former rows with the rows that their runs have now. It drops runs that were retried, had moved before the call, or do not match.
 */
async function presentRuns(
  history: RunHistory,
  orFormer: Filter<'runs'>,
  rows: PlacedRuns['runs'],
  lastKeys: readonly string[],
): Promise<PlacedRuns['runs'] | Refusal> {
  const runs = new Map(rows);
  const formerOnes = () => [...runs].filter(([, run]) => run.nextKey !== null);
  for (let [moves, former] = [0, formerOnes()]; former.length > 0; [moves, former] = [moves + 1, formerOnes()]) {
    const movedFromKey = { $in: former.map(([, run]) => run.processInstanceKey) };
    const arrivals = moves < MOVES_MAX ? await history.arrivals(orFormer, { ...beyond(lastKeys), movedFromKey }, former.length) : [];
    if (isProblem<Refusal>(arrivals)) return arrivals;
    const $in = arrivals.map(({ processInstanceKey }) => processInstanceKey);
    const later = $in.length === 0 ? [] : await history.all({ ...orFormer, processInstanceKey: { $in } }, $in.length);
    if (isProblem<Refusal>(later)) return later;
    const byKey = new Map<string | null, Run>(later.map((run) => [run.processInstanceKey, run]));
    for (const [place, { nextKey }] of former) {
      const next = byKey.get(nextKey);
      if (next === undefined) runs.delete(place);
      else runs.set(place, next);
    }
  }
  return runs;
}

interface Walk {
  readonly lastKeys: readonly string[];
  /** The last key that earlier pages have seen in each partition. */
  readonly seenKeys: readonly string[];
  /** true: only the runs that {@link searchInFormerPlaces} may have missed, because the history has lost their former row. */
  readonly onlyPlaceless: boolean;
}

/**
 * One page of the runs that existed at the start of the call and have moved since. Only an empty page is the last, as a run can move again.
 */
export async function pageOfArrived(
  history: RunHistory,
  filter: Filter<'runs'>,
  { lastKeys, seenKeys, onlyPlaceless }: Walk,
  limit: number,
): Promise<Arrived | Refusal> {
  const arrivals = await history.arrivals(filter, beyond(seenKeys), limit);
  if (isProblem<Refusal>(arrivals)) return arrivals;
  if (arrivals.length === 0) return { runs: [], seenKeys: undefined };
  const earlier = await enqueuedEarlier(history, filter, arrivals, lastKeys);
  if (isProblem<Refusal>(earlier)) return earlier;
  const formerKeys = onlyPlaceless ? earlier.map(({ formerKey }) => formerKey) : [];
  const places = formerKeys.length === 0 ? [] : await history.all({ processInstanceKey: { $in: formerKeys } }, formerKeys.length);
  if (isProblem<Refusal>(places)) return places;
  const placed = new Set(places.map(({ processInstanceKey }) => processInstanceKey));
  const $in = earlier.filter(({ formerKey }) => !placed.has(formerKey)).map(({ key }) => key);
  const runs = $in.length === 0 ? [] : await history.all(both<'runs'>(filter, { processInstanceKey: { $in } }), $in.length);
  if (isProblem<Refusal>(runs)) return runs;
  return { runs, seenKeys: [...byPartition([...seenKeys, ...arrivals.map(({ processInstanceKey }) => processInstanceKey)]).values()] };
}

interface Trace {
  readonly key: string;
  readonly formerKey: string;
}

/** The arrivals whose runs existed when the call began: one of their former keys is within `lastKeys`. */
async function enqueuedEarlier(
  history: RunHistory,
  filter: Filter<'runs'>,
  arrivals: readonly Arrival[],
  lastKeys: readonly string[],
): Promise<readonly Trace[] | Refusal> {
  const last = byPartition(lastKeys);
  const isEarlier = (key: string): boolean => BigInt(key) <= BigInt(last.get(partitionOfKey(BigInt(key))) ?? 0);
  const earlier: Trace[] = [];
  let traces = arrivals.map(({ processInstanceKey: key, movedFromKey }) => ({ key, formerKey: movedFromKey ?? key }));
  for (let moves = 0; moves < MOVES_MAX; moves++) {
    earlier.push(...traces.filter(({ formerKey }) => isEarlier(formerKey)));
    const $in = traces.map(({ formerKey }) => formerKey).filter((key) => !isEarlier(key));
    if ($in.length === 0) break;
    const former = await history.arrivals(filter, { processInstanceKey: { $in } }, $in.length);
    if (isProblem<Refusal>(former)) return former;
    const before = new Map(former.map(({ processInstanceKey, movedFromKey }) => [processInstanceKey, movedFromKey]));
    traces = traces.flatMap(({ key, formerKey }) => {
      const next = before.get(formerKey);
      return next ? [{ key, formerKey: next }] : [];
    });
  }
  return earlier;
}

/** The last of `keys` in each partition. */
function byPartition(keys: readonly string[]): ReadonlyMap<number, string> {
  return new Map(keys.map((key) => [partitionOfKey(BigInt(key)), key]));
}

export function upTo(lastKeys: readonly string[]): Filter<'runs'> {
  return { $or: lastKeys.map(($lte) => ({ processInstanceKey: { $gte: String(wireKey(partitionOfKey(BigInt($lte)), 0)), $lte } })) };
}

/** The keys above `keys`, and all keys of the other partitions. */
function beyond(keys: readonly string[]): Filter<'processInstances'> {
  const sorted = [...byPartition(keys)].sort(([one], [other]) => one - other);
  const starts = sorted.map(([partition]) => ({ $lt: String(wireKey(partition, 0)) }));
  const ends = [{}, ...sorted.map(([, $gt]) => ({ $gt }))];
  return { $or: ends.map((end, index) => ({ processInstanceKey: { ...end, ...starts[index] } })) };
}
