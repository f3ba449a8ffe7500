/** Lists the objects of the codec that running work needs. Callers delete the others, so the list is whole or refused. */
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { firstObjectIds } from '../../partition/replica/state/referenced-objects.ts';
import type { GatewayContext } from './gateway-context.ts';
import { operations } from './operations.ts';
import { type Refusal, refuse } from './refusal.ts';
import type { Requester } from './submit.ts';

/** Refuses a caller who may not read everything. */
export function partialViewDenial({ caller }: Requester): Refusal | undefined {
  const { refusal, limits } = caller?.grant(operations.listReferencedObjects) ?? {};
  if (refusal !== undefined || limits === undefined) return refusal;
  const cure = "use a caller whose rule allows 'read' without tenants and processes";
  return refuse(status.PERMISSION_DENIED, `the rules of --access hide work that may need objects: ${cure}`);
}

/** Returns the lowest ids above `after` in all partitions of one cluster. */
export async function objectsOfCluster(after: string, { router }: GatewayContext): Promise<readonly string[] | Refusal> {
  if (router.all.length === 0) return refuse(status.UNAVAILABLE, 'no partition is open yet');
  let ids: readonly string[] = [];
  for (const partition of router.all) {
    const more = (await partition.referencedObjects?.(after)) ?? { problem: 'its state cannot be searched' };
    if (isProblem(more))
      return refuse(status.UNAVAILABLE, `partition ${partition.id} does not say which objects it needs: ${more.problem}`);
    ids = firstObjectIds([...ids, ...more]);
  }
  return ids;
}
