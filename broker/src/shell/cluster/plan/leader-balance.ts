/**
 * Decides which partitions a leader hands over: to a broker of a better rank (the preferred zone first, a witness last), or so that brokers
 * of the same rank lead equally many.
 */
import { LEADER_RANKS, type LeaderRank } from '../../../core/membership/properties.ts';

/** A partition that this broker leads, and the brokers that could lead it now. */
export interface LedPartition {
  readonly partitionId: number;
  readonly candidates: readonly number[];
}

/** A partition and the node id of its next leader. */
export interface HandOver {
  readonly partitionId: number;
  readonly to: number;
}

/** The leaders of a cluster as one broker sees them. */
export interface Leadership {
  readonly nodeId: number;
  readonly own: readonly LedPartition[];
  /** Number of partitions that each broker leads, by node id. */
  readonly led: ReadonlyMap<number, number>;
  rankOf(nodeId: number): LeaderRank;
}

/** Lower for a broker that should lead before others. */
export function orderOf(rank: LeaderRank): number {
  return LEADER_RANKS.indexOf(rank);
}

/** Returns a hand-over for each partition that a broker of a better rank can lead. */
export function toBetterRanks({ nodeId, own, led, rankOf }: Leadership): readonly HandOver[] {
  const loads = new Map(led);
  const order = (node: number): number => orderOf(rankOf(node));
  return own.flatMap(({ partitionId, candidates }) => {
    const better = candidates.filter((node) => order(node) < order(nodeId));
    const [to] = better.sort((left, right) => order(left) - order(right) || (loads.get(left) ?? 0) - (loads.get(right) ?? 0));
    if (to === undefined) return [];
    loads.set(to, (loads.get(to) ?? 0) + 1);
    return [{ partitionId, to }];
  });
}

/**
 * Returns one hand-over to a broker of the same rank that leads at least two partitions fewer. Only the broker that leads the most in its
 * rank hands over. This gives a restarted broker its share of the leaders back.
 */
export function forEvenShare({ nodeId, own, led, rankOf }: Leadership): HandOver | undefined {
  const isPeer = (node: number): boolean => rankOf(node) === rankOf(nodeId);
  const count = led.get(nodeId) ?? 0;
  if ([...led].some(([node, other]) => isPeer(node) && (other > count || (other === count && node < nodeId)))) return undefined;
  for (const { partitionId, candidates } of own) {
    const to = candidates.find((node) => isPeer(node) && count - (led.get(node) ?? 0) >= 2);
    if (to !== undefined) return { partitionId, to };
  }
  return undefined;
}
