/** What follows from a change of the list for the owners of routing keys and the places of messages. */
import { entryOf, type FleetList } from '../../protocol/fleet-list.ts';
import { withPlaces } from '../../protocol/message-places.ts';
import { formerOwnerOfAll, withEra } from '../../protocol/routing-key-owner.ts';
import { DEFAULT_WEIGHT, weightOf } from '../../protocol/weighted-scores.ts';

/** Completes the list `after` a change, which has its version. Without places, a cluster may be unable to read weights. */
export function following(before: FleetList, after: FleetList): FleetList {
  if (after.hasPlaces) return withPlaces(before, withEra(before, after));
  const even = withEra(before, { ...after, ownerWeights: [], nextWeights: [] });
  const clusters = even.clusters.map((entry) => (entry.formerWeights.length === 0 ? entry : { ...entry, ...formerOwnerOfAll(entry.id) }));
  return withPlaces(before, { ...even, clusters });
}

/**
 * Lets the owners follow the weights of the entries. Only an operator's command with a weight begins that, never an upgrade,
 * because proxies of earlier releases cannot follow.
 */
export function withNextWeights(list: FleetList): FleetList {
  if (!list.hasPlaces) return list;
  const length = Math.max(list.nextWeights.length, ...list.clusters.map(({ id }) => id + 1));
  const weights = Array.from({ length }, (_, id) => {
    const entry = entryOf(list, id);
    return entry?.isForeign === false ? entry.weight : weightOf(list.nextWeights, id);
  });
  return { ...list, nextWeights: weights.slice(0, weights.findLastIndex((weight) => weight !== DEFAULT_WEIGHT) + 1) };
}
