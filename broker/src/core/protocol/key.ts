/**
 * Keys: a counter inside one partition, a 64-bit number on the wire. The wire form adds the partition number. It is built only where a key
 * leaves its partition.
 */

/** Bits of a wire key that hold the counter; the upper 13 hold the partition number. */
export const COUNTER_BITS = 51n;
const COUNTER_MASK = (1n << COUNTER_BITS) - 1n;
/**
 * Partitions of one cluster; the cluster id stands above them in the partition number.
 */
export const PARTITIONS_PER_CLUSTER = 64;

/** "No key": what Zeebe's records show where a key is absent. */
export const NO_KEY = -1;

/**
 * The number that lies in the upper bits of every key of this partition: cluster * 64 + partition,
 * so that cluster 0 looks like Zeebe.
 */
export function partitionNumber(clusterId: number, partitionId: number): number {
  return clusterId * PARTITIONS_PER_CLUSTER + partitionId;
}

/** The 64-bit key of a counter. `counter` -1 (no key) stays -1. */
export function wireKey(partition: number, counter: number): bigint {
  return counter < 0 ? BigInt(counter) : (BigInt(partition) << COUNTER_BITS) | BigInt(counter);
}

/** The partition number a wire key was issued by; 0 or less for numbers that are no keys. */
export function partitionOfKey(key: bigint): number {
  return Number(key >> COUNTER_BITS);
}

/** The counter inside a wire key. */
export function counterOfKey(key: bigint): number {
  return key < 0n ? Number(key) : Number(key & COUNTER_MASK);
}

/** The id of the cluster that has issued a wire key. */
export function clusterOfKey(key: bigint): number {
  return Math.floor(partitionOfKey(key) / PARTITIONS_PER_CLUSTER);
}

/**
 * Decodes a relative partition id, by which one cluster addresses a partition of another: 64 times the difference of the cluster ids, plus
 * the partition's own id. Returns that difference, which is 0 within a cluster.
 */
export function clustersAway(partitionId: number): number {
  return Math.floor(partitionId / PARTITIONS_PER_CLUSTER);
}

/** Whether a number is below the keys of every partition, as the id of another system is. */
export function isBelowAllKeys(key: bigint): boolean {
  return key < wireKey(1, 0);
}
