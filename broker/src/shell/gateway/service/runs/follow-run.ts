/**
 * FollowRun: streams the output, progress and state changes of one run (an enqueued job). It pulls page by page from the partition's leader
 * as the reader takes them, so a slow reader holds nothing up.
 */
import { ResultState } from '@millrace/proto/v1/jobs';
import type { FollowRunRequest, FollowRunResponse, Run } from '@millrace/proto/v1/runs';
import { isBelowAllKeys } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { RUN_STATES } from '../../../../core/protocol/values/run.ts';
import { lastProgress, outputPage, stampOf } from '../../../../core/protocol/values/run-output.ts';
import { Backoff } from '../../../platform/backoff.ts';
import { sleep } from '../../../platform/timers.ts';
import { runOfKept } from '../commands/failed-runs.ts';
import type { Target } from '../commands/run-commands.ts';
import { runOfItem } from '../commands/run-messages.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { changeableInstance, NO_HISTORY } from '../dispatch/queries.ts';
import { PASSING, type Reader } from '../dispatch/response-stream.ts';
import { getResult } from '../enqueue/get-result.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { EventCursor } from './event-cursor.ts';
import { reach, targetOf } from './one-run.ts';
import { hasOutputExpired, type KeyedPage, NO_RUN, nextOutput, readOutput } from './run-output.ts';

/** Pauses after a read that has failed. */
const PAUSES = { firstMs: 20, maxMs: 1_000 };
/** After so many failures in a row, the stream ends, and its reader tries another gateway. */
const FAILURES_MAX = 8;

const JUST_ENDING = refuse(status.UNAVAILABLE, 'the run is just ending or moving: repeat the call');

export async function followRun(
  { ref, after }: FollowRunRequest,
  reader: Reader<FollowRunResponse>,
  context: ServiceContext,
  requester: Requester,
): Promise<Refusal | undefined> {
  const [target, cursor] = [targetOf(ref, context), EventCursor.parse(after)];
  if (isProblem(target)) return target;
  if (isProblem<Refusal>(cursor)) return cursor;
  const pages = new Pages(cursor, context, requester);
  let page: KeyedPage | Refusal | undefined = await pages.first(target);
  for (let isFirst = true; page !== undefined && !reader.signal.aborted; isFirst = false) {
    if (isProblem<Refusal>(page)) return page;
    const events = cursor.advance(page);
    if (isProblem<Refusal>(events)) return events;
    if (page.hasEnded && cursor.after >= page.last) return void (events.length > 0 && (await reader.send({ events, cursor: cursor.text })));
    if (events.length > 0 || isFirst) await reader.send({ events, cursor: cursor.text });
    page = await pages.behind(page, reader.signal);
  }
  return undefined;
}

class Pages {
  readonly #cursor: EventCursor;
  readonly #context: ServiceContext;
  readonly #requester: Requester;

  constructor(cursor: EventCursor, context: ServiceContext, requester: Requester) {
    this.#cursor = cursor;
    this.#context = context;
    this.#requester = requester;
  }

