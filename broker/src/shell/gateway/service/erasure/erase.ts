/**
 * One step of an erasure, which removes the data of one customer, identified by a variable and its value. No record of an erasure is kept,
 * because that would keep the value. So each step searches again and does what is due, and the caller repeats it, also after a crash.
 * Instances go last, since messages are found through them.
 */

import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { PositionToken, QueryOptions } from '../../../downstream/read-model/queries.ts';
import { startBatch } from '../batch-operations/start-batch.ts';
import { FailedRuns } from '../commands/failed-runs.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { ErasureView } from '../context/repairs.ts';
import { type Requester, submitCommand } from '../context/submit.ts';
import { CATCH_UP_MS_MAX, NO_HISTORY, scopeOf } from '../dispatch/queries.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { removeSchedule } from '../schedules/schedule-commands.ts';
import { erasureDenial } from './erasure-denial.ts';
import { findMatches, type Matches, type Wanted } from './find-matches.ts';
import { findSchedules, type ScheduleName } from './find-schedules.ts';
import { isRunning } from './history-search.ts';
import { NearMatches, type NearReport } from './near-matches.ts';

/** Most keys or ids in one sentence. */
const NAMES_SHOWN = 10;

/** What matches before a step. */
export interface Findings extends Matches, NearReport {
  readonly schedules: readonly ScheduleName[];
  /** What the erasure leaves out, in sentences: each cluster behind a proxy that cannot be searched, and each kind of match that stays. */
  readonly uncovered: readonly string[];
  readonly view: ErasureView;
  /** The tenant that was named, or else the one that has the matches. */
  readonly tenantId: string | undefined;
}

/** What a step has done. */
export interface ErasureProgress {
  /** Whether nothing matched any more, and the histories were told to rewrite their files. */
  readonly isDone: boolean;
  /** The operation that cancels or deletes the instances. */
  readonly batchOperationKey?: bigint;
  readonly positions: readonly PositionToken[];
}

/** Searches a history that has everything up to now. */
export async function findErasable(
  wanted: Wanted,
  context: ServiceContext,
  requester: Requester,
  signal: AbortSignal,
): Promise<Findings | Refusal> {
  const readModel = context.readModel?.();
  if (readModel === undefined) return NO_HISTORY;
  const { tenantId: searched = '' } = wanted;
  const view = erasureDenial(requester, searched) ?? (await context.repairs.inspectErasure([], requester, searched));
  if (isProblem<Refusal>(view)) return view;
  const missing = new Set<string>();
  const onMissing: QueryOptions['onMissing'] = (clusters) => {
    for (const { reason } of clusters) missing.add(reason);
  };
  const scope = scopeOf(operations.erase, requester.caller);
  const near = new NearMatches(wanted.subject);
  const matches = await findMatches(readModel, new FailedRuns(context, operations.erase, requester), wanted, near, {
    ...scope,
    after: view.processed,
    timeoutMs: CATCH_UP_MS_MAX,
    signal,
    onMissing,
  });
  if (isProblem<Refusal>(matches)) return matches;
  const found = await findSchedules(wanted, near, [...missing], context, requester);
  if (isProblem<Refusal>(found)) return found;
  const { schedules, sharedIds } = found;
  // Matches that stay are listed, too, because programs take an empty list for a complete erasure.
  const uncovered = [
    ...missing,
    ...leftOut('schedules that also serve others', sharedIds, 'Take the value out of their variables, or use --include-shared'),
    ...leftOut('messages that also name others', matches.sharedMessageKeys, '--include-shared erases them whole'),
    ...leftOut('instances that have the value in a step, log line or error', matches.mentionKeys, '--include-mentions erases them'),
  ];
  const tenants = new Set(
    [...matches.instances, ...matches.messages, ...matches.evaluations, ...schedules].map(({ tenantId }) => tenantId),
  );
  if (tenants.size <= 1) return { ...matches, ...near.report(), schedules, uncovered, view, tenantId: wanted.tenantId ?? [...tenants][0] };
  const names = [...tenants].sort().join(', ');
  return refuse(
    status.INVALID_ARGUMENT,
    `the value occurs in the tenants ${names}, where it may mean different customers: name one tenant`,
  );
}

function leftOut(what: string, names: readonly string[], remedy: string): readonly string[] {
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '';
  return names.length === 0 ? [] : [`${what} are left out: ${names.slice(0, NAMES_SHOWN).join(', ')}${more}. ${remedy}`];
}

/** Removes schedules and messages. Then it cancels the instances, or deletes them if none runs, or ends the erasure if none is left. */
export async function eraseStep(found: Findings, context: ServiceContext, requester: Requester): Promise<ErasureProgress | Refusal> {
  const { instances, messages, schedules } = found;
  for (const name of schedules) {
    const removed = await submitCommand(removeSchedule, name, context, requester);
    if (isProblem<Refusal>(removed)) return removed;
  }
  // Done only when a search finds nothing, because a schedule or a message may have started an instance since this search.
  const isDone = instances.length + messages.length + schedules.length === 0;
  // Messages are erased before the cancellation, which would let a buffered message start the next instance.
  const positions = await context.repairs.eraseHistory(
    {
      messageKeys: messages.map(({ messageKey }) => BigInt(messageKey)),
      actionKeys: found.actionKeys.map(BigInt),
      instanceKeys: instances.map(({ processInstanceKey }) => BigInt(processInstanceKey)),
      evaluationKeys: found.evaluations.map(({ decisionEvaluationKey }) => BigInt(decisionEvaluationKey)),
      rewritesHistory: isDone,
    },
    requester,
  );
  if (isProblem<Refusal>(positions)) return positions;
  if (instances.length === 0) return { isDone, positions };
  const running = instances.filter(isRunning);
  const type = running.length > 0 ? 'CANCEL_PROCESS_INSTANCE' : 'DELETE_PROCESS_INSTANCE';
  const items = topmost(running.length > 0 ? running : instances).map(({ processInstanceKey, processDefinitionId, tenantId }) => ({
    itemKey: processInstanceKey,
    processInstanceKey,
    processDefinitionId,
    tenantId,
  }));
  const batch = await startBatch({ type, plan: {} }, items, context, requester);
  return isProblem<Refusal>(batch) ? batch : { isDone, ...batch };
}

/** A cancellation and a deletion both take the called instances with them. */
function topmost(instances: Matches['instances']): Matches['instances'] {
  const keys = new Set(instances.map(({ processInstanceKey }) => processInstanceKey));
  return instances.filter(({ parentProcessInstanceKey }) => !keys.has(parentProcessInstanceKey ?? ''));
}
