/**
 * Holds the ids of enqueued jobs. A held id is a buffered message with a reserved name, whose correlation key is the id. So it expires,
 * follows a change of the routing, leaves a draining cluster, and is reported in a fleet, as any message with an id.
 */

import { heldIdName, isHeldId } from '../../protocol/job-definition.ts';
import { counterOfKey, partitionOfKey } from '../../protocol/key.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import { ownerOf } from '../../protocol/text-owner.ts';
import type { Value } from '../../protocol/value-types.ts';
import { jobOptions } from '../../protocol/values/job-options.ts';
import { message } from '../../protocol/values/message.ts';
import { processInstanceCreation } from '../../protocol/values/process-instance.ts';
import { clusterIdOf } from '../fleet/membership.ts';
import { sharedList } from '../lifecycle/claims.ts';
import { dispatchMessage } from '../lifecycle/fleet-deliveries.ts';
import { decides } from '../lifecycle/routing.ts';
import type { Processing } from '../processing.ts';
import { type BusinessId, isInSequence } from '../state/creations.ts';
import { LEAVING } from '../state/messages.ts';
import { notesRequest, REQUEST_KEPT_MS } from '../state/requests.ts';
import { isUndoing, openRun } from './open-run.ts';

type Creation = Value<'PROCESS_INSTANCE_CREATION'>;
type Message = Value<'MESSAGE'>;

/** The ids that one partition holds: those of running jobs, and those that are kept after the end. */
export const HELD_IDS: SharedLimit = { sharedMax: 10_000_000, tenantShare: 10_000, totalMax: 12_500_000 };

/** An id is held for so long after the delay, in case the end of its run is lost with a cluster. Milliseconds. */
const RUNNING_MS_MAX = 366 * 24 * 3_600_000;

/** Name and correlation key say which id is held, so all have the same message id. */
const MESSAGE_ID = 'id';

/** Stands first among the takers of a hold that notes a latest run, but no request. The id of a request has a line feed. */
const NO_REQUEST = '-';

export interface Holder {
  /** The key with which the run began that took the id. */
  readonly runKey: bigint;
  /** The same for the newest of the runs that share the hold. */
  readonly latestKey: bigint;
  /** The request that took the id, if the id notes it. */
  readonly requestId: string | undefined;
}

/** Undefined: the id of the command is free. */
export function holderOf(p: Processing, creation: Creation): Holder | undefined {
  const held = p.state.messages.get(p.state.messages.keyOfId(messageOf(creation, 0)) ?? -1)?.value;
  const digits = held !== undefined && held.deadline > p.nowMs ? /^\{"key":"(\d{1,19})"\}$/.exec(held.variables)?.[1] : undefined;
  if (held === undefined || digits === undefined) return undefined;
  const [runKey, [requestId]] = [BigInt.asIntN(64, BigInt(digits)), held.processIds];
  return { runKey, latestKey: latestOf(held) ?? runKey, requestId: requestId === NO_REQUEST ? undefined : requestId };
}

function latestOf({ processIds: [, digits = ''] }: Message): bigint | undefined {
  return /^\d{1,19}$/.test(digits) ? BigInt.asIntN(64, BigInt(digits)) : undefined;
}

/** Whether a message is that of {@link shareHold}. It takes no id that is free. */
export function namesLatest(message: Message): boolean {
  return isHeldId(message) && latestOf(message) !== undefined;
}

/** Tells the hold in `runKey`, wherever it is, of a further run that shares it. */
export function shareHold(p: Processing, creation: Creation, latestKey: bigint): void {
  sendToHold(p, { ...messageOf(creation, RUNNING_MS_MAX), processIds: [NO_REQUEST, String(latestKey)] });
}

/** Takes the id of a new run. No process gets this message, so its list of takers can hold the request: see {@link notesRequest}. */
export function holdId(p: Processing, creation: Creation, timeToLive = runningMsOf(p, creation)): void {
  const requestIds = notesRequest(creation, p.state.partition.level) ? [creation.requestId] : [];
  const held = messageOf(creation, timeToLive);
  const expired = p.state.messages.keyOfId(held);
  if (expired !== undefined && (creation.enqueued.ifExists !== 'KEEP' || creation.enqueued.debounceMs > 0)) keepRequest(p, creation);
  if (expired !== undefined) p.emitWhole('MESSAGE', 'EXPIRED', expired, held);
  p.emitWhole('MESSAGE', 'PUBLISHED', p.nextKey(), { ...held, processIds: requestIds, deadline: p.nowMs + held.timeToLive });
}

function runningMsOf(p: Processing, { enqueued }: Creation): number {
  return Math.max(enqueued.delayMs, enqueued.atMs - p.nowMs) + RUNNING_MS_MAX;
}

/** The creation of a run in a sequence, changed so that it names the hold of its id. */
export function idInSequence(creation: Creation): Creation {
  const { idScope, runKey } = creation.enqueued.inSequence;
  return { ...creation, requestId: '', enqueued: { ...creation.enqueued, idScope, runKey } };
}

/** Takes the id of a new run in a sequence. If the holds are elsewhere, a brief one here keeps out duplicates until that has got there. */
export function holdIdInSequence(p: Processing, created: Creation): void {
  const id = idInSequence(created);
  if (decides(p, id.businessId) && holderOf(p, created) !== undefined) return holdId(p, id);
  holdId(p, id, REQUEST_KEPT_MS);
  sendToOwner(p, messageOf(id, runningMsOf(p, id)), true);
}

