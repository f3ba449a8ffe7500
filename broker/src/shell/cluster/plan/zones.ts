/** Spreads the replicas of a partition over zones, so that the loss of one zone leaves a majority. */

/** A broker and its zone. Without a zone (an empty name), a broker is taken to fail on its own. */
export interface ZonedBroker {
  readonly nodeId: number;
  readonly zone: string;
}

/**
 * Returns how many of a partition's replicas one zone may have: fewer than half, or, where these brokers do not allow
 * that, as few as possible.
 */
export function replicasPerZoneMax(brokers: readonly ZonedBroker[], replicas: number): number {
  const sizes = [...countByZone(brokers).values()];
  const alone = brokers.filter(({ zone }) => zone === '').length;
  let limit = Math.max(1, Math.floor((replicas - 1) / 2));
  while (limit < replicas && sizes.reduce((sum, size) => sum + Math.min(size, limit), alone) < replicas) limit++;
  return limit;
}

/** Whether a broker can get a replica beside those of `chosen`, with at most `perZoneMax` in its zone. */
export function fitsBeside(chosen: readonly ZonedBroker[], { nodeId, zone }: ZonedBroker, perZoneMax: number): boolean {
  if (chosen.some((other) => other.nodeId === nodeId)) return false;
  return zone === '' || chosen.filter((other) => other.zone === zone).length < perZoneMax;
}

/** Takes the first `replicas` of the candidates that their zones have room for. */
export function chooseOverZones<Broker extends ZonedBroker>(candidates: readonly Broker[], replicas: number): Broker[] {
  const perZoneMax = replicasPerZoneMax(candidates, replicas);
  const chosen: Broker[] = [];
  for (const broker of candidates) if (chosen.length < replicas && fitsBeside(chosen, broker, perZoneMax)) chosen.push(broker);
  return chosen;
}

/** Returns the zones that have half of these voters or more, so that their loss stops the partition. */
export function criticalZones(voters: readonly ZonedBroker[]): readonly string[] {
  return [...countByZone(voters)].flatMap(([zone, replicas]) => (2 * replicas >= voters.length ? zone : []));
}

function countByZone(brokers: readonly ZonedBroker[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { zone } of brokers) if (zone !== '') counts.set(zone, (counts.get(zone) ?? 0) + 1);
  return counts;
}
