/**
 * Sends signals, messages and starts of instances to the other clusters of a fleet. Each such delivery is stored and repeated until a
 * partition there has acknowledged it, however long that takes.
 *
 * A routing key (a business id, correlation key or request id) is hashed to one cluster of the fleet, its owner. The places of a
 * correlation key are the clusters in which its messages and subscriptions meet: the key's owner and its deputies. A message goes to the
 * owner by way of the former owners, unless it is free to stay in any place. A delivery that `isAsking` is preceded by a query whether the
 * receiver is there, so that it can still go elsewhere. A pairing is an unbroken period in which two clusters are both members of the
 * fleet.
 */
import { entryOf, type FleetEntry } from '../../protocol/fleet-list.ts';
import { clustersAway, wireKey } from '../../protocol/key.ts';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import { formerOwnersOf, ownerOf, sharesRoutingKeys } from '../../protocol/routing-key-owner.ts';
import { type Value, valueTypes } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import { isKept } from '../state/linked-clusters.ts';
import { LINK_BACKOFF, type SendAttempts } from '../state/resending.ts';
import { isDraining, sharedList } from './claims.ts';
import { clusterIdOf } from './membership.ts';
import { mayPairAgain, pairingWith, partitionIn } from './pairing.ts';
import { hasPlaces, nextPlaceOf } from './places.ts';

type Delivery = Value<'FLEET_DELIVERY'>;

/** Most deliveries that are sent to one partition and not acknowledged. The others wait, so a silent cluster causes few repeats. */
const UNDER_WAY_MAX = 100;

/** Most signals that a partition keeps for a lost cluster. The oldest ones are dropped. */
export const KEPT_SIGNALS_MAX = 10_000;

/** The partition that has the signal start events of its cluster. */
const SIGNAL_PARTITION_ID = 1;

/** Sends a signal to all other clusters. Returns whether this one starts the instances; otherwise an active one does. */
export function relaySignal(p: Processing, { signalName: name, variables, tenantId }: Value<'SIGNAL'>): boolean {
  const { list } = p.state.fleet;
  if (list === undefined) return true;
  const ownId = clusterIdOf(p.config);
  // A draining cluster leaves the starts to another one. In a fleet with places, each start finds an active cluster by itself instead.
  const starterId = isDraining(p) && !hasPlaces(p) ? ownerOf(list, name) : ownId;
  for (const { id } of list.clusters) {
    if (pairingWith(p, id) === 0 && !mayPairAgain(p, id)) continue;
    const start = id === starterId ? { revision: p.state.fleet.value?.revision ?? 0 } : { startsNothing: true };
    queueDelivery(p, signalPartitionOf(p, id), { kind: 'SIGNAL', name, variables, tenantId, ...start });
  }
  return starterId === ownId;
}

export function signalPartitionOf(p: Processing, clusterId: number): number {
  return partitionIn(clusterId - clusterIdOf(p.config), SIGNAL_PARTITION_ID);
}

/** The id of the cluster that a delivery goes to. */
export function receiverOf(p: Processing, { partitionId }: Pick<Delivery, 'partitionId'>): number {
  return clusterIdOf(p.config) + clustersAway(partitionId);
}

function receiverEntry(p: Processing, delivery: Delivery): FleetEntry | undefined {
  const { list } = p.state.fleet;
  return list && entryOf(list, receiverOf(p, delivery));
}

/** The string by which a message finds its cluster. */
function routingKeyOf({ correlationKey, messageId }: Delivery): string {
  return correlationKey || messageId;
}

/** The id of the cluster that a message goes to next: a former owner that was not asked, or else the owner. */
export function nextClusterOf(p: Processing, delivery: Delivery): number {
  const list = sharedList(p);
  if (list === undefined) return clusterIdOf(p.config);
  const routingKey = routingKeyOf(delivery);
  const asked = delivery.era === list.era ? delivery.asked : [];
  const former = routingKey === '' ? undefined : formerOwnersOf(list, routingKey).find((id) => !asked.includes(id));
  return former ?? ownerOf(list, routingKey);
}