function keepIdInSequence(p: Processing, creation: Creation, isFreed: boolean): void {
  const kept = messageOf(idInSequence(creation), isFreed ? 0 : creation.enqueued.keepIdMs);
  const [list, isDecided] = [sharedList(p), decides(p, creation.businessId)];
  if (isDecided && (list === undefined || ownerOf(list, creation.businessId) === clusterIdOf(p.config))) return sendToHold(p, kept);
  changeHold(p, isDecided ? kept : { ...kept, timeToLive: Math.min(kept.timeToLive, REQUEST_KEPT_MS) });
  // A former owner is asked only while it has rows from before the change.
  sendToOwner(p, kept, false);
}

function sendToOwner(p: Processing, { name, correlationKey, messageId, timeToLive, variables, tenantId }: Message, isMoved: boolean): void {
  const { era = 0, clusters = [] } = p.state.fleet.list ?? {};
  const asked = clusters.map(({ id }) => id);
  dispatchMessage(p, { name, correlationKey, messageId, timeToLive, variables, tenantId, isMoved, era, asked });
}

/** Must be called before an instance ends. Its id stays taken for `keepIdMs`, wherever it is held, unless it `isFreed` or debounced. */
export function keepId(p: Processing, processInstanceKey: number, isFreed = false): void {
  const row = p.state.creations.get(processInstanceKey);
  if (row === undefined || row.isCalled === true) return;
  if (row.value.enqueued.inSequence.id !== '') keepIdInSequence(p, row.value, isFreed);
  if (row.value.enqueued.runKey < 0n || isInSequence(row.value)) return;
  if (isShared(p, row.value, processInstanceKey)) return;
  const { debounceMs, keepIdMs, latestWins } = row.value.enqueued;
  if (isFreed || debounceMs > 0) return freeId(p, row.value);
  // A later call may have shortened the time for which the id was to note the request of the first.
  if (latestWins && keepIdMs < REQUEST_KEPT_MS) keepOwnRequest(p, row.value);
  sendToHold(p, messageOf(row.value, keepIdMs));
}

/** Whether a run of this partition, other than `exceptKey`, still needs the hold in `runKey`. */
export function isShared(p: Processing, creation: Creation, exceptKey = -1): boolean {
  const { creations } = p.state;
  const shares = (key: number): boolean => key !== exceptKey && creations.get(key)?.value.enqueued.runKey === creation.enqueued.runKey;
  if (isInSequence(creation)) return shares(creations.firstOfSequence(creation) ?? -1);
  return creations.runningWith(creation).some((key) => {
    const run = shares(key) ? openRun(p, key) : undefined;
    return run !== undefined && !isUndoing(p, run);
  });
}

/** Frees the id of a creation, wherever it is held, unless another run than that of its `runKey` has it. */
export function freeId(p: Processing, creation: Creation): void {
  keepOwnRequest(p, creation);
  sendToHold(p, messageOf(creation, 0));
}

function keepOwnRequest(p: Processing, creation: Creation): void {
  if (holderOf(p, creation)?.runKey === creation.enqueued.runKey) keepRequest(p, creation);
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

function sendToHold(p: Processing, kept: Message): void {
  if (decides(p, kept.correlationKey) && changeHold(p, kept)) return;
  const { name, correlationKey, messageId, timeToLive, variables, tenantId, processIds } = kept;
  dispatchMessage(p, { name, correlationKey, messageId, timeToLive, variables, tenantId, processIds });
}

/** Gives a hold the latest run of `kept`, or else its time to live, unless another run has the id. Returns false if it is not held here. */
export function changeHold(p: Processing, kept: Message): boolean {
  const key = isHeldId(kept) ? p.state.messages.keyOfId(kept) : undefined;
  const held = p.state.messages.get(key ?? -1)?.value;
  if (key === undefined || held === undefined || held.onlyProcessId === LEAVING) return false;
  if (held.variables !== kept.variables) return true;
  const [latest, known = -1n] = [latestOf(kept), latestOf(held)];
  // Deliveries can overtake each other.
  if (latest !== undefined && latest < known && partitionOfKey(latest) === partitionOfKey(known)) return true;
  // It keeps its key, because the search for held texts looks at each key once.
  if (latest !== undefined)
    p.emitWhole('MESSAGE', 'PUBLISHED', key, { ...held, processIds: [held.processIds[0] ?? NO_REQUEST, String(latest)] });
  else if (kept.timeToLive > 0) p.emitWhole('MESSAGE', 'PUBLISHED', key, { ...held, deadline: p.nowMs + kept.timeToLive });
  else p.emitWhole('MESSAGE', 'EXPIRED', key, held);
  return true;
}

/** The message that holds the id of a creation. */
export function messageOf({ tenantId, businessId, enqueued }: Creation, timeToLive: number): Message {
  const variables = `{"key":"${enqueued.runKey}"}`;
  const name = heldIdName(enqueued.idScope);
  return message.codec.complete({ tenantId, name, correlationKey: businessId, messageId: MESSAGE_ID, timeToLive, variables });
}
