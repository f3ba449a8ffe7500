/**
 * An offer that has no answer when a cluster is declared lost or restored may have been taken or not. It is held, so that no other
 * instance gets the message. If the element subscribes again after the cluster's return, it still waits, and gets the offer.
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
/** The same for one that answers all the time. */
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

/** Whether a subscription has outlived all other rows of its pairing. */
export function isHeld(p: Processing, { value: { subscriptionKey, pairing } }: MessageSubscriptionRow): boolean {
  return isPairingOver(p, subscriptionKey, pairing) && p.state.linkedClusters.get(clusterOfKey(subscriptionKey))?.pairing !== pairing;
}

/** Deletes a subscription of a pairing that is over. An offered message counts as taken. */
export function dropSubscription(p: Processing, key: number, { value }: MessageSubscriptionRow): void {
  p.emit('MESSAGE_SUBSCRIPTION', 'DELETED', key, { ...value, variables: '{}', firstUnacknowledged: -1 });
}

/** Deletes it, and frees an offered message. */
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
 * A new pairing makes the target of a move subscribe anew, and the source then closes its former address. An offer that has waited
 * there goes to the new subscription, if its message is no longer buffered. Returns whether it did.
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

/** The rule of {@link heldForMoved} for an element that has subscribed before the offer's cluster was back. Returns whether there is one. */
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
 * An element that has moved meanwhile has other keys, and names only those before its last move. So it gets an offer that is held for
 * any element of its process, once that one's cluster is back.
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
 * An instance that repeats the work of the lost seconds waits in a new element. An element from before the cut that has not
 * subscribed again may have taken its offer. A timeline and its keys begin at the same number, unless the clock of the restore was behind.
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
 * Takes the place of a repeat. A held offer delays a drain while its message lives and its cluster is lost. When the cluster is back,
 * a drain waits for an offer whose message the new subscription would not find in the buffer. One that is on its way to another
 * partition is not released, because its message may be there already.
 */
export function reviewHeldOffer(p: Processing, key: number, row: MessageSubscriptionRow): void {
  const isBack = pairingWith(p, clusterOfKey(row.value.subscriptionKey)) > 0;
  const mayDelay = isBack ? !outlivesPromotion(p, row) : timeLeftOf(p, row) > 0;
  if (!holdsOffer(p, row)) dropSubscription(p, key, row);
  else if (isBack && passToMoved(p, key, row)) return;
  else if (!mayDelay && isDraining(p) && decides(p, row.value.correlationKey)) releaseSubscription(p, key, row);
  else p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATING', key, row.value);
}
