/**
 * Holds the ids of enqueued jobs. A held id is a buffered message with a reserved name, whose correlation key is the id. So it expires,
 * follows a change of the routing, leaves a draining cluster, and is reported in a fleet, as any message with an id.
 */
import { heldIdName, isHeldId } from '../../protocol/job-definition.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import type { Value } from '../../protocol/value-types.ts';
import { message } from '../../protocol/values/message.ts';
import { dispatchMessage } from '../lifecycle/fleet-deliveries.ts';
import { decides } from '../lifecycle/routing.ts';
import type { Processing } from '../processing.ts';
import { LEAVING } from '../state/messages.ts';

type Creation = Value<'PROCESS_INSTANCE_CREATION'>;
type Message = Value<'MESSAGE'>;

/** The ids that one partition holds: those of running jobs, and those that are kept after the end. */
export const HELD_IDS: SharedLimit = { sharedMax: 1_000_000, tenantShare: 10_000, totalMax: 1_250_000 };

/** An id is held for so long after the delay, in case the end of its run is lost with a cluster. Milliseconds. */
const RUNNING_MS_MAX = 366 * 24 * 3_600_000;

/** Name and correlation key say which id is held, so all have the same message id. */
const MESSAGE_ID = 'id';

/** The key with which the run began that holds the id of a command; undefined if the id is free. */
export function runKeyOf(p: Processing, creation: Creation): bigint | undefined {
  const held = p.state.messages.get(p.state.messages.keyOfId(messageOf(creation, 0)) ?? -1)?.value;
  const digits = held !== undefined && held.deadline > p.nowMs ? /^\{"key":"(\d{1,19})"\}$/.exec(held.variables)?.[1] : undefined;
  return digits === undefined ? undefined : BigInt.asIntN(64, BigInt(digits));
}

/** Takes the id of a new run. */
export function holdId(p: Processing, creation: Creation): void {
  const held = messageOf(creation, creation.enqueued.delayMs + RUNNING_MS_MAX);
  const expired = p.state.messages.keyOfId(held);
  if (expired !== undefined) p.emitWhole('MESSAGE', 'EXPIRED', expired, held);
  p.emitWhole('MESSAGE', 'PUBLISHED', p.nextKey(), { ...held, deadline: p.nowMs + held.timeToLive });
}

/** Must be called before an instance ends. Its id stays taken for `keepIdMs`, wherever it is held. */
export function keepId(p: Processing, processInstanceKey: number): void {
  const row = p.state.creations.get(processInstanceKey);
  if (row === undefined || row.isCalled === true || row.value.enqueued.runKey < 0n) return;
  const kept = messageOf(row.value, row.value.enqueued.keepIdMs);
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

function messageOf({ tenantId, businessId, enqueued }: Creation, timeToLive: number): Message {
  const variables = `{"key":"${enqueued.runKey}"}`;
  const name = heldIdName(enqueued.idScope);
  return message.codec.complete({ tenantId, name, correlationKey: businessId, messageId: MESSAGE_ID, timeToLive, variables });
}
