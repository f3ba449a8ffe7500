/**
 * In a fleet, a message is stored in one cluster, so an element subscribes in each cluster that may get it. For each other cluster it keeps
 * a copy of its subscription, with a row of its own. One shared row would not do: an offer of a message that finds no row counts as already
 * taken, so a second cluster's message would be lost once the first had closed the row.
 */

import { entryOf } from '../../protocol/fleet-list.ts';
import { getsSubscriptions } from '../../protocol/message-places.ts';
import { partitionOfMessage } from '../../protocol/partition-of-message.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import { UNANSWERED_MAX } from '../state/linked-clusters.ts';
import { uncopiedRivals } from './copy-progress.ts';
import { clusterIdOf } from './membership.ts';
import { partitionIn } from './pairing.ts';
import { sendSubscription } from './subscription-requests.ts';

type Subscription = Value<'PROCESS_MESSAGE_SUBSCRIPTION'>;
type LinkedCluster = Value<'LINKED_CLUSTER'>;
type Reader = Pick<Processing, 'state' | 'config'>;

/** Opens the copies of a new subscription. A cluster that does not answer gets its copy when it does again. */
export function openCopies(p: Processing, original: Subscription): void {
  for (const cluster of p.state.linkedClusters.all) {
    if (cluster.phase === 'LEAVING' || !needsCopy(p, cluster, original)) continue;
    if (p.state.processMessageSubscriptions.unanswered(cluster.clusterId) < UNANSWERED_MAX) openCopy(p, original, cluster);
    else skip(p, cluster, original.subscriptionKey);
  }
}

/**
 * Ids of the partitions that have not confirmed an open subscription or a copy of it, including copies that were postponed. `isPinned`: the
 * caller is outside an engine step, and has kept these rows in memory, but not the element's other subscriptions.
 */
export function unconfirmedPartitions(p: Reader, originalKey: number, isPinned = false): readonly number[] {
  const { processMessageSubscriptions: subscriptions, linkedClusters } = p.state;
  const row = isPinned ? subscriptions.table.peek(originalKey) : subscriptions.get(originalKey);
  if (row === undefined || row.state === 'DELETING') return [];
  const ids = row.state === 'CREATING' ? [row.value.subscriptionPartitionId] : [];
  if (linkedClusters.all.length === 0) return ids;
  const copies = siblingsOf(p, { ...row.value, subscriptionKey: originalKey }, isPinned);
  for (const copy of copies) if (subscriptions.get(copy.subscriptionKey)?.state === 'CREATING') ids.push(copy.subscriptionPartitionId);
  for (const cluster of linkedClusters.all)
    if (cluster.phase === 'COPYING' && needsCopy(p, cluster, row.value) && !copies.some(({ clusterId }) => clusterId === cluster.clusterId))
      ids.push(partitionOfCopy(p, row.value, cluster.clusterId));
  return ids;
}

function needsCopy(p: Reader, { clusterId }: LinkedCluster, { correlationKey }: Subscription): boolean {
  const { list } = p.state.fleet;
  const entry = list && entryOf(list, clusterId);
  return list === undefined || entry === undefined || getsSubscriptions(list, entry, correlationKey);
}

function skip(p: Processing, cluster: LinkedCluster, key: number): void {
  const change = (changes: Partial<LinkedCluster>): void => void p.emit('LINKED_CLUSTER', 'CHANGED', -1, { ...cluster, ...changes });
  if (cluster.phase === 'LINKED')
    change({ phase: 'COPYING', sinceMs: p.nowMs, piece: 0, afterKey: -1, fromKey: key, formerRivals: uncopiedRivals(p.state, cluster) });
  else if (cluster.isWidening) change({ isWidening: false, sinceMs: p.nowMs, skippedKey: key });
  else if (cluster.skippedKey < 0) change({ skippedKey: key });
}

/** Opens the copy that a cluster lacks of the subscription with this key, if that still waits. `isTarget`: the instance moves there. */
export function openMissingCopy(p: Processing, key: number, cluster: LinkedCluster, isTarget = false): void {
  const row = p.state.processMessageSubscriptions.get(key);
  if (row === undefined || row.state === 'DELETING' || row.value.originalKey >= 0) return;
  if (p.state.partition.isBanned(row.value.processInstanceKey) || !(isTarget || needsCopy(p, cluster, row.value))) return;
  // Rows of version 0.1 do not know their own key.
  const original = { ...row.value, subscriptionKey: key };
  if (!siblingsOf(p, original).some(({ clusterId }) => clusterId === cluster.clusterId)) openCopy(p, original, cluster);
}

function partitionOfCopy(p: Reader, { correlationKey }: Subscription, clusterId: number): number {
  const { list } = p.state.fleet;
  // The count may be out of date. Then the partition that is asked passes the request on.
  const routedCount = (list && entryOf(list, clusterId)?.routedCount) || 1;
  return partitionIn(clusterId - clusterIdOf(p.config), partitionOfMessage(correlationKey, routedCount));
}

function openCopy(p: Processing, original: Subscription, { clusterId, pairing }: LinkedCluster): void {
  const subscriptionKey = p.nextKey();
  const { value } = p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATING', subscriptionKey, {
    ...original,
    subscriptionKey,
    subscriptionPartitionId: partitionOfCopy(p, original, clusterId),
    messageKey: -1n,
    variables: '{}',
    offer: 0,
    originalKey: original.subscriptionKey,
    clusterId,
    pairing,
  });
  sendSubscription(p, 'CREATE', value);
}

/** Closes the subscription in all other clusters, after one has offered the only message that the element takes. */
export function closeSiblings(p: Processing, taken: Subscription): void {
  if (p.state.linkedClusters.all.length === 0) return;
  for (const sibling of siblingsOf(p, taken)) {
    const value = { ...sibling, isConsumed: true };
    p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETING', value.subscriptionKey, value);
    sendSubscription(p, 'DELETE', value);
  }
}

/** The other open rows of the same subscription. */
function siblingsOf(
  p: Reader,
  { subscriptionKey, originalKey, elementInstanceKey }: Subscription,
  isPinned = false,
): readonly Subscription[] {
  const { processMessageSubscriptions: subscriptions } = p.state;
  const first = originalKey < 0 ? subscriptionKey : originalKey;
  const index = isPinned ? subscriptions.byElement.resident : subscriptions.byElement;
  return index.keys(elementInstanceKey).flatMap((key) => {
    const row = subscriptions.get(key);
    if (row === undefined || key === subscriptionKey || row.state === 'DELETING') return [];
    return key === first || row.value.originalKey === first ? [{ ...row.value, subscriptionKey: key }] : [];
  });
}
