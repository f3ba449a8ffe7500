/**
 * Millrace's bidirectional job stream, as the scripted gateway (a fake for tests) serves it. Each credit from the worker allows one job.
 * Subscription 0 stands for the pool: credits that several subscriptions share.
 */
import { type ServerDuplexStream, status, type UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  JobsRevoked_Reason,
  type Outcome,
  type OutcomeBatch,
  type Subscribe,
  type WorkRequest,
  WorkResponse,
} from '@millrace/proto/v1/job_stream';
import type { RawJob } from '../../connection/gateway.ts';
import type { JobStore } from '../job-store.ts';
import { jobToWire, loggedToken } from './gateway-calls.ts';
import { behaviorNow, type GatewayState } from './gateway-state.ts';
import type { Rpc, ScriptStatus } from './script.ts';
import { openStream } from './stream-faults.ts';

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
  const { store } = state;
  const types: string[] = [];
  const request: Record<string, unknown> = { types };
  const stream = openStream(state, 'Work', call, request);
  if (!stream) return;
  const { seen, untilEnd, close } = stream;
  const subscribers = new Map<number, Subscriber>();
  const pool = { credits: 0 };

  const deliver = () => {
    for (const [subscription, subscriber] of subscribers) {
      const jobs = seen.end ? [] : leaseFor(store, subscriber, pool);
      if (jobs.length === 0) continue;
      subscriber.sequence += 1n;
      seen.jobs += jobs.length;
      const wire = jobs.map((job) => jobToWire(job, subscriber.request.worker, subscriber.request.leaseMs));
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
  const revoke = (keys: readonly string[]) =>
    call.write(WorkResponse.fromPartial({ revoked: { jobKeys: keys.map(BigInt), reason: JobsRevoked_Reason.REASON_CANCELED } }));
  untilEnd.defer(store.onAvailable(deliver));
  untilEnd.defer(store.onCanceled(revoke));
}

function settle(state: GatewayState, call: ServerDuplexStream<WorkRequest, WorkResponse>, { batch, outcomes }: OutcomeBatch): void {
  if (behaviorNow(state, 'CompleteJob').kind === 'silent') return;
  const results = outcomes.map((outcome) => {
    const name = scriptedRefusal(state, outcome);
    const [rpc, request] = callOf(outcome);
    if (rpc) state.log.begin(rpc, { jobKey: String(outcome.jobKey), ...request }).end(name ?? 'OK');
    const code = name ? status[name] : act(state, outcome) ? 0 : status.NOT_FOUND;
    return { jobKey: outcome.jobKey, code, message: name ? `scripted ${name}` : '', deadlineMs: 0n };
  });
  call.write(WorkResponse.fromPartial({ results: { batch, results } }));
}

/** Leases as many jobs as the credits allow. Subscriptions of the pool are served in their order, without shares. */
function leaseFor(store: JobStore, subscriber: Subscriber, pool: { credits: number }): RawJob[] {
  const { type, leaseMs, pool: membership, attempts } = subscriber.request;
  const weight = membership ? membership.weight || 1 : 0;
  const usesOwn = membership?.limited ?? true;
  const room = Math.min(usesOwn ? subscriber.credits : CREDITS_MAX, membership ? Math.floor(pool.credits / weight) : CREDITS_MAX);
  const jobs = room < 1 ? [] : store.lease({ type, leaseMs: Number(leaseMs) }, room, attempts !== undefined);
  if (usesOwn) subscriber.credits -= jobs.length;
  pool.credits -= jobs.length * weight;
  return jobs;
}

/** The status with which the script refuses a completion or a renewal. */
export function scriptedRefusal(state: GatewayState, { complete, extendLease }: Outcome): ScriptStatus | undefined {
  const behaviour = complete ? behaviorNow(state, 'CompleteJob') : extendLease && behaviorNow(state, 'UpdateJobTimeout');
  return behaviour?.kind === 'refuse' ? behaviour.status : undefined;
}

/** The unary call under which a stream outcome is logged, so that tests can treat both transports alike. A give-back is not logged. */
export function callOf({ complete, fail, throwError, extendLease, leaseToken }: Outcome): readonly [rpc?: Rpc, request?: object] {
  const token = loggedToken(leaseToken);
  if (complete) return ['CompleteJob', { variables: complete.variables, ...token }];
  if (fail) return ['FailJob', { retries: fail.retries, errorMessage: fail.message, backoffMs: Number(fail.backoffMs), ...token }];
  if (throwError) return ['ThrowError', { errorCode: throwError.code, ...token }];
  return extendLease ? ['UpdateJobTimeout', token] : [];
}

/** Applies one outcome. Returns false when the job is gone, or has another attempt. */
function act({ store, jobs }: GatewayState, { jobKey, leaseToken, extendLease, fail, giveBack }: Outcome): boolean {
  const key = String(jobKey);
  if (!store.accepts(key, leaseToken)) return false;
  if (extendLease) return store.extend(key, Number(extendLease.leaseMs));
  if (fail) return jobs.putBack(jobKey, fail.retries, Number(fail.backoffMs));
  return giveBack ? jobs.putBack(jobKey, 3, 0) : store.end(key);
}
