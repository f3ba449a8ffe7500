/** Follows an instance through its moves, so that a program which polls an old key does not take a move for a cancellation. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import { operations } from '../../../gateway/service/operations.ts';
import { changeableInstance, scopeOf } from '../../../gateway/service/queries.ts';
import { accepted, RequestError } from '../../http/problem-document.ts';
import { type RestContext, type RestRequest, requesterOf } from '../operation.ts';
import { asker } from './ask.ts';
import { movedItem } from './moved-items.ts';

type Instance = Item<'processInstances'>;

/** Most moves that are followed. The answer then names the next key. */
const MOVES_MAX = 32;

/** Returns the instance that has or had this key, as far as the histories lead. Throws NOT_FOUND if they know none. */
export async function presentInstance(key: string, request: RestRequest, context: RestContext): Promise<Instance> {
  let instance = await asker(request, context)
    .get('processInstances', key)
    .catch(async (error: unknown) => {
      const successor = error instanceof RequestError && error.httpStatus === 404 ? await successorOf(key, request, context) : undefined;
      if (successor === undefined) throw error;
      return successor;
    });
  for (let moves = 0; instance.movedToKey && moves < MOVES_MAX; moves++) {
    const next = await arrivedAs(instance.movedToKey, request, context);
    if (next === undefined) break;
    instance = next;
  }
  return instance;
}

/** Waits until the history of the target has the arrival. A broker sees an instance of another cluster only if it has come back. */
async function arrivedAs(key: string, request: RestRequest, context: RestContext): Promise<Instance | undefined> {
  if (context.gateway.repairs.isAbroad?.(BigInt(key)) === true) return await successorOf(key, request, context);
  const found = await changeableInstance(BigInt(key), operations.getProcessInstance, context.gateway, requesterOf(request));
  const isGone = isProblem(found) && (found.code === status.NOT_FOUND || found.code === status.INVALID_ARGUMENT);
  return isGone ? await successorOf(key, request, context) : accepted(found);
}

/** The source may have been removed, or have deleted the instance from its history. */
async function successorOf(movedFromKey: string, request: RestRequest, context: RestContext): Promise<Instance | undefined> {
  const [{ caller, signal }, { readModel }] = [request, context];
  const options = { ...scopeOf(operations.getProcessInstance, caller), signal, isPartial: true };
  const found = await readModel?.search('processInstances', { filter: { movedFromKey }, page: { limit: 1 } }, options);
  return found === undefined || isProblem(found)
    ? undefined
    : (found.items[0] ?? (await movedItem('processInstances', movedFromKey, request, context)));
}
