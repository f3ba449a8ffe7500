/**
 * A determinism check for use before a deployment. It replays the journal (the recorded durable steps) of each open run against the new
 * handler code, and reports the runs that this code could not continue.
 */

import { type JobDefinition, MillraceError, type RunSummary, type Runs } from '@millrace/client';
import { parseJson } from '@millrace/client/internal';
import { GatewayError } from '../connection/gateway.ts';
import type { AttemptScope } from '../execution/attempt.ts';
import { codecInterceptor } from '../interceptors/codec.ts';
import { compose } from '../interceptors/compose.ts';
import { validation } from '../interceptors/validation.ts';
import type { Emits } from '../job/context.ts';
import { messageOf } from '../job/errors.ts';
import { type AcceptedHandler, type Handler, settle } from '../job/handler.ts';
import type { Variables } from '../job/job.ts';
import { copyOfJob } from '../job/job-copy.ts';
import { outcomeOfError } from '../job/outcome.ts';
import { withoutEnvelopes } from '../job/unopened.ts';
import type { Journal, JournalParts } from '../steps/journal.ts';
import { StepRules } from '../steps/step-rules.ts';
import type { Branches, DurableContext } from '../steps/steps.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import { realTiming, within } from '../time/timing.ts';
import { journalWithoutLease } from './handler-journal.ts';
import { headersWith } from './memory-journal.ts';
import { type RunHandlerOptions, testContext, testJob } from './run-handler.ts';

/** The circumstances of the replays. */
export interface CheckReplayOptions extends Pick<RunHandlerOptions, 'use' | 'codec'> {
  /** Longest replay of one run. Default: '1m'. */
  readonly timeout?: Duration;
}

/** What `checkReplay` has found. */
export interface ReplayReport {
  /** The open runs that have a journal. */
  readonly checked: number;
  /**
   * The runs whose journal the handler's code does not match, or whose replay fails or times out. It also lists runs that only work because
   * their journal has format 0, from an earlier SDK release with looser rules: a new run of the same code would be refused.
   */
  readonly departures: readonly (Pick<RunSummary, 'key' | 'id'> & { readonly problem: string })[];
}

/**
 * Replays each open run of a job. No step runs and nothing is written, but code outside of steps runs as in any replay.
 * The broker's history (its query database) must be enabled, and the client needs permission to read it. Rejects with the client's errors.
 *
 * @example
 * const { departures } = await checkReplay(client, 'charge-card', chargeCard);
 */
export async function checkReplay<V = Variables, C extends object = DurableContext & Branches & Emits>(
  { runs }: { readonly runs: Omit<Runs, 'delete' | 'deleteAll' | 'events'> },
  job: string | JobDefinition<V, unknown, unknown>,
  handler: AcceptedHandler<V, object, C>,
  { use = [], codec, timeout = '1m' }: CheckReplayOptions = {},
): Promise<ReplayReport> {
  const input = typeof job === 'string' ? undefined : job.input;
  const interceptors = [...(codec ? [codecInterceptor(codec, input && [], false)] : []), ...use, ...(input ? [validation({ input })] : [])];
  const work = compose(interceptors, (given, ctx) => settle((handler as unknown as Handler)(given, ctx), ctx));
  const departures: ReplayReport['departures'][number][] = [];
  let checked = 0;
  for await (const run of runs.list({ job, state: ['waiting', 'running', 'sleeping', 'retrying', 'failed'] })) {
    const stored = run.times.endedAt === undefined ? await runs.journal(run.key).catch(unlessEnded) : undefined;
    // Without a journal, the handler would do its work for the first time.
    if (!stored || stored.isUndoing || stored.settled.length + (stored.open?.length ?? 0) === 0) continue;
    checked += 1;
    const [given, ctx, scope] = deliveryOf(runs, run, stored, codec !== undefined);
    const working = Promise.resolve(work(given, ctx, scope));
    const end = (await within(realTiming, durationMs(timeout), working))
      ? await working
      : outcomeOfError(new Error('The replay has not ended within the timeout'));
    const problem = end.kind === 'fail' || end.kind === 'error' ? end.message : newRunProblemOf(scope);
    if (problem !== undefined) departures.push({ key: run.key, id: run.id, problem });
  }
  return { checked, departures };
}

function newRunProblemOf(scope: AttemptScope): string | undefined {
  const problem = scope.latestRun?.newRunProblem;
  return problem && `This run can go on, because it has an old journal. In a new run, the worker would refuse ${problem}`;
}

function unlessEnded(error: unknown): undefined {
  if (!MillraceError.is(error) || error.code !== 'NOT_FOUND') throw error;
}

function deliveryOf(
  runs: Pick<Runs, 'outcomes'>,
  run: RunSummary,
  stored: Awaited<ReturnType<Runs['journal']>>,
  hasCodec: boolean,
): Parameters<ReturnType<typeof compose>> {
  const { tenantId, tags, attempt } = run;
  // A list of runs does not say how many attempts each was given.
  const info = { id: run.id, tags, enqueuedAt: Date.parse(run.times.enqueuedAt ?? ''), attempts: attempt + 1 };
  const parsed = parseJson(stored.variablesJson || '{}') as Variables;
  const variables = hasCodec ? parsed : withoutEnvelopes(parsed, stored.variablesJson, '', 'checkReplay');
  const job = testJob({ key: stored.jobKey, type: run.job, processInstanceKey: run.key, variables, tenantId, tags, attempt, run: info });
  const ctx = testContext(job, {}, realTiming, () => false);
  const refuse = (error: unknown): Promise<never> => Promise.reject(new GatewayError('FAILED_PRECONDITION', messageOf(error)));
  const gateway: JournalParts['gateway'] = {
    writeJournal: () => refuse('checkReplay writes nothing'),
    readOutcomes: (request) => runs.outcomes({ ...request, leaseToken: undefined }).catch(refuse),
  };
  let journal: Journal | undefined;
  const scope: AttemptScope = {
    timing: realTiming,
    lost: undefined,
    isWatched: true,
    isDraining: false,
    isReplay: true,
    stepRules: new StepRules({ trial: 'dry' }),
    enqueue: undefined,
    latestRun: undefined,
    openJournal: () =>
      (journal ??= journalWithoutLease({ job, gateway, timing: realTiming, log: ctx.log, codec: scope.codec }, headersWith(stored))),
    readJournal: () => scope.openJournal().whenRead(),
    checkLease() {},
    readAgain: (from = job) => copyOfJob(from),
  };
  return [copyOfJob(job), ctx, scope];
}
