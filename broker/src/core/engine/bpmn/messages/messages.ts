/**
 * Correlates messages, on the partition that their correlation key is hashed to: with waiting elements and with start events, whether the
 * message or the subscription came first. Also publishes the messages that elements throw.
 *
 * The partition of a message offers it to a subscription, and the partition of the waiting element takes or rejects it. A start lock keeps
 * messages from starting a second instance of a process while one runs with the same correlation key. In a fleet, that lock may be in
 * another cluster, to which the message is then handed over. An early message has no time to live, but still waits for the instances that
 * were running when it was published.
 */

import { counterOfKey, wireKey } from '../../../protocol/key.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { refuseCorrelation } from '../../processing/answers.ts';
import type { ElementContext } from '../../processing/element-context.ts';
import { type Processing, partitionIdOf } from '../../processing/processing.ts';
import {
  mayBeLockedElsewhere,
  mayBeLockedTwice,
  ownsRoutingKey,
  processesStartedBy,
  sharedList,
  startsHere,
} from '../../routing/claims.ts';
import { isEarly, waitsFor } from '../../routing/early-messages.ts';
import { dispatchMessage } from '../../routing/fleet-deliveries.ts';
import { clusterIdOf } from '../../routing/membership.ts';
import { hasPlaces, nextPlaceOf } from '../../routing/places.ts';
import { decides, partitionOf } from '../../routing/routing.ts';
import type { MessageSubscriptionRow } from '../../state/message-subscriptions.ts';
import { isSpentFor, type MessageRow, timeLeft } from '../../state/messages.ts';
import { startByMessage } from '../lifecycle/new-instance.ts';
import { isShared, shareMessage } from './shared-messages.ts';

/**
 * Offers a message to one waiting element of each process, the oldest element first, and to all enqueued jobs that wait for it. Processes
 * that have had the message are left out. Returns the keys of the subscriptions. `isLate`: it has waited in another cluster.
 */
export function offerToSubscriptions(p: Processing, messageKey: number, isLate = false): readonly number[] {
  const message = p.state.messages.get(messageKey);
  if (message === undefined) return [];
  const { tenantId, name, correlationKey, variables } = message.value;
  const offered: number[] = [];
  for (const { key, bpmnProcessId } of p.state.messageSubscriptions.firstFreeOfEach(tenantId, name, correlationKey)) {
    const first = p.state.messageSubscriptions.get(key)?.value;
    if (first === undefined || isSpentFor(message, bpmnProcessId)) continue;
    if (isLate && isEarly(message.value)) {
      if (offered.length === 0 && waitsFor(p, messageKey, message, first) && offer(p, key, messageKey, message)) offered.push(key);
    } else if (isShared(p, first)) offered.push(...shareMessage(p, { ...first, messageKey, variables }));
    else if (offer(p, key, messageKey, message)) offered.push(key);
  }
  return offered;
}

/**
 * Starts an instance of each process that the message starts, unless an instance for the same
 * correlation key is running. Returns the keys of the instances. In a fleet, another cluster may start them.
 */
export function offerToStartEvents(p: Processing, messageKey: number): readonly number[] {
  const started: number[] = [];
  const value = p.state.messages.get(messageKey)?.value;
  if (value === undefined) return started;
  for (const key of p.state.messageStarts.ofName(value.tenantId, value.name)) {
    const subscription = p.state.messageStarts.get(key)?.value;
    const message = p.state.messages.get(messageKey);
    if (subscription === undefined || message === undefined || isSpentFor(message, subscription.bpmnProcessId)) continue;
    if (p.state.messageStarts.isLocked(value.tenantId, subscription.bpmnProcessId, value.correlationKey)) continue;
    if (startsHere(p, value)) started.push(startByMessage(p, key, messageKey, message.value));
    else handOver(p, messageKey, value, subscription.bpmnProcessId);
  }
  return started;
}

/** Leaves a message for one process to the cluster that has the start lock, or may take it. */
function handOver(p: Processing, messageKey: number, message: Value<'MESSAGE'>, onlyProcessId: string): void {
  const { name, correlationKey, variables, tenantId } = message;
  p.emit('FLEET_DELIVERY', 'HANDED_OVER', messageKey, { name, correlationKey, tenantId, onlyProcessId });
  const timeToLive = timeLeft(message, p.nowMs);
  dispatchMessage(p, {
    name,
    correlationKey,
    variables,
    tenantId,
    timeToLive,
    onlyProcessId,
    revision: p.state.fleet.value?.revision ?? 0,
  });
}

