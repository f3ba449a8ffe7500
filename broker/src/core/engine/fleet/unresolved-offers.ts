/**
 * Handles message offers to another cluster of the fleet that was declared lost or was restored before it answered. The partition of a
 * message offers it to a subscription, and the partition of the waiting element takes or rejects it. Such an offer may have been taken or
 * not. So it is held: no other instance gets the message. If the element subscribes again after its cluster has returned, it evidently
 * still waits, and gets the offer.
 *
 * A pairing is an unbroken period in which two clusters are both members of the fleet. A loss or a restore ends it.
 */
import { entryOf } from '../../protocol/fleet-list.ts';
import { clusterOfKey, counterOfKey } from '../../protocol/key.ts';
import type { Value } from '../../protocol/value-types.ts';
import { rejectOffer, sendOffer } from '../bpmn/messages/messages.ts';
import type { Processing } from '../processing/processing.ts';
import { isDraining } from '../routing/claims.ts';
import { isPairingOver, mayPairAgain, pairingWith } from '../routing/pairing.ts';
import { decides } from '../routing/routing.ts';
import type { MessageSubscriptionRow } from '../state/message-subscriptions.ts';
import { timeLeft } from '../state/messages.ts';

/** Longest time in which a cluster that is back opens its subscriptions, in milliseconds. */
export const RESUBSCRIBE_MS_MAX = 300_000;
/** The same for a cluster that was restored or promoted and has been reachable since. */
const REOPEN_MS = 10_000;

/** Milliseconds that an offered message stays in the buffer. */
function timeLeftOf(p: Processing, { value }: MessageSubscriptionRow): number {
  return timeLeft(p.state.messages.get(value.messageKey)?.value, p.nowMs);
}

/** Whether an offer of a pairing that is over can still reach its element. The offer has the variables, so it outlasts its message. */
export function holdsOffer(p: Processing, row: MessageSubscriptionRow): boolean {
  const clusterId = clusterOfKey(row.value.subscriptionKey);
  if (row.state !== 'CORRELATING' || !mayPairAgain(p, clusterId)) return false;
  const linked = p.state.linkedClusters.get(clusterId);
  return linked === undefined || linked.phase === 'LEAVING' || p.nowMs - linked.pairedAtMs < RESUBSCRIBE_MS_MAX || timeLeftOf(p, row) > 0;
}

/** Whether an offered message is still buffered when the elements of a restored or promoted cluster have subscribed again. */
export function outlivesPromotion(p: Processing, row: MessageSubscriptionRow): boolean {
  return timeLeftOf(p, row) > REOPEN_MS;
}

/** Whether a subscription is held: its pairing is over, and all other rows of that pairing are deleted. */
export function isHeld(p: Processing, { value: { subscriptionKey, pairing } }: MessageSubscriptionRow): boolean {
  return isPairingOver(p, subscriptionKey, pairing) && p.state.linkedClusters.get(clusterOfKey(subscriptionKey))?.pairing !== pairing;
}

/** Deletes a subscription of a pairing that is over. An offered message counts as taken. */
export function dropSubscription(p: Processing, key: number, { value }: MessageSubscriptionRow): void {
  p.emit('MESSAGE_SUBSCRIPTION', 'DELETED', key, { ...value, variables: '{}', firstUnacknowledged: -1 });
}

/** Deletes a subscription, and frees its offered message for other subscriptions. */
export function releaseSubscription(p: Processing, key: number, row: MessageSubscriptionRow): void {
  dropSubscription(p, key, row);
  if (row.state === 'CORRELATING') rejectOffer(p, row);
}

/** Passes a held offer on to the new subscription of its element, and returns whether there was one. */
export function renewHeldOffer(p: Processing, newKey: number, request: Value<'MESSAGE_SUBSCRIPTION'>): boolean {
  for (const key of [
    ...p.state.messageSubscriptions.offeredAbroadTo(request),
    ...heldForMoved(p, request),
    ...heldForLostWait(p, request),
  ]) {
    const row = p.state.messageSubscriptions.get(key);
    if (row === undefined || row.value.pairing === request.pairing || row.value.correlationKey !== request.correlationKey) continue;
    passOffer(p, key, row, newKey, request);
    return true;
  }
  return false;
}

function passOffer(p: Processing, key: number, row: MessageSubscriptionRow, newKey: number, to: Value<'MESSAGE_SUBSCRIPTION'>): void {
  dropSubscription(p, key, row);
  offerAgain(p, row, newKey, to);
}

