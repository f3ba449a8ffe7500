/**
 * Appliers, which change the state as events say, for BPMN messages and the subscriptions that wait for them.
 *
 * A message lives on the partition that its correlation key hashes to, which need not be that of the waiting instance. So a subscription
 * has two rows: MESSAGE_SUBSCRIPTION on the message's partition, which offers messages, and PROCESS_MESSAGE_SUBSCRIPTION on the instance's
 * partition, which accepts or rejects them.
 */
import type { RecordOf } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { countAttempt } from '../resending.ts';
import type { State } from '../state.ts';
import type { Appliers } from './applier.ts';

/** Appliers of MESSAGE: buffered messages, and those that an instance throws to another partition. Each resend repeats SENDING. */
export const messageEvents: Appliers<'MESSAGE'> = {
  PUBLISHED(state, record) {
    state.messages.table.put(record.key, { value: record.value, processIds: record.value.processIds });
    state.requests.remember(record);
    if (record.value.sourceKey >= 0n) state.handledRequests.add(record.value);
  },
  EXPIRED: (state, record) => state.messages.table.delete(record.key),
  SENDING(state, record) {
    const sent = countAttempt(record.timestampMs, state.messageDeliveries.table.get(record.key)?.sent);
    state.messageDeliveries.table.put(record.key, { value: record.value, sent });
  },
  SENT: (state, record) => state.messageDeliveries.table.delete(record.key),
};

/**
 * Appliers of MESSAGE_SUBSCRIPTION. Closed subscriptions are remembered as "settled", so that a late request cannot open one again. All
 * keys below a sender's `firstUnacknowledged` count as settled, and need no rows of their own.
 */
export const messageSubscriptionEvents: Appliers<'MESSAGE_SUBSCRIPTION'> = {
  CREATED(state, record) {
    state.messageSubscriptions.table.put(record.key, { value: record.value, state: 'CREATED', offer: undefined });
    if (record.value.firstUnacknowledged >= 0) state.settledSubscriptions.settleBefore(record.value);
  },
  CORRELATING(state, record) {
    const offer = countAttempt(record.timestampMs, state.messageSubscriptions.get(record.key)?.offer);
    state.messageSubscriptions.table.put(record.key, { value: record.value, state: 'CORRELATING', offer });
    state.messages.correlate(record.value.messageKey, record.value.bpmnProcessId);
  },
  CORRELATED(state, record) {
    if (record.value.interrupting) closeSubscription(state, record.key, record.value);
    else state.messageSubscriptions.table.put(record.key, { value: record.value, state: 'CREATED', offer: undefined });
  },
  // The record has no key, as in Zeebe 8.6: the element and the message tell which one it is.
  REJECTED(state, { value }) {
    // A shared message goes to several jobs of one type. It stays marked as given, so that a job which has taken it does not get it again.
    if (!value.isShared) state.messages.uncorrelate(value.messageKey, value.bpmnProcessId);
    const key = state.messageSubscriptions.keyOf(value);
    const isOffered = key !== undefined && state.messageSubscriptions.get(key)?.value.messageKey === value.messageKey;
    if (isOffered) closeSubscription(state, key, value);
  },
  DELETED: (state, record) => closeSubscription(state, record.key, record.value),
  MIGRATED(state, record) {
    const row = state.messageSubscriptions.get(record.key);
    if (row !== undefined) state.messageSubscriptions.table.put(record.key, { ...row, value: record.value });
  },
};

function closeSubscription(state: State, key: number, value: Value<'MESSAGE_SUBSCRIPTION'>): void {
  state.messageSubscriptions.table.delete(key);
  // After the number of partitions has changed, no new requests come by way of the partition that was asked first. So only closings can
  // advance that partition's mark of settled keys.
  if (value.askedPartitionId > 0) state.settledSubscriptions.settleBefore(value);
  state.settledSubscriptions.add(value);
}

type ProcessSubscriptionRecord = RecordOf<'PROCESS_MESSAGE_SUBSCRIPTION'>;

