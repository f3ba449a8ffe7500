/**
 * Decides which cluster of a fleet (several clusters behind a proxy) a routing key belongs to. A routing key is a request id, a business
 * id, or the correlation key of a message. Its *owner* follows from a hash over the active clusters. An *era* is a time in which those
 * clusters and their weights, and so all owners, stay the same.
 *
 * A cluster *holds* a routing key while it has data for it, such as a running instance. That can outlast an era. To prevent duplicates, at
 * most one cluster may hold a routing key: only the owner begins to hold it, and only after all former owners have said that they do not.
 * The hash must never change, or clusters with different builds disagree.
 */
import { areSameWeights, compareScores, type Weights, weightOf } from './weighted-scores.ts';

/** The members of a cluster's list entry that decide which routing keys it owns or may still hold. */
export interface RoutingKeyHolder {
  readonly id: number;
  readonly state: string;
  readonly isForeign: boolean;
  /**
   * Earlier sets of owners, each with one bit for each cluster id. The cluster may still hold the routing keys that it owned in
   * one of them. {@link BEFORE_THE_FLEET} stands for the time when it was alone.
   */
  readonly formerSets: readonly number[];
  /** The weights that belong to each of `formerSets`. A set without an entry here had equal weights. */
  readonly formerWeights: readonly Weights[];
  /**
   * The hashes ({@link hashOf}) of routing keys that the cluster holds although others own them. They replace `formerSets` once the cluster
   * has checked all its routing keys.
   */
  readonly heldHashes: readonly number[];
}

/** The members of the list of clusters that decide who owns a routing key. */
export interface RoutingKeyHolders {
  readonly era: number;
  readonly ownerWeights: Weights;
  readonly clusters: readonly RoutingKeyHolder[];
}

const BEFORE_THE_FLEET = 0;
/** With more former sets than this, a cluster is asked about every routing key. */
const FORMER_SETS_MAX = 8;
/** The most `heldHashes` of a cluster, because each copy of the list carries them. A cluster with more keeps its former sets instead. */
export const HELD_HASHES_MAX = 2_000;
/** Added to the era by {@link claimedEra}. It is far above every real era, and still fits the contract's 32 bits. */
const WEIGHTED_ERAS = 2 ** 30;
const NAMED_CLUSTER = /^@(\d|1[0-5]):/;

/** What is needed of a routing key to find its owner. */
export interface HashedRoutingKey {
  readonly hash: number;
  /** The cluster that a prefix such as `@3:` names; -1 without such a prefix. */
  readonly namedCluster: number;
}

export function hashed(routingKey: string | HashedRoutingKey): HashedRoutingKey {
  return typeof routingKey === 'string'
    ? { hash: hashOf(routingKey), namedCluster: Number(NAMED_CLUSTER.exec(routingKey)?.[1] ?? -1) }
    : routingKey;
}

/**
 * The id of the cluster that owns a routing key; -1 if no cluster is active. A routing key such as `@3:a7f2` belongs to cluster 3 while
 * that is active.
 */
export function ownerOf(list: RoutingKeyHolders, routingKey: string | HashedRoutingKey): number {
  return ownerIn(ownerSet(list), list.ownerWeights, routingKey);
}

/**
 * The era that a proxy sends with a command, so that the cluster can check that both use the same list. It is offset if weights matter. A
 * proxy of an earlier release gets the list without its weights, and would ask the wrong clusters. That proxy sends the era without the
 * offset, so the clusters refuse its commands.
 */
export function claimedEra({ era, ownerWeights, clusters }: RoutingKeyHolders): number {
  return ownerWeights.length > 0 || clusters.some(({ formerWeights }) => formerWeights.length > 0) ? era + WEIGHTED_ERAS : era;
}

/** Whether a proxy has sent the partition's era without the offset, and so does not know the weights. */
export function lacksWeights(claimed: number, ofPartition: number | undefined): boolean {
  return claimed + WEIGHTED_ERAS === ofPartition;
}

/** The ids of the other clusters that may hold a routing key, ascending. A lost cluster holds nothing. */
export function formerOwnersOf(list: RoutingKeyHolders, routingKey: string): readonly number[] {
  const formers = list.clusters.filter((cluster) => mayHold(cluster, routingKey));
  if (formers.length === 0) return [];
  const owner = ownerOf(list, routingKey);
  return formers.map(({ id }) => id).filter((id) => id !== owner);
}

/** The string by which a message finds its cluster. Empty: any cluster can have it. */
export function routingKeyOfMessage(message: {
  readonly correlationKey: string;
  readonly messageId?: string;
  readonly requestId: string;
}): string {
  return message.correlationKey || message.messageId || message.requestId;
}

/** Returns the list `after` a change with its era and former sets. `before`: undefined when the fleet is founded. */
export function withEra<L extends RoutingKeyHolders>(before: RoutingKeyHolders | undefined, after: L): L {
  const ownersBefore = before === undefined ? 0 : ownerSet(before);
  const isNewEra = before !== undefined && (ownersBefore !== ownerSet(after) || !areSameWeights(before.ownerWeights, after.ownerWeights));
  const clusters = after.clusters.map((cluster) => {
    const { id, state, isForeign } = cluster;
    const known = before?.clusters.find((one) => one.id === id);
    if (isForeign || state === 'lost') return { ...cluster, formerSets: [], formerWeights: [], heldHashes: [] };
    if (known === undefined || known.state === 'lost') return { ...cluster, formerSets: [BEFORE_THE_FLEET], formerWeights: [] };
    return isNewEra && has(ownersBefore, id) ? { ...cluster, ...withFormerSet(cluster, ownersBefore, before.ownerWeights) } : cluster;
  });
  return { ...after, era: isNewEra ? Math.max(after.era, before.era + 1) : after.era, clusters };
}

