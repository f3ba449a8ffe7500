/**
 * Processors of MESSAGE_SUBSCRIPTION: requests of the partitions whose elements wait for messages. A request may come twice or late.
 *
 * A subscription is stored twice: here, on the partition that its correlation key is hashed to, and with its element. This side offers a
 * message (state CORRELATING), and the element's side answers with CORRELATE or REJECT. After a change of the routing, requests are
 * forwarded to the key's new partition. In a fleet, `pairing` ties a request to the present membership of both clusters.
 */

import { counterOfKey, partitionOfKey, wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { migrateSubscription } from '../bpmn/lifecycle/subscription-kinds.ts';
import { expireTaken, offerBuffered, rejectOffer, sendOffer } from '../bpmn/messages/messages.ts';
import { shareMessage } from '../bpmn/messages/shared-messages.ts';
import { readdress } from '../fleet/move/subscriptions.ts';
import { dropSubscription, isHeld, passToSuccessor, renewHeldOffer, reviewHeldOffer } from '../fleet/unresolved-offers.ts';
import { answerCorrelation } from '../processing/answers.ts';
import { type Processing, type Processors, partitionIdOf } from '../processing/processing.ts';
import { withSentStart } from '../routing/early-messages.ts';
import { isOfPairing, isPairingOver } from '../routing/pairing.ts';
import { askedBefore, decides, forward, partitionOf } from '../routing/routing.ts';
import { firstCreating } from '../routing/subscription-requests.ts';
import type { MessageSubscriptionRow } from '../state/message-subscriptions.ts';

type Command = RecordOf<'MESSAGE_SUBSCRIPTION'>;

export const messageSubscriptionCommands: Processors<'MESSAGE_SUBSCRIPTION'> = {
  CREATE: create,
  CORRELATE: correlate,
  REJECT: reject,
  DELETE: remove,
  MIGRATE: migrate,
  RETRY: retry,
  SHARE(p, { value }) {
    for (const key of shareMessage(p, value)) sendOffer(p, key);
    return undefined;
  },
};

/**
 * Opens a subscription. The element gets the oldest buffered message, or an acknowledgement. A
 * request for a subscription that has ended is only acknowledged.
 */
function create(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  if (!isOfPairing(p, value.subscriptionKey, value.pairing)) return undefined;
  const hasMoved = readdress(p, value);
  const known = p.state.messageSubscriptions.keyOf(value);
  const row = known === undefined ? undefined : p.state.messageSubscriptions.get(known);
  // A request is not forwarded while an offer is open: the answer comes here and may end the subscription, so it must not open elsewhere.
  if (row?.state !== 'CORRELATING' && forwardRequest(p, command)) return undefined;
  if (known !== undefined && row !== undefined) {
    if (row.value.revision < value.revision) updateDefinition(p, known, row, value);
    if (row.state === 'CORRELATING') sendOffer(p, known);
    // If the instance has just moved here, its former partition may have taken the offer, so the offer cannot replace the acknowledgement.
    if (row.state !== 'CORRELATING' || hasMoved) acknowledge(p, 'CREATE', value);
    return undefined;
  }
  if (isAcknowledged(value) || p.state.settledSubscriptions.has(value)) {
    acknowledge(p, 'CREATE', value);
    return undefined;
  }
  if (hasEndedHere(p, value)) return undefined;
  const key = p.nextKey();
  p.emit('MESSAGE_SUBSCRIPTION', 'CREATED', key, withSentStart(p, value));
  const isOffered = (value.pairing > 0 && renewHeldOffer(p, key, value)) || offerBuffered(p, key);
  if (!isOffered) acknowledge(p, 'CREATE', value);
  return undefined;
}

/**
 * Processes that the element has taken the message. A non-interrupting subscription then gets the
 * next one.
 */
function correlate(p: Processing, command: Command): Rejection | undefined {
  const found = offeredTo(p, command);
  if (isProblem(found)) return found;
  // The element knows whether it still waits, because it may have been migrated.
  p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATED', found.key, {
    ...closing(found.row, command.value),
    interrupting: command.value.interrupting,
  });
  answerCorrelation(p, found.row.value);
  expireTaken(p, found.row.value.messageKey);
  const { subscriptionKey, pairing } = found.row.value;
  if (!isPairingOver(p, subscriptionKey, pairing)) offerBuffered(p, found.key);
  else if (!command.value.interrupting) dropSubscription(p, found.key, found.row);
  return undefined;
}

