/** Passes our job stream on to a real gateway. Outcomes are recorded as the calls that they stand for. */
import { type ServerDuplexStream, status } from '@grpc/grpc-js';
import { type JobStreamClient, type Outcome, type OutcomeResult, type WorkRequest, WorkResponse } from '@millrace/proto/v1/job_stream';
import { behaviorNow } from '../../../workers/src/testing/fault-gateway/gateway-state.ts';
import { callOf, scriptedRefusal } from '../../../workers/src/testing/fault-gateway/job-stream-calls.ts';
import type { Effect } from './real-jobs.ts';
import { passEnd, type RelayState, statusName } from './relayed-stream.ts';

/** An outcome that waits for its result. `refusal`: the script has refused it, so the real gateway does not get it. */
interface Pending {
  readonly refusal: OutcomeResult | undefined;
  ended(code: number): void;
}

export function relayWork(state: RelayState, client: JobStreamClient, call: ServerDuplexStream<WorkRequest, WorkResponse>): void {
  const { log } = state;
  const types: string[] = [];
  const request: Record<string, unknown> = { types };
  const logged = log.begin('Work', request);
  const real = client.work(call.metadata);
  const batches = new Map<bigint, readonly Pending[]>();
  const answer = (frame: WorkResponse): void => {
    const { jobs, results, revoked } = frame;
    if (revoked !== undefined) revoked.jobKeys = revoked.jobKeys.map((key) => state.jobs.shownKey(key));
    if (jobs !== undefined) {
      logged.call.jobs += jobs.jobs.length;
      jobs.jobs = jobs.jobs.map((job) => state.jobs.handOut(job));
    } else if (results !== undefined) {
      const given = results.results;
      results.results = (batches.get(results.batch) ?? []).flatMap(({ refusal, ended }) => {
        const result = refusal ?? given.shift();
        ended(result?.code ?? status.UNKNOWN);
        return result ?? [];
      });
      batches.delete(results.batch);
    }
    call.write(frame);
  };
  call.on('data', (frame: WorkRequest) => {
    const { subscribe, outcomes } = frame;
    if (subscribe !== undefined) {
      types.push(subscribe.type);
      Object.assign(request, subscribe.attempts);
      subscribe.type = state.jobs.realType(subscribe.type);
    } else if (outcomes !== undefined) {
      if (behaviorNow(state, 'CompleteJob').kind === 'silent') return;
      const pending = outcomes.outcomes.map((outcome) => begin(state, outcome));
      batches.set(outcomes.batch, pending);
      outcomes.outcomes = outcomes.outcomes.filter((_, index) => pending[index]?.refusal === undefined);
      if (outcomes.outcomes.length === 0) return answer(WorkResponse.create({ results: { batch: outcomes.batch } }));
    }
    real.write(frame);
  });
  call.on('end', () => real.end());
  real.on('data', answer);
  passEnd(real, call, logged.end, behaviorNow(state, 'Work'));
}

function begin(state: RelayState, outcome: Outcome): Pending {
  const { jobKey } = outcome;
  const [rpc, request] = callOf(outcome);
  const logged = rpc && state.log.begin(rpc, { jobKey: state.jobs.loggedKey(jobKey), ...request });
  const settled = state.jobs.settle(jobKey, effectOf(outcome));
  const refused = scriptedRefusal(state, outcome);
  return {
    refusal: refused && { jobKey, code: status[refused], message: `scripted ${refused}`, deadlineMs: 0n },
    ended(code) {
      settled(statusName(code) === 'OK');
      logged?.end(statusName(code));
    },
  };
}

function effectOf({ complete, throwError, extendLease }: Outcome): Effect {
  if (complete !== undefined || throwError !== undefined) return 'ends';
  return extendLease === undefined ? 'returns' : { leaseMs: Number(extendLease.leaseMs) };
}