/** Sends a message to the next cluster on its way to the owner. A free one tries each place once, and then waits for the owner. */
export function dispatchMessage(p: Processing, message: Partial<Delivery>): void {
  const delivery = valueTypes.FLEET_DELIVERY.codec.complete(message);
  const { list } = p.state.fleet;
  if (!delivery.isFree) return dispatchTo(p, nextClusterOf(p, delivery), delivery);
  const placeId = hasPlaces(p) ? nextPlaceOf(p, delivery.correlationKey, delivery.asked) : clusterIdOf(p.config);
  const clusterId = placeId ?? (list === undefined ? clusterIdOf(p.config) : ownerOf(list, delivery.correlationKey));
  dispatchTo(p, clusterId, { ...delivery, era: list?.era ?? 0, isAsking: placeId !== undefined && hasPlaces(p) });
}

function dispatchTo(p: Processing, clusterId: number, delivery: Delivery): void {
  const distance = clusterId - clusterIdOf(p.config);
  const { list } = p.state.fleet;
  const routedCount = distance === 0 ? p.routing.partitionCount : (list && entryOf(list, clusterId)?.routedCount) || 1;
  const era = list?.era ?? 0;
  const partitionId = partitionIn(distance, partitionOfMessage(delivery.correlationKey, routedCount));
  queueDelivery(p, partitionId, { ...delivery, era, asked: era === delivery.era ? delivery.asked : [], routedCount });
}

/** Queues a delivery for the present pairing. If it is queued again under its former `key`, the receiver recognizes a duplicate. */
export function queueDelivery(p: Processing, partitionId: number, delivery: Partial<Delivery>, key = p.nextKey()): void {
  const { fleetDeliveries } = p.state;
  const pairing = pairingWith(p, receiverOf(p, { partitionId }));
  p.emit('FLEET_DELIVERY', 'QUEUED', key, { ...delivery, partitionId, pairing, sourceKey: -1n, firstUnacknowledged: 0 });
  const dropped = fleetDeliveries.keptFor(partitionId) > KEPT_SIGNALS_MAX ? fleetDeliveries.firstKeptSignal(partitionId) : undefined;
  if (dropped !== undefined) p.emit('FLEET_DELIVERY', 'ACKNOWLEDGED', dropped, { partitionId });
  // A query ignores the limit of deliveries under way, because those may be waiting for a cluster that is down.
  if (delivery.isAsking === true) sendDelivery(p, key);
  else sendNextDelivery(p, partitionId);
}

/** Sends the oldest delivery that waits for a partition, if there is room. */
export function sendNextDelivery(p: Processing, partitionId: number): void {
  const key = p.state.fleetDeliveries.firstUnsent(partitionId);
  if (key !== undefined && p.state.fleetDeliveries.underWay(partitionId) < UNDER_WAY_MAX) sendDelivery(p, key);
}

/** Repeats at once the deliveries that a partition has ignored while the messages of its new correlation keys were being transferred. */
export function repeatIgnored(p: Processing, partitionId: number): void {
  for (const key of p.state.fleetDeliveries.keysUnderWay(partitionId)) if (p.hasRoom) sendDelivery(p, key);
}

/** Must be called when a pairing begins. Each acknowledgement makes room for a further signal. */
export function sendKeptSignals(p: Processing, clusterId: number): void {
  const partitionId = signalPartitionOf(p, clusterId);
  for (let left = Math.min(UNDER_WAY_MAX, p.state.fleetDeliveries.keptFor(partitionId)); left > 0; left--) {
    sendNextDelivery(p, partitionId);
    if (!p.hasRoom) return;
  }
}

/** Whether this partition has something of a cluster that outlasts a pairing. */
export function keepsDeliveries(p: Processing, clusterId: number): boolean {
  const { fleetDeliveries } = p.state;
  if (clusterId === clusterIdOf(p.config)) return false;
  return fleetDeliveries.keptFor(signalPartitionOf(p, clusterId)) > 0 || fleetDeliveries.received.knowsCluster(clusterId);
}

/** Repeats a delivery. A restored cluster may have fewer partitions than it had. */
export function repeatDelivery(p: Processing, key: number, delivery: Delivery, { sentAtMs }: SendAttempts): void {
  // An unanswered query gives up on its receiver. That of a start is not even repeated, because any cluster can start the instance.
  if (delivery.isAsking && (delivery.kind === 'START' || p.nowMs - sentAtMs >= LINK_BACKOFF.firstMs)) return stopAsking(p, key, delivery);
  if (hasSkippedPairing(p, delivery)) return unpairDelivery(p, key, delivery);
  const routedCount = delivery.pairing > 0 ? receiverEntry(p, delivery)?.routedCount : undefined;
  if (routedCount && routedCount < delivery.routedCount) abandonDelivery(p, key, delivery);
  else sendDelivery(p, key);
}

