/**
 * Decides in which clusters of a fleet the messages and the subscriptions of a correlation key meet. Each key ranks the clusters by a
 * weighted hash, and the first one is its *owner*. So that messages still correlate during an outage, elements subscribe in several
 * clusters. A cluster is a *place* of a key if it would own the key after the loss of one other cluster, or of one other site. So the
 * places are the owner, a deputy, and a second deputy if those two share a site.
 *
 * When clusters come and go, places must change without a message missing its subscription. So each cluster is ranked only against its
 * *rivals*, a set with one bit for each cluster id. With fewer rivals it is a place of more keys, and with no rivals it is a place of all
 * keys.
 *
 * - A new cluster takes keys away from the others. It becomes a rival of a cluster only after that one has searched for its *strays*: the
 *   keys for which it still holds something although it is no longer their place. Elements go on subscribing there for the strays.
 * - A cluster that leaves gives keys to the others. It stays in their `formerRivals`, so that they take no messages with those keys, until
 *   the waiting elements have subscribed there.
 * - New weights come into force in the same way. First, elements subscribe by both the old and the new weights. Then the new weights decide
 *   who takes messages, and elements also subscribe by the old ones in each cluster until it has searched for its strays.
 *
 * `test/simulation/fleet/places-model.ts` checks these rules.
 */
import { CLUSTERS_MAX, entryOf, type FleetEntry, type FleetList, isLinked } from './fleet-list.ts';
import { hashOf, orderOf, ownerSet } from './routing-key-owner.ts';
import { areSameWeights, type Weights } from './weighted-scores.ts';

/**
 * An extra bit for a set of rivals, above all cluster ids. It stands for the current weights while new ones are pending: like a rival, they
 * keep some keys away from a cluster.
 */
export const PRESENT_WEIGHTS = 1 << CLUSTERS_MAX;

/** A cluster that has not looked for its strays after so many changes of the weights gets all subscriptions. */
const STRAY_WEIGHTS_MAX = 4;

/** What a cluster reports about its strays and its subscriptions, for one version of the list of clusters. */
export interface PlaceFindings {
  /** Empty: it is still searching. `many`: there are too many to list. */
  readonly strays: '' | 'listed' | 'many';
  readonly strayHashes: readonly number[];
  /**
   * The other clusters that have become a place of further keys, and have not yet confirmed this cluster's subscriptions for those keys.
   */
  readonly copyingClusters: readonly number[];
}

export const PLACE_OF_ALL = { rivals: 0, formerRivals: 0, strayHashes: [], strayWeights: [], isUnsearched: false, placedAt: 0 } as const;

/** Whether an element that waits for a key subscribes in a cluster. */
export function getsSubscriptions(list: FleetList, entry: FleetEntry, key: string): boolean {
  const isPlaceBy = (weights: Weights): boolean => isPlaceAmong(list, entry, entry.rivals, weights, key);
  if (isPlaceBy(list.ownerWeights) || (isReweighing(list) && isPlaceBy(list.nextWeights)) || entry.strayWeights.some(isPlaceBy))
    return true;
  return entry.strayHashes.length > 0 && entry.strayHashes.includes(hashOf(key));
}

export function isReweighing({ ownerWeights, nextWeights }: FleetList): boolean {
  return !areSameWeights(ownerWeights, nextWeights);
}

/** Whether a cluster is a place of a key among the present owners. */
export function isPlace(list: FleetList, entry: FleetEntry, key: string): boolean {
  return isPlaceAmong(list, entry, ownerSet(list), list.ownerWeights, key);
}

/** Whether a cluster takes new messages with a key. */
export function takesMessages(list: FleetList, entry: FleetEntry, key: string): boolean {
  return isPlaceAmong(list, entry, takingRivals(list, entry), list.ownerWeights, key);
}

/** The ids of the active clusters that take the messages of a key, the owner first. None if the cluster `ownId` takes them. */
export function otherPlacesOf(list: FleetList, ownId: number, key: string): readonly number[] {
  const places = list.clusters.filter((entry) => isLinked(entry) && takesMessages(list, entry, key));
  if (places.some(({ id }) => id === ownId)) return [];
  const ids = places.filter(({ state }) => state === 'active').map(({ id }) => id);
  return ids.sort(orderOf(key, list.ownerWeights));
}

export function takingRivals(list: FleetList, entry: FleetEntry): number {
  return list.hasPlaces && isLinked(entry) ? ownerSet(list) | entry.formerRivals : 0;
}

/** Whether a cluster need not look for strays. */
export function isPlaced(list: FleetList, entry: FleetEntry): boolean {
  return !list.hasPlaces || (!needsSearch(list, entry) && entry.strayHashes.length === 0);
}

