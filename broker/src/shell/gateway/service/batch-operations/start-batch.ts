/** Starts a batch operation: says which items a caller may choose, and writes the operation with them. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { BatchOperationType } from '../../../../core/protocol/values/batch-operation.ts';
import type { Caller } from '../authorization/caller.ts';
import type { Batch, BatchPlan, ChosenItems, WrittenBatch } from '../context/batch-types.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { scopeOf } from '../dispatch/queries.ts';
import { type Operation, operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { piecesOf, visitItems } from './item-list.ts';

/** Items that are written with one record. */
const ITEMS_PER_RECORD = 5_000;

/** What is done with each item. */
export interface BatchAction {
  readonly type: BatchOperationType;
  readonly plan: BatchPlan;
}

/** Returns where a caller may choose items. This is the only check: the commands for the items are not checked again. */
export function batchScope(
  type: BatchOperationType,
  operation: Operation,
  caller: Caller | undefined,
): ReturnType<typeof scopeOf> | Refusal {
  const scope = scopeOf(operation, caller);
  // As for a single migration, rules for some processes are not enough: the target definition may belong to another process.
  if (type === 'MIGRATE_PROCESS_INSTANCE' && scope.visible !== undefined) {
    const visible = scope.visible.filter(({ processIds }) => processIds === undefined);
    if (visible.length > 0) return { ...scope, visible };
    return refuse(status.PERMISSION_DENIED, 'a migration is not about one process, and the rules of --access allow only some');
  }
  return (type === 'MOVE_PROCESS_INSTANCE' ? caller?.grant(operations.moveInstance).refusal : undefined) ?? scope;
}

/** Writes an operation with its items. The broker begins when all of them are there. */
export async function startBatch(
  { type, plan }: BatchAction,
  items: ChosenItems,
  context: ServiceContext,
  requester: Requester,
): Promise<WrittenBatch | Refusal> {
  const [processIds, tenantIds] = [new Set<string>(), new Set<string>()];
  await visitItems(items, (item) => {
    processIds.add(item.processDefinitionId);
    tenantIds.add(item.tenantId);
  });
  const bpmnProcessId = theOnly(processIds);
  const tenantId = tenantOf(tenantIds, requester.caller?.grant(operations.createBatchOperation).tenantIds);
  if (isProblem(tenantId)) return tenantId;
  return await context.repairs.startBatch({ operationType: type, bpmnProcessId, tenantId }, plan, items, requester);
}

/** Returns items as they are written, in pieces that fit into one record each. */
export function* itemRecords(items: ChosenItems): Iterable<Batch['items']> {
  let place = 0;
  for (const some of piecesOf(items, ITEMS_PER_RECORD))
    yield some.map(({ itemKey, processInstanceKey, jobKey }) => ({
      place: place++,
      itemKey: BigInt(itemKey),
      processInstanceKey: BigInt(processInstanceKey),
      error: '',
      jobKey: BigInt(jobKey ?? -1),
    }));
}

/** Returns the tenant to which an operation belongs. `allowed`: those of the caller, who must see it later; undefined for all. */
function tenantOf(tenantIds: ReadonlySet<string>, allowed: readonly string[] | undefined): string | Refusal {
  const tenantId = theOnly(tenantIds);
  if (allowed === undefined || tenantId !== '') return tenantId;
  if (tenantIds.size === 0) return allowed[0] ?? '';
  return refuse(status.INVALID_ARGUMENT, 'the items belong to several tenants: choose one with the filter tenantId');
}

/** Returns the only value in the set; empty if there are none or several. */
function theOnly(texts: ReadonlySet<string>): string {
  const [first = '', ...others] = texts;
  return others.length === 0 ? first : '';
}
