/** Our job stream as a scripted gateway serves it. */
import { type ServerDuplexStream, status, type UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  JobsRevoked_Reason,
  type Outcome,
  type OutcomeBatch,
  type Subscribe,
  type WorkRequest,
  WorkResponse,
} from '@millrace/proto/v1/job_stream';
import { behaviorNow, type GatewayState, jobToWire, loggedToken, refusal } from './gateway-calls.ts';
import type { JobStore, StoredJob } from './job-store.ts';
import type { Rpc, ScriptStatus } from './script.ts';

interface Subscriber {
  readonly request: Subscribe;
  credits: number;
  sequence: bigint;
}

/** Credits the scripted gateway keeps at most. */
const CREDITS_MAX = 1_000;
const TERMS = { creditsMax: CREDITS_MAX, ackTimeoutMs: 5_000n };

/** The handlers of the service. */
export function jobStreamCalls(state: GatewayState): UntypedServiceImplementation {
  return { work: (call: ServerDuplexStream<WorkRequest, WorkResponse>) => work(state, call) };
}

function work(state: GatewayState, call: ServerDuplexStream<WorkRequest, WorkResponse>): void {
  const { store, log } = state;
  const types: string[] = [];
  const request: Record<string, unknown> = { types };
  const { call: seen, end } = log.begin('Work', request);
  const behaviour = behaviorNow(state, 'Work');
  const subscribers = new Map<number, Subscriber>();
  const pool = { credits: 0 };
  let timer: NodeJS.Timeout | undefined;
  let forget = () => {};
  const close = (name: ScriptStatus | 'OK') => {
    if (seen.end) return;
    clearTimeout(timer);
    forget();
    end(name);
    if (name === 'OK') call.end();
    else call.emit('error', refusal(name));
  };
  call.on('error', () => {});
  call.on('cancelled', () => {
    clearTimeout(timer);
    forget();
    end('cancelled by client');
  });
  if (behaviour.kind === 'refuse') return close(behaviour.status);
  if (behaviour.kind === 'silent') return;
  if (behaviour.kind === 'end-streams') timer = setTimeout(() => close(behaviour.status), behaviour.afterMs);

  const deliver = () => {
    for (const [subscription, subscriber] of subscribers) {
      const jobs = seen.end ? [] : leaseFor(store, subscriber, pool);
      if (jobs.length === 0) continue;
      subscriber.sequence += 1n;
      seen.jobs += jobs.length;
      const wire = jobs.map((job) => jobToWire(job, subscriber.request.worker));
      call.write(WorkResponse.fromPartial({ jobs: { subscription, sequence: subscriber.sequence, jobs: wire, waiting: 0 } }));
    }
  };
  call.on('data', (frame: WorkRequest) => {
    if (frame.subscribe) {
      const { subscription, credits } = frame.subscribe;
      subscribers.set(subscription, { request: frame.subscribe, credits, sequence: 0n });
      types.push(frame.subscribe.type);
      Object.assign(request, frame.subscribe.attempts);
      const pooled = frame.subscribe.pool && true;
      call.write(WorkResponse.fromPartial({ subscribed: { subscription, active: true, pooled, ...TERMS } }));
    } else if (frame.credit) {
      const subscriber = frame.credit.subscription === 0 ? pool : subscribers.get(frame.credit.subscription);
      if (!subscriber) return;
      const { subscription, count } = frame.credit;
      const back = count < 0 ? Math.min(-count, subscriber.credits) : 0;
      subscriber.credits = count < 0 ? subscriber.credits - back : Math.min(CREDITS_MAX, subscriber.credits + count);
      if (count < 0) call.write(WorkResponse.fromPartial({ creditReturned: { subscription, count: back } }));
    } else if (frame.outcomes) {
      settle(state, call, frame.outcomes);
    } else if (frame.unsubscribe) {
      subscribers.delete(frame.unsubscribe.subscription);
      request['unsubscribed'] = true;
      call.write(WorkResponse.fromPartial({ subscribed: { subscription: frame.unsubscribe.subscription, active: false } }));
    }
    deliver();
  });
  call.on('end', () => close('OK'));
  forget = followJobs(store, call, deliver);
}

