/**
 * Finds the runs that have moved during a bulk call. Such a run gets a new key and place in the history, so the call's pages can miss
 * it. These pages follow them, and their token has the last key that was seen in each partition.
 */
import { partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter } from '../../../downstream/read-model/questions.ts';
import { both } from '../../../downstream/read-model/whole-searches.ts';
import type { Refusal } from '../refusal.ts';
import type { RunHistory } from './run-history.ts';

/** A run that moves more often during one call is left. */
const MOVES_MAX = 100;

type Arrival = Item<'processInstances'>;

interface Arrived {
  readonly runs: readonly Item<'runs'>[];
  /** Where the next page begins. Undefined: there is none. */
  readonly seenKeys: readonly string[] | undefined;
}

export async function hasArrivals(history: RunHistory, filter: Filter<'runs'>, lastKeys: readonly string[]): Promise<boolean | Refusal> {
  const arrivals = lastKeys.length === 0 ? [] : await history.arrivals(filter, beyond(lastKeys), 1);
  return isProblem<Refusal>(arrivals) ? arrivals : arrivals.length > 0;
}

/** `lastKeys`: the newest run of each partition when the call began. Only an empty page is the last, because a run can move again. */
export async function pageOfArrived(
  history: RunHistory,
  filter: Filter<'runs'>,
  { lastKeys, seenKeys }: { readonly lastKeys: readonly string[]; readonly seenKeys: readonly string[] },
  limit: number,
): Promise<Arrived | Refusal> {
  const arrivals = await history.arrivals(filter, beyond(seenKeys), limit);
  if (isProblem<Refusal>(arrivals)) return arrivals;
  if (arrivals.length === 0) return { runs: [], seenKeys: undefined };
  const $in = await enqueuedEarlier(history, filter, arrivals, lastKeys);
  if (isProblem<Refusal>($in)) return $in;
  const runs = $in.length === 0 ? [] : await history.all(both<'runs'>(filter, { processInstanceKey: { $in } }), $in.length);
  if (isProblem<Refusal>(runs)) return runs;
  return { runs, seenKeys: [...byPartition([...seenKeys, ...arrivals.map(({ processInstanceKey }) => processInstanceKey)]).values()] };
}

/** The keys of the arrivals that had one up to `lastKeys` before. */
async function enqueuedEarlier(
  history: RunHistory,
  filter: Filter<'runs'>,
  arrivals: readonly Arrival[],
  lastKeys: readonly string[],
): Promise<readonly string[] | Refusal> {
  const last = byPartition(lastKeys);
  const isEarlier = (key: string): boolean => BigInt(key) <= BigInt(last.get(partitionOfKey(BigInt(key))) ?? 0);
  const earlier: string[] = [];
  let traces = arrivals.map(({ processInstanceKey: key, movedFromKey }) => ({ key, formerKey: movedFromKey ?? key }));
  for (let moves = 0; moves < MOVES_MAX; moves++) {
    earlier.push(...traces.filter(({ formerKey }) => isEarlier(formerKey)).map(({ key }) => key));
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

/** The keys above `keys`, and all keys of the other partitions. */
function beyond(keys: readonly string[]): Filter<'processInstances'> {
  const sorted = [...byPartition(keys)].sort(([one], [other]) => one - other);
  const starts = sorted.map(([partition]) => ({ $lt: String(wireKey(partition, 0)) }));
  const ends = [{}, ...sorted.map(([, $gt]) => ({ $gt }))];
  return { $or: ends.map((end, index) => ({ processInstanceKey: { ...end, ...starts[index] } })) };
}
