/** Lists suspensions from the history. */

import { type ListSuspensionsRequest, type ListSuspensionsResponse, type Suspension, SuspensionKind } from '@millrace/proto/v1/suspensions';
import { isProblem } from '../../core/protocol/problem.ts';
import type { Item } from '../read-model/collections.ts';
import { distinctSuspensions } from '../read-model/distinct-suspensions.ts';
import type { QuestionProblem } from '../read-model/questions.ts';
import type { ServiceContext } from './gateway-context.ts';
import { NO_HISTORY, refusalOfQuery } from './queries.ts';
import type { Refusal } from './refusal.ts';
import type { Requester } from './submit.ts';

const LIMIT_DEFAULT = 100;

const KINDS = {
  PROCESS_INSTANCE: SuspensionKind.SUSPENSION_KIND_PROCESS_INSTANCE,
  PROCESS: SuspensionKind.SUSPENSION_KIND_PROCESS,
  JOB_TYPE: SuspensionKind.SUSPENSION_KIND_JOB_TYPE,
} as const;

/** Returns the suspensions that the caller may see, the newest first. */
export async function listSuspensions(
  { tenantId, includeEnded, limit, after }: ListSuspensionsRequest,
  context: Pick<ServiceContext, 'readModel'>,
  { caller }: Requester,
): Promise<ListSuspensionsResponse | Refusal> {
  const readModel = context.readModel?.();
  if (readModel === undefined) return NO_HISTORY;
  const filter = { ...(tenantId !== '' && { tenantId }), ...(!includeEnded && { endDate: { $exists: false } }) };
  const search = { filter, sort: [{ field: 'startDate', order: 'DESC' }], page: { limit: limit || LIMIT_DEFAULT } } as const;
  const gaps: string[] = [];
  const page = await readModel.search('suspensions', search, {
    after,
    visible: caller?.visible,
    isPartial: true,
    // Foreign clusters have no suspensions.
    onMissing: (missing) => gaps.push(...missing.flatMap(({ cause, reason }) => (cause === 'foreign' ? [] : reason))),
  });
  if (isProblem<QuestionProblem>(page)) return refusalOfQuery(page);
  return {
    suspensions: distinctSuspensions(page.items).map(toWire),
    hasMore: page.hasMoreTotalItems || page.totalItems > page.items.length,
    gaps,
  };
}

function toWire(item: Item<'suspensions'>): Suspension {
  return {
    kind: KINDS[item.kind],
    name: item.name,
    processInstanceKey: BigInt(item.processInstanceKey ?? 0),
    tenantId: item.tenantId,
    reason: item.reason,
    startMs: BigInt(Date.parse(item.startDate)),
    suspendedBy: item.suspendedBy ?? '',
    endMs: item.endDate === null ? 0n : BigInt(Date.parse(item.endDate)),
    resumedBy: item.resumedBy ?? '',
  };
}
