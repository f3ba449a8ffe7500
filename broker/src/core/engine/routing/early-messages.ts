/**
 * Early messages: a message that is published without a time to live still waits a while for the instances that were already running at its
 * publication (`openAt`), but had not subscribed yet. So subscriptions say when their instance began (`startedAt`).
 *
 * A cluster of the fleet that runs at a lower feature level drops commands with new fields. So between clusters, where `pairing` is not 0,
 * both times travel encoded in older fields.
 */
import { wireKey } from '../../protocol/key.ts';
import type { Value } from '../../protocol/value-types.ts';
import { EARLY_LEVEL, EARLY_MS } from '../../protocol/values/message.ts';
import type { Processing } from '../processing/processing.ts';
import type { MessageRow } from '../state/messages.ts';

type Message = Value<'MESSAGE'>;
type Subscription = Value<'MESSAGE_SUBSCRIPTION'>;

const SENT_START = /^\{"startedAt":(\d{1,15})\}$/;

export function isEarly({ openAt }: Message): boolean {
  return openAt >= 0;
}

/** The members with which the request to open a subscription tells when its instance began. */
export function startToSend(p: Processing, { startedAt, pairing }: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>): Partial<Subscription> {
  if (p.state.partition.level < EARLY_LEVEL) return {};
  return pairing === 0 ? { startedAt } : { variables: JSON.stringify({ startedAt }) };
}

/** The subscription of such a request, as it is stored. */
export function withSentStart(p: Processing, request: Subscription): Subscription {
  const [, sent] = (request.pairing > 0 && SENT_START.exec(request.variables)) || [];
  if (sent === undefined) return request;
  return { ...request, variables: '{}', startedAt: p.state.partition.level < EARLY_LEVEL ? -1 : Number(sent) };
}

/** Whether a message still waits for the instance of a subscription. Within one millisecond, the keys of this partition decide. */
export function waitsFor(p: Processing, key: number, { value, processIds }: MessageRow, subscription: Subscription): boolean {
  const { startedAt, processInstanceKey } = subscription;
  if (processIds.length > 0 || startedAt < 0 || startedAt > value.openAt) return false;
  const isYounger = processInstanceKey > wireKey(p.config.partition, key) && processInstanceKey < wireKey(p.config.partition + 1, 0);
  return startedAt < value.openAt || !isYounger;
}

/** The time to live in a FLEET_DELIVERY. That of an early message is its negated `openAt`, which other builds take for none. */
export function timeToSend(message: Message, timeToLive: number): number {
  return isEarly(message) ? -message.openAt : Math.max(0, timeToLive);
}

export function sentTimes(p: Processing, timeToLive: number): Partial<Message> {
  const isWaiting = p.state.partition.level >= EARLY_LEVEL && timeToLive < 0 && EARLY_MS - timeToLive > p.nowMs;
  return isWaiting ? { timeToLive: 0, openAt: -timeToLive } : { timeToLive };
}
