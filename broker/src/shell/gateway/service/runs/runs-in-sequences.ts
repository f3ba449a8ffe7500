/**
 * Finds a run (an enqueued job) by its id when it is in a *sequence*, a named series of runs that go one at a time. Such a run is routed by
 * its sequence, so the engine cannot find it by the id alone, and the history is asked.
 */
import type { RunRef } from '@millrace/proto/v1/runs';
import { SEQUENCE_PREFIX } from '../../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Filter } from '../../../downstream/read-model/queries.ts';
import type { Target } from '../commands/run-commands.ts';
import { NO_HISTORY } from '../dispatch/queries.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import type { RunHistory } from './run-history.ts';
import { ROOTS } from './run-pages.ts';
import { LATEST_FIRST, withIdInSequence } from './superseded-runs.ts';

/** A run as its caller names it. */
export type Named = Target & Pick<RunRef, 'sequence'>;

function withId({ type = '', id = '', tenantId = '' }: Named): Filter<'runs'> {
  return { type, tenantId, ...ROOTS, ...withIdInSequence(id) };
}

/** The newest run with the id in the named sequence. */
export async function keyInSequence(named: Named, history: RunHistory): Promise<bigint | Refusal | undefined> {
  const filter = { ...withId(named), businessId: SEQUENCE_PREFIX + (named.sequence ?? '') };
  const page = await history.search({ filter, sort: LATEST_FIRST, page: { limit: 1 } });
  if (page === NO_HISTORY) return refuse(NO_HISTORY.code, 'without a history, a run in a sequence is found only by its key');
  return isProblem<Refusal>(page) ? page : page.items[0] && BigInt(page.items[0].processInstanceKey);
}

/**
 * The open run with the id in any sequence. `waitMs`: how long the history gets to catch up. Without it there is no wait, because the
 * caller has just waited.
 */
export async function keyInAnySequence(named: Named, history: RunHistory, waitMs?: number): Promise<bigint | Refusal | undefined> {
  const filter = { ...withId(named), businessId: { $like: `${SEQUENCE_PREFIX}*` }, isOpen: true };
  const page = await history.search({ filter, page: { limit: 2 } }, waitMs !== undefined, waitMs);
  if (isProblem<Refusal>(page)) return page === NO_HISTORY ? undefined : page;
  const [first, second] = page.items;
  return second === undefined || second.businessId === first?.businessId
    ? first && BigInt(first.processInstanceKey)
    : refuse(status.FAILED_PRECONDITION, `Expected one run with the id '${named.id}', but several sequences have one: name its sequence`);
}
