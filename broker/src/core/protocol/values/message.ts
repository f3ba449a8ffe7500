/** Records of messages and of the subscriptions that wait for them. */

import { bytes, definitionKey, documentText, flag, hintSince, int, key, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { claimFields } from './claim-fields.ts';
import { firstAnswer } from './lasting-request.ts';
import { idReservation } from './run-id.ts';

/** The feature level from which a message without a time to live is buffered for the instances that are open. */
export const EARLY_LEVEL = 6;
/** For how long, in milliseconds. */
export const EARLY_MS = 3_600_000;

/**
 * MESSAGE: a published message in the buffer of its correlation key's partition. Ours are the
 * intents from 100 on, `sourceKey` (a message that an element of another partition publishes here),
 * `requestId` (it can be repeated safely), `processIds` (a message that was buffered on another
 * partition before: these processes have had it), `firstUnacknowledged` (see SIGNAL), and
 * `askedPartitionId` (where an element's message was sent first; 0 for none). `onlyProcessId`: all other processes have
 * the message already, in another cluster (see FLEET_DELIVERY) or before a suspended instance returned it.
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
    /** With `requestId`: see the field of a first answer in `lasting-request.ts`. */
    inputDigest: hintSince(6, text()),
  },
});

/** As `onlyProcessId`: the message is on its way to another cluster, and stays only for its id. No process can have this id. */
export const LEAVING = '<leaving>';

/** MESSAGE_BATCH: many expired messages and reservations of ids removed in one step. */
export const messageBatch = valueType({ number: 35, intents: { EXPIRE: 0 }, fields: { messageKeys: list(key()) } });

/**
 * MESSAGE_CORRELATION: a message that must meet a subscription now, with an answer that names the
 * instance. `requestId` is ours: a correlation that carries one can be repeated safely.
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
    /** With `requestId`: see the field of a first answer in `lasting-request.ts`. */
    inputDigest: hintSince(6, text()),
  },
});

/**
 * Of an instance that has moved: the keys that the subscription and its element had before. `formerElementKey` alone is the lowest key
 * that the element can have had in the lost seconds of its cluster. A field of its own would be refused by a cluster at level 2.
 */
const formerAddress = { formerKey: since(2, remoteKey()), formerElementKey: since(2, remoteKey()) };

/**
 * MESSAGE_SUBSCRIPTION: an element that waits for a message, seen from the message's partition.
 * RETRY is ours: an offer without an answer is made again. Instance keys are remote: the waiting
 * instance may live on another partition. Ours are the last five members, too: `subscriptionKey`,
 * the process message subscription to which this one belongs; `firstUnacknowledged`, the oldest
 * subscription of that partition that this partition has not acknowledged (all before it are
 * closed; -1 on the instance's own partition, where nothing gets lost); `offer`, how many messages
 * it was offered; `revision`, how often the instance was migrated; and `askedPartitionId`, the partition
 * that the element asked first, if the correlation key belongs to another one since. `firstUnacknowledged`
 * is about that partition then. `pairing`: see LINKED_CLUSTER; 0 for an element of the same cluster.
 * `isShared`: other jobs of the type get the offered message, too. SHARE offers it to those from `elementInstanceKey` on.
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
    /** When the instance began; 0 for long ago, and -1 if that is unknown. */
    startedAt: since(EARLY_LEVEL, int(-1)),
  },
});

/**
 * PROCESS_MESSAGE_SUBSCRIPTION: an element that waits for a message, seen from the instance's
 * partition. RETRY is ours: a request without an answer is sent again. The message's key is remote:
 * it lives on the partition of the correlation key. The members from `subscriptionKey` on are ours, see
 * MESSAGE_SUBSCRIPTION. In a fleet, the subscription `originalKey` has a copy for each other place, `clusterId`. `isConsumed`: it
 * closes because another one of them has taken the message. `timeToLive`: of an offer, the milliseconds that its message
 * has left.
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
    /** When the instance began; 0 for long ago. */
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

/** A place in the order in which {@link messageTransfer} goes through the state: behind this row. */
const place = shape({ table: int(), piece: int(), key: int(-1) });

/**
 * MESSAGE_TRANSFER: messages, their subscriptions and locks go to the partitions that their correlation keys
 * belong to after a change of the ROUTING. `partitionId` sends one slice after the other: all rows behind `from`
 * up to `until`. `partitions`: those that have not acknowledged it yet. The last members are what one of them
 * gets. Keys are counters of the sender, none above `lastKey`. `isLast`: the receiver has everything.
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
 * FORWARDED_COMMAND: a command of another partition whose correlation key belongs to this one, as a partition
 * says that knows a routing over `partitionCount`. `commandValue` is the encoded value. `waits`: how often it had
 * to wait until this partition knows enough.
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
