/**
 * The message subscriptions of a moving instance stay open, and only change their address. The source answers no offer for
 * them, so the partition of the message keeps it, and makes it again to the target.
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

/** At the source: the target needs a row of each subscription, although it may be no place of the key. */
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

/** These are ordinary requests to open a subscription, so they are repeated until they are answered. */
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
  // A promotion deletes the copies that would readdress. The source must keep its addresses until the new ones are open.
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
 * At the source, after a release. The target may have readdressed a subscription, and the partition of the message never opens an
 * ended key again. So each moves to a new key, which also takes over an offer that waits under the former one.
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
  // After a change of the routing, a row without an offer, or with a held one, may be on its way to another partition.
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

/** At the source: whether an offer is for a subscription that is frozen or has left. The target hears who has made it. */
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
 * At the target: sends its request to the partition that has made an offer. While the routing changes, the new partition of
 * a correlation key waits for the former one, and that waits for the answer to its offer.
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
