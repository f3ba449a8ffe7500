/**
 * Processors of SIGNAL: a broadcast triggers every event on all partitions that waits for it now.
 * Signals are not buffered.
 */

import { counterOfKey, wireKey } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import type { Value } from '../../protocol/value-types.ts';
import { canTrigger } from '../bpmn/lifecycle/trigger.ts';
import { spreadStart } from '../bpmn/messages/event-starts.ts';
import { isQueueFull, triggerOrDefer } from '../bpmn/suspension/deferral.ts';
import { refuseForFullQueue, reportFullQueue } from '../bpmn/suspension/full-queues.ts';
import { contextOf } from '../processing/element-context.ts';
import { type Processing, type Processors, partitionIdOf } from '../processing/processing.ts';
import { relaySignal } from '../routing/fleet-deliveries.ts';
import { redirectNewWork } from '../routing/routing.ts';

type Command = RecordOf<'SIGNAL'>;

/**
 * Events that one command triggers. The rest follows in further commands, so that each step is
 * bounded.
 */
export const SIGNAL_CATCHES_MAX = 100;

/** With so many deliveries that wait for other clusters, a partition refuses the signals of clients. */
const DELIVERIES: SharedLimit = { sharedMax: 100_000, tenantShare: 1_000, totalMax: 150_000 };

export const signalCommands: Processors<'SIGNAL'> = { BROADCAST: broadcast, ACKNOWLEDGE: acknowledge, RETRY: retry };

/**
 * Processes a new signal, a signal of another partition, or, with a key, the rest of a signal with
 * many receivers.
 */
function broadcast(p: Processing, command: Command): Rejection | undefined {
  const { value } = command;
  if (command.key >= 0) triggerCatches(p, command.key, value);
  else if (value.sourceKey >= 0n) receiveSignal(p, value);
  else if (value.isRelayed) broadcastSignal(p, value);
  else {
    const refused = command.requestId > 0 ? (redirectNewWork(p) ?? refuseSignal(p, value)) : undefined;
    if (refused !== undefined) return refused;
    broadcastSignal(p, relaySignal(p, value) ? value : { ...value, startsNothing: true });
  }
  return undefined;
}

/** Returns why the signal of a client must not be broadcast. */
function refuseSignal(p: Processing, { tenantId, signalName }: Value<'SIGNAL'>): Rejection | undefined {
  if (p.state.fleetDeliveries.pending.hasRoom(DELIVERIES, tenantId, 1)) return refuseForFullQueue(p, 'SIGNAL', tenantId, signalName);
  return rejection(
    'INVALID_STATE',
    `Expected fewer than ${DELIVERIES.sharedMax} signals and messages to wait for other clusters, but one does not answer: bring it back. Only if it is gone for good, run 'millrace clusters lost ID'`,
  );
}

function broadcastSignal(p: Processing, value: Value<'SIGNAL'>): void {
  const key = p.nextKey();
  const deliverTo: number[] = [];
  for (let id = 1; id <= p.partitionCount; id++) if (id !== p.config.partitionId) deliverTo.push(id);
  p.answer(p.emit('SIGNAL', 'BROADCASTED', key, { ...value, deliverTo }));
  sendToPartitions(p, key);
  triggerCatches(p, key, value);
}

/** Processes a signal of another partition. It may come twice. */
function receiveSignal(p: Processing, value: Value<'SIGNAL'>): void {
  const { sourceKey } = value;
  p.send(partitionIdOf(p.config, sourceKey), 'SIGNAL', 'ACKNOWLEDGE', counterOfKey(sourceKey), { deliverTo: [p.config.partitionId] });
  if (p.state.handledRequests.has(sourceKey)) return;
  const key = p.nextKey();
  p.emit('SIGNAL', 'BROADCASTED', key, value);
  triggerCatches(p, key, value);
}

/**
 * Triggers the next events that wait for the signal. Those that opened after it have larger keys
 * and are left out.
 */
function triggerCatches(p: Processing, key: number, value: Value<'SIGNAL'>): void {
  const reached = p.state.signalSubscriptions.ofName(value.tenantId, value.signalName, value.resumeAfter, key, SIGNAL_CATCHES_MAX);
  for (const subscription of reached) triggerCatch(p, subscription, value);
  if (p.state.suspensions.isUsed) reportIfFull(p, reached, value);
  const last = reached.at(-1);
  if (last !== undefined && reached.length === SIGNAL_CATCHES_MAX) p.follow('SIGNAL', 'BROADCAST', key, { ...value, resumeAfter: last });
}

/**
 * Reports a suspended receiver whose queue of deferred events is full. Any partition accepts signals, so all must learn to refuse this one.
 */
function reportIfFull(p: Processing, subscriptionKeys: readonly number[], { tenantId, signalName: name }: Value<'SIGNAL'>): void {
  const { signalSubscriptions, elements } = p.state;
  const full = subscriptionKeys
    .flatMap((key) => elements.get(signalSubscriptions.get(key)?.value.catchEventInstanceKey)?.processInstanceKey ?? [])
    .find((instanceKey) => isQueueFull(p.state, instanceKey));
  if (full === undefined) return;
  for (let id = 1; id <= p.partitionCount; id++) reportFullQueue(p, id, full, { kind: 'SIGNAL', tenantId, name, correlationKey: '' });
}

function triggerCatch(p: Processing, subscriptionKey: number, { variables, startsNothing }: Value<'SIGNAL'>): void {
  const value = p.state.signalSubscriptions.get(subscriptionKey)?.value;
  if (value === undefined) return;
  if (value.catchEventInstanceKey < 0) {
    const definition = p.state.definitions.get(value.processDefinitionKey);
    if (definition !== undefined && !startsNothing) spreadStart(p, definition, value.catchEventId, variables);
    return;
  }
  const context = contextOf(p, value.catchEventInstanceKey);
  const event = context && p.models.element(context.instance.processDefinitionKey, value.catchEventId);
  if (event !== undefined && context !== undefined && canTrigger(context, event)) triggerOrDefer(context, event, variables);
}

/** Sends a signal to the partitions that have not acknowledged it. */
function sendToPartitions(p: Processing, key: number): void {
  const row = p.state.signals.table.get(key);
  if (row === undefined) return;
  const value = {
    ...row.value,
    sourceKey: wireKey(p.config.partition, key),
    deliverTo: [],
    firstUnacknowledged: p.state.firstUnacknowledged,
  };
  for (const partitionId of row.value.deliverTo) p.send(partitionId, 'SIGNAL', 'BROADCAST', -1, value);
}

function acknowledge(p: Processing, command: Command): Rejection | undefined {
  if (p.state.signals.table.get(command.key) === undefined) return notPending(command);
  p.emit('SIGNAL', 'ACKNOWLEDGED', command.key, command.value);
  return undefined;
}

/** Repeats a signal that some partition has not acknowledged in time. */
function retry(p: Processing, command: Command): Rejection | undefined {
  const row = p.state.signals.table.get(command.key);
  if (row === undefined) return notPending(command);
  p.emit('SIGNAL', 'REPEATED', command.key, row.value);
  sendToPartitions(p, command.key);
  return undefined;
}

function notPending(command: Command): Rejection {
  return rejection('NOT_FOUND', `Expected signal ${command.key} to be under way to another partition, but all have acknowledged it`);
}
