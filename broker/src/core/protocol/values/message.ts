/**
 * Declares the records of BPMN messages and of the subscriptions that wait for them. A message lives on the partition that its correlation
 * key hashes to, which need not be that of the waiting instance. The records follow Zeebe's; "ours" marks what Millrace adds. A fleet is
 * several clusters that share their deployments.
 */

import { bytes, definitionKey, documentText, flag, hintSince, int, key, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { claimFields } from './claim-fields.ts';
import { firstAnswer } from './lasting-request.ts';
import { idReservation } from './run-id.ts';

/**
 * From this feature level, a message without a time to live that finds no subscription is an *early message*: it is buffered for the
 * instances that were already running when it was published.
 */
export const EARLY_LEVEL = 6;
/** How long an early message is buffered, in milliseconds. */
export const EARLY_MS = 3_600_000;

/**
 * MESSAGE: a published message in the buffer of its correlation key's partition. Ours are the intents from 100 on, and the fields from
 * `sourceKey` on:
 *
 * - `sourceKey`: the sender's key of a message that an element on another partition has thrown.
 * - `firstUnacknowledged`: that sender has an acknowledgement for all its messages and signals with lower keys.
 * - `askedPartitionId`: the partition to which a thrown message was sent first; 0 for none.
 * - `requestId`: makes it safe to repeat the command.
 * - `processIds`: the processes that have received the message while it was buffered on another partition.
 * - `onlyProcessId`: only this process may still receive it. All others have had it, in another cluster or before a suspended instance
 *   returned it to the buffer.
 */
export const message = valueType({
  number: 10,
  intents: { PUBLISH: 0, PUBLISHED: 1, EXPIRE: 2, EXPIRED: 3, SENDING: 100, SENT: 101, ACKNOWLEDGE: 102, RETRY: 103 },
  fields: {
    name: text(),
    correlationKey: text(),
    timeToLive: int(-1),
    variables: documentText(),
    messageId: text(),
    deadline: int(-1),
    tenantId: text('<default>'),
    sourceKey: remoteKey(),
    requestId: text(),
    processIds: list(text()),
    firstUnacknowledged: since(1, int()),
    askedPartitionId: since(1, int()),
    ...claimFields,
    onlyProcessId: since(2, text()),
    /** Of an early message: until something takes it, it waits for the instances that were open at this time. In PUBLISH, 0 is now. */
    openAt: since(EARLY_LEVEL, int(-1)),
    /** With `requestId`: a hash of the input, which detects a request id that is reused with another input. */
    inputDigest: hintSince(6, text()),
  },
});

/**
 * A value of `onlyProcessId` that no process id can be: the message is on its way to another cluster, and stays here only to keep its
 * message id taken.
 */
export const LEAVING = '<leaving>';

/** MESSAGE_BATCH: removes many expired messages with one command, and also expired reservations of the ids of enqueued jobs. */
export const messageBatch = valueType({ number: 35, intents: { EXPIRE: 0 }, fields: { messageKeys: list(key()) } });

/**
 * MESSAGE_CORRELATION: a message that must meet a subscription now, with an answer that names the instance. The fields from `requestId` on
 * are ours. A correlation with a request id can be repeated safely.
 */
export const messageCorrelation = valueType({
  number: 40,
  intents: { CORRELATE: 0, CORRELATING: 1, CORRELATED: 2, NOT_CORRELATED: 3 },
  fields: {
    name: text(),
    correlationKey: text(),
    variables: documentText(),
    tenantId: text('<default>'),
    messageKey: key(),
    processInstanceKey: remoteKey(),
    requestId: text(),
    ...claimFields,
    /** With `requestId`: a hash of the input, which detects a request id that is reused with another input. */
    inputDigest: hintSince(6, text()),
  },
});

/**
 * For an instance that has moved to another partition: the keys that the subscription and its element had before. If only
 * `formerElementKey` is set, the instance's cluster was restored, and it is the lowest key that the element can have had in the work that
 * was lost. The field has this second use because a cluster at feature level 2 would refuse a new field.
 */
const formerAddress = { formerKey: since(2, remoteKey()), formerElementKey: since(2, remoteKey()) };

/**
 * MESSAGE_SUBSCRIPTION: an element that waits for a message, seen from the message's partition. That partition *offers* a message to the
 * instance's partition, which accepts or rejects it. Instance keys are remote, because the instance may live on another partition. Ours are
 * RETRY, which repeats an unanswered offer, SHARE, and the fields from `subscriptionKey` on:
 *
 * - `subscriptionKey`: the PROCESS_MESSAGE_SUBSCRIPTION that this one mirrors.
 * - `firstUnacknowledged`: the oldest subscription of the instance's partition that this partition has not acknowledged; all before it are
 *   closed. It is -1 if both are the same partition, because nothing can get lost then.
 * - `offer`: how many messages were offered to it. `revision`: how often the instance was migrated.
 * - `askedPartitionId`: the partition that the element asked first, if the correlation key has since moved to another one.
 *   `firstUnacknowledged` then refers to that partition.
 * - `pairing`: the version of the fleet's list since which both clusters are members; 0 for an element of the same cluster.
 * - `isShared`: other enqueued jobs of the same type get the offered message, too. SHARE offers it to those from `elementInstanceKey` on.
 */
export const messageSubscription = valueType({
  number: 11,
  intents: {
    CREATE: 0,
    CREATED: 1,
    CORRELATE: 2,
    CORRELATED: 3,
    REJECT: 4,
    REJECTED: 5,
    DELETE: 6,
    DELETED: 7,
    CORRELATING: 8,
    MIGRATE: 9,
    MIGRATED: 10,
    RETRY: 100,
    SHARE: 101,
  },
  intentLevels: { SHARE: 3 },
  fields: {
    processInstanceKey: remoteKey(),
    elementInstanceKey: remoteKey(),
    messageKey: key(),
    messageName: text(),
    correlationKey: text(),
    interrupting: flag(true),
    bpmnProcessId: text(),
    variables: documentText(),
    tenantId: text('<default>'),
    subscriptionKey: remoteKey(),
    firstUnacknowledged: key(),
    offer: int(),
    revision: int(),
    askedPartitionId: int(),
    pairing: since(2, int()),
    ...formerAddress,
    isShared: since(3, flag()),
    /** When the instance began, which decides whether it gets an early message; 0 for long ago, and -1 if that is unknown. */
    startedAt: since(EARLY_LEVEL, int(-1)),
  },
});

/**
 * PROCESS_MESSAGE_SUBSCRIPTION: an element that waits for a message, seen from the instance's partition. RETRY is ours: a request without
 * an answer is sent again. The message's key is remote: it lives on the partition of the correlation key. The members from
 * `subscriptionKey` on are ours, see MESSAGE_SUBSCRIPTION. In a fleet, a message may arrive in one of several clusters, so the subscription
 * `originalKey` has a copy for each other one, `clusterId`. `isConsumed`: this subscription closes because the original or another copy has
 * taken the message. `timeToLive`: of an offer, the milliseconds that its message has left.
 */
export const processMessageSubscription = valueType({
  number: 12,
  intents: { CREATING: 0, CREATE: 1, CREATED: 2, CORRELATE: 3, CORRELATED: 4, DELETING: 5, DELETE: 6, DELETED: 7, MIGRATED: 8, RETRY: 100 },
  fields: {
    processInstanceKey: key(),
    elementInstanceKey: key(),
    messageKey: remoteKey(),
    messageName: text(),
    variables: documentText(),
    interrupting: flag(true),
    bpmnProcessId: text(),
    correlationKey: text(),
    elementId: text(),
    subscriptionPartitionId: int(-1),
    tenantId: text('<default>'),
    subscriptionKey: key(),
    offer: int(),
    revision: int(),
    originalKey: since(2, key()),
    clusterId: since(2, int(-1)),
    pairing: since(2, int()),
    isConsumed: since(2, flag()),
    timeToLive: since(2, int()),
    ...formerAddress,
    /** The wait that takes the message, in the journal of the element's job. */
    entryKey: since(3, key()),
    /** When the instance began, which decides whether it gets an early message; 0 for long ago. */
    startedAt: since(EARLY_LEVEL, int()),
  },
});

/** MESSAGE_START_EVENT_SUBSCRIPTION: a process definition that a message starts. */
export const messageStartEventSubscription = valueType({
  number: 16,
  intents: { CREATED: 0, CORRELATED: 1, DELETED: 2 },
  fields: {
    processDefinitionKey: definitionKey(),
    bpmnProcessId: text(),
    startEventId: text(),
    messageName: text(),
    processInstanceKey: key(),
    variables: documentText(),
    correlationKey: text(),
    messageKey: key(),
    tenantId: text('<default>'),
  },
});

/**
 * MESSAGE_START_LOCK: while an instance runs that a message has started, no other one of its process starts with
 * the same correlation key. These records are only about locks whose correlation key belongs to another
 * partition than their instance, because partitions were added. At its end, the instance's partition releases
 * the lock on the other one. LEFT and TAKEN: the lock has moved from one partition to the next.
 * LEFT also ends the lock of an instance that is migrated to another process id, on any partition.
 */
export const messageStartLock = valueType({
  number: 206,
  intents: { RELEASE: 0, RELEASING: 1, RELEASED: 2, ACKNOWLEDGE: 3, ACKNOWLEDGED: 4, RETRY: 5, LEFT: 6, TAKEN: 7 },
  fields: { processInstanceKey: remoteKey(), tenantId: text('<default>'), bpmnProcessId: text(), correlationKey: text() },
});

/** A cursor in the scan of {@link messageTransfer} through the state's tables. It points just after this row. */
const place = shape({ table: int(), piece: int(), key: int(-1) });

/**
 * MESSAGE_TRANSFER: messages, their subscriptions and locks go to the partitions that their correlation keys belong to after partitions
 * were added or removed. `partitionId` sends one slice after the other: all rows behind `from` up to `until`. `partitions`: those that have
 * not acknowledged it yet. The lists from `messages` on are the rows for one receiver; `requests` are remembered request ids, and `holds`
 * are reservations of job ids. Keys are counters of the sender, none above `lastKey`. `isLast`: the receiver has everything.
 */
export const messageTransfer = valueType({
  number: 207,
  intents: { CONTINUE: 0, SENDING: 1, TAKE: 2, TAKEN: 3, ACKNOWLEDGE: 4, ACKNOWLEDGED: 5 },
  fields: {
    partitionId: int(),
    partitionCount: int(),
    number: int(),
    from: place,
    until: place,
    partitions: list(int()),
    lastKey: int(),
    isLast: flag(),
    messages: list(shape({ key: int(), value: message.codec })),
    subscriptions: list(shape({ key: int(), value: messageSubscription.codec, hasHeldOffer: since(3, flag()) })),
    locks: list(shape({ key: int(), value: messageStartLock.codec })),
    requests: since(5, list(shape({ key: int(), value: firstAnswer }))),
    holds: since(5, list(shape({ key: int(), value: idReservation }))),
  },
});

/**
 * FORWARDED_COMMAND: wraps a command that another partition has passed on, because its correlation key hashes to this partition when there
 * are `partitionCount` partitions. `commandValue` is the command's encoded value. `waits`: how often the command was postponed because this
 * partition had not yet caught up with that change of the routing.
 */
export const forwardedCommand = valueType({
  number: 208,
  intents: { PROCESS: 0 },
  fields: {
    partitionCount: int(),
    correlationKey: text(),
    valueType: text(),
    intent: text(),
    commandKey: int(-1),
    commandValue: bytes(),
    waits: int(),
  },
});