/**
 * Hands a message over after an element has rejected it because its instance ends. That instance may have held the start lock in another
 * cluster, which must now start the next instance but cannot see the message.
 */
function handOverRefused(p: Processing, messageKey: number, bpmnProcessId: string): void {
  const message = p.state.messages.get(messageKey);
  if (message === undefined || isSpentFor(message, bpmnProcessId)) return;
  const { value } = message;
  if (p.state.messageStarts.isLocked(value.tenantId, bpmnProcessId, value.correlationKey)) return;
  if (mayBeLockedElsewhere(p, value) && processesStartedBy(p, value).includes(bpmnProcessId)) handOver(p, messageKey, value, bpmnProcessId);
}

/** Hands over the messages that have waited for a start lock, one with each command. */
export function handOverNext(p: Processing, taker: MessageReceiver): void {
  const next = nextStart(p, taker);
  if (next === undefined) return;
  const { tenantId, correlationKey, bpmnProcessId: onlyProcessId } = taker;
  handOver(p, next.messageKey, next.message, onlyProcessId);
  p.follow('FLEET_DELIVERY', 'HAND_OVER', -1, { tenantId, correlationKey, onlyProcessId });
}

/**
 * Offers the oldest buffered message to a subscription. Returns false if there is no message that its process has not had, or if the
 * correlation key now belongs to another partition, to which message and subscription will move.
 */
export function offerBuffered(p: Processing, subscriptionKey: number): boolean {
  const row = p.state.messageSubscriptions.get(subscriptionKey);
  if (row?.state !== 'CREATED') return false;
  const { tenantId, messageName, correlationKey, bpmnProcessId } = row.value;
  if (partitionOf(p, correlationKey) !== p.config.partitionId) return false;
  const isWanted = (key: number, message: MessageRow): boolean => key > subscriptionKey || waitsFor(p, key, message, row.value);
  const messageKey = oldestBuffered(p, { tenantId, bpmnProcessId, correlationKey }, messageName, isWanted);
  const message = messageKey === undefined ? undefined : p.state.messages.get(messageKey);
  if (messageKey === undefined || message === undefined || !offer(p, subscriptionKey, messageKey, message)) return false;
  sendOffer(p, subscriptionKey);
  expireUnlessAwaited(p, messageKey);
  return true;
}

/**
 * Whether a message without a time to live waits for its turn: an element of another partition takes any number of messages, and has
 * not answered the offer of an earlier one.
 */
export function waitsForTurn(p: Processing, message: MessageRow): boolean {
  if (message.value.timeToLive > 0) return false;
  for (const key of p.state.messageSubscriptions.busy(message.value)) {
    const { bpmnProcessId = '', elementInstanceKey = -1n } = p.state.messageSubscriptions.get(key)?.value ?? {};
    if (partitionIdOf(p.config, elementInstanceKey) !== p.config.partitionId && !isSpentFor(message, bpmnProcessId)) return true;
  }
  return false;
}

/** Ends a message without a time to live that has been offered to all who get it. An early one stays, because they may refuse it. */
export function expireUnlessAwaited(p: Processing, messageKey: number): void {
  const message = p.state.messages.get(messageKey);
  if (message !== undefined && message.value.timeToLive <= 0 && !isEarly(message.value) && !waitsForTurn(p, message))
    p.emit('MESSAGE', 'EXPIRED', messageKey, message.value);
}

/** Ends an early message that an element has taken, or that has started a process. */
export function expireTaken(p: Processing, messageKey: number): void {
  const message = p.state.messages.get(messageKey);
  if (message !== undefined && isEarly(message.value) && !waitsForTurn(p, message)) p.emit('MESSAGE', 'EXPIRED', messageKey, message.value);
}

/** The process and correlation key that a buffered message is searched for. */
interface MessageReceiver {
  readonly tenantId: string;
  readonly bpmnProcessId: string;
  readonly correlationKey: string;
}

