/** Lists, counts, cancels and retries the runs of a filter. A call does one page, so nothing is stored, and its caller sets the pace. */
import * as wire from '@millrace/proto/v1/runs';
import { jobProcessId } from '../../../../core/protocol/job-definition.ts';
import { partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { wellFormed } from '../../../../core/protocol/text-encoding.ts';
import { RUN_STATES } from '../../../../core/protocol/values/run.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, Page } from '../../../downstream/read-model/questions.ts';
import { TIME_MS_MAX } from '../enqueue/enqueue-command.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { checkedTenant } from '../request-fields.ts';
import type { Requester } from '../submit.ts';
import { restart } from './restart-run.ts';
import { askEngine } from './run-commands.ts';
import { RunHistory } from './run-history.ts';
import { RETRIABLE, runOfItem, stateWords } from './run-messages.ts';

const LISTED_DEFAULT = 100;
const LISTED_MAX = 500;
/** A page of a list must fit into a message. */
const ERROR_LENGTH_MAX = 4_000;
/** The runs of one call, and how many of them are under way together. */
const CHANGED = { limit: 500, atOnce: 250 };
/** For runs that are large, or wait for each other. */
const RETRIED_SLOWLY = { limit: 100, atOnce: 10 };
/** Refusals that are about one run, and do not stop the others. */
const SKIPPED: ReadonlySet<number> = new Set([
  status.NOT_FOUND,
  status.ALREADY_EXISTS,
  status.FAILED_PRECONDITION,
  status.INVALID_ARGUMENT,
]);

const NEWEST_FIRST = [{ field: 'startDate', order: 'DESC' }] as const;
const NO_FILTER = wire.RunFilter.create();
const ALL_STATES = RUN_STATES.map((state) => wire.RunState[`RUN_STATE_${state}`]);

type Run = Item<'runs'>;

/** Conditions beside the filter, with which the web page acts on chosen rows or on one error. */
export interface Narrowed {
  readonly only?: Pick<Filter<'runs'>, 'processInstanceKey' | 'errorHashCode'>;
}

export async function listRuns(
  request: wire.ListRunsRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<wire.ListRunsResponse | Refusal> {
  const { pageSize, pageToken, changedSinceMs } = request;
  if (pageSize < 0 || pageSize > LISTED_MAX)
    return refuse(status.INVALID_ARGUMENT, `Expected a page size of at most ${LISTED_MAX}, but it is ${pageSize}`);
  const matching = filterOf(request.filter, context);
  if (isProblem<Refusal>(matching)) return matching;
  const filter = changedSinceMs === undefined ? matching : { ...matching, changeDate: { $gte: dateOf(changedSinceMs) } };
  const limit = pageSize || LISTED_DEFAULT;
  const page = await new RunHistory(context, operations.listRuns, requester).search({
    filter,
    sort: NEWEST_FIRST,
    page: { limit, after: pageToken || undefined },
  });
  if (isProblem<Refusal>(page)) return page;
  const runs = page.items.map((item) => ({
    ...runOfItem({ ...item, errorMessage: item.errorMessage && wellFormed(item.errorMessage.slice(0, ERROR_LENGTH_MAX)) }),
    changedAtMs: BigInt(Date.parse(item.changeDate)),
  }));
  return { runs, nextPageToken: cursorBehind(page, limit) };
}

export async function countRuns(
  request: wire.CountRunsRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<wire.CountRunsResponse | Refusal> {
  const filter = filterOf(request.filter, context);
  const groups = isProblem<Refusal>(filter) ? filter : await new RunHistory(context, operations.countRuns, requester).count(filter);
  if (isProblem<Refusal>(groups)) return groups;
  const counts = wire.CountRunsResponse.create();
  for (const { state, count } of groups) counts[state.toLowerCase() as Lowercase<typeof state>] += BigInt(count);
  return counts;
}

/** The newest come first, so a sequence starts none of them, and runs that are enqueued meanwhile stay. */
export async function cancelRuns(
  { filter: given = NO_FILTER, pageToken, pageSize, only }: wire.CancelRunsRequest & Narrowed,
  context: ServiceContext,
  requester: Requester,
): Promise<wire.CancelRunsResponse | Refusal> {
  if (given.types.length + given.states.length + given.tags.length === 0 && (given.beforeMs ?? given.queue) === undefined)
    return refuse(
      status.INVALID_ARGUMENT,
      'Expected a job, a queue, a state, a tag or a time that says which runs to cancel, but the filter has none',
    );
  const filter = filterOf(given, context);
  if (isProblem<Refusal>(filter)) return filter;
  const limit = Math.min(pageSize || CHANGED.limit, CHANGED.limit);
  const search = {
    filter: { ...filter, ...only, isOpen: true },
    sort: NEWEST_FIRST,
    page: { limit, after: pageToken || undefined },
  };
  const page = await new RunHistory(context, operations.cancelRuns, requester).search(search);
  if (isProblem<Refusal>(page)) return page;
  const states = given.states.length > 0 ? given.states : ALL_STATES;
  const done =
    (await refusalOfAll(page, context, requester)) ??
    (await changeEach(
      page.items.map((run) => [run]),
      CHANGED.atOnce,
      (run) => changeOpen('CANCEL', run, states, context, requester),
    ));
  return isProblem(done) ? done : { ...done, nextPageToken: cursorBehind(page, limit) };
}

/** The oldest come first, so a sequence keeps its order. The token has the newest keys, so a run that fails again is left. */
export async function retryRuns(
  {
    filter: given = NO_FILTER,
    pageToken,
    pageSize,
    only,
    fromStep = '',
  }: wire.RetryRunsRequest & Narrowed & { readonly fromStep?: string },
  context: ServiceContext,
  requester: Requester,
): Promise<wire.RetryRunsResponse | Refusal> {
  const states = given.states.length > 0 ? given.states : [wire.RunState.RUN_STATE_FAILED];
  const filter = filterOf({ ...given, states }, context);
  if (isProblem<Refusal>(filter)) return filter;
  const history = new RunHistory(context, operations.retryRuns, requester);
  const [after, ...known] = pageToken === '' ? [] : pageToken.split(' ');
  if (!known.every((key) => /^\d{1,19}$/.test(key)))
    return refuse(status.INVALID_ARGUMENT, 'Expected the page token of an earlier response, but got another text');
  const lastKeys = after === undefined ? await history.lastKeys() : known;
  if (isProblem<Refusal>(lastKeys)) return lastKeys;
  if (lastKeys.length === 0) return wire.RetryRunsResponse.create();
  const $or = lastKeys.map(($lte) => ({ processInstanceKey: { $gte: String(wireKey(partitionOfKey(BigInt($lte)), 0)), $lte } }));
  const found = await pageToRetry(history, { ...filter, ...only, $or }, after, Math.min(pageSize || CHANGED.limit, CHANGED.limit));
  if (isProblem<Refusal>(found)) return found;
  const { page, limit, atOnce } = found;
  const retriable = states.filter((state) => RETRIABLE.includes(state));
  const done =
    (await refusalOfAll(page, context, requester)) ??
    (await changeEach(linesOf(page.items), atOnce, async (run) => {
      if (run.isOpen) return retriable.length > 0 && (await changeOpen('RETRY', run, retriable, context, requester, fromStep));
      const key = await restart(run, fromStep, context, requester, history);
      return isProblem(key) ? key : true;
    }));
  const cursor = cursorBehind(page, limit);
  return isProblem(done) ? done : { ...done, nextPageToken: cursor && [cursor, ...lastKeys].join(' ') };
}

/** Finds as many runs as one call has the time and the memory for. */
async function pageToRetry(
  history: RunHistory,
  filter: Filter<'runs'>,
  after: string | undefined,
  limit: number,
): Promise<{ readonly page: Page<'runs'>; readonly limit: number; readonly atOnce: number } | Refusal> {
  const page = await history.search({ filter, sort: [{ field: 'startDate' }], page: { limit, after } });
  if (isProblem<Refusal>(page)) return page;
  const hasShortLines = linesOf(page.items).every(({ length }) => length <= RETRIED_SLOWLY.limit);
  if (hasShortLines && (await history.readAhead(page.items.filter(({ isOpen }) => !isOpen))))
    return { page, limit, atOnce: CHANGED.atOnce };
  if (page.items.length > RETRIED_SLOWLY.limit) return await pageToRetry(history, filter, after, RETRIED_SLOWLY.limit);
  return { page, limit, atOnce: RETRIED_SLOWLY.atOnce };
}

/** What the engine refuses even for a look, as below the feature level, must not count as skipped runs. */
async function refusalOfAll({ items: [first] }: Page<'runs'>, context: ServiceContext, requester: Requester): Promise<Refusal | undefined> {
  const answer =
    first && (await askEngine('GET', { processInstanceKey: BigInt(first.processInstanceKey), states: ALL_STATES }, context, requester));
  return isProblem<Refusal>(answer) ? answer : undefined;
}

/** The engine checks the state once more, because the history is behind it. */
async function changeOpen(
  intent: 'CANCEL' | 'RETRY',
  run: Run,
  states: wire.RunState[],
  context: ServiceContext,
  requester: Requester,
  fromStep = '',
): Promise<boolean | Refusal> {
  const answer = await askEngine(intent, { processInstanceKey: BigInt(run.processInstanceKey), states, fromStep }, context, requester);
  return isProblem(answer) ? answer : answer.run !== undefined;
}

function linesOf(runs: readonly Run[]): readonly (readonly Run[])[] {
  const lines = new Map<string, readonly Run[]>();
  for (const run of runs) {
    const name = run.businessId ?? run.processInstanceKey;
    lines.set(name, [...(lines.get(name) ?? []), run]);
  }
  return [...lines.values()];
}

/** The runs of one line are changed one after another. */
async function changeEach(
  lines: readonly (readonly Run[])[],
  atOnce: number,
  change: (run: Run) => Promise<boolean | Refusal>,
): Promise<{ readonly count: number; readonly skipped: number } | Refusal> {
  const done = { count: 0, skipped: 0 };
  const left = lines.values();
  let refusal: Refusal | undefined;
  const work = async (): Promise<void> => {
    for (const line of left)
      for (const run of line) {
        const result = refusal ?? (await change(run));
        if (isProblem(result) && !SKIPPED.has(result.code)) refusal = result;
        else done[result === true ? 'count' : 'skipped']++;
      }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  if (refusal === undefined) return done;
  // RESOURCE_EXHAUSTED would tell the client that nothing was written.
  return done.count === 0
    ? refusal
    : refuse(status.UNAVAILABLE, `only some of the runs were changed, so repeat the call: ${refusal.problem}`);
}

function cursorBehind({ items, isShortened, endCursor }: Page<'runs'>, limit: number): string {
  return items.length === limit || isShortened ? (endCursor ?? '') : '';
}

function dateOf(ms: bigint): string {
  return new Date(Math.max(0, Math.min(Number(ms), Number(TIME_MS_MAX)))).toISOString();
}

function filterOf(given: wire.RunFilter | undefined, context: ServiceContext): Filter<'runs'> | Refusal {
  const { types, states, tags, queue, beforeMs, tenantId: named } = given ?? NO_FILTER;
  const [words, tenantId] = [stateWords(states), checkedTenant('Runs', named, context)];
  if (isProblem(words)) return words;
  if (isProblem(tenantId)) return tenantId;
  const hasEnded = words.length === 0 || words.some((word) => word === 'COMPLETED' || word === 'FAILED' || word === 'CANCELED');
  return {
    tenantId,
    processDefinitionId: { $in: types.map(jobProcessId) },
    state: { $in: words },
    tags,
    nextKey: { $exists: false },
    isEndUnknown: false,
    ...(queue !== undefined && { queue }),
    ...(beforeMs !== undefined && { startDate: { $lt: dateOf(beforeMs) } }),
    // This follows from the states, and has an index.
    ...(!hasEnded && { isOpen: true }),
  };
}
