/**
 * Declares the records of what a partition exchanges with the other clusters of its fleet: subscriptions, signals and messages.
 *
 * Each routing key (for a message, usually its correlation key) has one *owner* among the clusters, and an *era* is a time in which no
 * owner changes. The *places* of a correlation key are the clusters in which its messages and subscriptions meet: those that rank first for
 * the key among their *rivals* (`message-places.ts`). A waiting element subscribes in each place.
 */
import { definitionKey, documentText, enumValue, flag, int, key, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/**
 * LINKED_CLUSTER: another cluster in which the elements of this partition subscribe. `pairing` is the version of the list of clusters since
 * which both are members; commands of another pairing are ignored. The phases:
 *
 * - COPYING: the cluster lacks the subscriptions from `fromKey` on, so the partition scans its table and sends them. The scan began at
 *   `sinceMs`, and `piece` and `afterKey` are its cursor. If `skippedKey` is set, another scan follows from that key.
 * - LINKED: all subscriptions were sent. The confirmations of those up to `lateKey` are overdue.
 * - LEAVING: the cluster is lost or removed, and the partition deletes its rows about it. The tables before `table` are done.
 */
export const linkedCluster = valueType({
  number: 226,
  level: 2,
  intents: { CONTINUE: 0, CHANGED: 1, FORGOTTEN: 2 },
  fields: {
    clusterId: int(),
    pairing: int(),
    phase: enumValue(['COPYING', 'LINKED', 'LEAVING'], 'COPYING'),
    sinceMs: int(),
    table: int(),
    piece: int(),
    afterKey: key(),
    fromKey: key(),
    skippedKey: key(),
    lateKey: key(),
    /** The sum of both clusters' timeline numbers. It changes when either is restored from a backup or replaced by its standby. */
    timelines: int(),
    /**
     * One of the two clusters has lost its latest work in a restore. In the phase LEAVING that has ended this pairing, and otherwise the
     * previous one.
     */
    isRolledBack: flag(),
    /** When the partition has learned of the pairing, in milliseconds since 1970. */
    pairedAtMs: since(3, int()),
    /** Of FORGOTTEN: the cluster may return and repeat its deliveries, so those that were received stay known. */
    keepsReceived: since(3, flag()),
    /** `rivals`: the cluster's rivals in the list, one bit for each id. `placing` changes whenever it becomes a place of further keys. */
    rivals: since(3, int()),
    placing: since(3, text()),
    /**
     * Rivals that have left, which makes the cluster a place of further keys. Once the scan for those keys is over, `widenedKey` is the
     * highest subscription key that the cluster must confirm.
     */
    formerRivals: since(3, int()),
    widenedKey: since(3, key()),
    /** Of COPYING: it lacks only the subscriptions for its new keys. */
    isWidening: since(3, flag()),
    /** The pending weights of the clusters (`nextWeights` of the list) as a string, to detect their change. */
    weighing: since(3, text()),
  },
});

/**
 * FLEET_DELIVERY: a signal, a message or the start of an instance on its way to another cluster. `partitionId` is the receiver, relative to
 * the sender's cluster. The sender keeps the delivery until it is acknowledged, and the receiver may forward it. The receiver detects
 * repeats by `sourceKey`, the sender's key of it; all keys below `firstUnacknowledged` are acknowledged. From feature level 3, a signal or
 * a start with the `pairing` 0 is kept until both clusters are members again.
 *
 * A message goes to the former owners of its routing key, and then to the owner. `asked`: the clusters that had no data for the routing key
 * in `era`. `onlyProcessId`: a cluster has the message already, but may not start this process, and leaves that to the receiver (HAND_OVER,
 * HANDED_OVER). The receiver waits until it has caught up with the sender's `era`, `routedCount` of partitions, and `revision` of the
 * definitions.
 *
 * A message with `isFree` may stay in any place of its key, and `asked` then lists the places that did not answer. While `isAsking` is set,
 * the sender only sends ASK to see whether the receiver is there, and sends the message after the receiver's INVITE. Until then it can
 * still choose another receiver without the message being delivered twice.
 *
 * A START is one instance of `processDefinitionKey`, a version of `onlyProcessId`, at the start event `name`. It asks in the same way, and
 * the receiver may DECLINE. Then START_ELSEWHERE follows. See `engine/bpmn/messages/event-starts.ts`.
 *
 * MOVE_BUFFER: a draining cluster sends some of its buffered messages away, each with `isMoved`. `processIds` are the processes that have
 * received the message already. The first sender keeps its row `messageKey` until the acknowledgement.
 */
export const fleetDelivery = valueType({
  number: 227,
  level: 2,
  intents: {
    QUEUED: 0,
    SENDING: 1,
    RETRY: 2,
    RECEIVE: 3,
    RECEIVED: 4,
    ACKNOWLEDGE: 5,
    ACKNOWLEDGED: 6,
    HAND_OVER: 7,
    HANDED_OVER: 8,
    MOVE_BUFFER: 9,
    BUFFER_MOVING: 10,
    ASK: 11,
    INVITE: 12,
    DECLINE: 13,
    START_ELSEWHERE: 14,
  },
  intentLevels: { ASK: 3, INVITE: 3, DECLINE: 3, START_ELSEWHERE: 3 },
  fields: {
    partitionId: int(),
    pairing: int(),
    sourceKey: remoteKey(),
    firstUnacknowledged: int(),
    kind: enumValue(['MESSAGE', 'SIGNAL', 'START'], 'MESSAGE', { START: 3 }),
    name: text(),
    variables: documentText(),
    tenantId: text('<default>'),
    startsNothing: flag(),
    correlationKey: text(),
    messageId: text(),
    timeToLive: int(),
    onlyProcessId: text(),
    era: int(),
    asked: list(int()),
    routedCount: int(),
    revision: int(),
    isMoved: flag(),
    processIds: list(text()),
    messageKey: key(),
    isFree: since(3, flag()),
    isAsking: since(3, flag()),
    processDefinitionKey: since(3, definitionKey()),
    /**
     * Set if the message stands for the reservation of an id that several enqueued jobs share: the keys of the first and the newest of
     * them.
     */
    sharedHold: since(5, shape({ runKey: remoteKey(), latestKey: remoteKey() })),
  },
});
