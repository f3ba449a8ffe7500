/** Sends signals and messages to other clusters. Each is kept until a partition there has it, however long that takes. */
import { entryOf } from '../../protocol/fleet-list.ts';
import { clustersAway, wireKey } from '../../protocol/key.ts';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import { formerOwnersOf, ownerOf } from '../../protocol/text-owner.ts';
import { type Value, valueTypes } from '../../protocol/value-types.ts';
import { clusterIdOf } from '../fleet/membership.ts';
import type { Processing } from '../processing.ts';
import { isDraining, sharedList } from './claims.ts';
import { pairingWith, partitionIn } from './pairing.ts';

type Delivery = Value<'FLEET_DELIVERY'>;

/** Most deliveries that are sent to one partition and not acknowledged. The others wait, so a silent cluster causes few repeats. */
const UNDER_WAY_MAX = 100;

/** The partition that has the signal start events of its cluster. */
const SIGNAL_PARTITION_ID = 1;

/** Sends a signal to all other clusters. Returns whether this one starts the instances; otherwise an active one does. */
export function relaySignal(p: Processing, { signalName: name, variables, tenantId }: Value<'SIGNAL'>): boolean {
  const { list } = p.state.fleet;
  if (list === undefined) return true;
  const ownId = clusterIdOf(p.config);
  const starterId = isDraining(p) ? ownerOf(list, name) : ownId;
  for (const { id } of list.clusters) {
    if (pairingWith(p, id) === 0) continue;
    const start = id === starterId ? { revision: p.state.fleet.value?.revision ?? 0 } : { startsNothing: true };
    queueDelivery(p, partitionIn(id - ownId, SIGNAL_PARTITION_ID), { kind: 'SIGNAL', name, variables, tenantId, ...start });
  }
  return starterId === ownId;
}

/** The text by which a message finds its cluster. */
function textOf({ correlationKey, messageId }: Delivery): string {
  return correlationKey || messageId;
}

/** The id of the cluster that a message goes to next: a former owner that was not asked, or else the owner. */
export function nextClusterOf(p: Processing, delivery: Delivery): number {
  const list = sharedList(p);
  if (list === undefined) return clusterIdOf(p.config);
  const text = textOf(delivery);
  const asked = delivery.era === list.era ? delivery.asked : [];
  const former = text === '' ? undefined : formerOwnersOf(list, text).find((id) => !asked.includes(id));
  return former ?? ownerOf(list, text);
}

/** Sends a message to the next cluster on its way to the owner. */
export function dispatchMessage(p: Processing, message: Partial<Delivery>): void {
  const delivery = valueTypes.FLEET_DELIVERY.codec.complete(message);
  const clusterId = nextClusterOf(p, delivery);
  const distance = clusterId - clusterIdOf(p.config);
  const { list } = p.state.fleet;
  const routedCount = distance === 0 ? p.routing.partitionCount : (list && entryOf(list, clusterId)?.routedCount) || 1;
  const era = list?.era ?? 0;
  const partitionId = partitionIn(distance, partitionOfMessage(delivery.correlationKey, routedCount));
  queueDelivery(p, partitionId, { ...delivery, era, asked: era === delivery.era ? delivery.asked : [], routedCount });
}

export function queueDelivery(p: Processing, partitionId: number, delivery: Partial<Delivery>): void {
  const pairing = pairingWith(p, clusterIdOf(p.config) + clustersAway(partitionId));
  p.emit('FLEET_DELIVERY', 'QUEUED', p.nextKey(), { ...delivery, partitionId, pairing, sourceKey: -1n, firstUnacknowledged: 0 });
  sendNextDelivery(p, partitionId);
}

/** Sends the oldest delivery that waits for a partition, if there is room. */
export function sendNextDelivery(p: Processing, partitionId: number): void {
  const key = p.state.fleetDeliveries.firstUnsent(partitionId);
  if (key !== undefined && p.state.fleetDeliveries.underWay(partitionId) < UNDER_WAY_MAX) sendDelivery(p, key);
}

export function sendDelivery(p: Processing, key: number): void {
  const { fleetDeliveries } = p.state;
  const value = fleetDeliveries.table.get(key)?.value;
  if (value === undefined) return;
  const { partitionId } = value;
  p.emit('FLEET_DELIVERY', 'SENDING', key, { partitionId });
  const firstUnacknowledged = fleetDeliveries.firstFor(partitionId) ?? key;
  const sourceKey = wireKey(p.config.partition, key);
  p.send(partitionId, 'FLEET_DELIVERY', 'RECEIVE', -1, { ...value, messageKey: -1, sourceKey, firstUnacknowledged });
}

/** Ends a delivery to a cluster that is lost or removed. A message goes to those that are left. */
export function abandonDelivery(p: Processing, key: number, delivery: Delivery): void {
  p.emit('FLEET_DELIVERY', 'ACKNOWLEDGED', key, { partitionId: delivery.partitionId });
  if (delivery.kind === 'MESSAGE') dispatchMessage(p, delivery);
  // The cluster may have joined again, and newer deliveries may wait behind this one.
  const next = p.state.fleetDeliveries.firstUnsent(delivery.partitionId);
  if (next !== undefined && p.state.fleetDeliveries.table.get(next)?.value.pairing !== delivery.pairing)
    sendNextDelivery(p, delivery.partitionId);
}