/** Appliers of PROCESS_MESSAGE_SUBSCRIPTION. A request that is sent again repeats its event. */
export const processMessageSubscriptionEvents: Appliers<'PROCESS_MESSAGE_SUBSCRIPTION'> = {
  CREATING: (state, record) => requestOf(state, record, 'CREATING'),
  CREATED: openProcessSubscription,
  CORRELATED(state, record) {
    if (record.value.interrupting) state.processMessageSubscriptions.table.delete(record.key);
    else openProcessSubscription(state, record);
  },
  DELETING: (state, record) => requestOf(state, record, 'DELETING'),
  DELETED: (state, record) => state.processMessageSubscriptions.table.delete(record.key),
  MIGRATED(state, record) {
    const row = state.processMessageSubscriptions.get(record.key);
    if (row !== undefined) state.processMessageSubscriptions.table.put(record.key, { ...row, value: record.value });
  },
};

function openProcessSubscription(state: State, record: ProcessSubscriptionRecord): void {
  state.processMessageSubscriptions.table.put(record.key, { value: record.value, state: 'CREATED', request: undefined });
}

function requestOf(state: State, record: ProcessSubscriptionRecord, next: 'CREATING' | 'DELETING'): void {
  const before = state.processMessageSubscriptions.get(record.key);
  const sent = countAttempt(record.timestampMs, before?.state === next ? before.request : undefined);
  state.processMessageSubscriptions.table.put(record.key, { value: record.value, state: next, request: sent });
}

/**
 * Appliers of MESSAGE_START_EVENT_SUBSCRIPTION. A start with a correlation key takes a lock, which keeps out a second instance with that
 * key until this one ends.
 */
export const messageStartEventSubscriptionEvents: Appliers<'MESSAGE_START_EVENT_SUBSCRIPTION'> = {
  CREATED: (state, record) => state.messageStarts.table.put(record.key, { value: record.value }),
  CORRELATED(state, record) {
    const { tenantId, bpmnProcessId, correlationKey, messageKey, processInstanceKey } = record.value;
    state.messages.correlate(messageKey, bpmnProcessId);
    if (correlationKey !== '') state.messageStarts.locks.put(processInstanceKey, { tenantId, bpmnProcessId, correlationKey });
  },
  DELETED: (state, record) => state.messageStarts.table.delete(record.key),
};

/**
 * Appliers of MESSAGE_START_LOCK, for a lock whose correlation key belongs to another partition than its instance. LEFT and TAKEN move such
 * a lock. When the instance ends, its partition sends the release (RELEASING) until that is acknowledged.
 */
export const messageStartLockEvents: Appliers<'MESSAGE_START_LOCK'> = {
  TAKEN: (state, record) => state.messageStarts.locks.put(record.key, record.value),
  LEFT: (state, record) => state.messageStarts.locks.delete(record.key),
  RELEASED: (state, record) => state.messageStarts.release(record.value),
  RELEASING(state, record) {
    const sent = countAttempt(record.timestampMs, state.messageTransfers.releases.get(record.key)?.sent);
    state.messageTransfers.releases.put(record.key, { value: record.value, sent });
  },
  ACKNOWLEDGED: (state, record) => state.messageTransfers.releases.delete(record.key),
};

/**
 * Appliers of MESSAGE_TRANSFER. After the number of partitions has changed, messages, subscriptions and locks go to their new partitions in
 * numbered slices. A slice that is sent again repeats its event.
 */
export const messageTransferEvents: Appliers<'MESSAGE_TRANSFER'> = {
  SENDING(state, { value, timestampMs }) {
    const before = state.messageTransfers.sent;
    const sent = countAttempt(timestampMs, before?.value.number === value.number ? before.sent : undefined);
    state.messageTransfers.putSent({ value, sent });
  },
  ACKNOWLEDGED(state, { value, timestampMs }) {
    const sent = state.messageTransfers.sent?.sent ?? countAttempt(timestampMs, undefined);
    state.messageTransfers.putSent({ value, sent });
  },
  TAKEN(state, { key, value }) {
    const keyOffset = state.messageTransfers.takenFrom(value.partitionId)?.keyOffset ?? key - value.lastKey;
    state.messageTransfers.putTaken(value.partitionId, { number: value.number, keyOffset, isComplete: value.isLast });
  },
};