function oldestBuffered(
  p: Processing,
  { tenantId, bpmnProcessId, correlationKey }: MessageReceiver,
  name: string,
  isWanted?: (key: number, message: MessageRow) => boolean,
): number | undefined {
  return p.state.messages.oldestFor(bpmnProcessId, { tenantId, name, correlationKey }, p.nowMs, isWanted);
}

/**
 * Allows the next instance for a correlation key after an instance has ended. The correlation key may belong to
 * another partition since the instance has started.
 */
export function releaseLock({ p, instance }: Pick<ElementContext, 'p' | 'instance'>): void {
  const { key, tenantId, bpmnProcessId, correlationLock: correlationKey } = instance;
  if (correlationKey === '') return;
  if (decides(p, correlationKey)) startNext(p, { tenantId, bpmnProcessId, correlationKey });
  // After a migration, a release may be under way already. It must not be replaced, because only it names the lock's former process.
  else if (p.state.messageTransfers.releases.get(key) === undefined)
    sendRelease(p, key, { processInstanceKey: wireKey(p.config.partition, key), tenantId, bpmnProcessId, correlationKey });
}

/** Releases the lock of an instance that was migrated to another process id. `instance`: its row before that. */
export function leaveLock(p: Processing, instance: ElementContext['instance']): void {
  const { key } = instance;
  const lock = p.state.messageStarts.locks.get(key);
  if (lock !== undefined) p.emit('MESSAGE_START_LOCK', 'LEFT', key, { ...lock, processInstanceKey: wireKey(p.config.partition, key) });
  releaseLock({ p, instance });
}

/** Releases a lock on another partition. It is sent again until that partition acknowledges it. */
export function sendRelease(p: Processing, key: number, lock: Value<'MESSAGE_START_LOCK'>): void {
  p.emitWhole('MESSAGE_START_LOCK', 'RELEASING', key, lock);
  p.send(partitionOf(p, lock.correlationKey), 'MESSAGE_START_LOCK', 'RELEASE', -1, lock);
}

/** Starts the next instance for a correlation key: the oldest buffered message starts the latest version of the process. */
export function startNext(p: Processing, taker: MessageReceiver): void {
  if (!ownsRoutingKey(p, taker.correlationKey)) return handOverNext(p, taker);
  const next = nextStart(p, taker);
  if (next === undefined) return;
  if (mayBeLockedTwice(p, next.message)) handOverNext(p, taker);
  else startByMessage(p, next.subscriptionKey, next.messageKey, next.message);
}

interface Start {
  readonly subscriptionKey: number;
  readonly messageKey: number;
  readonly message: Value<'MESSAGE'>;
}

function nextStart(p: Processing, taker: MessageReceiver): Start | undefined {
  const { tenantId, bpmnProcessId, correlationKey } = taker;
  const latest = p.state.definitions.latest(tenantId, bpmnProcessId);
  if (latest === undefined || p.state.messageStarts.isLocked(tenantId, bpmnProcessId, correlationKey)) return undefined;
  let first: Start | undefined;
  for (const subscriptionKey of p.state.messageStarts.ofProcess(latest.value.processDefinitionKey)) {
    const messageKey = oldestBuffered(p, taker, p.state.messageStarts.table.known(subscriptionKey).value.messageName);
    if (messageKey === undefined) continue;
    const message = p.state.messages.table.known(messageKey).value;
    if (first === undefined || messageKey < first.messageKey) first = { subscriptionKey, messageKey, message };
  }
  return first;
}

/**
 * Writes that a message is offered to a subscription. {@link sendOffer} then asks the partition of
 * the element instance.
 */
function offer(p: Processing, subscriptionKey: number, messageKey: number, message: MessageRow): boolean {
  const row = p.state.messageSubscriptions.get(subscriptionKey);
  if (row?.state !== 'CREATED') return false;
  const { variables } = message.value;
  p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATING', subscriptionKey, { ...row.value, messageKey, variables, offer: row.value.offer + 1 });
  return true;
}

