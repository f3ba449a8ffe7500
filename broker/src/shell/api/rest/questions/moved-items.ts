/** Finds a running instance, or a part of it, by a former key that no history leads on from. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import { followKeys } from '../../../gateway/service/moved-keys.ts';
import { queryOptionsOf, type RestContext, type RestRequest } from '../operation.ts';

/** Longest wait until the history of the target has the arrival, in milliseconds. */
const ARRIVAL_MS_MAX = 5_000;

/** Undefined if it has not moved, runs nowhere, cannot be reached, or is hidden from the caller. */
export async function movedItem<C extends 'processInstances' | 'userTasks'>(
  collection: C,
  key: string,
  request: RestRequest,
  { readModel, gateway: { repairs, timers } }: RestContext,
): Promise<Item<C> | undefined> {
  const options = { ...queryOptionsOf(request), isPartial: true };
  // A lookup writes a command to each partition, which most unknown keys are not worth.
  const filter = { movedFromKey: { $exists: true }, state: 'ACTIVE' } as const;
  const arrived = await readModel?.search('processInstances', { filter, page: { limit: 1 } }, options);
  if (arrived === undefined || isProblem(arrived) || arrived.items.length === 0) return undefined;
  const asked = { processInstanceKey: BigInt(key) };
  const found = await followKeys(asked, asked.processInstanceKey, { locate: repairs.locate, timers, isOver: () => request.signal.aborted });
  if (found === undefined || isProblem(found) || found.request === asked) return undefined;
  const presentKey = found.request.processInstanceKey;
  const processed = await repairs.processedPosition(presentKey);
  if (isProblem(processed)) return undefined;
  const answer = await readModel?.get(collection, String(presentKey), { ...options, after: [processed], timeoutMs: ARRIVAL_MS_MAX });
  return answer === undefined || isProblem(answer) ? undefined : answer.item;
}
