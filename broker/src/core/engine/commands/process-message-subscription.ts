/**
 * Processors of PROCESS_MESSAGE_SUBSCRIPTION: answers and offers of the partitions that hold the messages. Each may come twice or late.
 *
 * This is the waiting element's side of a subscription. The partition of a message offers it to a subscription, and the partition of the
 * waiting element takes or rejects it. A subscription with an `entryKey` belongs to a wait in the journal of a job's handler.
 */

import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { canTrigger } from '../bpmn/lifecycle/trigger.ts';
import { isPreempted, isQueueFull, triggerOrDefer } from '../bpmn/suspension/deferral.ts';
import { reportFullQueue } from '../bpmn/suspension/full-queues.ts';
import { withholdAnswer } from '../fleet/move/subscriptions.ts';
import { overflowOf } from '../journal/entries.ts';
import { settleEntry } from '../journal/journal.ts';
import { settleIfPostponed } from '../journal/time-outs.ts';
import { liveWaitFor, passSubscriptions } from '../journal/waits.ts';
import { contextOf, type ElementContext } from '../processing/element-context.ts';
import { type Processing, type Processors, partitionIdOf } from '../processing/processing.ts';
import { isOfPairing } from '../routing/pairing.ts';
import { closeSiblings } from '../routing/subscription-copies.ts';
import { answerOffer, sendSubscription } from '../routing/subscription-requests.ts';
import type { ProcessMessageSubscriptionRow } from '../state/message-subscriptions.ts';

type Command = RecordOf<'PROCESS_MESSAGE_SUBSCRIPTION'>;

export const processMessageSubscriptionCommands: Processors<'PROCESS_MESSAGE_SUBSCRIPTION'> = {
  CREATE: created,
  CORRELATE: correlate,
  DELETE: deleted,
  RETRY: retry,
};

/**
 * Processes that the partition of the message has opened the subscription. An answer to an older
 * request is ignored.
 */
function created(p: Processing, command: Command): Rejection | undefined {
  const found = find(p, command.value);
  if (found?.row.state !== 'CREATING' || found.row.value.revision !== command.value.revision) return undefined;
  const { elementInstanceKey, entryKey } = p.emit('PROCESS_MESSAGE_SUBSCRIPTION', 'CREATED', found.key, found.row.value).value;
  if (entryKey >= 0) settleIfPostponed(p, elementInstanceKey, entryKey);
  return undefined;
}

/**
 * Processes the offer of a message. If the subscription is gone, the offer is a repeat of one that was taken: otherwise a subscription is
 * deleted only after the other partition has closed its side.
 */
function correlate(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  if (!isOfPairing(p, value.messageKey, value.pairing)) return undefined;
  const offeredBy = senderOf(p, value);
  if (p.state.partition.isBanned(value.processInstanceKey)) {
    answerOffer(p, 'REJECT', value, offeredBy);
    return undefined;
  }
  const found = find(p, value);
  if (found === undefined && withholdAnswer(p, value)) return undefined;
  if (found === undefined || wasOffered(found.row.value, value)) {
    const interrupting = found === undefined || found.row.value.interrupting;
    answerOffer(p, 'CORRELATE', { ...value, interrupting }, offeredBy, found?.row.value);
    return undefined;
  }
  const context = contextOf(p, value.elementInstanceKey);
  const event = context && p.models.element(context.instance.processDefinitionKey, found.row.value.elementId);
  if (found.row.state === 'DELETING' || context === undefined || isPreempted(context)) answerOffer(p, 'REJECT', value, offeredBy);
  else if (found.row.value.entryKey >= 0) takeForJob(p, found, value);
  else if (canTrigger(context, event)) take(p, found, value, context);
  else answerOffer(p, 'REJECT', value, offeredBy);
  return undefined;
}

/** The partition that has made an offer. For another cluster (`pairing` > 0), its id here is derived from the message's key. */
function senderOf(p: Processing, offer: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>): number {
  return offer.pairing === 0 ? offer.subscriptionPartitionId : partitionIdOf(p.config, offer.messageKey);
}

