/**
 * Empties the message buffer of a cluster that is being drained out of its fleet. Buffered messages and the reservations of job ids go to
 * the clusters that now own their correlation keys or ids.
 *
 * A message stays in this buffer, marked LEAVING so that no process gets it, until the new owner has acknowledged it. So at all times one
 * of the two clusters refuses a duplicate of its message id.
 */
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { EARLY_MS, LEAVING } from '../../protocol/values/message.ts';
import { expireMessage, offerToSubscriptions, sendOffer } from '../bpmn/messages/messages.ts';
import type { Processing } from '../processing/processing.ts';
import { isDraining, processesStartedBy } from '../routing/claims.ts';
import { isEarly, timeToSend } from '../routing/early-messages.ts';
import { dispatchMessage } from '../routing/fleet-deliveries.ts';
import { decides } from '../routing/routing.ts';
import { moveReservation } from '../runs/reservations.ts';
import { PIECES } from '../state/counter-pieces.ts';
import { groupOf, type MessageRow } from '../state/messages.ts';

/** Most messages that one command looks at. */
const SEEN_MAX = 10_000;
/** No message leaves while so many deliveries are not acknowledged. */
const DELIVERIES_MAX = 1_000;

/** Sends some messages. The caller repeats it until it is rejected with NOT_FOUND. */
export function moveBuffer(p: Processing): Rejection | undefined {
  if (!isDraining(p)) return rejection('INVALID_STATE', 'Expected to move the messages of a draining cluster, but it is not draining');
  const { messageSubscriptions } = p.state;
  // Messages that are offered to a subscription stay for now: its element may still reject the offer, and another one then gets it.
  const offered = new Set(messageSubscriptions.offers.keys().map((key) => messageSubscriptions.get(key)?.value.messageKey));
  let isBusy = false;
  for (const group of movableGroups(p)) {
    isBusy = true;
    if (!hasRoom(p)) break;
    for (const key of group) if (offered.has(key) || !hasRoom(p) || !move(p, key)) break;
  }
  if (!isBusy) return rejection('NOT_FOUND', 'Expected buffered messages that can move, but there are none');
  p.answer(p.emit('FLEET_DELIVERY', 'BUFFER_MOVING', -1, {}));
  return undefined;
}

function hasRoom(p: Processing): boolean {
  return p.state.fleetDeliveries.pending.total < DELIVERIES_MAX && p.hasRoom;
}

/** Moves one message or reservation. Returns whether the next message with the same name and correlation key may follow. */
function move(p: Processing, key: number): boolean {
  const reservation = p.state.runIds.table.get(key)?.value;
  if (reservation !== undefined) moveReservation(p, key, reservation);
  const row = p.state.messages.get(key);
  // A message without a time to live is only for the subscriptions of this partition, unless it is an early one that waits for them.
  if (row === undefined || (row.value.timeToLive <= 0 && !isEarly(row.value))) return false;
  if (row.value.onlyProcessId !== LEAVING) send(p, key, row);
  // A leaving row without a pending delivery was transferred from another partition. That one gets the acknowledgement.
  else if (p.state.fleetDeliveries.pending.total === 0) expireMessage(p, key);
  return true;
}

/**
 * Yields groups of keys: the messages with one name and correlation key in their order, or a single reservation. Messages that wait to
 * start a process until its running instance with their correlation key has ended (a start lock) stay here.
 */
function* movableGroups(p: Processing): Iterable<Iterable<number>> {
  const { buffered, messages, messageStarts } = p.state;
  const groups = new Set<string>();
  let seen = 0;
  for (let piece = 0; piece < PIECES; piece++) {
    const keys = buffered.table.countersOf(piece);
    for (const [index, key] of keys.entries()) {
      if (seen++ >= SEEN_MAX) return;
      buffered.requireFrom(keys, index);
      const value = buffered.table.get(key)?.value;
      if (value !== undefined && 'businessId' in value && decides(p, value.businessId)) yield [key];
      if (value === undefined || 'businessId' in value || groups.has(groupOf(value))) continue;
      groups.add(groupOf(value));
      const isLocked = processesStartedBy(p, value).some((id) => messageStarts.isLocked(value.tenantId, id, value.correlationKey));
      if (!isLocked && decides(p, value.correlationKey)) yield messages.alike(value);
    }
  }
}

function send(p: Processing, messageKey: number, { value, processIds }: MessageRow): void {
  const { name, correlationKey, messageId, variables, tenantId, onlyProcessId, deadline } = value;
  if (deadline <= p.nowMs) return expireMessage(p, messageKey);
  const { era = 0, clusters = [] } = p.state.fleet.list ?? {};
  const timeToLive = timeToSend(value, deadline - p.nowMs);
  const message = { name, correlationKey, messageId, variables, tenantId, onlyProcessId, processIds, timeToLive };
  // All clusters count as asked: this one has the message id, so no former owner of the key can have it.
  dispatchMessage(p, { ...message, isMoved: true, messageKey, era, asked: clusters.map(({ id }) => id) });
}

/** Buffers a message that has moved here. It is not offered to start events, because that happened when it was published. */
export function bufferMoved(p: Processing, message: Value<'MESSAGE'>): void {
  const { messages } = p.state;
  // If the drain ends while a message is under way, the message comes back, and replaces the LEAVING row that it left.
  if (messages.hasId(message))
    for (const key of [...messages.alike(message)].filter((one) => messages.get(one)?.value.messageId === message.messageId)) {
      if (messages.get(key)?.value.onlyProcessId !== LEAVING) return;
      expireMessage(p, key);
    }
  const key = p.nextKey();
  const deadline = isEarly(message) ? message.openAt + EARLY_MS : Math.min(Number.MAX_SAFE_INTEGER, p.nowMs + message.timeToLive);
  p.emit('MESSAGE', 'PUBLISHED', key, { ...message, deadline });
  if (deadline <= p.nowMs) return expireMessage(p, key);
  for (const subscription of offerToSubscriptions(p, key, true)) sendOffer(p, subscription);
}
