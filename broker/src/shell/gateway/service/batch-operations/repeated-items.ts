/**
 * Decides whether an item of a batch operation is done when its command is refused. After a lost answer or a change of leader the command
 * is repeated, and the refusal may only mean that the first attempt has worked.
 */
import { clusterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { BatchOperationType } from '../../../../core/protocol/values/batch-operation.ts';
import type { Refusal } from '../requests/refusal.ts';
import { latestPosition } from '../routing/latest-position.ts';
import type { ItemCall } from './item-commands.ts';

/** Returns the error of the item; an empty one if it is done. Undefined: that cannot be told at present. */
export async function errorOfRepeat(
  type: BatchOperationType,
  itemKey: bigint,
  { code, problem }: Refusal,
  { gateway, plan }: Pick<ItemCall, 'gateway' | 'plan'>,
): Promise<string | undefined> {
  const isGone = code === status.NOT_FOUND;
  if (type === 'RESOLVE_INCIDENT') return isGone ? '' : problem;
  // The engine refuses an instance that is in the wanted state already.
  if (type === 'SUSPEND_PROCESS_INSTANCE' || type === 'RESUME_PROCESS_INSTANCE') return code === status.FAILED_PRECONDITION ? '' : problem;
  // The engine answers a repeated move as it did the first one, but only for some minutes.
  if (type === 'MOVE_PROCESS_INSTANCE') return problem;
  const unknown = `it may have been done by an earlier attempt, whose answer was lost: ${problem}`;
  const readModel = gateway.readModel?.();
  if (readModel === undefined || (type !== 'CANCEL_PROCESS_INSTANCE' && type !== 'MIGRATE_PROCESS_INSTANCE')) return unknown;
  // An old key can have led to an instance in another cluster.
  if (clusterOfKey(itemKey) !== gateway.cluster.clusterId) return unknown;
  const partition = gateway.router.ofKey(itemKey);
  if (isProblem(partition)) return undefined;
  const after = [await latestPosition(partition)];
  const found = await readModel.get('processInstances', String(itemKey), { after, partitions: [partition.number] });
  if (isProblem(found) || found.item === undefined || found.item.isEndUnknown) return unknown;
  const { state, processDefinitionKey } = found.item;
  // An instance that is being terminated is still active, and the engine does not find it for a second cancellation.
  const isDone =
    type === 'CANCEL_PROCESS_INSTANCE' ? isGone && state !== 'COMPLETED' : processDefinitionKey === plan.targetProcessDefinitionKey;
  return isDone ? '' : problem;
}