/** Asks the partition of the element instance to take the message. */
export function sendOffer(p: Processing, subscriptionKey: number): void {
  const row = p.state.messageSubscriptions.get(subscriptionKey);
  if (row === undefined) return;
  const { value } = row;
  const timeToLive = timeLeft(p.state.messages.get(value.messageKey)?.value, p.nowMs);
  p.send(partitionIdOf(p.config, value.elementInstanceKey), 'PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATE', -1, {
    subscriptionKey: counterOfKey(value.subscriptionKey),
    offer: value.offer,
    processInstanceKey: counterOfKey(value.processInstanceKey),
    elementInstanceKey: counterOfKey(value.elementInstanceKey),
    messageKey: wireKey(p.config.partition, value.messageKey),
    messageName: value.messageName,
    correlationKey: value.correlationKey,
    variables: value.variables,
    bpmnProcessId: value.bpmnProcessId,
    tenantId: value.tenantId,
    subscriptionPartitionId: p.config.partitionId,
    pairing: value.pairing,
    timeToLive,
  });
}

/**
 * Publishes a message of an element on the partition of its correlation key. `key`: that of the element instance. In a fleet, a message
 * goes to the cluster that owns its key, which keeps the order. One without a message id stays in this cluster if it has no correlation
 * key, or if elements subscribe in all clusters (`hasPlaces` is false).
 */
export function publishFromElement(p: Processing, key: number, thrown: ThrownMessage): void {
  const isShared = sharedList(p) !== undefined;
  const isFree = thrown.messageId === '';
  const isAsking = hasPlaces(p) && thrown.correlationKey !== '';
  if (isShared && (!isFree || (isAsking && !staysHere(p, thrown.correlationKey))))
    return dispatchMessage(p, { ...thrown, revision: p.state.fleet.value?.revision ?? 0, isFree, isAsking });
  const message = isShared ? ({ ...thrown, claim: 'THROWN' } as const) : thrown;
  if (decides(p, message.correlationKey)) p.follow('MESSAGE', 'PUBLISH', key, message);
  else sendMessage(p, p.nextKey(), message);
}

/** Whether a message can be published here directly. It must not overtake messages that are still being delivered within this cluster. */
function staysHere(p: Processing, correlationKey: string): boolean {
  return nextPlaceOf(p, correlationKey) === clusterIdOf(p.config) && !p.state.fleetDeliveries.owes(0);
}

export type ThrownMessage = Pick<Value<'MESSAGE'>, 'name' | 'correlationKey' | 'messageId' | 'timeToLive' | 'variables' | 'tenantId'>;

/**
 * Sends a message to another partition. It is sent again until it is acknowledged. After a change of the routing,
 * the former partition of the correlation key passes it on, because only that one knows whether it has had the
 * message before. For the same reason, each repeat goes where the first attempt went.
 */
export function sendMessage(p: Processing, key: number, message: Partial<Value<'MESSAGE'>>): void {
  const askedPartitionId = message.askedPartitionId || partitionOfMessage(message.correlationKey ?? '', p.routing.previousCount);
  const { value } = p.emit('MESSAGE', 'SENDING', key, { ...message, askedPartitionId });
  const { firstUnacknowledged } = p.state;
  p.send(askedPartitionId, 'MESSAGE', 'PUBLISH', -1, { ...value, sourceKey: wireKey(p.config.partition, key), firstUnacknowledged });
}

/** Takes an offer back. Another element of the same process may get the message. */
export function rejectOffer(p: Processing, row: MessageSubscriptionRow): void {
  p.emit('MESSAGE_SUBSCRIPTION', 'REJECTED', -1, { ...row.value, variables: '{}' });
  const { tenantId, messageName, correlationKey, bpmnProcessId } = row.value;
  refuseCorrelation(p, row.value);
  const next = p.state.messageSubscriptions.firstFree(tenantId, messageName, correlationKey, bpmnProcessId);
  if (next !== undefined) offerBuffered(p, next);
  handOverRefused(p, row.value.messageKey, bpmnProcessId);
}

/** Ends the buffering of a message, or the reservation of a job's id, if it still exists. */
export function expireMessage(p: Processing, key: number): void {
  const value = p.state.buffered.table.get(key)?.value;
  if (value === undefined) return;
  if ('businessId' in value) p.emit('RUN_ID', 'RELEASED', key, { hold: value });
  else p.emit('MESSAGE', 'EXPIRED', key, value);
}
