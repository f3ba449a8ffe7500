/** The part of Zeebe's gateway that a worker calls. Each RPC behaves as the script says. */
import {
  type Metadata,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  status,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import {
  ActivatedJob,
  type ActivateJobsRequest,
  ActivateJobsResponse,
  type CompleteJobRequest,
  CompleteJobResponse,
  type FailJobRequest,
  FailJobResponse,
  GatewayService,
  type SetVariablesRequest,
  SetVariablesResponse,
  type StreamActivatedJobsRequest,
  type ThrowErrorRequest,
  ThrowErrorResponse,
  TopologyResponse,
  type UpdateJobTimeoutRequest,
  UpdateJobTimeoutResponse,
} from '@millrace/proto/gateway';
import { elementKeyOf, type JobStore, jobKeyOf, type StoredJob } from './job-store.ts';
import { behaviorAt, type Rpc, type RpcBehavior, type Script, type ScriptStatus } from './script.ts';
import type { WireLog } from './wire-log.ts';

/** What the calls of a gateway share. */
export interface GatewayState {
  script: Script;
  readonly store: JobStore;
  readonly log: WireLog;
}

/** Wait of a poll that does not say how long, in milliseconds. */
const POLL_DEFAULT_MS = 10_000;

const TOPOLOGY = TopologyResponse.fromPartial({
  brokers: [{ nodeId: 0, host: '127.0.0.1', port: 1, partitions: [{ partitionId: 1, role: 0, health: 0 }], version: '8.6.0' }],
  clusterSize: 1,
  partitionsCount: 1,
  replicationFactor: 1,
  gatewayVersion: '8.6.0',
});

/** The behaviour of an RPC now. */
export const behaviorNow = ({ script, log }: GatewayState, rpc: Rpc): RpcBehavior => behaviorAt(script, rpc, log.sinceMs());

/** A status as grpc-js has it. */
export const refusal = (name: ScriptStatus) =>
  Object.assign(new Error(`scripted ${name}`), { code: status[name], details: `scripted ${name}` });

/** What the log notes of the header by which a poll or a push stream asks for lease tokens. */
export function attemptRulesOf(metadata: Metadata): { readonly lostLeasesMax?: number } {
  const [max] = metadata.get('millrace-lost-leases-max');
  return max === undefined ? {} : { lostLeasesMax: Number(max) };
}

/** What the log notes of the lease token of a command. */
export const loggedToken = (leaseToken: string | undefined): { readonly leaseToken?: string } => (leaseToken ? { leaseToken } : {});

/** What the log notes of a failure. */
export function loggedFailure({ retries, errorMessage, retryBackOff }: FailJobRequest): object {
  return { retries, errorMessage, backoffMs: Number(retryBackOff) };
}

/** Only a gateway that offers the job stream knows the header. */
const isFenced = ({ script }: GatewayState, metadata: Metadata): boolean =>
  script.jobStream === true && attemptRulesOf(metadata).lostLeasesMax !== undefined;

/** A leased job as it goes over the wire. */
export function jobToWire(job: StoredJob, worker: string): ActivatedJob {
  const { headers = '{}' } = job;
  return ActivatedJob.fromPartial({
    key: job.key,
    type: job.type,
    processInstanceKey: 1n,
    bpmnProcessId: 'scripted',
    processDefinitionVersion: 1,
    processDefinitionKey: 2n,
    elementId: 'task',
    elementInstanceKey: elementKeyOf(job.key),
    customHeaders: job.withJournal?.(headers) ?? headers,
    worker,
    retries: job.retries,
    deadline: BigInt(job.deadlineMs),
    variables: job.variables,
    tenantId: '<default>',
    jobLeaseToken: job.leaseToken,
  });
}

/** The handlers of the service. */
export function gatewayCalls(state: GatewayState): UntypedServiceImplementation {
  const { store, log } = state;

  /** An RPC that ends a job or says something about it. */
  const jobCall =
    <Q extends { jobKey?: bigint; jobLeaseToken?: string | undefined }, A>(
      rpc: Rpc,
      describe: (request: Q) => Record<string, unknown>,
      act: (request: Q) => boolean,
      answer: A,
    ) =>
    (call: ServerUnaryCall<Q, A>, reply: sendUnaryData<A>) => {
      const { jobKey = 0n, jobLeaseToken } = call.request;
      const { end } = log.begin(rpc, { ...describe(call.request), ...loggedToken(jobLeaseToken) });
      call.on('cancelled', () => end('cancelled by client'));
      const behaviour = behaviorNow(state, rpc);
      if (behaviour.kind === 'silent') return;
      const isDone = behaviour.kind !== 'refuse' && store.accepts(jobKey, jobLeaseToken) && act(call.request);
      const name: ScriptStatus | undefined = behaviour.kind === 'refuse' ? behaviour.status : isDone ? undefined : 'NOT_FOUND';
      end(name ?? 'OK');
      if (name) reply(refusal(name));
      else reply(null, answer);
    };
  return {
    ...unimplemented(),
    topology: jobCall(
      'Topology',
      () => ({}),
      () => true,
      TOPOLOGY,
    ),
    completeJob: jobCall(
      'CompleteJob',
      ({ jobKey, variables }: CompleteJobRequest) => ({ jobKey: String(jobKey), variables }),
      ({ jobKey }) => store.end(jobKey),
      CompleteJobResponse.fromPartial({}),
    ),
    failJob: jobCall(
      'FailJob',
      (request: FailJobRequest) => ({ jobKey: String(request.jobKey), ...loggedFailure(request) }),
      ({ jobKey, retries, retryBackOff }) => store.putBack(jobKey, retries, Number(retryBackOff)),
      FailJobResponse.fromPartial({}),
    ),
    throwError: jobCall(
      'ThrowError',
      ({ jobKey, errorCode }: ThrowErrorRequest) => ({ jobKey: String(jobKey), errorCode }),
      ({ jobKey }) => store.end(jobKey),
      ThrowErrorResponse.fromPartial({}),
    ),
    updateJobTimeout: jobCall(
      'UpdateJobTimeout',
      ({ jobKey, timeout }: UpdateJobTimeoutRequest) => ({ jobKey: String(jobKey), timeoutMs: Number(timeout) }),
      ({ jobKey, timeout }) => store.extend(jobKey, Number(timeout)),
      UpdateJobTimeoutResponse.fromPartial({}),
    ),
    setVariables: ({ request }: ServerUnaryCall<SetVariablesRequest, SetVariablesResponse>, reply: sendUnaryData<SetVariablesResponse>) => {
      const isSaved = request.local && store.saveCheckpoint(jobKeyOf(request.elementInstanceKey), request.variables);
      reply(isSaved ? null : refusal('NOT_FOUND'), SetVariablesResponse.fromPartial({}));
    },
    activateJobs: (call: ServerWritableStream<ActivateJobsRequest, ActivateJobsResponse>) => activateJobs(state, call),
    streamActivatedJobs: (call: ServerWritableStream<StreamActivatedJobsRequest, ActivatedJob>) => streamJobs(state, call),
  };
}

function unimplemented(): UntypedServiceImplementation {
  const refuse = (_call: unknown, reply: unknown): void => {
    if (typeof reply === 'function') reply(refusal('UNIMPLEMENTED'));
  };
  return Object.fromEntries(Object.keys(GatewayService).map((name) => [name, refuse]));
}

/** A long poll. */
function activateJobs(state: GatewayState, call: ServerWritableStream<ActivateJobsRequest, ActivateJobsResponse>): void {
  const { store, log } = state;
  const { type, worker, maxJobsToActivate, timeout, requestTimeout } = call.request;
  const waitMs = Number(requestTimeout) === 0 ? POLL_DEFAULT_MS : Number(requestTimeout);
  const { call: seen, end } = log.begin('ActivateJobs', { type, max: maxJobsToActivate, waitMs, ...attemptRulesOf(call.metadata) });
  const behaviour = behaviorNow(state, 'ActivateJobs');
  const parked: { timer?: NodeJS.Timeout; forget?: () => void } = {};
  const close = () => {
    clearTimeout(parked.timer);
    parked.forget?.();
  };
  call.on('cancelled', () => {
    close();
    end('cancelled by client');
  });
  if (behaviour.kind === 'silent') return;
  if (behaviour.kind === 'refuse' || behaviour.kind === 'empty') {
    end(behaviour.kind === 'empty' ? 'OK' : behaviour.status);
    if (behaviour.kind === 'empty') call.end();
    else call.emit('error', refusal(behaviour.status));
    return;
  }
  /** Answers if there are jobs, or if it has to. */
  const answer = (last: boolean): void => {
    if (seen.end) return;
    const jobs = store.lease(type, maxJobsToActivate, Number(timeout), isFenced(state, call.metadata));
    if (jobs.length === 0 && !last) return;
    close();
    seen.jobs = jobs.length;
    if (jobs.length > 0) call.write(ActivateJobsResponse.fromPartial({ jobs: jobs.map((job) => jobToWire(job, worker)) }));
    end('OK');
    call.end();
  };
  const late = behaviour.kind === 'late' ? behaviour.byMs : 0;
  parked.timer = setTimeout(() => answer(true), Math.max(0, waitMs) + late);
  if (late > 0) return;
  parked.forget = store.onAvailable(() => answer(false));
  answer(waitMs < 0);
}

/** Zeebe's job stream: it carries what becomes available, not what waits already. */
function streamJobs(state: GatewayState, call: ServerWritableStream<StreamActivatedJobsRequest, ActivatedJob>): void {
  const { store, log } = state;
  const { type, worker, timeout } = call.request;
  const { call: seen, end } = log.begin('StreamActivatedJobs', { type, ...attemptRulesOf(call.metadata) });
  const behaviour = behaviorNow(state, 'StreamActivatedJobs');
  let forget = () => {};
  let timer: NodeJS.Timeout | undefined;
  const close = (name: ScriptStatus | 'OK') => {
    if (seen.end) return;
    clearTimeout(timer);
    forget();
    end(name);
    if (name === 'OK') call.end();
    else call.emit('error', refusal(name));
  };
  call.on('cancelled', () => {
    clearTimeout(timer);
    forget();
    end('cancelled by client');
  });
  if (behaviour.kind === 'refuse') return close(behaviour.status);
  if (behaviour.kind === 'end-streams') timer = setTimeout(() => close(behaviour.status), behaviour.afterMs);
  let roomy = true;
  const push = () => {
    while (roomy && !seen.end) {
      const [job] = store.lease(type, 1, Number(timeout), isFenced(state, call.metadata));
      if (!job) return;
      seen.jobs += 1;
      roomy = call.write(jobToWire(job, worker));
    }
  };
  call.on('drain', () => {
    roomy = true;
    push();
  });
  forget = store.onAvailable(push);
  // Headers at once, so that a client can tell an open stream from a slow one.
  call.sendMetadata(call.metadata.clone());
}
