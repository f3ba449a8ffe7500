/**
 * Keeps the message subscriptions of an instance open while it moves from a source to a target partition: they only change their address.
 * The partition of a message offers it to a subscription, and the partition of the waiting element takes or rejects it. The source answers
 * no offer for a moving instance, so the partition of the message keeps the offer, and makes it again to the target.
 *
 * In a fleet, a subscription has an original row for its own cluster, and a copy for each other cluster that may receive the message.
 */
import { entryOf } from '../../../protocol/fleet-list.ts';
import { clustersAway, counterOfKey, NO_KEY, PARTITIONS_PER_CLUSTER, wireKey } from '../../../protocol/key.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import type { InstanceRows } from '../../../protocol/values/instance-rows.ts';
import { type Processing, partitionIdOf } from '../../processing/processing.ts';
import { clusterIdOf } from '../../routing/membership.ts';
import { isPairingOver, pairingWith, partitionIn } from '../../routing/pairing.ts';
import { decides, partitionOf } from '../../routing/routing.ts';
import { openMissingCopy, unconfirmedPartitions } from '../../routing/subscription-copies.ts';
import { firstCreating, sendSubscription, subscriptionRequest } from '../../routing/subscription-requests.ts';

type Entry = InstanceRows['subscriptions'][number];

/** At the source: opens copies in the target cluster even for keys whose messages it does not get, because they become the originals. */
export function subscribeAtTarget(p: Processing, clusterId: number, { subscriptions }: InstanceRows): void {
  const target = p.state.linkedClusters.get(clusterId);
  if (target === undefined || target.phase === 'LEAVING' || target.rivals === 0) return;
  for (const { key } of subscriptions) openMissingCopy(p, key, target, true);
}

/** At the target: the row for its own cluster becomes the original, and the others become copies. `source`: a partition number. */
export function adoptSubscriptions(p: Processing, source: number, before: InstanceRows, { subscriptions }: InstanceRows): Entry[] {
  const ownId = clusterIdOf(p.config);
  const { list } = p.state.fleet;
  const clusterOf = ({ value }: Entry): number => (value.originalKey < 0 ? clustersAway(source) : value.clusterId);
  const groupOf = ({ key, value }: Entry): number => (value.originalKey < 0 ? key : value.originalKey);
  const originals = new Map(subscriptions.filter((entry) => clusterOf(entry) === ownId).map((entry) => [groupOf(entry), entry.key]));
  const addressOf = (entry: Entry): Partial<Entry['value']> => {
    const [clusterId, { correlationKey }] = [clusterOf(entry), entry.value];
    if (clusterId === ownId) return { subscriptionPartitionId: partitionOf(p, correlationKey), originalKey: -1, clusterId: -1, pairing: 0 };
    const partitionId = partitionOfMessage(correlationKey, (list && entryOf(list, clusterId)?.routedCount) || 1);
    const subscriptionPartitionId = partitionIn(clusterId - ownId, partitionId);
    return { subscriptionPartitionId, originalKey: originals.get(groupOf(entry)) ?? NO_KEY, clusterId, pairing: pairingWith(p, clusterId) };
  };
  return subscriptions.map((entry, index) => {
    const { key, value } = before.subscriptions[index] as Entry;
    const former = { formerKey: wireKey(source, key), formerElementKey: wireKey(source, value.elementInstanceKey) };
    return { key: entry.key, value: { ...entry.value, subscriptionKey: entry.key, ...former, ...addressOf(entry) } };
  });
}

/** Asks the partitions of the messages for the new address. These are ordinary CREATE requests, so they are repeated until answered. */
export function requestReaddressing(p: Processing, rows: InstanceRows): void {
  for (const { key, value } of rows.subscriptions) {
    p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING', key, value);
    sendSubscription(p, 'CREATE', value);
  }
  openMissingCopies(p, rows);
}

/** At the target: whether the partition of the message may still have the address of the source. */
export function isReaddressing(p: Processing, key: number): boolean {
  const row = p.state.processMessageSubscriptions.get(key);
  if (row?.state !== 'CREATED') return row !== undefined;
  // A restore or promotion of a cluster deletes the copies that would change the address. The source must keep its own until new ones are
  // open.
  const renewed = p.state.linkedClusters.all.filter(({ isRolledBack }) => isRolledBack);
  if (renewed.length === 0 || row.value.originalKey >= 0) return false;
  return renewed.some(({ phase }) => phase === 'LEAVING') || unconfirmedPartitions(p, key).length > 0;
}

/** At the source, after a refusal: follows what has changed in the fleet, and asks for the offers that it has ignored. */
export function reopenSubscriptions(p: Processing, rows: InstanceRows): void {
  for (const { key, value } of rows.subscriptions)
    if (isReachable(p, value)) sendSubscription(p, 'CREATE', value);
    else p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETED', key, value);
  openMissingCopies(p, rows);
}

/**
 * At the source, after it has taken the instance back without an answer of the target. The target may have changed the address of a
 * subscription, and the partition of the message never reopens a subscription key that has ended. So each subscription gets a new key,
 * which also takes over an offer that waits under the former one.
 */
