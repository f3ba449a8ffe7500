/** Processors of MESSAGE and MESSAGE_BATCH: publish messages and end their buffering. */

import { counterOfKey } from '../../protocol/key.ts';
import { hasReservationName, reservationOfMessage } from '../../protocol/legacy-reservations.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { EARLY_MS, LEAVING } from '../../protocol/values/message.ts';
import {
  expireMessage,
  expireTaken,
  expireUnlessAwaited,
  offerToStartEvents,
  offerToSubscriptions,
  sendMessage,
  sendOffer,
  waitsForTurn,
} from '../bpmn/messages/messages.ts';
import { refuseForFullQueue } from '../bpmn/suspension/full-queues.ts';
import { answerRepeat, refuseChangedRepeat } from '../processing/answers.ts';
import { type Processing, type Processors, partitionIdOf } from '../processing/processing.ts';
import { refuseMessage } from '../routing/claims.ts';
import { isEarly, timeToSend } from '../routing/early-messages.ts';
import { dispatchMessage } from '../routing/fleet-deliveries.ts';
import { takesHere } from '../routing/places.ts';
import { decides, forward, redirectMessage } from '../routing/routing.ts';

/** Longest time for which a message without a time to live waits behind earlier messages for a subscription, in milliseconds. */
const TURN_MS_MAX = 120_000;

export const messageCommands: Processors<'MESSAGE'> = {
  PUBLISH: publish,
  EXPIRE: expire,
  ACKNOWLEDGE: acknowledge,
  RETRY: retry,
};

export const messageBatchCommands: Processors<'MESSAGE_BATCH'> = {
  EXPIRE(p, command) {
    for (const key of command.value.messageKeys) expireMessage(p, key);
    return undefined;
  },
};

function publish(p: Processing, command: RecordOf<'MESSAGE'>): Rejection | undefined {
  const { value } = command;
  const changed = refuseChangedRepeat(p, command);
  if (changed !== undefined || answerRepeat(p, command)) return changed;
  if (value.sourceKey >= 0n) {
    const isKnown = p.state.handledRequests.has(value.sourceKey) || p.state.messages.hasId(value);
    if (!isKnown && forward(p, command, value)) return undefined;
    p.send(partitionIdOf(p.config, value.sourceKey), 'MESSAGE', 'ACKNOWLEDGE', counterOfKey(value.sourceKey), {});
    if (isKnown) return undefined;
  } else if (command.key >= 0 && !decides(p, value.correlationKey)) {
    // An element has published it here, before the routing changed.
    sendMessage(p, p.nextKey(), value);
    return undefined;
  }
  const elsewhere = redirectMessage(p, value.correlationKey);
  if (elsewhere !== undefined) return elsewhere;
  // Old releases stored the id reservations of jobs as messages. A message in that form would be converted, and take the id from its job.
  const reservation = reservationOfMessage(value);
  if (p.state.messages.hasId(value) || (reservation !== undefined && p.state.runIds.keyOf(reservation) >= 0)) {
    return rejection(
      'ALREADY_EXISTS',
      `Expected to publish a new message with id '${value.messageId}', but a message with that id was already published`,
    );
  }
  const isOfClient = command.key < 0 && value.sourceKey < 0n;
  const refused =
    refuseMessage(p, value) ??
    (isOfClient ? refuseForFullQueue(p, 'MESSAGE', value.tenantId, value.name, value.correlationKey) : undefined);
  if (refused === undefined) p.answer(bufferMessage(p, value.openAt === 0 ? { ...value, openAt: p.nowMs } : value));
  return refused;
}

/** Buffers a message and offers it. Returns the event. */
export function bufferMessage(p: Processing, value: Value<'MESSAGE'>): RecordOf<'MESSAGE'> {
  const { tenantId, onlyProcessId, correlationKey } = value;
  // In a fleet, a message stays in a cluster that has the subscriptions for its key. So does one whose key has started a running instance
  // here, because elements subscribe there too, and one that reserves a job's id, for which no element waits.
  const mayStay =
    takesHere(p, correlationKey) || hasReservationName(value) || p.state.messageStarts.isLocked(tenantId, onlyProcessId, correlationKey);
  if (!mayStay) return passOn(p, value);
  const key = p.nextKey();
  const timeToLive = waitsForTurn(p, { value, processIds: value.processIds }) ? TURN_MS_MAX : value.timeToLive;
  const deadline = isEarly(value) ? value.openAt + EARLY_MS : deadlineOf(p.nowMs, timeToLive);
  const published = p.emit('MESSAGE', 'PUBLISHED', key, { ...value, deadline });
  const offered = offerToSubscriptions(p, key);
  offerToStartEvents(p, key);
  expireUnlessAwaited(p, key);
  if (offered.length === 0 && p.state.messages.get(key)?.processIds.length) expireTaken(p, key);
  for (const subscription of offered) sendOffer(p, subscription);
  return published;
}

/**
 * Sends a message on to a cluster that has the subscriptions for its key. A LEAVING row, which no process gets, keeps its id taken here.
 */
function passOn(p: Processing, value: Value<'MESSAGE'>): RecordOf<'MESSAGE'> {
  const { name, correlationKey, variables, tenantId, onlyProcessId } = value;
  const timeToLive = timeToSend(value, value.timeToLive);
  const key = p.nextKey();
  const published = p.emit('MESSAGE', 'PUBLISHED', key, { ...value, onlyProcessId: LEAVING, deadline: deadlineOf(p.nowMs, timeToLive) });
  if (value.messageId === '' || timeToLive <= 0) expireMessage(p, key);
  const revision = p.state.fleet.value?.revision ?? 0;
  dispatchMessage(p, { name, correlationKey, timeToLive, variables, tenantId, onlyProcessId, revision, isFree: true });
  return published;
}

/** Ends a message of this partition that the other partition has acknowledged. */
function acknowledge(p: Processing, command: RecordOf<'MESSAGE'>): Rejection | undefined {
  const row = p.state.messageDeliveries.table.get(command.key);
  if (row === undefined) return notPending(command.key);
  p.emit('MESSAGE', 'SENT', command.key, row.value);
  return undefined;
}

/** Repeats a message that the other partition has not acknowledged in time. */
function retry(p: Processing, command: RecordOf<'MESSAGE'>): Rejection | undefined {
  const row = p.state.messageDeliveries.table.get(command.key);
  if (row === undefined) return notPending(command.key);
  sendMessage(p, command.key, row.value);
  return undefined;
}

function notPending(key: number): Rejection {
  return rejection('NOT_FOUND', `Expected message ${key} to be under way to another partition, but it has been acknowledged`);
}

/** The time when buffering ends. A time to live beyond the range of numbers means for ever. */
function deadlineOf(nowMs: number, timeToLiveMs: number): number {
  return timeToLiveMs <= 0 ? nowMs : Math.min(Number.MAX_SAFE_INTEGER, nowMs + timeToLiveMs);
}

function expire(p: Processing, command: RecordOf<'MESSAGE'>): Rejection | undefined {
  if (p.state.messages.get(command.key) === undefined)
    return rejection('NOT_FOUND', `Expected to expire message ${command.key}, but no such message was found`);
  expireMessage(p, command.key);
  return undefined;
}