/**
 * Whether an offer is repeated or older than the last one. Offers of earlier versions have no
 * number.
 */
function wasOffered(
  subscription: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>,
  { offer, messageKey }: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>,
): boolean {
  return offer > 0 ? offer <= subscription.offer : messageKey === subscription.messageKey;
}

function accept(p: Processing, { key, row }: Found, { messageKey, variables, offer }: Command['value']): Command['value'] {
  const value = { ...row.value, messageKey, variables, offer };
  p.emit('PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATED', key, value);
  if (value.interrupting) closeSiblings(p, { ...value, subscriptionKey: key });
  return value;
}

/** Gives a message to a wait in a job's journal. If the job would never see it, the offer is rejected, so that others can take it. */
function takeForJob(p: Processing, found: Found, offered: Command['value']): void {
  const { entryKey } = found.row.value;
  const offeredBy = senderOf(p, offered);
  const entry = p.state.journals.openEntry(entryKey);
  if (entry === undefined || p.state.jobs.get(entry.jobKey)?.state === 'REPORTED') return answerOffer(p, 'REJECT', offered, offeredBy);
  const settlement = { value: offered.variables };
  const [liveKey, live] = liveWaitFor(p, entryKey, entry);
  const taken = overflowOf(p, live, settlement) === undefined ? accept(p, found, offered) : undefined;
  if (liveKey !== entryKey) {
    if (taken === undefined) settleEntry(p, entryKey, entry, settlement);
    else passSubscriptions(p, liveKey, live, entryKey);
  }
  settleEntry(p, liveKey, live, settlement);
  if (taken === undefined) answerOffer(p, 'REJECT', offered, offeredBy);
  else answerOffer(p, 'CORRELATE', taken, offeredBy, found.row.value);
}

function take(p: Processing, found: Found, offered: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>, context: ElementContext): void {
  const value = accept(p, found, offered);
  const event = p.models.element(context.instance.processDefinitionKey, value.elementId);
  triggerOrDefer(context, event, value.variables, offered);
  const { processInstanceKey, tenantId, messageName: name, correlationKey } = value;
  // A suspended instance queues its messages. If that queue is full and the subscription stays open, publishers must be refused.
  if (!value.interrupting && offered.pairing === 0 && isQueueFull(p.state, processInstanceKey))
    reportFullQueue(p, offered.subscriptionPartitionId, processInstanceKey, { kind: 'MESSAGE', tenantId, name, correlationKey });
  answerOffer(p, 'CORRELATE', value, senderOf(p, offered), found.row.value);
}

/** Processes that the partition of the message has closed the subscription. */
function deleted(p: Processing, command: Command): Rejection | undefined {
  const found = find(p, command.value);
  if (found?.row.state !== 'DELETING') {
    return rejection(
      'NOT_FOUND',
      `Expected to forget a subscription to message '${command.value.messageName}' that is closing, but there is none`,
    );
  }
  p.emit('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETED', found.key, found.row.value);
  return undefined;
}

/** Repeats a request that was not answered in time. */
function retry(p: Processing, command: Command): Rejection | undefined {
  const row = p.state.processMessageSubscriptions.get(command.key);
  if (row === undefined || row.state === 'CREATED')
    return rejection('NOT_FOUND', `Expected to repeat the request of subscription ${command.key}, but it is settled`);
  p.emit('PROCESS_MESSAGE_SUBSCRIPTION', row.state, command.key, row.value);
  sendSubscription(p, row.state === 'CREATING' ? 'CREATE' : 'DELETE', row.value);
  return undefined;
}

interface Found {
  readonly key: number;
  readonly row: ProcessMessageSubscriptionRow;
}

function find(p: Processing, value: Value<'PROCESS_MESSAGE_SUBSCRIPTION'>): Found | undefined {
  const key = p.state.processMessageSubscriptions.keyOf(value);
  const row = key === undefined ? undefined : p.state.processMessageSubscriptions.get(key);
  return key === undefined || row?.value.pairing !== value.pairing ? undefined : { key, row };
}