export function subscribeUnderNewKeys(p: Processing, rows: InstanceRows): void {
  const newKeys = new Map(rows.subscriptions.map(({ key }) => [key, p.nextKey()]));
  const subscriptions: Entry[] = [];
  for (const { key: oldKey, value } of rows.subscriptions) {
    const [key = -1, originalKey = -1] = [newKeys.get(oldKey), newKeys.get(value.originalKey)];
    const { partition } = p.config;
    const former = { formerKey: wireKey(partition, oldKey), formerElementKey: wireKey(partition, value.elementInstanceKey) };
    if (isReachable(p, value)) subscriptions.push({ key, value: { ...value, ...former, subscriptionKey: key, originalKey } });
    else p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETED', oldKey, value);
  }
  requestReaddressing(p, { ...rows, subscriptions });
  closeFormerAddresses(p, rows);
}

/** At the source: closes the subscriptions that still have its address. They would take messages from the instance. */
export function closeFormerAddresses(p: Processing, rows: InstanceRows): void {
  for (const { key, value } of rows.subscriptions) {
    if (!isReachable(p, value)) continue;
    p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETING', key, value);
    sendSubscription(p, 'DELETE', value);
  }
}

function isReachable(p: Processing, { clusterId, pairing }: Entry['value']): boolean {
  return pairing === 0 || p.state.linkedClusters.accepts(clusterId, pairing);
}

function openMissingCopies(p: Processing, { subscriptions }: InstanceRows): void {
  for (const cluster of p.state.linkedClusters.all)
    if (cluster.phase !== 'LEAVING') for (const { key } of subscriptions) openMissingCopy(p, key, cluster);
}

/** On the partition of the message: gives a subscription the address in a request of the target, and returns whether it did. */
export function readdress(p: Processing, request: Value<'MESSAGE_SUBSCRIPTION'>): boolean {
  const { formerKey: subscriptionKey, formerElementKey: elementInstanceKey, messageName } = request;
  if (subscriptionKey < 0n) return false;
  const key = p.state.messageSubscriptions.keyOf({ subscriptionKey, elementInstanceKey, messageName });
  if (key === undefined) return false;
  const row = p.state.messageSubscriptions.table.known(key);
  // After a change of the routing, the row may be on its way to another partition, unless an offer to a reachable cluster is open.
  const awaitsAnswer = row.state === 'CORRELATING' && !isPairingOver(p, row.value.subscriptionKey, row.value.pairing);
  if (!awaitsAnswer && !decides(p, request.correlationKey)) return false;
  const { messageKey, variables, offer, revision, bpmnProcessId, isShared } = row.value;
  const value = { ...request, messageKey, variables, offer, revision, bpmnProcessId, isShared };
  const newKey = p.nextKey();
  p.emitWhole('MESSAGE_SUBSCRIPTION', 'DELETED', key, { ...row.value, variables: '{}' });
  p.emitWhole('MESSAGE_SUBSCRIPTION', 'CREATED', newKey, value);
  if (row.state === 'CORRELATING') p.emitWhole('MESSAGE_SUBSCRIPTION', 'CORRELATING', newKey, value);
  return true;
}

/** At the source: whether an offer must stay unanswered because its instance is frozen or has left. The target is told who made it. */
export function withholdAnswer(p: Processing, offer: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>): boolean {
  // Subscriptions of version 0.1 are known by their element.
  const row = p.state.moves.departureOf(offer.subscriptionKey < 0 ? offer.elementInstanceKey : offer.subscriptionKey);
  if (row === undefined || row.phase === 'WAITING') return false;
  const moved = row.phase === 'MOVED' ? row.value.keys.find(({ key }) => key === offer.subscriptionKey)?.otherKey : undefined;
  if (moved !== undefined)
    p.send(partitionIdOf(p.config, moved), 'INSTANCE_MOVE', 'REMIND', counterOfKey(moved), { otherKey: offer.messageKey });
  return true;
}

/**
 * At the target: sends its request for the new address also to the partition that has made an offer to the old one. Otherwise a change of
 * the routing would deadlock: the key's new partition waits for the former one, which waits for the answer to its offer.
 */
export function remind(p: Processing, { key, value: { otherKey: messageKey } }: RecordOf<'INSTANCE_MOVE'>): undefined {
  const row = p.state.processMessageSubscriptions.get(key);
  if (row === undefined || row.state === 'CREATED') return;
  const [asked, offeredBy] = [row.value.subscriptionPartitionId, partitionIdOf(p.config, messageKey)];
  if (asked === offeredBy) return;
  p.send(offeredBy, 'MESSAGE_SUBSCRIPTION', row.state === 'CREATING' ? 'CREATE' : 'DELETE', -1, {
    ...subscriptionRequest(p, row.value, firstCreating(p, asked)),
    askedPartitionId: asked - clustersAway(asked) * PARTITIONS_PER_CLUSTER,
  });
}
