/** Gets, cancels and retries one run. The engine is asked first, and the history if the run has ended. */

import * as wire from '@millrace/proto/v1/runs';
import { BUSINESS_ID_MAX } from '../../../../core/engine/lifecycle/start.ts';
import { jobTypeProblem, namesOfRun } from '../../../../core/protocol/job-definition.ts';
import { isBelowAllKeys } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { RunCommand } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import { NO_HISTORY } from '../queries.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { checkedTenant } from '../request-fields.ts';
import { type Requester, submitCommand } from '../submit.ts';
import { restart } from './restart-run.ts';
import { askEngine, freeHolder, journalByKey, type Target } from './run-commands.ts';
import { RunHistory } from './run-history.ts';
import { progressOf, runOfItem } from './run-messages.ts';

/** Most moves and retries of one run that are followed. */
export const KEYS_MAX = 1_000;
/** Only the history has the progress. A run is answered without it if that lags more, ms. */
const PROGRESS_WAIT_MS = 1_000;

const NOT_OPEN = refuse(status.NOT_FOUND, 'Expected a run that has not ended, but there is none');

const OPERATIONS = { GET: operations.getRun, CANCEL: operations.cancelRun, RETRY: operations.retryRun };

/** It has neither member if there is no such run. */
interface Reached {
  /** The engine has it, and has run the command. */
  readonly open?: wire.Run;
  readonly ended?: Item<'runs'>;
}