/**
 * After a new pairing, an instance that has moved subscribes anew from its target, and the source closes its former address. An offer that
 * has waited at that address goes to the new subscription, if its message is no longer buffered. Returns whether it did.
 */
export function passToSuccessor(p: Processing, closed: MessageSubscriptionRow): boolean {
  const { linkedClusters, messageSubscriptions } = p.state;
  if (linkedClusters.all.length === 0 || timeLeftOf(p, closed) > 0) return false;
  const key = messageSubscriptions.successorOf(closed.value);
  if (key !== undefined) offerAgain(p, closed, key, messageSubscriptions.table.known(key).value);
  return key !== undefined;
}

function offerAgain(p: Processing, row: MessageSubscriptionRow, newKey: number, to: Value<'MESSAGE_SUBSCRIPTION'>): void {
  const { messageKey, variables, isShared } = row.value;
  p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATING', newKey, { ...to, messageKey, variables, isShared, offer: to.offer + 1 });
  sendOffer(p, newKey);
}

/**
 * Like {@link heldForMoved}, for a moved element that subscribed before the offer's cluster returned. Returns whether one got the offer.
 */
function passToMoved(p: Processing, key: number, row: MessageSubscriptionRow): boolean {
  const { tenantId, messageName, correlationKey, bpmnProcessId } = row.value;
  const newKey = p.state.messageSubscriptions.firstFree(tenantId, messageName, correlationKey, bpmnProcessId);
  if (newKey === undefined) return false;
  const moved = p.state.messageSubscriptions.table.known(newKey).value;
  if (moved.formerKey < 0n || !decides(p, correlationKey)) return false;
  passOffer(p, key, row, newKey, moved);
  return true;
}

/**
 * An element that has moved meanwhile has new keys, and names only those before its last move, so it cannot be matched exactly. It gets an
 * offer that is held for any element of its process, once that element's cluster is back.
 */
function heldForMoved(p: Processing, request: Value<'MESSAGE_SUBSCRIPTION'>): readonly number[] {
  if (request.formerKey < 0n) return [];
  for (const key of p.state.messageSubscriptions.offeredAbroadLike(request)) {
    const value = p.state.messageSubscriptions.get(key)?.value;
    if (value?.bpmnProcessId !== request.bpmnProcessId) continue;
    const pairing = pairingWith(p, clusterOfKey(value.subscriptionKey));
    if (pairing > 0 && pairing !== value.pairing) return [key];
  }
  return [];
}

/**
 * After a restore, an instance repeats the work of the lost period, and so waits in a new element instance. That gets the offers that were
 * held for the instance's lost elements, which have keys from `formerElementKey` up to the new timeline's first key. An element from before
 * the restored point does not count, because it may have taken its offer. The timeline's number stands for its first key, which holds
 * unless the clock of the restore was behind.
 */
function heldForLostWait(p: Processing, request: Value<'MESSAGE_SUBSCRIPTION'>): readonly number[] {
  const { fleet, messageSubscriptions } = p.state;
  if (request.formerKey >= 0n || request.formerElementKey < 0n || fleet.list === undefined) return [];
  const timeline = entryOf(fleet.list, clusterOfKey(request.subscriptionKey))?.timeline ?? 0;
  return [...messageSubscriptions.offeredAbroadLike(request)].filter((key) => {
    const value = messageSubscriptions.get(key)?.value;
    if (value?.processInstanceKey !== request.processInstanceKey) return false;
    return value.elementInstanceKey >= request.formerElementKey && counterOfKey(value.subscriptionKey) < timeline;
  });
}

/**
 * Runs in place of repeating a held offer, and decides whether to keep holding it. While its cluster is lost, the offer delays a drain of
 * this cluster as long as its message lives. When the cluster is back, a drain waits only if the new subscription would not find the
 * message in the buffer. An offer on its way to another partition is not released, because its message may be there already.
 */
export function reviewHeldOffer(p: Processing, key: number, row: MessageSubscriptionRow): void {
  const isBack = pairingWith(p, clusterOfKey(row.value.subscriptionKey)) > 0;
  const mayDelay = isBack ? !outlivesPromotion(p, row) : timeLeftOf(p, row) > 0;
  if (!holdsOffer(p, row)) dropSubscription(p, key, row);
  else if (isBack && passToMoved(p, key, row)) return;
  else if (!mayDelay && isDraining(p) && decides(p, row.value.correlationKey)) releaseSubscription(p, key, row);
  else p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATING', key, row.value);
}