  /**
   * The first page. A reader with a cursor stays with its run, even if a later run has taken the id. The cursor may be forged, so its run
   * must have the requested id.
   */
  async first(target: Target): Promise<KeyedPage | Refusal> {
    if (target.id !== undefined && !isBelowAllKeys(this.#cursor.key)) {
      const run = await this.#find({ processInstanceKey: this.#cursor.key });
      if (isProblem<Refusal>(run)) {
        if (run !== NO_RUN) return run;
      } else if (run?.type === target.type && run?.id === target.id && run.tenantId === target.tenantId) return await this.#ofRun(run);
    }
    return await this.#locate(target);
  }

  /** The page after `last`. It waits if there is nothing new. Undefined: the signal has aborted. */
  async behind(last: KeyedPage, signal: AbortSignal): Promise<KeyedPage | Refusal | undefined> {
    const [{ key }, { after }, { timers, random }] = [last, this.#cursor, this.#context];
    if (after >= last.last) {
      const next = await nextOutput({ key, after, seen: stampOf(last) }, this.#context, signal);
      // A leader that was just replaced can be behind the reader.
      if (next === undefined || !(isProblem<Refusal>(next) || next.isGone || next.last < after)) return next;
      if (isProblem<Refusal>(next)) await sleep(timers, next.code === status.FAILED_PRECONDITION ? PAUSES.maxMs : PAUSES.firstMs);
    }
    const backoff = new Backoff(PAUSES, random);
    for (let failures = 1; !signal.aborted; failures++) {
      const read = await this.#read(key);
      const page = isMissing(read) ? await this.#locate({ processInstanceKey: key }) : read;
      if (!isProblem<Refusal>(page) || !PASSING.has(page.code) || failures === FAILURES_MAX) return page;
      await sleep(timers, backoff.nextMs());
    }
    return undefined;
  }

  #read(key: bigint): Promise<KeyedPage | Refusal> {
    return readOutput(key, this.#cursor.after, this.#context, this.#requester);
  }

  async #locate(target: Target): Promise<KeyedPage | Refusal> {
    const [run, key] = [await this.#find(target), target.processInstanceKey];
    if (run !== undefined) return isProblem<Refusal>(run) ? run : await this.#ofRun(run);
    return key === undefined || isBelowAllKeys(key) ? NO_RUN : await this.#ofInstance(key);
  }

  async #find(target: Target): Promise<Run | Refusal | undefined> {
    const reached = await reach('GET', target, this.#context, this.#requester, operations.followRun);
    if (isProblem(reached)) return reached === NO_HISTORY ? undefined : reached;
    const { open, ended, kept } = reached;
    // The engine also answers a caller who may only operate, but without the input. Such a caller may not follow the run.
    if (open !== undefined) return open.input === undefined ? NO_RUN : open;
    return ended === undefined ? kept && runOfKept(kept) : runOfItem(ended);
  }

  async #ofRun({ key, state, progress, endedAtMs }: Run): Promise<KeyedPage | Refusal> {
    const page = await this.#read(key);
    if (!isMissing(page)) return page;
    if (endedAtMs === undefined) return page === NO_RUN ? page : JUST_ENDING;
    const last = progress && { done: Number(progress.done ?? 0), total: Number(progress.of ?? 0), message: progress.message ?? '' };
    return await this.#endOf(key, RUN_STATES[state - 1] ?? 'COMPLETED', last);
  }

  /** For a process instance, and for a run without a history. */
  async #ofInstance(key: bigint): Promise<KeyedPage | Refusal> {
    const page = await this.#read(key);
    if (!isMissing(page) || page === NO_RUN) return page;
    // `getResult` also serves callers who may only operate, so the permission to read is checked first.
    const isLimited = this.#requester.caller?.grant(operations.followRun).limits !== undefined;
    const seen = isLimited ? await changeableInstance(key, operations.followRun, this.#context, this.#requester) : undefined;
    if (isProblem<Refusal>(seen)) return isMissing(seen) ? NO_RUN : seen;
    const asked = { processInstanceKey: key, waitMs: 0n };
    const outcome = await getResult(asked, this.#context, this.#requester);
    if (isProblem<Refusal>(outcome)) return isMissing(outcome) ? NO_RUN : outcome;
    const moved = outcome.processInstanceKey === key ? page : await this.#read(outcome.processInstanceKey);
    if (!isMissing(moved)) return moved;
    if (outcome.state === ResultState.RESULT_STATE_COMPLETED) return await this.#endOf(key, 'COMPLETED');
    return outcome.state === ResultState.RESULT_STATE_CANCELED ? await this.#endOf(key, 'CANCELED') : JUST_ENDING;
  }

  /** The page of a run that has ended, and has no output left. */
  async #endOf(key: bigint, state: KeyedPage['state'], progress = lastProgress.initial): Promise<KeyedPage | Refusal> {
    const hasExpired = await hasOutputExpired(key, this.#context);
    if (isProblem<Refusal>(hasExpired)) return hasExpired;
    // `first: 2` tells the reader that output is missing.
    return { ...outputPage.complete({ state, hasEnded: true, progress, first: hasExpired ? 2 : 1 }), key, origin: 0n };
  }
}

function isMissing(page: object): boolean {
  return isProblem<Refusal>(page) && page.code === status.NOT_FOUND;
}
