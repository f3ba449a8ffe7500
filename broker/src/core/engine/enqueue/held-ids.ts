/**
 * Holds the ids of enqueued jobs. A held id is a buffered message with a reserved name, whose correlation key is the id. So it expires,
 * follows a change of the routing, leaves a draining cluster, and is reported in a fleet, as any message with an id.
 */

import { heldIdName, isHeldId } from '../../protocol/job-definition.ts';
import { counterOfKey } from '../../protocol/key.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import type { Value } from '../../protocol/value-types.ts';
import { jobOptions } from '../../protocol/values/job-options.ts';
import { message } from '../../protocol/values/message.ts';
import { processInstanceCreation } from '../../protocol/values/process-instance.ts';
import { dispatchMessage } from '../lifecycle/fleet-deliveries.ts';
import { decides } from '../lifecycle/routing.ts';
import type { Processing } from '../processing.ts';
import { type BusinessId, isInSequence } from '../state/creations.ts';
import { LEAVING } from '../state/messages.ts';
import { notesRequest } from '../state/requests.ts';

type Creation = Value<'PROCESS_INSTANCE_CREATION'>;
type Message = Value<'MESSAGE'>;

/** The ids that one partition holds: those of running jobs, and those that are kept after the end. */
export const HELD_IDS: SharedLimit = { sharedMax: 10_000_000, tenantShare: 10_000, totalMax: 12_500_000 };

/** An id is held for so long after the delay, in case the end of its run is lost with a cluster. Milliseconds. */
const RUNNING_MS_MAX = 366 * 24 * 3_600_000;

/** Name and correlation key say which id is held, so all have the same message id. */
const MESSAGE_ID = 'id';

/** The key with which the run began that holds the id of a command, and its request if the id notes it. Undefined: the id is free. */
export function holderOf(
  p: Processing,
  creation: Creation,
): { readonly runKey: bigint; readonly requestId: string | undefined } | undefined {
  const held = p.state.messages.get(p.state.messages.keyOfId(messageOf(creation, 0)) ?? -1)?.value;
  const digits = held !== undefined && held.deadline > p.nowMs ? /^\{"key":"(\d{1,19})"\}$/.exec(held.variables)?.[1] : undefined;
  if (held === undefined || digits === undefined) return undefined;
  return { runKey: BigInt.asIntN(64, BigInt(digits)), requestId: held.processIds[0] };
}

/** Takes the id of a new run. No process gets this message, so its list of takers can hold the request: see {@link notesRequest}. */
export function holdId(p: Processing, creation: Creation): void {
  const requestIds = notesRequest(creation, p.state.partition.level) ? [creation.requestId] : [];
  const held = messageOf(creation, Math.max(creation.enqueued.delayMs, creation.enqueued.atMs - p.nowMs) + RUNNING_MS_MAX);
  const expired = p.state.messages.keyOfId(held);
  if (expired !== undefined && creation.enqueued.ifExists !== 'KEEP') keepRequest(p, creation);
  if (expired !== undefined) p.emitWhole('MESSAGE', 'EXPIRED', expired, held);
  p.emitWhole('MESSAGE', 'PUBLISHED', p.nextKey(), { ...held, processIds: requestIds, deadline: p.nowMs + held.timeToLive });
}

/** Must be called before an instance ends. Its id stays taken for `keepIdMs`, wherever it is held, unless it `isFreed`. */
export function keepId(p: Processing, processInstanceKey: number, isFreed = false): void {
  const row = p.state.creations.get(processInstanceKey);
  if (row === undefined || row.isCalled === true || row.value.enqueued.runKey < 0n || isInSequence(row.value)) return;
  if (isFreed) freeId(p, row.value);
  else endHold(p, messageOf(row.value, row.value.enqueued.keepIdMs));
}

/** Frees the id of a creation, wherever it is held, unless another run than that of its `runKey` has it. */
export function freeId(p: Processing, creation: Creation): void {
  if (holderOf(p, creation)?.runKey === creation.enqueued.runKey) keepRequest(p, creation);
  endHold(p, messageOf(creation, 0));
}

/** An id that ends early cannot tell a repeat of its request any more, so that gets the row which {@link notesRequest} has saved. */
function keepRequest(p: Processing, creation: Creation): void {
  const holder = holderOf(p, creation);
  if (holder?.requestId === undefined) return;
  const { runKey, requestId } = holder;
  p.emit('PROCESS_INSTANCE_CREATION', 'JOINED', p.nextKey(), {
    ...creationWith(creation, runKey),
    requestId,
    processInstanceKey: counterOfKey(runKey),
  });
}

/** As much of a creation as names an id, and the run that holds it. */
export function creationWith({ tenantId, bpmnProcessId, businessId }: BusinessId, runKey = -1n, idScope = bpmnProcessId): Creation {
  return processInstanceCreation.codec.complete({
    tenantId,
    bpmnProcessId,
    businessId,
    enqueued: jobOptions.complete({ idScope, runKey }),
  });
}

function endHold(p: Processing, kept: Message): void {
  if (decides(p, kept.correlationKey) && shortenHold(p, kept)) return;
  const { name, correlationKey, messageId, timeToLive, variables, tenantId } = kept;
  dispatchMessage(p, { name, correlationKey, messageId, timeToLive, variables, tenantId });
}

/** Lets a held id end with the time to live of `kept`, unless another run has it. Returns false if it is not held here. */
export function shortenHold(p: Processing, kept: Message): boolean {
  const key = isHeldId(kept) ? p.state.messages.keyOfId(kept) : undefined;
  const held = p.state.messages.get(key ?? -1)?.value;
  if (key === undefined || held === undefined || held.onlyProcessId === LEAVING) return false;
  if (held.variables !== kept.variables) return true;
  // It keeps its key, because the search for held texts looks at each key once.
  if (kept.timeToLive > 0) p.emitWhole('MESSAGE', 'PUBLISHED', key, { ...held, deadline: p.nowMs + kept.timeToLive });
  else p.emitWhole('MESSAGE', 'EXPIRED', key, held);
  return true;
}

/** The message that holds the id of a creation. */
export function messageOf({ tenantId, businessId, enqueued }: Creation, timeToLive: number): Message {
  const variables = `{"key":"${enqueued.runKey}"}`;
  const name = heldIdName(enqueued.idScope);
  return message.codec.complete({ tenantId, name, correlationKey: businessId, messageId: MESSAGE_ID, timeToLive, variables });
}