function needsSearch(list: FleetList, entry: FleetEntry): boolean {
  return entry.isUnsearched || entry.rivals !== rivalsIn(list, entry) || entry.strayWeights.length > 0;
}

/** Returns the list `after` with the rivals that follow from the change. `after` must already have its new version number. */
export function withPlaces(before: FleetList, after: FleetList): FleetList {
  const hasOtherSites = after.clusters.some(({ id, site }) => (entryOf(before, id)?.site ?? site) !== site);
  const replaced = areSameWeights(before.ownerWeights, after.ownerWeights) ? [] : [before.ownerWeights];
  const clusters = after.clusters.map((entry): FleetEntry => {
    if (!after.hasPlaces || entry.isForeign || entry.state === 'lost') return { ...entry, ...PLACE_OF_ALL };
    const known = entryOf(before, entry.id);
    const isNew = known === undefined || known.state === 'lost';
    const strayWeights = [...entry.strayWeights, ...replaced];
    const kept = strayWeights.length > STRAY_WEIGHTS_MAX ? 0 : entry.rivals;
    const rivals = isNew ? rivalsIn(after, entry) : decisive(kept & ownerSet(after));
    // Its strays are unknown: it may have taken messages outside the fleet, or under a list that this one does not follow from.
    const isUnknown = isNew || hasOtherSites || after.epoch !== before.epoch || known.joinedAt !== entry.joinedAt;
    const dropped = (known?.rivals ?? 0) & ~rivals;
    const hasFoundStrays = known?.isUnsearched === true && !entry.isUnsearched && entry.strayHashes.length > 0;
    return {
      ...entry,
      rivals,
      formerRivals: entry.formerRivals | dropped,
      strayHashes: rivals === 0 ? [] : entry.strayHashes,
      strayWeights: rivals === 0 ? [] : strayWeights,
      isUnsearched: rivals !== 0 && (entry.isUnsearched || isUnknown),
      placedAt: dropped !== 0 || hasFoundStrays || hasOtherSites ? after.version : entry.placedAt,
    };
  });
  return { ...after, clusters };
}

/** Returns the entries that the findings change. `findings` must cover all clusters that answer, and be for this version of the list. */
export function placedEntries(list: FleetList, findings: ReadonlyMap<number, PlaceFindings>): readonly FleetEntry[] {
  const copying = new Set([...findings.values()].flatMap(({ copyingClusters }) => copyingClusters));
  return list.clusters.flatMap((entry) => {
    const found = findings.get(entry.id);
    const searched = found && afterSearch(list, entry, found);
    const isCopied = entry.formerRivals !== 0 && !copying.has(entry.id);
    return searched === undefined && !isCopied ? [] : { ...entry, ...searched, ...(isCopied && { formerRivals: 0 }) };
  });
}

/**
 * Returns what a cluster's search changes in its entry. Stray hashes are replaced only when half of them are gone, because each change of
 * the list is written in all partitions.
 */
function afterSearch(list: FleetList, entry: FleetEntry, { strays, strayHashes }: PlaceFindings): Partial<FleetEntry> | undefined {
  if (strays === '' || isPlaced(list, entry)) return undefined;
  if (strays === 'many') return entry.isUnsearched ? { rivals: 0, isUnsearched: false } : undefined;
  const isNews = needsSearch(list, entry) || strayHashes.length <= entry.strayHashes.length / 2;
  return isNews ? { rivals: rivalsIn(list, entry), strayHashes, strayWeights: [], isUnsearched: false } : undefined;
}

function rivalsIn(list: FleetList, { id }: FleetEntry): number {
  return decisive(ownerSet(list) & ~(1 << id));
}

/** Returns 0 for a set of one: behind a single rival, a cluster is still the deputy, and so a place of every key. */
function decisive(set: number): number {
  return (set & (set - 1)) === 0 ? 0 : set;
}

/** Messages without a key go to any cluster. A rival that has left the list is at no site. */
function isPlaceAmong({ clusters }: FleetList, own: FleetEntry, rivals: number, weights: Weights, key: string): boolean {
  if (rivals === 0 || key === '') return true;
  const order = orderOf(key, weights);
  let ahead = 0;
  for (let id = 0; rivals >>> id > 0; id++) if ((rivals & (1 << id)) !== 0 && order(id, own.id) < 0) ahead |= 1 << id;
  if (decisive(ahead) === 0) return true;
  const site = clusters.find(({ id }) => (ahead & (1 << id)) !== 0)?.site ?? '';
  if (site === '' || site === own.site) return false;
  return clusters.reduce((left, entry) => (entry.site === site ? left & ~(1 << entry.id) : left), ahead) === 0;
}