/**
 * Processes that the element rejects the message, because it is ending. Another element of the same
 * process gets it.
 */
function reject(p: Processing, command: Command): Rejection | undefined {
  const found = offeredTo(p, command);
  if (isProblem(found)) return found;
  if (passToSuccessor(p, found.row)) p.emit('MESSAGE_SUBSCRIPTION', 'DELETED', found.key, { ...found.row.value, variables: '{}' });
  else rejectOffer(p, found.row);
  return undefined;
}

/**
 * Closes a subscription. If its element did not take the offered message, another element gets it.
 * The request to open the subscription may still arrive later.
 */
function remove(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  if (!isOfPairing(p, value.subscriptionKey, value.pairing)) return undefined;
  readdress(p, value);
  if (forwardRequest(p, command)) return undefined;
  const key = p.state.messageSubscriptions.keyOf(value);
  const row = key === undefined ? undefined : p.state.messageSubscriptions.get(key);
  if (key !== undefined && row !== undefined) {
    p.emit('MESSAGE_SUBSCRIPTION', 'DELETED', key, closing(row, value));
    if (row.state === 'CORRELATING' && row.value.messageKey === value.messageKey) answerCorrelation(p, row.value);
    else if (row.state === 'CORRELATING' && !passToSuccessor(p, row)) rejectOffer(p, row);
  } else if (value.firstUnacknowledged >= 0 && !p.state.settledSubscriptions.has(value)) {
    p.emit('MESSAGE_SUBSCRIPTION', 'DELETED', -1, value);
  }
  acknowledge(p, 'DELETE', value);
  return undefined;
}

/**
 * After a migration, updates a subscription whose instance is on this partition, too. If its key has left since, tells the new partition.
 */
function migrate(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  if (!decides(p, value.correlationKey)) {
    const ownKey = counterOfKey(value.subscriptionKey);
    const own = p.state.processMessageSubscriptions.get(ownKey);
    if (own === undefined || own.state === 'DELETING') return notFound(value);
    migrateSubscription(p, ownKey, own.value);
    return undefined;
  }
  const key = p.state.messageSubscriptions.keyOf(value);
  const row = key === undefined ? undefined : p.state.messageSubscriptions.get(key);
  if (key === undefined || row === undefined) return notFound(value);
  updateDefinition(p, key, row, value);
  return undefined;
}

/** Changes the definition of a subscription after a migration. */
function updateDefinition(p: Processing, key: number, row: MessageSubscriptionRow, value: Value<'MESSAGE_SUBSCRIPTION'>): void {
  const { bpmnProcessId, interrupting, revision } = value;
  p.emit('MESSAGE_SUBSCRIPTION', 'MIGRATED', key, { ...row.value, bpmnProcessId, interrupting, revision });
}

/** Repeats an offer that was not answered in time. */
function retry(p: Processing, command: Command): Rejection | undefined {
  const row = p.state.messageSubscriptions.get(command.key);
  if (row?.state !== 'CORRELATING') return notFound(command.value);
  if (isHeld(p, row)) {
    reviewHeldOffer(p, command.key, row);
    return undefined;
  }
  p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATING', command.key, row.value);
  sendOffer(p, command.key);
  return undefined;
}

