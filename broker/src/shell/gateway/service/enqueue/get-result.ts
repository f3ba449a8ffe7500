/**
 * GetResult: waits for the result of a run (an enqueued job) or a process instance. The leader of its partition remembers the result of a
 * run for a moment, and all other results come from the history. The wait follows the instance through moves and retries.
 */

import { type GetResultRequest, type GetResultResponse, ResultState } from '@millrace/proto/v1/jobs';
import { isBelowAllKeys } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { Backoff } from '../../../platform/backoff.ts';
import { sleep } from '../../../platform/timers.ts';
import { FailedRuns } from '../commands/failed-runs.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { NO_HISTORY } from '../dispatch/queries.ts';
import { PASSING } from '../dispatch/response-stream.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { durationMs } from '../requests/request-fields.ts';
import { followKeys } from '../routing/moved-keys.ts';
import { type Outcome, outcomeInHistory } from './instance-outcome.ts';
import { outcomeNoticed } from './instance-watches.ts';
import { outcomeAtLeader } from './leader-outcome.ts';
import { explainMissingResult } from './missing-result.ts';

/** Longest wait of one call, ms. Load balancers end calls that are silent for a minute, and a caller may have gone unnoticed. */
const RESULT_WAIT_MS_MAX = 50_000;
/** Most moves of one instance that are followed. */
const MOVES_MAX = 1_000;
/** Characters of an error in a refusal, which travels in a header. */
const FAILURE_LENGTH_MAX = 500;
/** Pauses after a look that has failed, or that has found nothing new. */
const PAUSES = { firstMs: 20, maxMs: 1_000 };
/** The status codes with which the history says that it cannot tell: it is off, or has missed the end. */
const UNKNOWN: ReadonlySet<number> = new Set([NO_HISTORY.code, status.FAILED_PRECONDITION]);

const NO_RESULTS = refuse(NO_HISTORY.code, 'this broker keeps no history, which results need: use one with --read-model sqlite');

/** Answers when the instance has ended or has an incident, or else when the wait is over. */
export async function getResult(
  { processInstanceKey, waitMs, acceptsFailed = true, explain }: GetResultRequest,
  context: ServiceContext,
  { caller }: Requester,
): Promise<GetResultResponse | Refusal> {
  const { timers, shuttingDown, outcomeInLog } = context;
  const readModel = context.readModel?.();
  const recorded =
    readModel === undefined
      ? (outcomeInLog ?? (async () => NO_RESULTS))
      : async (key: bigint) => (await outcomeAtLeader(key, context, caller)) ?? outcomeInHistory(key, readModel, context, caller);
  const look = async (key: bigint): Promise<Outcome> => orFailure(await recorded(key), key, context, { caller });
  if (isBelowAllKeys(processInstanceKey))
    return refuse(status.NOT_FOUND, `Expected the key of a run or instance, which has at least 16 digits, but got ${processInstanceKey}`);
  const over = new AbortController();
  const end = (): void => over.abort();
  const cancelTimer = timers.schedule(Math.max(0, Math.min(durationMs(waitMs), RESULT_WAIT_MS_MAX)), end);
  shuttingDown.addEventListener('abort', end);
  if (waitMs <= 0n || shuttingDown.aborted) end();
  try {
    const outcome = await new ResultWait(processInstanceKey, look, context, over.signal).result();
    if (explain && !isProblem<Refusal>(outcome) && outcome.state === ResultState.RESULT_STATE_RUNNING)
      return { ...outcome, explanation: await explainMissingResult(outcome.processInstanceKey, context, { caller }) };
    if (acceptsFailed || isProblem<Refusal>(outcome) || outcome.failure === undefined) return outcome;
    // A caller without `acceptsFailed`, such as the Go SDK 0.6.0, would take the state FAILED for a cancellation, so it gets an error.
    const failure = outcome.failure.slice(0, FAILURE_LENGTH_MAX).toWellFormed();
    return refuse(status.FAILED_PRECONDITION, `Expected a result of run ${processInstanceKey}, but it has failed: ${failure}`);
  } finally {
    cancelTimer();
    shuttingDown.removeEventListener('abort', end);
  }
}

/** Falls back on the failed runs that the partition's state keeps, if the history is off, lacks the key, or has missed the end. */
async function orFailure(outcome: Outcome, key: bigint, context: ServiceContext, requester: Requester): Promise<Outcome> {
  const isUnknown = outcome === undefined || (isProblem<Refusal>(outcome) && UNKNOWN.has(outcome.code));
  const kept = isUnknown ? await new FailedRuns(context, operations.getResult, requester).find({ processInstanceKey: key }) : undefined;
  if (kept === undefined || isProblem<Refusal>(kept)) return kept ?? outcome;
  if (kept.nextKey !== undefined) return { movedTo: BigInt(kept.nextKey) };
  return { processInstanceKey: key, state: ResultState.RESULT_STATE_FAILED, result: '', failure: kept.view.error };
}

class ResultWait {
  readonly #askedKey: bigint;
  readonly #look: (key: bigint) => Promise<Outcome>;
  readonly #context: ServiceContext;
  readonly #over: AbortSignal;
  #key: bigint;

  constructor(key: bigint, look: (key: bigint) => Promise<Outcome>, context: ServiceContext, over: AbortSignal) {
    this.#askedKey = key;
    this.#key = key;
    this.#look = look;
    this.#context = context;
    this.#over = over;
  }

  async result(): Promise<GetResultResponse | Refusal> {
    const { timers, random, shuttingDown } = this.#context;
    const backoff = new Backoff(PAUSES, random);
    for (let round = 0; ; round++) {
      const outcome = await this.#present();
      const hasFailed = isProblem<Refusal>(outcome);
      if (hasFailed ? !PASSING.has(outcome.code) : outcome.state !== ResultState.RESULT_STATE_RUNNING) return outcome;
      // The pause prevents a busy loop: an instance that is frozen for a move, or a partition without a leader, ends each watch at once.
      if (!this.#over.aborted && (hasFailed || round > 0)) await sleep(timers, backoff.nextMs());
      const refusal = hasFailed ? undefined : await outcomeNoticed(this.#context, this.#key, this.#over);
      if (refusal !== undefined && !PASSING.has(refusal.code) && refusal.code !== status.NOT_FOUND) return refusal;
      if (shuttingDown.aborted) return refuse(status.UNAVAILABLE, 'the gateway is shutting down: ask another one');
      if (this.#over.aborted) return outcome;
    }
  }

  /** Looks where the instance is now. */
  async #present(): Promise<GetResultResponse | Refusal> {
    for (let moves = 0; moves < MOVES_MAX; moves++) {
      const outcome = (await this.#look(this.#key)) ?? (await this.#locate());
      if (outcome === undefined) break;
      if (!('movedTo' in outcome)) return outcome;
      this.#key = outcome.movedTo;
    }
    return refuse(
      status.NOT_FOUND,
      `the history has no process instance with key ${this.#askedKey}: there never was one, or it has ended and was deleted (see --keep)`,
    );
  }

  /** The history of a former partition or cluster may be gone, while the instance runs and knows its former keys. */
  async #locate(): Promise<Outcome> {
    const { repairs, timers, random } = this.#context;
    const request = { processInstanceKey: this.#key };
    const found = await followKeys(request, this.#key, { locate: repairs.locate, timers, random, isOver: () => false });
    if (found === undefined || isProblem<Refusal>(found)) return found;
    return found.request.processInstanceKey === this.#key ? undefined : { movedTo: found.request.processInstanceKey };
  }
}
