/**
 * Moves the buffered messages and the reservations of a draining cluster to the owners of their routing keys. A message stays in the
 * buffer, for no process, until the owner has it. So one of the two clusters always refuses its id.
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
  // An element may still refuse an offer, and then another one gets the message.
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

/** Returns whether the next one of its group may follow. */
function move(p: Processing, key: number): boolean {
  const reservation = p.state.runIds.table.get(key)?.value;
  if (reservation !== undefined) moveReservation(p, key, reservation);
  const row = p.state.messages.get(key);
  // Without a time to live, it is only for subscriptions of this partition.
  if (row === undefined || (row.value.timeToLive <= 0 && !isEarly(row.value))) return false;
  if (row.value.onlyProcessId !== LEAVING) send(p, key, row);
  // It has come from another partition, which gets the acknowledgement.
  else if (p.state.fleetDeliveries.pending.total === 0) expireMessage(p, key);
  return true;
}

/** Yields the keys of messages with one name and correlation key in their order. Those that wait for a start lock stay with it. */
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
  // This cluster holds the id, so no former owner needs to be asked.
  dispatchMessage(p, { ...message, isMoved: true, messageKey, era, asked: clusters.map(({ id }) => id) });
}

/** Buffers a message that has moved here. Start events have had their turn when it was published. */
export function bufferMoved(p: Processing, message: Value<'MESSAGE'>): void {
  const { messages } = p.state;
  // A message comes back if the drain ends while it is under way.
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
