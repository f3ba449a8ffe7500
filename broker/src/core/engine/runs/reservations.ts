/** Writes, changes and moves holds, on this partition or through a delivery. `reserved-ids.ts` says when. */
import { partitionOfKey } from '../../protocol/key.ts';
import { deliveryOfHold } from '../../protocol/legacy-holds.ts';
import { type Hold, idHold } from '../../protocol/values/run-id.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { dispatchMessage } from '../routing/fleet-deliveries.ts';
import { decides } from '../routing/routing.ts';

/** Most holds that one step migrates. */
export const MIGRATED_AT_ONCE_MAX = 1_000;

const NO_KEYS: readonly number[] = [];

export const runIdCommands: Processors<'RUN_ID'> = {
  MIGRATE(p) {
    p.emit('RUN_ID', 'MIGRATED', -1, { keys: p.state.runIds.legacyKeys(MIGRATED_AT_ONCE_MAX) });
    return undefined;
  },
};

export function writeHold(p: Processing, intent: 'HELD' | 'RELEASED', key: number, hold: Hold): void {
  p.emitWhole('RUN_ID', intent, key, { hold, keys: NO_KEYS });
}

/** Does {@link changeHold} wherever the hold is. */
export function sendToHold(p: Processing, change: Hold): void {
  if (!decides(p, change.businessId) || !changeHold(p, change)) dispatchMessage(p, deliveryOfHold(change, false));
}

/** Asks no former owner. `messageKey`: the row that stays here until the acknowledgement. */
export function sendToOwner(p: Processing, hold: Hold, isMoved: boolean, messageKey = -1): void {
  const { era = 0, clusters = [] } = p.state.fleet.list ?? {};
  dispatchMessage(p, { ...deliveryOfHold(hold, isMoved), messageKey, era, asked: clusters.map(({ id }) => id) });
}

/** Gives the hold of a run back to an earlier run that is still open. */
export function handBack(p: Processing, hold: Hold, earlierKey: bigint): void {
  sendToHold(p, { ...hold, latestKey: earlierKey, timeToLive: 1 });
}

/** Whether both keys are of one partition, and the first is the older one. */
export function precedes(key: bigint, other: bigint): boolean {
  return key < other && partitionOfKey(key) === partitionOfKey(other);
}

/**
 * Changes a hold, unless another run has the id. Returns false if it is not held here. With a time to live, `latestKey` is the run that has
 * ended last. Without one, it is a run that joins; or it is `runKey`, and the id is freed. See also {@link handBack}.
 */
export function changeHold(p: Processing, change: Hold): boolean {
  const key = p.state.runIds.keyOf(change);
  const held = p.state.runIds.get(key);
  if (held === undefined || held.isLeaving) return false;
  const { runKey, latestKey, timeToLive } = change;
  if (held.runKey !== runKey) return true;
  // It keeps its key, because the search for held routing keys looks at each key once.
  if (timeToLive > 0 && precedes(latestKey, runKey)) writeHold(p, 'HELD', key, { ...held, runKey: latestKey, latestKey, requestId: '' });
  else if (timeToLive > 0) {
    const kept = idHold.copy(held);
    if (precedes(latestKey, held.latestKey) || latestKey !== runKey) kept.latestKey = latestKey;
    kept.deadline = p.nowMs + timeToLive;
    writeHold(p, 'HELD', key, kept);
  } else if (latestKey === runKey) writeHold(p, 'RELEASED', key, held);
  else if (!precedes(latestKey, held.latestKey)) writeHold(p, 'HELD', key, { ...held, latestKey });
  return true;
}

/** Takes what has reached the owner: a hold that `isMoved`, or a change that has found none on its way. */
export function receiveHold(p: Processing, sent: Hold, isMoved: boolean): void {
  if (isMoved ? isHeldAlready(p, sent) : sent.latestKey !== sent.runKey && sent.timeToLive <= 0) return;
  const [key, hold] = [p.nextKey(), { ...sent, deadline: Math.min(Number.MAX_SAFE_INTEGER, p.nowMs + sent.timeToLive) }];
  writeHold(p, 'HELD', key, hold);
  if (hold.timeToLive <= 0) writeHold(p, 'RELEASED', key, hold);
}

/** A hold comes back if the drain ends while it is under way. Then it replaces the row that it has left. */
function isHeldAlready(p: Processing, sent: Hold): boolean {
  const key = p.state.runIds.keyOf(sent);
  const held = p.state.runIds.get(key);
  if (held?.isLeaving !== true) return held !== undefined;
  writeHold(p, 'RELEASED', key, held);
  return isHeldAlready(p, sent);
}

/** Sends a hold away from a cluster that drains, or no longer owns its routing key. */
export function moveHold(p: Processing, key: number, hold: Hold): void {
  // One that is leaving without a delivery has come from another partition, which gets the acknowledgement.
  if (hold.isLeaving ? p.state.fleetDeliveries.pending.total === 0 : hold.deadline <= p.nowMs) writeHold(p, 'RELEASED', key, hold);
  else if (!hold.isLeaving) sendToOwner(p, { ...hold, timeToLive: hold.deadline - p.nowMs }, true, key);
}