/** The subscription that the message of a command was offered to. */
function offeredTo(p: Processing, command: Command): { readonly key: number; readonly row: MessageSubscriptionRow } | Rejection {
  const { value } = command;
  const key = p.state.messageSubscriptions.keyOf(value);
  const row = key === undefined ? undefined : p.state.messageSubscriptions.get(key);
  if (key === undefined || row?.state !== 'CORRELATING' || row.value.messageKey !== value.messageKey) return notFound(value);
  return row.value.pairing === value.pairing ? { key, row } : notFound(value);
}

/**
 * Forwards a request if another partition now decides about its correlation key. The element's partition keeps addressing this one, so
 * `firstUnacknowledged` stays relative to the requests sent here.
 */
function forwardRequest(p: Processing, command: Command): boolean {
  const { value } = command;
  const { partitionId } = p.config;
  const to = partitionOf(p, value.correlationKey);
  if (to === partitionId) return forward(p, command, value);
  const askedPartitionId = askedBefore(p, value, to);
  return forward(p, command, { ...value, askedPartitionId, firstUnacknowledged: firstUnacknowledged(p, command) });
}

/**
 * The `firstUnacknowledged` of a forwarded request: the lowest subscription key whose opening the sender may still request. Only this
 * partition knows that a subscription was opened or closed before. It then passes a higher key, which {@link isAcknowledged} detects.
 */
function firstUnacknowledged(p: Processing, { intent, value }: Command): number {
  if (intent === 'CREATE' && p.state.settledSubscriptions.has(value)) return counterOfKey(value.subscriptionKey) + 1;
  return value.firstUnacknowledged < 0 ? firstCreating(p, p.config.partitionId) : value.firstUnacknowledged;
}

/** Whether a request to open a subscription itself says that it was acknowledged: it is late, or only changes the definition. */
function isAcknowledged({ firstUnacknowledged: first, subscriptionKey }: Value<'MESSAGE_SUBSCRIPTION'>): boolean {
  return first > counterOfKey(subscriptionKey);
}

/** Whether the request is from an element of this partition that has ended while the request waited for a change of the routing. */
function hasEndedHere(p: Processing, { firstUnacknowledged, subscriptionKey }: Value<'MESSAGE_SUBSCRIPTION'>): boolean {
  const isOwn = firstUnacknowledged < 0 && partitionOfKey(subscriptionKey) === p.config.partition;
  return isOwn && p.state.processMessageSubscriptions.get(counterOfKey(subscriptionKey)) === undefined;
}

/** The value for the event of a subscription that may end. A forwarded one gets the sender's newest `firstUnacknowledged`. */
function closing({ value }: MessageSubscriptionRow, request: Value<'MESSAGE_SUBSCRIPTION'>): Value<'MESSAGE_SUBSCRIPTION'> {
  if (value.askedPartitionId === 0) return value;
  return { ...value, firstUnacknowledged: Math.max(value.firstUnacknowledged, request.firstUnacknowledged) };
}

function notFound(value: Value<'MESSAGE_SUBSCRIPTION'>): Rejection {
  return rejection(
    'NOT_FOUND',
    `Expected to find a subscription of element instance ${value.elementInstanceKey} to message '${value.messageName}' that waits for this, but there is none`,
  );
}

function acknowledge(p: Processing, intent: 'CREATE' | 'DELETE', value: Value<'MESSAGE_SUBSCRIPTION'>): void {
  p.send(partitionIdOf(p.config, value.elementInstanceKey), 'PROCESS_MESSAGE_SUBSCRIPTION', intent, -1, {
    subscriptionKey: counterOfKey(value.subscriptionKey),
    revision: value.revision,
    processInstanceKey: counterOfKey(value.processInstanceKey),
    elementInstanceKey: counterOfKey(value.elementInstanceKey),
    messageKey: wireKey(p.config.partition, value.messageKey),
    messageName: value.messageName,
    correlationKey: value.correlationKey,
    bpmnProcessId: value.bpmnProcessId,
    tenantId: value.tenantId,
    subscriptionPartitionId: p.config.partitionId,
    pairing: value.pairing,
  });
}
