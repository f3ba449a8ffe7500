/**
 * Lists the *objects* (payloads that SDKs store outside the broker) that running work or a backup still refers to. Callers delete all other
 * objects, so the list is complete or the call is refused. For backups, the history records when the state last released each object, by a
 * prefix of its id.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { OBJECT_PREFIX_DIGITS } from '../../../../core/protocol/values/object-reference.ts';
import { ANY_OBJECT, RELEASES_KEPT_MS } from '../../../downstream/read-model/object-releases.ts';
import type { QueryProblem } from '../../../downstream/read-model/queries.ts';
import { allItems } from '../../../downstream/read-model/whole-searches.ts';
import { firstObjectIds, OBJECT_IDS_MAX } from '../../../partition/replica/state/referenced-objects.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { ObjectPage, ObjectSearch } from '../context/repairs.ts';
import type { Requester } from '../context/submit.ts';
import { CATCH_UP_MS_MAX, NO_HISTORY, refusalOfQuery } from '../dispatch/queries.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { latestPosition } from '../routing/latest-position.ts';

/** Refuses a caller who may not read everything. */
export function partialViewDenial({ caller }: Requester): Refusal | undefined {
  const { refusal, limits } = caller?.grant(operations.listReferencedObjects) ?? {};
  if (refusal !== undefined || limits === undefined) return refusal;
  const remedy = "use a caller whose rule allows 'read' without tenants and processes";
  return refuse(status.PERMISSION_DENIED, `the rules of --access hide work that may need objects: ${remedy}`);
}

/** Returns one page for all partitions of one cluster. */
export async function objectsOfCluster({ after, releasedWithinMs }: ObjectSearch, context: GatewayContext): Promise<ObjectPage | Refusal> {
  const { storeOwner } = context.cluster;
  if (context.router.all.length === 0) return refuse(status.UNAVAILABLE, 'no partition is open yet');
  const page = await (releasedWithinMs > 0n ? released(after, Number(releasedWithinMs), context) : inState(after, context));
  return isProblem<Refusal>(page) ? page : { ...page, identities: storeOwner === undefined ? [] : [storeOwner] };
}

type Found = Omit<ObjectPage, 'identities'>;

async function released(after: string, withinMs: number, context: GatewayContext): Promise<Found | Refusal> {
  const readModel = context.readModel?.();
  if (readModel === undefined) return NO_HISTORY;
  const processed = await Promise.all(context.router.all.map(latestPosition)).catch((error: Error) =>
    refuse(status.UNAVAILABLE, error.message),
  );
  if (isProblem<Refusal>(processed)) return processed;
  const nowMs = context.clock.nowMs();
  const filter = {
    releaseTime: { $gte: new Date(Math.max(0, nowMs - withinMs)).toISOString() },
    prefix: { $gte: after === '' ? ANY_OBJECT : Number.parseInt(after.slice(0, OBJECT_PREFIX_DIGITS), 16) + 1 },
  };
  const options = { after: processed, timeoutMs: CATCH_UP_MS_MAX };
  const rows = await allItems(readModel, 'objectReleases', { filter, sort: [{ field: 'prefix' }] }, OBJECT_IDS_MAX, options);
  if (isProblem<QueryProblem>(rows)) return refusalOfQuery(rows);
  const lossAgesMs = rows.flatMap(({ prefix, releaseTime }) => (prefix === ANY_OBJECT ? Math.max(0, nowMs - Date.parse(releaseTime)) : []));
  return {
    ids: firstObjectIds(
      rows.flatMap(({ prefix }) => (prefix === ANY_OBJECT ? [] : prefix.toString(16).padStart(OBJECT_PREFIX_DIGITS, '0'))),
    ),
    hasMore: rows.length === OBJECT_IDS_MAX,
    recordedMs: BigInt(Math.floor(Math.min(withinMs, RELEASES_KEPT_MS, ...lossAgesMs))),
  };
}

async function inState(after: string, { router }: GatewayContext): Promise<Found | Refusal> {
  let ids: string[] = [];
  for (const partition of router.all) {
    const more = (await partition.referencedObjects?.(after)) ?? { problem: 'its state cannot be searched' };
    if (isProblem(more))
      return refuse(status.UNAVAILABLE, `partition ${partition.id} does not say which objects it needs: ${more.problem}`);
    ids = firstObjectIds([...ids, ...more]);
  }
  return { ids, hasMore: ids.length === OBJECT_IDS_MAX, recordedMs: 0n };
}
