/**
 * When runs (enqueued jobs) share an id, a later one *supersedes* the earlier ones, which a retry then skips. Deleting the later run must
 * not undo that, so the earlier runs are marked first. A partition marks its own. This marks those in other partitions, which are left from
 * before a move, or from before the id was routed to another partition.
 */
import { RunState } from '@millrace/proto/v1/runs';
import { namesOfRun } from '../../../../core/protocol/job-definition.ts';
import { partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter } from '../../../downstream/read-model/queries.ts';
import { askEngine } from '../commands/run-commands.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { RunHistory } from './run-history.ts';
import { ROOTS } from './run-pages.ts';
import { LATEST_FIRST, latestOfIds, withIdInSequence } from './superseded-runs.ts';

export interface EndedRun extends Pick<Item<'runs'>, 'processInstanceKey' | 'type' | 'tenantId' | 'businessId' | 'startDate' | 'state'> {
  readonly idInSequence: string;
}

const WORKED: readonly EndedRun['state'][] = ['COMPLETED', 'FAILED'];

const partitionOf = ({ processInstanceKey }: EndedRun): number => partitionOfKey(BigInt(processInstanceKey));

/** Must precede the deletion of `runs`, so that a repeat of the call finds them. They are of one tenant. */
export async function supersedeElsewhere(
  runs: readonly EndedRun[],
  history: RunHistory,
  context: ServiceContext,
  requester: Requester,
): Promise<Refusal | undefined> {
  const groups = new Map<string, EndedRun[]>();
  for (const run of runs.filter(({ businessId, idInSequence }) => idInSequence !== '' || namesOfRun(businessId ?? '').id !== '')) {
    const name = `${partitionOf(run)} ${run.type}`;
    groups.set(name, [...(groups.get(name) ?? []), run]);
  }
  for (const members of groups.values()) {
    // Few ids have runs in several partitions, so one query rules out most.
    const spread = await latestOfIds(history, endedElsewhere(members[0] as EndedRun), members, false);
    if (isProblem<Refusal>(spread)) return spread;
    for (const run of members.filter(({ businessId }) => spread.has(businessId))) {
      const refused = await supersedeEarlier(run, history, context, requester);
      if (refused !== undefined) return refused;
    }
  }
  return undefined;
}

function endedElsewhere(run: EndedRun): Filter<'runs'> {
  const [first, next] = [partitionOf(run), partitionOf(run) + 1].map((partition) => String(wireKey(partition, 0)));
  const $or = [{ processInstanceKey: { $lt: first } }, { processInstanceKey: { $gte: next } }];
  return { type: run.type, tenantId: run.tenantId, ...ROOTS, isOpen: false, $or };
}

/**
 * Marks the run that would become the newest with the id. If the deleted run has completed or failed, also marks the newest of those
 * states.
 */
async function supersedeEarlier(
  run: EndedRun,
  history: RunHistory,
  context: ServiceContext,
  requester: Requester,
): Promise<Refusal | undefined> {
  const { type, tenantId, businessId, startDate, idInSequence } = run;
  const sameId = { businessId: businessId ?? '', ...(idInSequence !== '' && withIdInSequence(idInSequence)) };
  const marks: readonly (readonly [Filter<'runs'>, EndedRun['state']])[] = [
    [{}, 'CANCELED'],
    ...(WORKED.includes(run.state) ? [[{ state: { $in: WORKED } }, run.state] as const] : []),
  ];
  for (const [kind, state] of marks) {
    const filter = { ...endedElsewhere(run), ...sameId, ...kind, startDate: { $lt: startDate } };
    const page = await history.search({ filter, sort: LATEST_FIRST, page: { limit: 1 } }, false);
    if (isProblem<Refusal>(page)) return page;
    for (const { processInstanceKey } of page.items) {
      const target = { processInstanceKey: BigInt(processInstanceKey), type, tenantId, states: [RunState[`RUN_STATE_${state}`]] };
      const answer = await askEngine('SUPERSEDE', target, context, requester);
      if (isProblem<Refusal>(answer)) return answer;
    }
  }
  return undefined;
}
