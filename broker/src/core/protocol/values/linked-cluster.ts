/** Records of what a partition exchanges with the other clusters of its fleet: subscriptions, signals and messages. */
import { definitionKey, documentText, enumValue, flag, int, key, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/**
 * LINKED_CLUSTER: another cluster in which the elements of this partition subscribe. `pairing` is the version of the list
 * since which both are members; commands of another pairing are ignored. The phases:
 *
 * - COPYING: the cluster lacks subscriptions from `fromKey` on. The search for them has come to `piece` and `afterKey`, and began at
 *   `sinceMs`. If `skippedKey` is a key, another search follows from there.
 * - LINKED: it was asked for all. It is late with those up to `lateKey`.
 * - LEAVING: it is lost or removed, and its rows are deleted: those of the tables before `table` are gone.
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
    /** The sum of the timelines of both clusters. It changes when one of them is restored or promoted. */
    timelines: int(),
    /** One of them has lost its last work. That has ended this pairing, if it is LEAVING, and otherwise the one before. */
    isRolledBack: flag(),
    /** When the partition has learned of the pairing, in milliseconds since 1970. */
    pairedAtMs: since(3, int()),
    /** Of FORGOTTEN: the cluster may return and repeat its deliveries, so those that were received stay known. */
    keepsReceived: since(3, flag()),
    /** The cluster's rivals in the list (see `message-places.ts`), and a text that changes when it gets further keys. */
    rivals: since(3, int()),
    placing: since(3, text()),
    /** The rivals that it has lost. The copies for its new keys end with `widenedKey`, once the search for them is over. */
    formerRivals: since(3, int()),
    widenedKey: since(3, key()),
    /** Of COPYING: it lacks only the subscriptions for its new keys. */
    isWidening: since(3, flag()),
    /** The `nextWeights` of the list, as a text. */
    weighing: since(3, text()),
  },
});

/**
 * FLEET_DELIVERY: a signal, a message or a start on its way to `partitionId`, which is counted from the sender's cluster. The sender
 * keeps it until the receiver has it, and the receiver may send it on. `sourceKey` and `firstUnacknowledged`: see SIGNAL.
 * From level 3, a signal or a start with the `pairing` 0 is kept for the time when both clusters are members again.
 *
 * A message goes to the former owners of its routing key, and then to the owner. `asked`: the clusters that did not hold the routing key in
 * `era`. `onlyProcessId`: a cluster has the message already, but may not start this process (HAND_OVER, HANDED_OVER).
 * The receiver waits until it has the `era`, the `routedCount` of partitions, and the `revision` of the definitions.
 *
 * A message that `isFree` may stay in any place of its key, and `asked` has those that were silent. While one `isAsking`, its sender
 * only ASKs whether the receiver is there, and sends it after the INVITE. Until then it can go elsewhere, and cannot count twice.
 *
 * A START is one instance of `processDefinitionKey`, a version of `onlyProcessId`, at the start event `name`. It asks in the same way,
 * and the receiver may DECLINE. Then START_ELSEWHERE follows. See `bpmn/messages/event-starts.ts`.
 *
 * MOVE_BUFFER: a draining cluster sends some of its buffered messages away. Each of them `isMoved`, and `processIds` have had it.
 * The first sender keeps its row `messageKey` until the acknowledgement.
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
    /** Of the reservation of an id that several runs share: see RUN_ID. */
    sharedHold: since(5, shape({ runKey: remoteKey(), latestKey: remoteKey() })),
  },
});