/** Whether a delivery's pairing began and ended during the cleanup of the one before. No cleanup finds the deliveries of such a pairing. */
function hasSkippedPairing(p: Processing, delivery: Delivery): boolean {
  const clusterId = receiverOf(p, delivery);
  return ![0, pairingWith(p, clusterId), p.state.linkedClusters.get(clusterId)?.pairing].includes(delivery.pairing);
}

/** Handles a query that got no answer or was declined. The receiver certainly does not have the delivery, so it may go elsewhere. */
export function stopAsking(p: Processing, key: number, delivery: Delivery): void {
  if (delivery.isFree || delivery.kind === 'START')
    abandonDelivery(p, key, { ...delivery, asked: [...delivery.asked, receiverOf(p, delivery)] });
  else endQuery(p, key, delivery);
}

/** Ends the query of a delivery. A message then waits for its turn. A start is sent at once, because its receiver has just answered. */
export function endQuery(p: Processing, key: number, delivery: Delivery): void {
  p.emit('FLEET_DELIVERY', 'QUEUED', key, { ...delivery, isAsking: false });
  if (delivery.kind === 'START') sendDelivery(p, key);
  else sendNextDelivery(p, delivery.partitionId);
}

function sendDelivery(p: Processing, key: number): void {
  const { fleetDeliveries } = p.state;
  const value = fleetDeliveries.table.get(key)?.value;
  if (value === undefined) return;
  const { partitionId } = value;
  if (isKept(value)) {
    if (pairingWith(p, receiverOf(p, value)) > 0) queueDelivery(p, partitionId, value, key);
    return;
  }
  p.emit('FLEET_DELIVERY', 'SENDING', key, { partitionId });
  const firstUnacknowledged = fleetDeliveries.firstFor(partitionId) ?? key;
  const sourceKey = wireKey(p.config.partition, key);
  const isFree = value.isFree && hasPlaces(p);
  const { kind, pairing, processDefinitionKey } = value;
  // Revisions of the definitions are counted anew after a failover of the deploying cluster, so a start names the present one.
  const revision = kind === 'START' && pairing > 0 ? (p.state.fleet.value?.revision ?? 0) : value.revision;
  if (!value.isAsking)
    p.send(partitionId, 'FLEET_DELIVERY', 'RECEIVE', -1, { ...value, isFree, revision, messageKey: -1, sourceKey, firstUnacknowledged });
  else if (hasPlaces(p) || kind === 'START')
    p.send(partitionId, 'FLEET_DELIVERY', 'ASK', -1, { sourceKey, pairing, kind, processDefinitionKey, revision });
}

/**
 * Handles a delivery whose pairing is over. A signal waits for the next pairing, and so does a start that its receiver may have got. A
 * message waits only if its cluster was merely restored or promoted.
 */
export function unpairDelivery(p: Processing, key: number, delivery: Delivery): void {
  if (delivery.kind === 'START' && delivery.isAsking) return stopAsking(p, key, delivery);
  const entry = receiverEntry(p, delivery);
  const waits = delivery.kind !== 'MESSAGE' || (entry !== undefined && sharesRoutingKeys(entry) && pairingWith(p, entry.id) > 0);
  if (waits && mayPairAgain(p, receiverOf(p, delivery))) queueDelivery(p, delivery.partitionId, delivery, key);
  else abandonDelivery(p, key, delivery);
}

/** Ends a delivery. A message or a start goes to the clusters that are left. */
function abandonDelivery(p: Processing, key: number, delivery: Delivery): void {
  p.emit('FLEET_DELIVERY', 'ACKNOWLEDGED', key, { partitionId: delivery.partitionId });
  if (delivery.kind === 'MESSAGE') dispatchMessage(p, delivery);
  if (delivery.kind === 'START') p.followWhole('FLEET_DELIVERY', 'START_ELSEWHERE', -1, delivery);
  // The cluster may have joined again, and newer deliveries may wait behind this one.
  const next = p.state.fleetDeliveries.firstUnsent(delivery.partitionId);
  if (next !== undefined && p.state.fleetDeliveries.table.get(next)?.value.pairing !== delivery.pairing)
    sendNextDelivery(p, delivery.partitionId);
}
