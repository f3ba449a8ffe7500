/** Says how many replicas the partitions shall have, and which of them have fewer. */

/** A broker with its replicas. */
interface PlacedReplicas {
  readonly alive?: boolean;
  readonly partitions: readonly { readonly id: number; readonly role: string }[];
}

/** A partition that has fewer replicas than it shall have. */
export interface UnderReplicated {
  readonly id: number;
  readonly replicas: number;
  readonly wanted: number;
}

/**
 * Returns the number of replicas that each partition shall have: as many as most partitions have, and at least
 * `configured`. A single partition can have one more while a replica moves, or fewer after brokers were lost.
 */
export function wantedReplicas(brokers: readonly PlacedReplicas[], configured: number): number {
  const partitionsWith = new Map<number, number>();
  const living = countReplicas(brokers.filter(({ alive }) => alive !== false));
  for (const [id, voters] of countReplicas(brokers)) {
    // An even number tolerates no more failures than one less. With a dead voter among them, it is left from an unfinished replacement.
    const count = voters % 2 === 0 && living.get(id) !== voters ? voters - 1 : voters;
    partitionsWith.set(count, (partitionsWith.get(count) ?? 0) + 1);
  }
  const [usual = 0] = [...partitionsWith].sort(([left, ofLeft], [right, ofRight]) => ofRight - ofLeft || left - right)[0] ?? [];
  return Math.max(usual, configured);
}

/** Returns the partitions with fewer replicas than `wanted`, by their id. */
export function underReplicated(brokers: readonly PlacedReplicas[], wanted: number): readonly UnderReplicated[] {
  return [...countReplicas(brokers)]
    .flatMap(([id, replicas]) => (replicas < wanted ? [{ id, replicas, wanted }] : []))
    .sort((left, right) => left.id - right.id);
}

/**
 * Returns the number of brokers in the cluster. `--cluster-size` differs from broker to broker after some were added or removed. So that
 * flag counts only while replicas are missing, because they may be on brokers that this member does not know.
 */
export function countBrokers(
  brokers: readonly PlacedReplicas[],
  configured: { readonly clusterSize: number; readonly replicationFactor: number },
  partitionCount: number,
): number {
  const wanted = wantedReplicas(brokers, configured.replicationFactor);
  const isComplete = countReplicas(brokers).size >= partitionCount && underReplicated(brokers, wanted).length === 0;
  return isComplete ? brokers.length : Math.max(configured.clusterSize, brokers.length);
}

/** Whether a broker of the cluster does not answer, or is not known. */
export function isBrokerDown(brokers: readonly { readonly alive: boolean }[], clusterSize: number): boolean {
  return brokers.length < clusterSize || brokers.some(({ alive }) => !alive);
}

/** Says how many replicas there are, and what to do. `isDown`: see {@link isBrokerDown}. */
export function describeUnderReplicated({ replicas, wanted }: UnderReplicated, isDown: boolean): string {
  return `${replicas} of ${wanted} replicas are there: ${isDown ? 'start the brokers that are down, then ' : ''}run 'millrace admin balance'`;
}

/** Counts the replicas with a vote, also those of brokers that do not answer. */
function countReplicas(brokers: readonly PlacedReplicas[]): ReadonlyMap<number, number> {
  const counts = new Map<number, number>();
  for (const { id, role } of brokers.flatMap(({ partitions }) => partitions))
    if (role !== 'learner') counts.set(id, (counts.get(id) ?? 0) + 1);
  return counts;
}