export async function getRun(
  { ref }: wire.GetRunRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<wire.GetRunResponse | Refusal> {
  const reached = await reach('GET', targetOf(ref, context), context, requester);
  if (isProblem(reached)) return reached;
  const { open, ended } = reached;
  const history = new RunHistory(context, operations.getRun, requester);
  if (ended !== undefined) return await withInputAndResult(ended, history);
  // The engine also tells of a run that the caller may only operate.
  if (open?.input === undefined) return {};
  const item = open.state === wire.RunState.RUN_STATE_DELAYED ? undefined : await history.byKey(open.key, PROGRESS_WAIT_MS);
  return { run: { ...open, progress: item === undefined || isProblem<Refusal>(item) ? undefined : progressOf(item) } };
}

async function withInputAndResult(ended: Item<'runs'>, history: RunHistory): Promise<wire.GetRunResponse | Refusal> {
  const data = await history.dataOf(ended);
  if (isProblem(data)) return data;
  const jobs = await history.partsOf('jobs', ended);
  if (isProblem<Refusal>(jobs)) return jobs;
  return jobs.length === 0
    ? {}
    : { run: { ...runOfItem(ended), input: data.input, result: ended.state === 'COMPLETED' ? data.result : undefined } };
}

export async function cancelRun(
  { ref }: wire.CancelRunRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<wire.CancelRunResponse | Refusal> {
  const reached = await reach('CANCEL', targetOf(ref, context), context, requester);
  if (reached === NO_HISTORY) return {};
  return isProblem(reached) ? reached : { run: reached.open };
}

export async function retryRun(
  { ref, fromStep }: wire.RetryRunRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<wire.RetryRunResponse | Refusal> {
  const target = targetOf(ref, context);
  const reached = isProblem(target) ? target : await reach('RETRY', { ...target, fromStep }, context, requester);
  if (isProblem(reached)) return reached;
  const { open, ended } = reached;
  if (open !== undefined) return { run: open };
  if (ended === undefined)
    return refuse(status.NOT_FOUND, 'Expected a run to retry, but there never was one, or it has ended and was deleted');
  const key = await restart(ended, fromStep, context, requester);
  if (isProblem(key)) return key;
  // It has started, so this look must not fail the call.
  const now = await askEngine('GET', { processInstanceKey: key }, context, requester);
  const { type, id, tenantId, tags, sequence, queue } = runOfItem(ended);
  const begun = { key, type, id, tenantId, tags, sequence, queue, state: wire.RunState.RUN_STATE_WAITING, attempt: 1, hasIncident: false };
  return { run: (isProblem(now) ? undefined : now.run) ?? begun };
}

export async function getRunJournal(
  { ref }: wire.GetRunJournalRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<wire.GetRunJournalResponse | Refusal> {
  const reached = await reach('GET', targetOf(ref, context), context, requester);
  if (isProblem(reached)) return reached === NO_HISTORY ? NOT_OPEN : reached;
  if (reached.open === undefined) return NOT_OPEN;
  return await submitCommand(journalByKey, RunCommand.fromPartial({ processInstanceKey: reached.open.key }), context, requester);
}

export function targetOf(ref: wire.RunRef | undefined, context: ServiceContext): Target | Refusal {
  const { key, type, id, tenantId: named } = ref ?? wire.RunRef.create();
  if (key > 0n && type + id === '') return { processInstanceKey: key };
  if (key !== 0n || id === '' || id.length > BUSINESS_ID_MAX || namesOfRun(id).id === '')
    return refuse(
      status.INVALID_ARGUMENT,
      `Expected either the key of a run, or its job type and an id of 1 to ${BUSINESS_ID_MAX} characters`,
    );
  const problem = jobTypeProblem(type);
  const tenantId = problem === undefined ? checkedTenant('Runs', named, context) : refuse(status.INVALID_ARGUMENT, problem);
  return isProblem(tenantId) ? tenantId : { type, id, tenantId };
}

/** Gives the engine a command for the run, under the key that it has now. */
async function reach(
  intent: keyof typeof OPERATIONS,
  first: Target | Refusal,
  context: ServiceContext,
  requester: Requester,
): Promise<Reached | Refusal> {
  if (isProblem(first)) return first;
  if (first.processInstanceKey !== undefined && isBelowAllKeys(first.processInstanceKey)) return {};
  const history = new RunHistory(context, OPERATIONS[intent], requester);
  let target = first;
  for (let keys = 0; keys < KEYS_MAX; keys++) {
    const answer = await askEngine(intent, target, context, requester);
    if (isProblem(answer)) return answer;
    const unfreed = intent === 'CANCEL' ? await freeHolder(target, answer, context, requester) : undefined;
    if (unfreed !== undefined) return unfreed;
    if (answer.run !== undefined) return { open: answer.run };
    const item = await inHistory(target, history);
    if (item === undefined || isProblem<Refusal>(item)) return item ?? {};
    if (item.nextKey === null && !item.isOpen) return endOf(item);
    const next = BigInt(item.nextKey ?? item.processInstanceKey);
    if (next === target.processInstanceKey)
      return refuse(status.UNAVAILABLE, `run ${next} is just ending: repeat the call`, { name: 'NOT_WRITTEN' });
    target = { processInstanceKey: next, fromStep: first.fromStep ?? '' };
  }
  return refuse(
    status.FAILED_PRECONDITION,
    `Expected a run with at most ${KEYS_MAX} later keys, but it has more: use the key of its last retry`,
  );
}

function endOf(ended: Item<'runs'>): Reached | Refusal {
  return ended.isEndUnknown
    ? refuse(status.FAILED_PRECONDITION, `run ${ended.processInstanceKey} ended while the history was off, so its end is not known`)
    : { ended };
}

export async function inHistory(
  { processInstanceKey, type = '', id, tenantId }: Target,
  history: RunHistory,
): Promise<Item<'runs'> | Refusal | undefined> {
  if (processInstanceKey !== undefined) return await history.byKey(processInstanceKey);
  // With the process in place of the type, SQLite would choose its index and not that of the ids.
  const filter = { type, businessId: id, tenantId, parentProcessInstanceKey: { $exists: false } };
  const page = await history.search({ filter, sort: [{ field: 'startDate', order: 'DESC' }], page: { limit: 1 } });
  return isProblem<Refusal>(page) ? page : page.items.find(({ isSuperseded }) => !isSuperseded);
}
