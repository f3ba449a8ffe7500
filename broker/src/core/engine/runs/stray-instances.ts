/**
 * A running instance stays where it is when a change of the routing gives its business id to another partition. That partition
 * gets a hold of the id, as for the id of a run, and refuses a second instance until the first has ended.
 */
import { partitionOfKey, wireKey } from '../../protocol/key.ts';
import { type Hold, idHold } from '../../protocol/values/run-id.ts';
import { scheduleRoutingKey } from '../../protocol/values/schedule.ts';
import type { Processing } from '../processing/processing.ts';
import { decides } from '../routing/routing.ts';
import type { BusinessId, CreationRow } from '../state/creations.ts';
import { sendToHold, sendToOwner } from './reservations.ts';
import { RUNNING_MS_MAX } from './reserved-ids.ts';

/** From this feature level, a change of the routing sends these holds. */
export const STRAY_HOLDS_LEVEL = 6;

/** Keeps these holds apart from those of runs. */
const SCOPE_PREFIX = 'millrace:instance:';

/** Whether the business id of an instance keeps out a second one. Runs have holds of their own, and scheduled instances may overlap. */
function isUnique(row: CreationRow | undefined): row is CreationRow {
  if (row === undefined || row.isCalled === true || row.value.businessId === '' || row.value.enqueued.idScope !== '') return false;
  return !row.value.businessId.startsWith(scheduleRoutingKey(''));
}

function holdOf({ tenantId, bpmnProcessId, businessId }: BusinessId, runKey = -1n, timeToLive = 0): Hold {
  return idHold.complete({ tenantId, idScope: SCOPE_PREFIX + bpmnProcessId, businessId, runKey, latestKey: runKey, timeToLive });
}

/** The hold that another partition needs for an instance of this one; undefined if it needs none. */
export function holdOfInstance(p: Processing, key: number): Hold | undefined {
  const row = p.state.creations.get(key);
  // A migration can give several instances one business id.
  if (!isUnique(row) || p.state.creations.runningWith(row.value)[0] !== key) return undefined;
  return { ...holdOf(row.value, wireKey(p.config.partition, key), RUNNING_MS_MAX), deadline: p.nowMs + RUNNING_MS_MAX };
}

/** Whether a hold comes back to the partition of its instance, which does not need it. */
export function isOfOwnInstance(p: Processing, { idScope, runKey }: Hold): boolean {
  return idScope.startsWith(SCOPE_PREFIX) && partitionOfKey(runKey) === p.config.partition;
}

/** Whether an instance with the business id runs on another partition. */
export function runsElsewhere(p: Processing, id: BusinessId): boolean {
  const { runIds } = p.state;
  return (runIds.get(runIds.keyOf(holdOf(id)))?.deadline ?? 0) > p.nowMs;
}

function isStray(p: Processing, row: CreationRow | undefined): row is CreationRow {
  return p.state.partition.level >= STRAY_HOLDS_LEVEL && isUnique(row) && !decides(p, row.value.businessId);
}

/** Must be called when an instance ends, leaves the partition, or gets another process id. `row`: its creation before that. */
export function releaseBusinessId(p: Processing, key: number, row = p.state.creations.get(key)): void {
  if (isStray(p, row)) sendToHold(p, holdOf(row.value, wireKey(p.config.partition, key)));
}

/** Holds the business id of an instance for the process that it was migrated to. */
export function holdMigratedId(p: Processing, key: number): void {
  const hold = isStray(p, p.state.creations.get(key)) ? holdOfInstance(p, key) : undefined;
  if (hold !== undefined) sendToOwner(p, hold, true);
}