type FormerSets = Pick<RoutingKeyHolder, 'formerSets' | 'formerWeights'>;

function withFormerSet({ id, formerSets, formerWeights }: RoutingKeyHolder, set: number, weights: Weights): FormerSets {
  const known = formerSets.map((_, index) => formerWeights[index] ?? []);
  if (known.some((one, index) => formerSets[index] === set && areSameWeights(one, weights))) return { formerSets, formerWeights };
  if (formerSets.length >= FORMER_SETS_MAX) return formerOwnerOfAll(id);
  return { formerSets: [...formerSets, set], formerWeights: weights.length === 0 ? formerWeights : [...known, weights] };
}

/** Former sets by which a cluster was the sole owner, so that it is asked about every routing key. */
export function formerOwnerOfAll(clusterId: number): FormerSets {
  return { formerSets: [1 << clusterId], formerWeights: [] };
}

/**
 * Returns the list after all partitions of a cluster have found that, in `era`, they hold no routing keys of others but those with these
 * hashes.
 */
export function settled<L extends RoutingKeyHolders>(list: L, clusterId: number, era: number, heldHashes: readonly number[] = []): L {
  if (era !== list.era) return list;
  const clusters = list.clusters.map((one) => (one.id === clusterId ? { ...one, formerSets: [], formerWeights: [], heldHashes } : one));
  return { ...list, clusters };
}

/**
 * Whether a cluster must be asked about the routing keys that it may hold. A cluster that joins again after a restore or a forced promotion
 * of its standby still holds those that it owned. A cluster that is new, or was declared lost, is asked only once it is active, so that no
 * call waits for a cluster that may never join.
 */
export function sharesRoutingKeys({ state, formerSets, heldHashes }: RoutingKeyHolder): boolean {
  if (state !== 'joining') return state === 'active' || state === 'draining';
  return heldHashes.length > 0 || formerSets.some((set) => set !== BEFORE_THE_FLEET);
}

function mayHold(cluster: RoutingKeyHolder, routingKey: string): boolean {
  const { id, formerSets, formerWeights, heldHashes } = cluster;
  if (!sharesRoutingKeys(cluster)) return false;
  if (heldHashes.length > 0 && heldHashes.includes(hashOf(routingKey))) return true;
  return formerSets.some((set, index) =>
    set === BEFORE_THE_FLEET ? !NAMED_CLUSTER.test(routingKey) : ownerIn(set, formerWeights[index] ?? [], routingKey) === id,
  );
}

/** One bit for the id of each cluster that owns routing keys. */
export function ownerSet({ clusters }: RoutingKeyHolders): number {
  let set = 0;
  for (const cluster of clusters) if (isOwnerOfRoutingKeys(cluster)) set |= 1 << cluster.id;
  return set;
}

export function isOwnerOfRoutingKeys({ state, isForeign }: RoutingKeyHolder): boolean {
  return state === 'active' && !isForeign;
}

function has(set: number, clusterId: number): boolean {
  return (set & (1 << clusterId)) !== 0;
}

/** Rendezvous hashing (Thaler and Ravishankar, 1998): a change of the set moves only routing keys of the clusters that come or go. */
function ownerIn(set: number, weights: Weights, routingKey: string | HashedRoutingKey): number {
  const order = orderOf(routingKey, weights);
  let owner = -1;
  for (let id = 0; set >>> id > 0; id++) if (has(set, id) && (owner < 0 || order(id, owner) < 0)) owner = id;
  return owner;
}

/**
 * Returns a function that sorts cluster ids for a routing key, the owner first. There are no ties, and a cluster that the routing key names
 * comes first.
 */
export function orderOf(routingKey: string | HashedRoutingKey, weights: Weights): (oneId: number, otherId: number) => number {
  const { hash, namedCluster: named } = hashed(routingKey);
  const scoreOf = (id: number): number => mix(hash ^ mix(id + 1));
  return (one, other) =>
    Number(other === named) - Number(one === named) ||
    compareScores(scoreOf(other), weightOf(weights, other), scoreOf(one), weightOf(weights, one));
}

/** FNV-1a over code points, as a signed 32-bit number. Half of a surrogate pair counts as what encoders put in its place. */
export function hashOf(routingKey: string): number {
  let hash = 0x811c9dc5 | 0;
  for (let index = 0; index < routingKey.length; index++) {
    const point = routingKey.codePointAt(index) ?? 0;
    if (point > 0xffff) index++;
    hash = Math.imul(hash ^ (point >= 0xd800 && point <= 0xdfff ? 0xfffd : point), 0x01000193);
  }
  return hash;
}

/** The finalizer of MurmurHash3. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return (second ^ (second >>> 16)) >>> 0;
}
