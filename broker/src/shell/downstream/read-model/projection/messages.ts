/** Projects messages, the subscriptions that wait for them, and which message reached which one. */

import { wireKey } from '../../../../core/protocol/key.ts';
import { hasReservationName } from '../../../../core/protocol/legacy-reservations.ts';
import type { RecordOf } from '../../../../core/protocol/record.ts';
import { collections } from '../collections.ts';
import { comparedForms } from '../json-value.ts';
import { placeOf } from './jobs.ts';
import type { Project, Projection } from './projection.ts';
import { type Tables, textOrNull } from './tables.ts';

export const messages: Projection<'MESSAGE'> = {
  PUBLISHED(tables, { key, value, timestampMs }) {
    if (hasReservationName(value)) return;
    const { plain, digest } = comparedForms(value.variables);
    tables.messages.create(key, {
      key,
      name: value.name,
      correlation: value.correlationKey,
      message_id: textOrNull(value.messageId),
      variables: value.variables,
      plain,
      digest,
      state: 0,
      published: timestampMs,
      deadline: value.deadline,
      tenant: value.tenantId,
    });
  },
  EXPIRED(tables, { key, value }) {
    if (!hasReservationName(value)) tables.messages.change(key, { state: 1 });
  },
};

const STATES = collections.messageSubscriptions.messageSubscriptionState.enumValues;

/**
 * The subscription of an element instance, on the partition of the instance. Its process definition is that of its instance. A subscription
 * with an `originalKey` is a copy for another cluster, and has no row of its own.
 */
export const subscriptions: Projection<'PROCESS_MESSAGE_SUBSCRIPTION'> = {
  CREATING: subscriptionBegan,
  CORRELATED(tables, { key: ownKey, value, position, timestampMs }) {
    const key = value.originalKey < 0 ? ownKey : value.originalKey;
    tables.subscriptions.change(key, {
      state: STATES.indexOf('CORRELATED'),
      updated: timestampMs,
      consumed: value.interrupting ? 1 : null,
    });
    tables.correlations.create(position, {
      key: position,
      ...placeOf({ ...value, processDefinitionKey: -1 }),
      subscription: key,
      message: String(value.messageKey),
      name: value.messageName,
      correlation: textOrNull(value.correlationKey),
      correlated: timestampMs,
    });
  },
  DELETED: subscriptionChanged('DELETED'),
  MIGRATED(tables, record) {
    if (record.value.originalKey >= 0) return;
    subscriptionChanged('MIGRATED')(tables, record);
    tables.subscriptions.change(record.key, { element: record.value.elementId });
  },
};

/** Also projects the subscriptions of a snapshot. */
export function subscriptionBegan(tables: Tables, { key, value, timestampMs }: RecordOf<'PROCESS_MESSAGE_SUBSCRIPTION'>): void {
  if (value.originalKey >= 0) return;
  tables.subscriptions.create(key, {
    key,
    ...placeOf({ ...value, processDefinitionKey: -1 }),
    name: value.messageName,
    correlation: value.correlationKey,
    state: STATES.indexOf('CREATED'),
    consumed: null,
    updated: timestampMs,
  });
}

function subscriptionChanged(next: (typeof STATES)[number]): Project<'PROCESS_MESSAGE_SUBSCRIPTION'> {
  const state = STATES.indexOf(next);
  return (tables, { key, value, timestampMs }) => {
    if (value.originalKey < 0 && !value.isConsumed) tables.subscriptions.change(key, { state, updated: timestampMs });
  };
}

/** The subscription of a start event. */
export const startSubscriptions: Projection<'MESSAGE_START_EVENT_SUBSCRIPTION'> = {
  CREATED(tables, { key, value, timestampMs }) {
    const place = { ...placeOf({ ...value, elementInstanceKey: -1, elementId: value.startEventId }), instance: null };
    const state = STATES.indexOf('CREATED');
    tables.subscriptions.create(key, {
      key,
      ...place,
      name: value.messageName,
      correlation: null,
      state,
      consumed: null,
      updated: timestampMs,
    });
  },
  CORRELATED(tables, { key, value, position, timestampMs }) {
    tables.correlations.create(position, {
      key: position,
      ...placeOf({ ...value, elementInstanceKey: -1, elementId: value.startEventId }),
      subscription: key,
      message: String(wireKey(tables.partition, value.messageKey)),
      name: value.messageName,
      correlation: textOrNull(value.correlationKey),
      correlated: timestampMs,
    });
  },
  DELETED: (tables, { key, timestampMs }) => tables.subscriptions.change(key, { state: STATES.indexOf('DELETED'), updated: timestampMs }),
};