/** Lets a stream hear of new and canceled jobs. Returns how to end that. */
function followJobs(store: JobStore, call: ServerDuplexStream<WorkRequest, WorkResponse>, deliver: () => void): () => void {
  const revoke = (keys: readonly bigint[]) =>
    call.write(WorkResponse.fromPartial({ revoked: { jobKeys: [...keys], reason: JobsRevoked_Reason.REASON_CANCELED } }));
  const stops = [store.onAvailable(deliver), store.onCanceled(revoke)];
  return () => {
    for (const stop of stops) stop();
  };
}

function settle(state: GatewayState, call: ServerDuplexStream<WorkRequest, WorkResponse>, { batch, outcomes }: OutcomeBatch): void {
  if (behaviorNow(state, 'CompleteJob').kind === 'silent') return;
  const results = outcomes.map((outcome) => {
    const name = scriptedRefusal(state, outcome);
    const [rpc, request] = callOf(outcome);
    if (rpc) state.log.begin(rpc, { jobKey: String(outcome.jobKey), ...request }).end(name ?? 'OK');
    const code = name ? status[name] : act(state.store, outcome) ? 0 : status.NOT_FOUND;
    return { jobKey: outcome.jobKey, code, message: name ? `scripted ${name}` : '', deadlineMs: 0n };
  });
  call.write(WorkResponse.fromPartial({ results: { batch, results } }));
}

/** Leases as many jobs as the credits allow. Subscriptions of the pool are served in their order, without shares. */
function leaseFor(store: JobStore, subscriber: Subscriber, pool: { credits: number }): StoredJob[] {
  const { type, leaseMs, pool: membership, attempts } = subscriber.request;
  const weight = membership ? membership.weight || 1 : 0;
  const usesOwn = membership?.limited ?? true;
  const room = Math.min(usesOwn ? subscriber.credits : CREDITS_MAX, membership ? Math.floor(pool.credits / weight) : CREDITS_MAX);
  const jobs = room < 1 ? [] : store.lease(type, room, Number(leaseMs), attempts !== undefined);
  if (usesOwn) subscriber.credits -= jobs.length;
  pool.credits -= jobs.length * weight;
  return jobs;
}

/** The status with which the script refuses a completion or a renewal. */
export function scriptedRefusal(state: GatewayState, { complete, extendLease }: Outcome): ScriptStatus | undefined {
  const behaviour = complete ? behaviorNow(state, 'CompleteJob') : extendLease && behaviorNow(state, 'UpdateJobTimeout');
  return behaviour?.kind === 'refuse' ? behaviour.status : undefined;
}

/** The call as which the log notes an outcome. Giving a job back is none. */
export function callOf({ complete, fail, throwError, extendLease, leaseToken }: Outcome): readonly [rpc?: Rpc, request?: object] {
  const token = loggedToken(leaseToken);
  if (complete) return ['CompleteJob', { variables: complete.variables, ...token }];
  if (fail) return ['FailJob', { retries: fail.retries, errorMessage: fail.message, backoffMs: Number(fail.backoffMs), ...token }];
  if (throwError) return ['ThrowError', { errorCode: throwError.code, ...token }];
  return extendLease ? ['UpdateJobTimeout', token] : [];
}

/** Applies one outcome. Returns false when the job is gone, or has another attempt. */
function act(store: JobStore, { jobKey, leaseToken, extendLease, fail, giveBack }: Outcome): boolean {
  if (!store.accepts(jobKey, leaseToken)) return false;
  if (extendLease) return store.extend(jobKey, Number(extendLease.leaseMs));
  if (fail) return store.putBack(jobKey, fail.retries, Number(fail.backoffMs));
  return giveBack ? store.putBack(jobKey, 3, 0) : store.end(jobKey);
}
