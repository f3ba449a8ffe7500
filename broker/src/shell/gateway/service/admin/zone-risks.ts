/** Tells operators which partitions would not survive the loss of a zone, and what to do about it. */

import { criticalZones, replicasPerZoneMax, type ZonedBroker } from '../../../cluster/plan/zones.ts';
import type { BrokerView } from '../../../cluster/view/broker-view.ts';

/** A zone that partitions cannot do without. */
export interface ZoneRisk {
  readonly zone: string;
  /** They have half of their voters or more in this zone. */
  readonly partitionIds: readonly number[];
  /** Whether `balance` ends the risk. If not, the cluster needs more zones or brokers, or another number of replicas. */
  readonly isAvoidable: boolean;
}

/** Returns the risks, ordered by zone. A cluster without zones has none. */
export function zoneRisks(brokers: readonly BrokerView[], replicas: number): readonly ZoneRisk[] {
  const voters = new Map<number, ZonedBroker[]>();
  for (const broker of brokers)
    for (const { id, role } of broker.partitions) if (role !== 'learner') voters.set(id, [...(voters.get(id) ?? []), zoned(broker)]);
  const partitionsOf = new Map<string, number[]>();
  for (const [id, group] of [...voters].sort(([left], [right]) => left - right))
    for (const zone of criticalZones(group)) partitionsOf.set(zone, [...(partitionsOf.get(zone) ?? []), id]);
  const isAvoidable = 2 * replicasPerZoneMax(brokers.map(zoned), replicas) < replicas;
  return [...partitionsOf.keys()].sort().map((zone) => ({ zone, partitionIds: partitionsOf.get(zone) ?? [], isAvoidable }));
}

/** One line with the cause and the remedy. */
export function describeZoneRisk({ zone, partitionIds, isAvoidable }: ZoneRisk): string {
  const remedy = isAvoidable
    ? "run 'millrace admin balance'"
    : 'it takes brokers in at least three zones, and three or five replicas, to survive the loss of any zone';
  const partitions = `${partitionIds.length === 1 ? 'partition' : 'partitions'} ${partitionIds.join(', ')}`;
  return `the loss of zone ${zone} would stop ${partitions}, because half of the replicas or more are there: ${remedy}`;
}

function zoned({ nodeId, location }: BrokerView): ZonedBroker {
  return { nodeId, zone: location?.zone ?? '' };
}
