/**
 * Appliers, which change the state as events say, for the triggers of BPMN events other than messages: timers, signals, conditions and
 * compensation.
 */
import type { RecordOf } from '../../../protocol/record.ts';
import { countAttempt } from '../resending.ts';
import type { State } from '../state.ts';
import { type Appliers, noStateChange } from './applier.ts';

/**
 * Appliers of PROCESS_EVENT: triggers that have occurred and are not handled yet. An interrupting event sub-process closes its scope to
 * everything else at once.
 */
export const processEventEvents: Appliers<'PROCESS_EVENT'> = {
  TRIGGERING(state, record) {
    const { scopeKey, targetElementId, variables, interrupting, startsElementId } = record.value;
    const owner = startsProcess(state, record) ? record.value.processInstanceKey : scopeKey;
    state.triggers.table.put(record.key, { key: record.key, scopeKey: owner, targetElementId, variables, startsElementId });
    if (!interrupting || state.elements.get(scopeKey) === undefined) return;
    state.elements.change(scopeKey, { interruptedBy: targetElementId });
    state.elements.clearTakenFlows(scopeKey);
  },
  TRIGGERED: (state, record) => state.triggers.table.delete(record.key),
};

/**
 * The trigger of a start event comes before its instance, and its record names the definition as
 * the scope.
 */
function startsProcess(state: State, record: RecordOf<'PROCESS_EVENT'>): boolean {
  const { processInstanceKey } = record.value;
  return processInstanceKey >= 0 && state.elements.get(processInstanceKey) === undefined;
}

/** Appliers of TIMER: a timer has a row until it fires or is canceled. */
export const timerEvents: Appliers<'TIMER'> = {
  CREATED: (state, record) => state.timers.table.put(record.key, { value: record.value }),
  TRIGGERED: (state, record) => state.timers.table.delete(record.key),
  CANCELED: (state, record) => state.timers.table.delete(record.key),
  MIGRATED: (state, record) => state.timers.table.put(record.key, { value: record.value }),
};

/**
 * Appliers of SIGNAL. The partition that broadcasts a signal keeps it until all others (`deliverTo`) have acknowledged it. A receiver
 * remembers the sender's key (`sourceKey`), to detect repeats.
 */
export const signalEvents: Appliers<'SIGNAL'> = {
  BROADCASTED(state, record) {
    const { sourceKey, deliverTo } = record.value;
    if (sourceKey >= 0n) state.handledRequests.add(record.value);
    else if (deliverTo.length > 0)
      state.signals.table.put(record.key, { value: record.value, sent: countAttempt(record.timestampMs, undefined) });
  },
  ACKNOWLEDGED(state, record) {
    const row = state.signals.table.get(record.key);
    if (row === undefined) return;
    const deliverTo = row.value.deliverTo.filter((partitionId) => !record.value.deliverTo.includes(partitionId));
    if (deliverTo.length === 0) state.signals.table.delete(record.key);
    else state.signals.table.put(record.key, { ...row, value: { ...row.value, deliverTo } });
  },
  REPEATED(state, record) {
    const row = state.signals.table.get(record.key);
    if (row !== undefined) state.signals.table.put(record.key, { ...row, sent: countAttempt(record.timestampMs, row.sent) });
  },
};

/** Appliers of SIGNAL_SUBSCRIPTION: an element instance or a process definition that waits for a signal. */
export const signalSubscriptionEvents: Appliers<'SIGNAL_SUBSCRIPTION'> = {
  CREATED: (state, record) => state.signalSubscriptions.table.put(record.key, { value: record.value }),
  DELETED: (state, record) => state.signalSubscriptions.table.delete(record.key),
  MIGRATED: (state, record) => state.signalSubscriptions.table.put(record.key, { value: record.value }),
};

/**
 * Appliers of CONDITIONAL_SUBSCRIPTION. A subscription lasts until its element or definition closes
 * it, triggered or not.
 */
export const conditionalSubscriptionEvents: Appliers<'CONDITIONAL_SUBSCRIPTION'> = {
  CREATED: (state, record) => state.conditionalSubscriptions.table.put(record.key, { value: record.value }),
  TRIGGERED: noStateChange,
  DELETED: (state, record) => state.conditionalSubscriptions.table.delete(record.key),
};

/**
 * Appliers of COMPENSATION_SUBSCRIPTION: completed activities become compensable, are undone, or
 * are forgotten with their scope.
 */
export const compensationSubscriptionEvents: Appliers<'COMPENSATION_SUBSCRIPTION'> = {
  CREATED: (state, record) => state.compensations.put(record.key, 'OPEN', record.value),
  TRIGGERED(state, record) {
    // The handler's key is used up now, although the handler begins only later.
    state.partition.useKey(record.value.compensationHandlerInstanceKey);
    state.compensations.put(record.key, 'TRIGGERED', record.value);
  },
  COMPLETED: (state, record) => state.compensations.table.delete(record.key),
  DELETED: (state, record) => state.compensations.table.delete(record.key),
  MIGRATED(state, record) {
    const row = state.compensations.table.get(record.key);
    if (row !== undefined) state.compensations.put(record.key, row.state, record.value);
  },
};
